package prop

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/spell"
	"dorisgo/meta"
)

// Property is a "key" = "value" pair as written.
type Property = struct{ Key, Value string }

// DefaultReplicationNum is Doris' default of replication_num.
const DefaultReplicationNum = 3

// Target is the table that the properties are for.
type Target struct {
	Keys         meta.KeysType
	Columns      []meta.Column
	Partitioning meta.Partitioning
	// Zone is the default of dynamic_partition.time_zone and partition.time_zone.
	Zone string
	// RetentionZone is the default of partition.time_zone for a table of local times that gets its first rule of retention.
	RetentionZone string
	// ReplicationNum is the default of replication_num, 0 for Doris' own.
	ReplicationNum int32
	// IntervalMs and DataBytes are the defaults of group_commit_interval_ms and
	// group_commit_data_bytes, 0 for Doris' own. IntervalMs may be meta.AutoIntervalMs.
	IntervalMs, DataBytes int32
	// Warn, if set, hears of properties that are accepted and dropped.
	Warn func(text string)
}

// context is what an entry's parser sees.
type context struct {
	*Target
	p *meta.Properties
	// alter is set for ALTER TABLE, whose texts differ.
	alter bool
	// partitionReplicas is dynamic_partition.replication_num, if the statement has it.
	partitionReplicas int32
	// noHistory says that the statement has dynamic_partition.history_partition_num = 0.
	noHistory bool
	// hasEnd says that dynamic_partition.end was given, even if as 0.
	hasEnd bool
	// minLoadReplicas is min_load_replica_num, if the statement has it.
	minLoadReplicas int
}

// dropped tells that a property has no effect.
func (c *context) dropped(name, v, why string) {
	if c.Warn != nil {
		c.Warn("property " + name + " = " + v + " is ignored: " + why)
	}
}

// Defaults are the properties of a table that names none.
func Defaults(t *Target) meta.Properties {
	return meta.Properties{
		ReplicationNum: cmp.Or(t.ReplicationNum, DefaultReplicationNum), GroupCommitMode: meta.OffMode.String(),
		GroupCommitIntervalMs: cmp.Or(t.IntervalMs, meta.DefaultIntervalMs), GroupCommitDataBytes: cmp.Or(max(t.DataBytes, 0), 64<<20),
		LightSchemaChange: true, MergeOnWrite: t.Keys == meta.UniqueKeys, Compression: defaultCompression, StorageMedium: "hdd",
		InvertedIndexFormat: "V3", CompactionPolicy: sizeBased,
		TimeSeriesGoalSizeMB: 1024, TimeSeriesFileCount: 2000, TimeSeriesTimeThresholdS: 3600,
	}
}

// Create reads the PROPERTIES of CREATE TABLE. Keys are not case-sensitive;
// the last of a repeated key counts.
func Create(t *Target, props []Property) (meta.Properties, error) {
	p := Defaults(t)
	c := &context{Target: t, p: &p}
	props, err := DropTuning(OnTable, props, t.Warn)
	if err != nil {
		return p, err
	}
	props, unknown := oneAllocation(props)
	for _, kv := range props {
		e := find(kv.Key)
		if e == nil || e.alterOnly {
			unknown = append(unknown, kv)
			continue
		}
		if err := e.parse(c, e.name, strings.TrimSpace(kv.Value)); err != nil {
			return p, err
		}
	}
	if len(unknown) > 0 {
		return p, doriserr.New(doriserr.BadProperty, "Unknown properties: %s%s", javaMap(unknown), adviseOnCreate(unknown[0].Key))
	}
	err = cmp.Or(settlePeriodZone(c), check(c))
	settleRetentionZone(c, &meta.Dynamic{})
	return p, err
}

// Alter reads the property of ALTER TABLE ... SET over a table's present ones.
func Alter(t *Target, old meta.Properties, props []Property) (meta.Properties, error) {
	if len(props) == 0 {
		return old, doriserr.New(doriserr.BadProperty, "Properties is not set")
	}
	props, err := DropTuning(OnTable, props, t.Warn)
	switch {
	case err != nil:
		return old, err
	case len(props) > 1 && slices.ContainsFunc(props, func(p Property) bool { return !strings.HasPrefix(strings.ToLower(p.Key), dynamic) }):
		return old, doriserr.New(doriserr.BadProperty, "Can only set one table property(without dynamic partition && binlog) at a time: use a statement for each")
	}
	next := old
	c := &context{Target: t, p: &next, alter: true, hasEnd: old.Dynamic.Unit != ""}
	for _, kv := range props {
		e := find(kv.Key)
		if e == nil {
			return old, doriserr.New(doriserr.BadProperty, "Unknown table property: [%s]%s", kv.Key, suggest(kv.Key))
		}
		if !e.mutable {
			return old, errImmutable(e.name)
		}
		if err := e.parse(c, e.name, strings.TrimSpace(kv.Value)); err != nil {
			return old, err
		}
	}
	if err := check(c); err != nil {
		return old, err
	}
	settleRetentionZone(c, &old.Dynamic)
	return next, nil
}

// suggest names the property that is most like an unknown one, or else where to find them.
func suggest(name string) string {
	names := make([]string, len(table))
	for i := range table {
		names[i] = table[i].name
	}
	return cmp.Or(spell.Suggest(strings.TrimSpace(name), names), ": SHOW CREATE TABLE lists the usual properties")
}

// adviseOnCreate is suggest for CREATE TABLE, which also calls some known properties unknown, as Doris does.
func adviseOnCreate(name string) string {
	switch e := find(name); {
	case e == nil:
		return suggest(name)
	case e.alterOnly:
		return ": use " + strings.TrimPrefix(e.name, "default.")
	}
	return ": give either it or " + replicationNum
}

func errImmutable(name string) error {
	return bad("table property [%s] cannot be changed: create a table that has it, and copy the rows with INSERT ... SELECT", name)
}

// Show are a table's properties in the order of SHOW CREATE TABLE.
func Show(t *meta.Table) []Property {
	var out []Property
	for i := range table {
		e := &table[i]
		if e.show == nil {
			continue
		}
		if v, ok := e.show(t); ok {
			out = append(out, Property{e.name, v})
		}
	}
	return out
}

// find is the entry of a name, nil if there is none.
func find(name string) *entry {
	name = strings.ToLower(strings.TrimSpace(name))
	for i := range table {
		if table[i].name == name {
			return &table[i]
		}
	}
	return nil
}

// check are the rules over several properties.
func check(c *context) error {
	if c.p.SequenceCol != "" && c.p.SequenceType != "" {
		return bad("The sequence_col and sequence_type cannot be set at the same time")
	}
	if c.p.CompactionPolicy == timeSeries && c.Keys == meta.UniqueKeys {
		c.p.CompactionPolicy = sizeBased
		c.dropped("compaction_policy", timeSeries, "UNIQUE KEY tables are compacted by size")
	}
	return cmp.Or(checkMinLoadReplicas(c), checkRowStore(c), checkTTL(c), checkDynamic(c))
}

// javaMap prints pairs as Doris does.
func javaMap(props []Property) string {
	parts := make([]string, len(props))
	for i, p := range props {
		parts[i] = p.Key + "=" + p.Value
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func bad(format string, args ...any) error {
	return doriserr.New(doriserr.BadProperty, format, args...)
}
