/** The options of each type of aggregation. Those of Elasticsearch 8 and 9 and of OpenSearch are known too, even without an effect. */
import { checkMembers } from '../body/known-fields.ts'
import type { Json } from '../body/json-text.ts'

const values = 'field script missing value_type format'
const counts = 'size shard_size min_doc_count shard_min_doc_count include exclude execution_hint'
const significance = `${counts} background_filter jlh mutual_information chi_square gnd percentage p_value script_heuristic`
const steps = `${values} interval offset keyed min_doc_count order extended_bounds hard_bounds`
const path = 'buckets_path gap_policy format'

/** `filter` has a query, and `top_hits` the members of a search. They are checked as those. */
const options: Readonly<Record<string, string>> = {
  avg: values,
  sum: values,
  min: values,
  max: values,
  stats: values,
  value_count: values,
  missing: values,
  extended_stats: `${values} sigma`,
  string_stats: `${values} show_distribution`,
  cardinality: `${values} precision_threshold rehash execution_hint`,
  weighted_avg: 'value weight value_type format',
  top_metrics: 'metrics sort size',
  percentiles: `${values} percents keyed tdigest hdr`,
  percentile_ranks: `${values} values keyed tdigest hdr`,
  median_absolute_deviation: `${values} compression execution_hint`,
  terms: `${values} ${counts} order collect_mode show_term_doc_count_error`,
  multi_terms: `terms ${counts} order collect_mode show_term_doc_count_error`,
  rare_terms: `${values} include exclude max_doc_count precision`,
  significant_terms: `${values} ${significance}`,
  significant_text: `field ${significance} filter_duplicate_text source_fields`,
  histogram: steps,
  date_histogram: `${steps} calendar_interval fixed_interval time_zone`,
  auto_date_histogram: `${values} buckets minimum_interval time_zone`,
  variable_width_histogram: `${values} buckets shard_size initial_buffer time_zone`,
  range: `${values} ranges keyed`,
  date_range: `${values} ranges keyed time_zone`,
  ip_range: `${values} ranges keyed`,
  geo_distance: `${values} ranges keyed origin center point por unit distance_type`,
  geohash_grid: 'field precision size shard_size bounds',
  geotile_grid: 'field precision size shard_size bounds',
  geo_bounds: 'field wrap_longitude',
  geo_centroid: 'field',
  filters: 'filters other_bucket other_bucket_key keyed',
  adjacency_matrix: 'filters separator',
  global: '',
  sampler: 'shard_size',
  diversified_sampler: `${values} shard_size max_docs_per_value execution_hint`,
  random_sampler: 'probability seed shard_seed',
  nested: 'path',
  reverse_nested: 'path',
  composite: 'sources size after',
  derivative: `${path} unit`,
  cumulative_sum: path,
  serial_diff: `${path} lag`,
  moving_fn: `${path} script window shift`,
  moving_avg: `${path} model settings window predict minimize`,
  bucket_sort: 'sort from size gap_policy',
  avg_bucket: path,
  max_bucket: path,
  min_bucket: path,
  sum_bucket: path,
  stats_bucket: path,
  extended_stats_bucket: `${path} sigma`,
  percentiles_bucket: `${path} percents keyed`,
}

/** `text`: the whole request, for the place of the error. */
export function checkAggregationOptions(kind: string, body: Json, text: string): void {
  if (Object.hasOwn(options, kind)) checkMembers(() => text, body, kind, options[kind].match(/\S+/g) ?? [])
}
