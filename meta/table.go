package meta

import (
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// The hidden columns of UNIQUE KEY tables. They follow all others, as value.PointColumn does.
const (
	DeleteSignColumn = "__DORIS_DELETE_SIGN__"
	SequenceColumn   = "__DORIS_SEQUENCE_COL__"
)

// AutoIntervalMs is Properties.GroupCommitIntervalMs for "auto": the backend decides when
// a group is committed.
const AutoIntervalMs = -1

// DefaultIntervalMs is Doris' default of Properties.GroupCommitIntervalMs.
const DefaultIntervalMs = 10000

// AutoInterval reports whether the table's interval is automatic.
func (t *Table) AutoInterval() bool { return t.Props.GroupCommitIntervalMs == AutoIntervalMs }

// GroupInterval is how long a group of the table collects loads at most.
func (t *Table) GroupInterval() time.Duration {
	if t.AutoInterval() {
		return 10 * time.Second
	}
	return time.Duration(t.Props.GroupCommitIntervalMs) * time.Millisecond
}

// Ordered reports whether the order of writes decides between the rows of a key or a point. It
// never changes, so it includes AGGREGATE KEY tables that do not Replace yet.
func (t *Table) Ordered() bool {
	return t.Keys != DuplicateKeys && t.Sequence() == "" || t.Props.MergePoints
}

// Spreads reports whether the table's async loads may go to several backends at a time.
func (t *Table) Spreads() bool { return t.Keys == DuplicateKeys && !t.Ordered() }

// Replaces reports whether the table has a REPLACE or REPLACE_IF_NOT_NULL column.
func (t *Table) Replaces() bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Aggregation.Replaces() })
}

// HashColumns are the indexes of the columns that choose a row's bucket, none if chance does.
// The rows of an AGGREGATE KEY or a point must meet in one tablet even if the table is distributed at random.
func (t *Table) HashColumns() []int {
	if len(t.DistCols) == 0 && (t.Keys == AggregateKeys || t.Props.MergePoints) {
		return t.KeyColumns()
	}
	return t.DistCols
}

// Sequence names the column whose highest value wins among the rows of a key, if any.
func (t *Table) Sequence() string {
	if t.Props.SequenceType != "" {
		return SequenceColumn
	}
	return t.Props.SequenceCol
}

// inRowStore reports whether a row store has the i-th column. It always has the key and the hidden ones.
func (t *Table) inRowStore(i int) bool {
	c, list := &t.Columns[i], t.Props.RowStoreColumns
	return t.Props.StoreRowColumn && (list == "" || c.Key || i >= len(t.Visible()) || slices.Contains(strings.Split(list, ","), c.Name))
}

// Visible are the columns without the hidden ones.
func (t *Table) Visible() []Column {
	n := len(t.Columns)
	if n > 0 && t.Props.MergePoints && t.Columns[n-1].Name == value.PointColumn {
		n--
	}
	for t.Keys == UniqueKeys && n > 0 && (t.Columns[n-1].Name == DeleteSignColumn || t.Columns[n-1].Name == SequenceColumn) {
		n--
	}
	return t.Columns[:n]
}

// CheckOmitted refuses a load that leaves out column i, if that is the sequence column
// and does not default to the time of the load.
func (t *Table) CheckOmitted(i int) error {
	if c := &t.Columns[i]; c.Name == t.Sequence() && (c.Default == nil || c.Default.Kind != DefaultCurrentTimestamp) {
		return doriserr.New(doriserr.Analysis, "Table %s has sequence column, need to specify the sequence column", t.Name)
	}
	return nil
}
