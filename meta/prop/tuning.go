package prop

import (
	"slices"
	"strconv"
	"strings"
)

// Object is what a property is set on.
type Object uint8

// The objects.
const (
	OnTable Object = 1 << iota
	OnPartition
	OnView
	OnVariant
)

const onStorage = OnTable | OnPartition | OnView

// tuning lists the properties of Doris that change no row, no answer and no access, and which dorisgo drops with a warning.
var tuning = []struct {
	on    Object
	names string
}{
	{onStorage, `auto_analyze_policy bloom_filter_fpp short_key tablet_type float_type_default_use_plain_encoding
		row_store_page_size storage_page_size storage_dict_page_size skip_write_index_on_load
		time_series_compaction_empty_rowsets_threshold time_series_compaction_level_threshold vertical_compaction_num_columns_per_group
		binlog.enable binlog.ttl_seconds binlog.max_bytes binlog.max_history_nums binlog.format binlog.need_historical_value
		file_cache_ttl_seconds storage_vault_id storage_vault_name storage_cooldown_time medium_allocation_mode
		dynamic_partition.hot_partition_num dynamic_partition.storage_medium`},
	{OnPartition, `storage_medium data_base_time_ms version_info`},
	{OnView, `grace_period refresh_partition_num workload_group excluded_trigger_tables enable_nondeterministic_function use_for_rewrite
		async_mv.query_rewrite.consistency_relaxed_tables

		replication_num replication_allocation min_load_replica_num is_being_synced in_memory colocate_with estimate_partition_size
		storage_medium storage_format storage_policy inverted_index_storage_format compression bloom_filter_columns
		light_schema_change store_row_column row_store_columns enable_duplicate_without_keys_by_default
		compaction_policy disable_auto_compaction enable_single_replica_compaction time_series_compaction_goal_size_mbytes
		time_series_compaction_file_count_threshold time_series_compaction_time_threshold_seconds
		group_commit_interval_ms group_commit_data_bytes group_commit_mode`},
	{OnVariant | OnTable, `variant_max_subcolumns_count variant_enable_typed_paths_to_sparse variant_max_sparse_column_statistics_size
		variant_sparse_hash_shard_count variant_enable_doc_mode variant_doc_materialization_min_rows variant_doc_hash_shard_count`},
}

// needless are the values of tuning properties that ask for nothing, and so get no warning.
var needless = strings.Fields(`row_store_page_size=16384 storage_page_size=65536 skip_write_index_on_load=false
	dynamic_partition.hot_partition_num=0 dynamic_partition.storage_medium=hdd dynamic_partition.storage_medium=ssd`)

const useExplode = "read arrays of objects with array_map or explode_variant_array"

// missing are the properties that turn on a feature which dorisgo lacks, unless they have the value off.
var missing = map[string]struct{ off, instead string }{
	"tde_algorithm":                 {"PLAINTEXT", "encrypt the disks"},
	"mutable":                       {"true", "revoke LOAD_PRIV to stop writes"},
	"variant_enable_flatten_nested": {"false", useExplode},
	"deprecated_variant_enable_flatten_nested": {"false", useExplode},
	"variant_enable_nested_group":              {"false", useExplode},
	"partition_sync_limit":                     {"", "limit the view's times with WHERE"},
	"sequence_mapping":                         {"", "use one sequence column, or partial updates"},
}

// drop reports whether a property can be left out, and tells warn of it unless that is nil. It fails for a missing feature.
func drop(on Object, kv Property, warn func(string)) (dropped bool, _ error) {
	name, v := strings.ToLower(strings.TrimSpace(kv.Key)), strings.TrimSpace(kv.Value)
	family, _, _ := strings.Cut(name, ".")
	if m, ok := missing[family]; ok {
		if !strings.EqualFold(v, m.off) {
			return false, bad("property %s = %s is not supported: %s", name, v, m.instead)
		}
		return family == name, nil
	}
	for _, t := range tuning {
		if t.on&on == 0 || !slices.Contains(strings.Fields(t.names), name) {
			continue
		}
		if warn != nil && !slices.Contains(needless, name+"="+strings.ToLower(v)) {
			warn("the property " + name + " has no effect")
		}
		return true, nil
	}
	return false, nil
}

// DropTuning leaves out the properties that only tune Doris, and fails for those of missing features.
func DropTuning(on Object, props []Property, warn func(string)) (kept []Property, _ error) {
	for _, kv := range props {
		dropped, err := drop(on, kv, warn)
		if err != nil {
			return nil, err
		}
		if !dropped {
			kept = append(kept, kv)
		}
	}
	return kept, nil
}

const minLoadReplicas = "min_load_replica_num"

func parseMinLoadReplicas(c *context, name, v string) error {
	n, err := strconv.Atoi(v)
	if err != nil || n < 1 && n != -1 {
		return bad("Invalid %s: %s, must be -1 or a number of replicas", name, v)
	}
	if n > 0 {
		c.dropped(name, v, "a load needs a majority of the replicas")
	}
	c.minLoadReplicas = n
	return nil
}

// checkMinLoadReplicas refuses to promise more copies than a load waits for.
func checkMinLoadReplicas(c *context) error {
	if majority := int(c.p.ReplicationNum)/2 + 1; c.minLoadReplicas > majority {
		return bad("Invalid %s: %d, must be at most %d, since a load needs only a majority of the replicas", minLoadReplicas, c.minLoadReplicas, majority)
	}
	return nil
}
