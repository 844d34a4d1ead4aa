package prop

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"dorisgo/meta"
)

// entry is one property.
type entry struct {
	name string
	// mutable says that ALTER TABLE ... SET may change it.
	mutable bool
	// alterOnly says that CREATE TABLE does not know it.
	alterOnly bool
	// parse checks a value and stores it.
	parse func(c *context, name, value string) error
	// show is the value in SHOW CREATE TABLE; ok is false if it is left out.
	// nil: never shown.
	show func(t *meta.Table) (value string, ok bool)
}

// table is every property but those of tuning.go, in the order of SHOW CREATE TABLE.
var table = []entry{
	{name: replicationAllocation, mutable: true, parse: parseAllocation, show: showAllocation},
	{name: replicationNum, mutable: true, parse: parseReplicationNum},
	{name: "default." + replicationAllocation, alterOnly: true, mutable: true, parse: parseAllocation},
	{name: "default." + replicationNum, alterOnly: true, mutable: true, parse: parseReplicationNum},
	{name: minLoadReplicas, mutable: true, parse: parseMinLoadReplicas, show: always("-1")},
	{name: "bloom_filter_columns", mutable: true, parse: parseBloomFilter, show: unlessZero(func(p *meta.Properties) string { return p.BloomFilterColumns })},
	{name: "colocate_with", mutable: true, parse: parseColocateWith, show: unlessZero(func(p *meta.Properties) string { return p.ColocateWith })},
	{name: "is_being_synced", parse: oneOf("false"), show: always("false")},
	dynamicFlag("enable", func(d *meta.Dynamic) *bool { return &d.Enable }),
	dynamicEntry("time_unit", parseTimeUnit, func(d *meta.Dynamic) string { return string(d.Unit) }),
	dynamicEntry("time_zone", parseZone, func(d *meta.Dynamic) string { return d.Zone }),
	dynamicNumber("start", math.MinInt32, -1, math.MinInt32, func(d *meta.Dynamic) *int32 { return &d.Start }),
	dynamicEnd(),
	dynamicEntry("prefix", parsePrefix, func(d *meta.Dynamic) string { return d.Prefix }),
	dynamicReplicas(replicationNum, parseReplicationNum),
	dynamicReplicas(replicationAllocation, parseAllocation),
	dynamicNumber("buckets", 1, meta.MaxTablets, 0, func(d *meta.Dynamic) *int32 { return &d.Buckets }),
	dynamicFlag("create_history_partition", func(d *meta.Dynamic) *bool { return &d.History }),
	historyCount(),
	dynamicEntry("reserved_history_periods", parseReserved, func(d *meta.Dynamic) string { return cmp.Or(d.Reserved, "NULL") }),
	dynamicDay("start_day_of_week", 7, func(d *meta.Dynamic) *int32 { return &d.WeekOffset }),
	dynamicDay("start_day_of_month", 28, func(d *meta.Dynamic) *int32 { return &d.MonthOffset }),
	{name: dynamic + StoragePolicy, mutable: true, parse: parsePartitionPolicy},
	{name: StoragePolicy, mutable: true, parse: parseStoragePolicy, show: unlessZero(func(p *meta.Properties) string { return p.StoragePolicy })},
	{name: periodZone, mutable: true, parse: parsePeriodZone, show: unlessZero(func(p *meta.Properties) string { return p.Dynamic.PeriodZone })},
	{name: retentionCount, mutable: true, parse: parseRetentionCount, show: unlessZero(func(p *meta.Properties) int32 { return p.Dynamic.RetentionCount })},
	{name: retentionBytes, mutable: true, parse: parseRetentionBytes, show: unlessZero(func(p *meta.Properties) int64 { return p.Dynamic.RetentionBytes })},
	{name: TTL, mutable: true, parse: parseTTL, show: unlessZero(func(p *meta.Properties) string { return p.Dynamic.TTL })},
	{name: "in_memory", parse: parseInMemory},
	{name: "storage_medium", parse: parseStorageMedium, show: shown(func(p *meta.Properties) string { return p.StorageMedium })},
	{name: "storage_format", parse: oneOf("V2", "V3", "DEFAULT"), show: always("V2")},
	{name: "inverted_index_storage_format", parse: parseIndexFormat, show: shown(func(p *meta.Properties) string { return p.InvertedIndexFormat })},
	{name: "compression", parse: parseCompression, show: func(t *meta.Table) (string, bool) {
		return t.Props.Compression, t.Props.Compression != defaultCompression
	}},
	{name: "estimate_partition_size", parse: parseEstimate, show: unlessZero(func(p *meta.Properties) string { return p.EstimatePartitionSize })},
	{name: "enable_unique_key_merge_on_write", parse: parseMergeOnWrite, show: func(t *meta.Table) (string, bool) {
		return strconv.FormatBool(t.Props.MergeOnWrite), t.Keys == meta.UniqueKeys
	}},
	{name: "light_schema_change", mutable: true, parse: parseLightSchemaChange, show: shown(func(p *meta.Properties) bool { return p.LightSchemaChange })},
	{name: "function_column.sequence_col", parse: parseSequenceCol, show: unlessZero(func(p *meta.Properties) string { return p.SequenceCol })},
	{name: "function_column.sequence_type", parse: parseSequenceType, show: unlessZero(func(p *meta.Properties) string { return p.SequenceType })},
	{name: "store_row_column", parse: parseStoreRow, show: showStoreRow},
	{name: "row_store_columns", parse: parseRowStoreColumns, show: unlessZero(func(p *meta.Properties) string { return p.RowStoreColumns })},
	{name: orientation, parse: parseOrientation},
	{name: "series_key", mutable: true, parse: parseSeriesKey, show: unlessZero(func(p *meta.Properties) string { return p.SeriesKey })},
	{name: "merge_points", parse: parseMergePoints, show: func(t *meta.Table) (string, bool) { return "true", t.Props.MergePoints }},
	{name: "split_variants", mutable: true, parse: parseSplitVariants, show: func(t *meta.Table) (string, bool) { return "true", t.Props.SplitVariants }},
	{name: "compaction_policy", mutable: true, parse: parsePolicy, show: func(t *meta.Table) (string, bool) {
		return t.Props.CompactionPolicy, t.Props.CompactionPolicy != sizeBased
	}},
	timeSeriesNumber("time_series_compaction_goal_size_mbytes", 10, func(p *meta.Properties) *int64 { return &p.TimeSeriesGoalSizeMB }),
	timeSeriesNumber("time_series_compaction_file_count_threshold", 10, func(p *meta.Properties) *int64 { return &p.TimeSeriesFileCount }),
	timeSeriesNumber("time_series_compaction_time_threshold_seconds", 60, func(p *meta.Properties) *int64 { return &p.TimeSeriesTimeThresholdS }),
	{name: "disable_auto_compaction", mutable: true, parse: parseDisableCompaction, show: shown(func(p *meta.Properties) bool { return p.DisableAutoCompaction })},
	{name: "enable_single_replica_compaction", mutable: true, parse: ignoredFlag("each replica compacts its own files"), show: always("false")},
	{name: "group_commit_interval_ms", mutable: true, parse: parseInterval, show: showInterval},
	{name: "group_commit_data_bytes", mutable: true, parse: parseDataBytes, show: shown(func(p *meta.Properties) int32 { return p.GroupCommitDataBytes })},
	{name: "group_commit_wal_replicas", mutable: true, parse: parseWALReplicas, show: showWALReplicas},
	{name: "group_commit_mode", mutable: true, parse: parseMode, show: showMode},
	{name: "bad_rows_table", mutable: true, parse: parseBadRows, show: unlessZero(func(p *meta.Properties) bool { return p.BadRows.Keep })},
	{name: "bad_rows_keep_days", mutable: true, parse: parseBadRowsDays, show: unlessZero(func(p *meta.Properties) int32 { return p.BadRows.KeepDays })},
	{name: "bad_rows_max_bytes", mutable: true, parse: parseBadRowsBytes, show: unlessZero(func(p *meta.Properties) int64 { return p.BadRows.MaxBytes })},
	{name: "enable_unique_key_skip_bitmap_column", parse: oneOf("true", "false")},
	{name: "on_duplicate_key", mutable: true, parse: parseOnDuplicate, show: func(t *meta.Table) (string, bool) { return "error", t.Props.RefuseDuplicates }},
	{name: "enable_mow_light_delete", mutable: true, parse: ignoredFlag("a DELETE removes the same rows either way"), show: uniqueOnly("false")},
	{name: "storage_type", parse: oneOf("column")},
	{name: "enable_duplicate_without_keys_by_default", parse: parseNoKeys, show: showNoKeys},
}

// always shows a fixed value.
func always(v string) func(*meta.Table) (string, bool) {
	return func(*meta.Table) (string, bool) { return v, true }
}

// uniqueOnly shows a fixed value for UNIQUE tables.
func uniqueOnly(v string) func(*meta.Table) (string, bool) {
	return func(t *meta.Table) (string, bool) { return v, t.Keys == meta.UniqueKeys }
}

func shown[T any](get func(*meta.Properties) T) func(*meta.Table) (string, bool) {
	return func(t *meta.Table) (string, bool) { return fmt.Sprint(get(&t.Props)), true }
}

// unlessZero leaves out an empty text, 0 and false.
func unlessZero[T comparable](get func(*meta.Properties) T) func(*meta.Table) (string, bool) {
	var zero T
	return func(t *meta.Table) (string, bool) { return fmt.Sprint(get(&t.Props)), get(&t.Props) != zero }
}

// timeSeriesNumber is a number that tunes the time_series policy, and is shown only with that.
func timeSeriesNumber(name string, least int64, field func(*meta.Properties) *int64) entry {
	parse := func(c *context, name, v string) error {
		n, err := strconv.ParseInt(v, 10, 64)
		if err != nil {
			return bad("Invalid %s format: %s, must be an integer of at least %d", name, v, least)
		}
		if n < least {
			return bad("%s can not be less than %d:%d", name, least, n)
		}
		*field(c.p) = n
		return nil
	}
	return entry{name: name, mutable: true, parse: parse, show: func(t *meta.Table) (string, bool) {
		return strconv.FormatInt(*field(&t.Props), 10), t.Props.CompactionPolicy == timeSeries
	}}
}

// autoInterval is the value of group_commit_interval_ms that stands for meta.AutoIntervalMs.
const autoInterval = "auto"

func showInterval(t *meta.Table) (string, bool) {
	if t.AutoInterval() {
		return autoInterval, true
	}
	return strconv.Itoa(int(t.Props.GroupCommitIntervalMs)), true
}

func showWALReplicas(t *meta.Table) (string, bool) {
	return strconv.Itoa(t.WALReplicas()), t.Props.GroupCommitWALReplicas != 0
}

func showMode(t *meta.Table) (string, bool) {
	return t.Props.GroupCommitMode, t.Props.GroupCommitMode != meta.OffMode.String()
}

// showNoKeys also holds for a table that got no key because of its first column, or has lost its key: a copy must not get one.
func showNoKeys(t *meta.Table) (string, bool) {
	return "true", t.Props.EnableDuplicateNoKeys || t.Keys == meta.DuplicateKeys && !t.MySQL && len(t.KeyColumns()) == 0
}
