import com.carrotsearch.randomizedtesting.annotations.Name;
import com.carrotsearch.randomizedtesting.annotations.ParametersFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.After;
import org.junit.runner.Description;
import org.junit.runner.JUnitCore;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;
import org.opensearch.client.Request;
import org.opensearch.test.rest.yaml.ClientYamlTestCandidate;
import org.opensearch.test.rest.yaml.OpenSearchClientYamlSuiteTestCase;

/** Runs the REST tests that the properties tests.rest.* name. Argument: the file for the results, as JSON by test. */
public class RestTests extends OpenSearchClientYamlSuiteTestCase {
  public RestTests(@Name("yaml") ClientYamlTestCandidate candidate) {
    super(candidate);
  }

  @ParametersFactory
  public static Iterable<Object[]> candidates() throws Exception {
    return createParameters();
  }

  /** The runner's own cleaning asks for snapshots, which Ottla does not have. */
  @Override
  protected boolean preserveClusterUponCompletion() {
    return true;
  }

  @After
  public void emptyServer() throws IOException {
    for (String path : List.of("_data_stream/*", "*?expand_wildcards=all", "_index_template/*", "_component_template/*", "_template/*")) {
      Request request = new Request("DELETE", "/" + path);
      request.addParameter("ignore", "404");
      adminClient().performRequest(request);
    }
  }

  public static void main(String[] arguments) throws IOException {
    Map<String, String> results = new TreeMap<>();
    JUnitCore junit = new JUnitCore();
    junit.addListener(new RunListener() {
      @Override
      public void testFailure(Failure failure) {
        results.putIfAbsent(failure.getDescription().getDisplayName(), "failed: " + failure.getException());
      }

      @Override
      public void testAssumptionFailure(Failure failure) {
        results.putIfAbsent(failure.getDescription().getDisplayName(), "skipped");
      }

      @Override
      public void testFinished(Description test) {
        results.putIfAbsent(test.getDisplayName(), "passed");
      }
    });
    junit.run(RestTests.class);
    results.replaceAll((name, result) -> result.replaceAll("\\s+", " "));
    Files.writeString(Path.of(arguments[0]), Report.json(results));
    System.exit(0);
  }
}
