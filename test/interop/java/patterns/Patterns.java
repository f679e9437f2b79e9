import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * Reads rows from a JSON file and prints a result for each, or null for an exception. `patterns FILE`: a row is pattern, replacement and
 * text. `rules FILE`: a row is the value of ssl.principal.mapping.rules and a name.
 */
public class Patterns {
  public static void main(String[] args) throws Exception {
    ObjectMapper json = new ObjectMapper();
    List<Object> results = new ArrayList<>();
    for (String[] row : json.readValue(new File(args[1]), String[][].class)) {
      if (args[0].equals("rules")) results.add(orNull(() -> SslPrincipalMapper.fromRules(row[0]).getName(row[1])));
      else results.add(new Object[] {orNull(() -> Pattern.matches(row[0], row[2])), orNull(() -> row[2].replaceAll(row[0], row[1]))});
    }
    json.writeValue(System.out, results);
  }

  static Object orNull(Callable<Object> work) {
    try {
      return work.call();
    } catch (Exception refused) {
      return null;
    }
  }
}
