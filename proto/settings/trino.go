package settings

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// The Trino session properties that are winnow settings under the same names. JDBC's setQueryTimeout sends query_max_run_time.
var (
	MaxRunTime       = duration("query_max_run_time", "the maximum run time of a statement, such as 90s or 1.5h")
	MaxExecutionTime = duration("query_max_execution_time", "equivalent to query_max_run_time; if both are set, the shorter one applies")
)

// duration declares a setting whose value is a duration in Trino's syntax, such as 2.00m or 1d. The setting has no default.
func duration(key, doc string) Setting[time.Duration] {
	d := Declaration{Key: key, Doc: doc, Wanted: "a duration such as 90s or 1.5h", Example: "1h", Wrong: "soon"}
	return New(d, func(text string) (time.Duration, bool) {
		text, times := strings.ReplaceAll(text, " ", ""), time.Duration(1)
		if days, ok := strings.CutSuffix(text, "d"); ok {
			text, times = days+"h", 24
		}
		v, err := time.ParseDuration(text)
		return times * v, err == nil && v >= 0 && v <= math.MaxInt64/times
	})
}

// ZoneProperty is Trino's name for TimeZone.
const ZoneProperty = "time_zone_id"

// scanProperty is Trino's name for MaxScanBytes. Its values have a unit.
const scanProperty = "query_max_scan_physical_bytes"

// catalogs lists the names by which clients refer to winnow's catalog. The session properties of Trino's Hive connector have one of these names as a
// prefix.
var catalogs = []string{"winnow", "hive", "awsdatacatalog"}

// These maps translate Trino session properties to the equivalent winnow settings, where the names differ. The first covers Trino's own properties, and
// the second those of its Hive connector.
var (
	sameInSystem    = map[string]string{ZoneProperty: TimeZone.Key, "max_recursion_depth": MaxRecursion.Key, scanProperty: MaxScanBytes.Key}
	sameInConnector = map[string]string{
		"query_partition_filter_required": PartitionFilter.Key, "hive_storage_format": DefaultFormat.Key,
		"insert_existing_partitions_behavior": ExistingPartitions.Key,
	}
)

// Session properties of Trino and Presto, and of their Hive connector, that have no effect here. A * stands for the rest of a name.
const (
	idleInSystem = `adaptive_partial_aggregation_* aggregation_operator_unspill_memory_limit allow_pushdown_into_connectors allow_unsafe_pushdown
		collect_plan_statistics_for_all_queries colocated_join complex_expression_pushdown cost_estimation_worker_count default_filter_factor_enabled
		determine_partition_count_for_write_enabled dictionary_aggregation distinct_aggregations_strategy distributed_join distributed_sort
		dynamic_row_filtering_selectivity_threshold enable_dynamic_filtering enable_dynamic_row_filtering enable_forced_exchange_below_group_id
		enable_intermediate_aggregations enable_large_dynamic_filters enable_stats_calculator exchange_compression exchange_compression_codec
		execution_policy fault_tolerant_execution_* filter_and_project_min_output_page_* filter_conjunction_independence_factor
		force_single_node_output hash_partition_count hide_inaccessible_columns ignore_downstream_preferences ignore_stats_calculator_failures
		initial_splits_per_node iterative_optimizer_timeout join_distribution_type join_max_broadcast_table_size
		join_multi_clause_independence_factor join_reordering_strategy legacy_catalog_roles legacy_timestamp mark_distinct_strategy
		max_drivers_per_task max_grouping_sets max_hash_partition_count max_memory_per_partition_writer max_partial_top_n_memory max_reordered_joins
		max_tasks_waiting_for_* max_unacknowledged_splits_per_task max_writer_task_count merge_project_with_values min_hash_partition_count
		min_hash_partition_count_for_write non_estimatable_predicate_approximation_enabled omit_datetime_type_precision
		optimize_duplicate_insensitive_joins optimize_hash_generation optimize_metadata_queries optimize_top_n_ranking
		pre_aggregate_case_aggregations_enabled predicate_pushdown_use_table_properties prefer_partial_aggregation prefer_streaming_operators
		push_aggregation_through_outer_join push_partial_aggregation_through_join push_table_write_through_union query_max_cpu_time query_max_memory
		query_max_memory_per_node query_max_planning_time query_max_stage_count query_max_total_memory query_max_total_memory_per_node query_priority
		query_retry_attempts redistribute_writes remote_task_* required_workers_count required_workers_max_wait_time resource_overcommit
		retry_delay_scale_factor retry_initial_delay retry_max_delay retry_policy rewrite_filtering_semi_join_to_inner_join scale_writers
		skewed_partition_min_data_processed_rebalance_threshold skip_redundant_sort spatial_join spatial_partitioning_table_name spill_enabled
		split_concurrency_adjustment_interval statistics_cpu_timer_enabled statistics_precalculation_for_pushdown_enabled
		table_scan_node_partitioning_min_bucket_to_task_ratio task_concurrency task_max_writer_count task_min_writer_count
		task_retry_attempts_per_task task_scale_writers_enabled task_share_index_loading task_writer_count use_mark_distinct
		use_partial_distinct_limit use_partial_topn use_preferred_write_partitioning use_table_scan_node_partitioning writer_min_size
		writer_scaling_min_data_processed`
	idleInConnector = `bucket_execution_enabled collect_column_statistics_on_write compression_codec create_empty_bucket_files csv_native_*
		dynamic_filtering_wait_timeout force_local_scheduling hive_views_legacy_translation ignore_absent_partitions ignore_corrupted_statistics
		json_native_* max_initial_split_size max_split_size minimum_assigned_split_weight non_transactional_optimize_enabled
		optimize_mismatched_bucket_count optimize_symlink_listing orc_* parallel_partitioned_bucketed_writes parquet_*
		partition_statistics_sample_size projection_pushdown_enabled propagate_table_scan_sorting_properties query_partition_filter_required_schemas
		respect_table_format s3_select_pushdown_enabled size_based_split_weights_enabled sorted_writing_enabled statistics_enabled
		target_max_file_size temporary_staging_directory_* timestamp_precision validate_bucketing`
)

// Property is the resolved meaning of a session property name, as used in SET SESSION and in the headers of Trino clients.
type Property struct {
	Name string // in lower case
	Key  string // under which a session keeps the value
	Idle bool   // it has no effect
}

// FindProperty returns the session property called name: a setting, a property of Trino, or a key of Hive or Hadoop that has no effect.
func FindProperty(name string) (Property, *diag.Error) {
	lower := strings.ToLower(name)
	p := Property{Name: lower, Key: lower}
	if Find(lower) != nil {
		return p, nil
	}
	same, idle, short := sameInSystem, idleInSystem, lower
	catalog, rest, _ := strings.Cut(lower, ".")
	ofConnector := slices.Contains(catalogs, catalog) && !strings.Contains(rest, ".")
	if ofConnector {
		same, idle, short = sameInConnector, idleInConnector, rest
	}
	if key, ok := same[short]; ok {
		p.Key = key
		return p, nil
	}
	if p.Idle = true; !ofConnector && Unheeded(lower) != "" {
		return p, nil
	}
	known := All.Keys()
	for pattern := range strings.FieldsSeq(idle) {
		if prefix, open := strings.CutSuffix(pattern, "*"); short == pattern || open && strings.HasPrefix(short, prefix) {
			if ofConnector { // SET refuses keys that begin with winnow. and are not declared
				p.Key = "hive." + short
			}
			return p, nil
		} else if !open {
			known = append(known, strings.TrimSuffix(lower, short)+pattern)
		}
	}
	err := diag.Errorf(diag.Config, "no session property %q", name)
	if _, ok := sameInConnector[short]; ok {
		return p, err.WithHint("write winnow.%s", short)
	}
	if err.Hint = diag.DidYouMean(lower, known); err.Hint == "" {
		err.Hint = "SHOW SESSION lists the settings"
	}
	return p, err
}

// Warning returns the warning for a property that has no effect, or "".
func (p Property) Warning() string {
	if !p.Idle {
		return ""
	}
	if w := Unheeded(p.Key); w != "" && p.Key == p.Name {
		return w
	}
	return p.Name + " has no effect in winnow"
}

// Value converts a value of p to the form that its setting accepts.
func (p Property) Value(text string) (string, *diag.Error) {
	if p.Name != scanProperty {
		return text, nil
	}
	for i, unit := range []string{"B", "kB", "MB", "GB", "TB", "PB"} {
		number, ok := strings.CutSuffix(strings.TrimSpace(text), unit)
		n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if n = math.Ldexp(n, 10*i); ok && err == nil && n >= 1 && n < math.MaxInt64 {
			return strconv.FormatInt(int64(n), 10), nil
		}
	}
	return "", diag.Errorf(diag.Config, "%s must be a size such as 500MB or 1.5TB, not %q", p.Name, text)
}
