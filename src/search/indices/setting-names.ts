/** The names of index settings in Elasticsearch 7 to 9, with X-Pack, and in OpenSearch. Most have no effect here. */
import { nearest } from '../../text/near.ts'
import { illegalArgument } from '../body/errors.ts'

const words = (text: string): string[] => text.trim().split(/\s+/)

const singles = words(`
  auto_expand_replicas check_pending_flush codec compound_format creation_date creation_date_string data_path default_pipeline dimensions
  fast_refresh final_pipeline flush_after_merge force_memory_term_dictionary format frozen gc_deletes hidden knn
  load_fixed_bitset_filters_eagerly look_ahead_time look_back_time max_adjacency_matrix_filters max_docvalue_fields_search
  max_inner_result_window max_ngram_diff max_refresh_listeners max_regex_length max_rescore_window max_result_window max_script_fields
  max_shingle_diff max_slices_per_pit max_slices_per_scroll max_terms_count mode number_of_replicas number_of_routing_shards
  number_of_search_replicas number_of_shards optimize_auto_generated_id override_write_load_forecast priority provided_name
  refresh_interval routing_partition_size routing_path source_only use_compound_file use_time_series_doc_values_format uuid
  verified_before_close verified_read_only`)
/** Releases and plugins add names below these, so every name there is accepted. */
const groups = new Set(
  words(`
  allocation analysis analyze append_only blocks ccr check_pending_flush codec composite_index composite_store context correlation
  dense_vector derived_source downsample esql failure_store fielddata highlight history indexing indexing_pressure ingestion_source knn
  lifecycle logsdb mapper mapping merge merge_on_flush opendistro optimize_doc_id_lookup percolator plugins queries query query_string
  recovery remote_store replication requests resize rollup routing search searchable_snapshot seq_no shard shard_limit shrink similarity
  soft_deletes sort store time_series top_metrics_max_size translog unassigned unreferenced_file_cleanup version warmer write xpack`),
)
/** Settings of those groups that have an effect here. A name that is nearly one of them is a mistake. */
const working = words(`
  analyze.max_token_count blocks.metadata blocks.read blocks.read_only blocks.read_only_allow_delete blocks.write
  highlight.max_analyzed_offset lifecycle.name lifecycle.rollover_alias mapping.depth.limit mapping.field_name_length.limit
  mapping.ignore_malformed mapping.nested_fields.limit mapping.nested_objects.limit mapping.total_fields.limit query.default_field
  translog.durability`)

/** `name` begins with `index.`. */
export function checkSettingName(name: string): void {
  const own = name.slice('index.'.length)
  if (singles.includes(own) || working.includes(own)) return
  const isInGroup = groups.has(own.split('.')[0])
  const near = nearest(own, isInGroup ? working : [...singles, ...working])
  if (near !== undefined) throw illegalArgument(`unknown setting [${name}] did you mean [index.${near}]?`)
  if (!isInGroup) throw illegalArgument(`unknown setting [${name}]`)
}
