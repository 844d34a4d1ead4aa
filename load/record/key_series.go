package record

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
)

// A tag outside the key does no harm while the key's tags tell all series apart, as a host implies its region. So a point
// is refused only if it meets one of another series. A Guard finds that point in the table. Series remembers the exact
// times of this node's recent points, for tables that store only the day and for clusters without leases.
// A key with time__ns is meant to merge points exactly as InfluxDB does, so there each tag must be part of it.

// Series checks the points of one table's part against the key of the stored table. It is not safe for concurrent use.
type Series struct {
	key     *Key
	table   *Table
	binding *Binding
}

// Series is nil if no point of t can overwrite one of another series.
func (k *Key) Series(t *Table, b *Binding) *Series {
	if k.Columns == nil || !slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Role == Field }) {
		return nil
	}
	return &Series{k, t, b}
}

func (s *Series) isOutside(v Value) bool {
	return s.table.Columns[v.Column].Role == Tag && !slices.Contains(s.key.Columns, s.binding.Places[v.Column])
}

// CheckTags gives the reason to filter a point before its columns are added, or "". s may be nil.
func (s *Series) CheckTags(values []Value) (reason string) {
	if s == nil || s.key.nanosAt < 0 {
		return ""
	}
	i := slices.IndexFunc(values, s.isOutside)
	if i < 0 || s.GetsNewID(values) {
		return ""
	}
	name, cure := s.cure(values[i])
	return fmt.Sprintf("column_name[%s], the tag is not in the table's key, so one series would overwrite another: %s", name, cure)
}

// GetsNewID reports whether AUTO_INCREMENT gives a row a key of its own.
func (s *Series) GetsNewID(values []Value) bool {
	auto := s.key.table.AutoColumn()
	return slices.Contains(s.key.Columns, auto) && s.binding.presence(values, auto) == Absent
}

// Check gives the reason to filter a point of batch that was converted to row n of b, or "". s may be nil.
func (s *Series) Check(recent *RecentKeys, batch *Batch, row *Row, b *block.Block, n int) (reason string) {
	if s == nil || s.key.nanosAt >= 0 {
		return ""
	}
	k, values := s.key, batch.Values(row)
	if !slices.ContainsFunc(values, s.overwrites) || s.GetsNewID(values) {
		return ""
	}
	var tags uint64
	outside := -1
	for i, v := range values {
		if s.isOutside(v) { // a sum does not depend on their order
			tags, outside = tags+maphash.Bytes(keySeed, batch.Bytes(v.Text))*(maphash.String(keySeed, s.table.Columns[v.Column].Name)|1), i
		}
	}
	var room [128]byte
	point := binary.AppendVarint(k.appendStored(room[:0], b, n), row.Micros*1000+int64(row.Nanos))
	first, _ := recent.add(maphash.Bytes(keySeed, point), int64(tags))
	switch same := first == int64(tags); {
	case !same && outside < 0:
		return "the point would overwrite one of another series, whose tag is not in the table's key: add that tag to the key"
	case !same:
		return otherSeries(s.cure(values[outside]))
	case outside >= 0 && k.Warning == "":
		name, cure := s.cure(values[outside])
		k.Warning = fmt.Sprintf("the tag %s is not in the table's key, so one series may overwrite another: %s", name, cure)
	}
	return ""
}

// overwrites reports whether a value is a field that takes the place of an earlier one.
func (s *Series) overwrites(v Value) bool {
	t, at := s.key.table, s.binding.Places[v.Column]
	return s.table.Columns[v.Column].Role == Field && at >= 0 && (t.Keys == meta.UniqueKeys || t.Columns[at].Aggregation.Replaces())
}

func otherSeries(tag, cure string) (reason string) {
	return fmt.Sprintf("column_name[%s], the tag is not in the table's key, and the point would overwrite one of another series: %s", tag, cure)
}

func (s *Series) cure(tag Value) (name, cure string) {
	name = s.binding.Name(s.key.table, int(tag.Column))
	return name, s.key.tagCure(name, s.binding.Places[tag.Column] >= 0)
}

// tagCure says how to get a tag into the key.
func (k *Key) tagCure(name string, hasColumn bool) string {
	cure := fmt.Sprintf("run ALTER TABLE `%s` ADD COLUMN `%s` VARCHAR(255) KEY DEFAULT ''", k.table.Name, name)
	if hasColumn {
		cure = "rename or drop the column, and " + cure
	}
	return "send it as a field, or " + cure
}
