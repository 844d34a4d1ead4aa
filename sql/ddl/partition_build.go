package ddl

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// partitioning checks the columns of PARTITION BY.
func (b *builder) partitioning() error {
	err := b.partitionColumns()
	if err != nil && b.c.Dump && b.c.Distribution == nil {
		b.c.Partition = nil
		b.warn(lostPartitions)
		return nil
	}
	return err
}

func (b *builder) partitionColumns() error {
	by := b.c.Partition
	if by == nil {
		return nil
	}
	if (by.Unit != "") != (by.Auto && by.Kind == meta.ByRange) || by.Unit != "" && len(by.Columns) > 1 {
		return analysis("AUTO PARTITION BY RANGE takes one date_trunc(column, 'unit'), and LIST takes only columns")
	}
	out := meta.Partitioning{Kind: by.Kind, Auto: by.Auto, Unit: by.Unit}
	for _, name := range by.Columns {
		i := b.t.ColumnByName(name)
		if i < 0 {
			return analysis("Partition column[%s] does not exist in column list.", name)
		}
		switch c := &b.t.Columns[i]; {
		case slices.Contains(out.Columns, i):
			return analysis("Duplicated partition column %s", c.Name)
		case !c.Key && b.t.Keys != meta.DuplicateKeys:
			return analysis("The partition column must be key column: %s", c.Name)
		case !by.takes(c.Type.Kind):
			return analysis("Column[%s] type[%s] cannot be the key of this %s partition.", c.Name, c.Type, by.Kind)
		case by.Unit != "" && c.Nullable:
			return analysis("AUTO RANGE PARTITION doesn't support NULL column: make %s NOT NULL", c.Name)
		}
		out.Columns = append(out.Columns, i)
	}
	b.t.Partitioning = out
	return nil
}

func (by *PartitionBy) takes(k value.Kind) bool {
	switch k {
	case value.DateTime:
		return true
	case value.Date:
		return by.Unit != meta.Hour
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt:
		return by.Unit == ""
	case value.Boolean, value.Char, value.VarChar:
		return by.Kind == meta.ByList
	}
	return false
}

// Partitions are those that the statement gives the table which Build made, once that has its
// properties. They are sorted, and have no tablets.
func (c *CreateTable) Partitions(t *meta.Table, zone *time.Location, warn func(string)) ([]*meta.Partition, error) {
	if c.Partition == nil {
		return []*meta.Partition{{Name: t.Name}}, nil
	}
	return definePartitions(t, c.Partition.Defs, zone, warn)
}

// Build returns the new partitions without tablets, and their buckets: 0 for the table's.
func (a *AddPartitions) Build(t *meta.Table, zone *time.Location, warn func(string)) (parts []*meta.Partition, buckets int, err error) {
	if err := t.CheckPartitioned(); err != nil {
		return nil, 0, err
	}
	if a.Temporary {
		t = t.Temporaries()
	}
	if d := a.Distribution; d != nil {
		if !slices.EqualFunc(d.Columns, t.DistCols, func(name string, i int) bool { return strings.EqualFold(name, t.Columns[i].Name) }) {
			return nil, 0, analysis("Cannot assign a distribution to a partition that differs from its table's in more than the buckets")
		}
		buckets = d.Buckets
	}
	parts, err = definePartitions(t, a.Defs, zone, warn)
	return parts, buckets, err
}

func definePartitions(t *meta.Table, defs []PartitionDef, zone *time.Location, warn func(string)) ([]*meta.Partition, error) {
	if t.Props.Dynamic.PeriodZone != "" && !t.ByLocalTimes() { // so that the bounds meet those of automatic partitions
		zone = partition.Zone(t)
	}
	grown := *t
	grown.Partitions = slices.Clone(t.Partitions)
	for _, d := range defs {
		if d.IfNotExists && grown.PartitionByName(d.Name) != nil {
			continue
		}
		for _, values := range slices.Concat(d.Values, [][]partition.Literal{d.Lower, d.Upper}) {
			for i := range values {
				values[i].Zone = zone
			}
		}
		more, err := d.define(&grown)
		policy, errProps := prop.OfPartition(t, d.Properties, warn)
		if err := cmp.Or(err, errProps, t.CheckTablets(len(grown.Partitions)+len(more))); err != nil {
			return nil, err
		}
		for _, p := range more {
			p.StoragePolicy = policy
		}
		grown.Partitions = append(grown.Partitions, more...)
	}
	parts := grown.Partitions[len(t.Partitions):]
	slices.SortStableFunc(parts, meta.ByBounds)
	_, err := t.WithPartitions(parts...)
	return parts, err
}

func (d *PartitionDef) define(t *meta.Table) ([]*meta.Partition, error) {
	switch by := &t.Partitioning; {
	case (d.Values != nil) != (by.Kind == meta.ByList):
		return nil, analysis("VALUES IN defines the partitions of a LIST, and no others: the table is partitioned by %s", by.Kind)
	case d.Series && max(len(by.Columns), len(d.Lower), len(d.Upper)) > 1:
		return nil, analysis("FROM ... TO takes one partition column")
	case d.Series:
		return partition.Series(t, d.Lower[0], d.Upper[0], d.Step, d.Unit)
	}
	bounds, err := d.bounds(t)
	return []*meta.Partition{{Name: d.Name, Bounds: bounds}}, cmp.Or(err, CheckPartitionName(d.Name))
}

func (d *PartitionDef) bounds(t *meta.Table) (b meta.Bounds, _ error) {
	for _, values := range d.Values {
		v, err := partition.Parse(t, values...)
		if err != nil {
			return b, err
		}
		b.Values = append(b.Values, v)
	}
	if b.Values != nil {
		return b, nil
	}
	lower, errLower := partition.Parse(t, d.Lower...)
	upper, errUpper := partition.Parse(t, d.Upper...)
	// LESS THAN begins where the partition before it ends.
	for i := 0; d.Lower == nil && i < len(t.Partitions); i++ {
		if end := t.Partitions[i].Upper; end.Key < upper.Key && end.Key > lower.Key {
			lower = end
		}
	}
	return meta.Bounds{Lower: lower, Upper: upper}, cmp.Or(errLower, errUpper)
}

// CheckPartitionName refuses names that no partition may have. Two underscores begin our own.
func CheckPartitionName(name string) error {
	if !plainName(name, maxColumnName) || strings.HasPrefix(name, "__") {
		return analysis("Incorrect partition name '%s'. Partition name regex is '%s'", name, nameRule)
	}
	return nil
}

// appendPartitioning appends PARTITION BY, with gap after each of its lines.
func appendPartitioning(b []byte, t *meta.Table, gap string) []byte {
	by := &t.Partitioning
	if !t.Partitioned() {
		return b
	}
	head, key := "PARTITION BY "+string(by.Kind), columnList(t, by.Columns)
	if by.Auto {
		head = "AUTO " + head + " "
	}
	if by.Unit != "" {
		key = "date_trunc(" + key + ", '" + strings.ToLower(string(by.Unit)) + "')"
	}
	b = append(b, head+"("+key+")"+gap+"("...)
	for i, p := range t.Partitions {
		if i > 0 {
			b = append(b, ","+gap...)
		}
		b = append(token.AppendName(append(b, "PARTITION "...), p.Name), " VALUES "+partition.Text(&p.Bounds)...)
		if p.StoragePolicy != "" {
			b = append(b, ` ("`+prop.StoragePolicy+`" = "`+p.StoragePolicy+`")`...)
		}
	}
	return append(b, ")"+gap...)
}
