package meta

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
)

// PartitionKind is the word after PARTITION BY. The texts are in the log.
type PartitionKind string

// The kinds of partitioning.
const (
	ByRange PartitionKind = "RANGE"
	ByList  PartitionKind = "LIST"
)

// TimeUnit is the period that a partition covers. The texts are in the log.
type TimeUnit string

// The units of time.
const (
	Hour    TimeUnit = "HOUR"
	Day     TimeUnit = "DAY"
	Week    TimeUnit = "WEEK"
	Month   TimeUnit = "MONTH"
	Quarter TimeUnit = "QUARTER"
	Year    TimeUnit = "YEAR"
)

// ParseTimeUnit reads the name of a unit in either case.
func ParseTimeUnit(name string) (u TimeUnit, ok bool) {
	u = TimeUnit(strings.ToUpper(name))
	return u, slices.Contains([]TimeUnit{Hour, Day, Week, Month, Quarter, Year}, u)
}

// Partitioning is a table's PARTITION BY clause; the zero value is none.
type Partitioning struct {
	Kind PartitionKind
	// Columns are indexes in Table.Columns.
	Columns []int
	// Auto lets loads make the partitions that they need: one for each value, or each Unit.
	Auto bool
	Unit TimeUnit
}

// Dynamic holds the properties that add and drop partitions as time passes.
type Dynamic struct {
	Enable bool
	// Unit is empty unless the table has dynamic_partition properties.
	Unit         TimeUnit
	Zone, Prefix string
	// Start and End count periods from the present one. Partitions before Start are dropped,
	// unless it is 0.
	Start, End int32
	// Buckets is 0 for the table's own number.
	Buckets int32
	// History also makes past partitions: back to Start, and at most HistoryCount unless that is 0.
	History      bool
	HistoryCount int32
	// WeekOffset and MonthOffset are the days by which a period begins after Monday or the first.
	WeekOffset, MonthOffset int32
	// Reserved lists periods that are never dropped: [first,last],...
	Reserved string `wire:"ReservedPeriods"`
	// RetentionCount, unless it is 0, is how many past partitions an automatic table keeps.
	RetentionCount int32
	// RetentionBytes, unless it is 0, is the size of one replica above which the oldest past partitions are erased.
	RetentionBytes int64
	// TTL is how long a partition stays after its end, such as 30d (prop.TTLDuration). Empty is for ever.
	TTL string
	// PeriodZone is the time zone of automatic and dynamic partitions of instants. Empty is UTC.
	// In a table that is partitioned ByLocalTimes, retention reads those times in this zone. Empty is the global one.
	PeriodZone string
}

// Tuple is a value of the partition columns.
type Tuple struct {
	// Key compares as the values do (block.Column.AppendKey).
	Key string
	// Literals spell them in SQL.
	Literals []string
}

// MaxKey follows the key of every value.
const MaxKey = "\xff"

// Span is the keys from From up to, but without, To.
type Span struct{ From, To string }

// Bounds say which rows a partition has: Values, or else those from Lower up to Upper.
type Bounds struct {
	Lower, Upper Tuple
	Values       []Tuple
}

// Spans yields the keys within the bounds.
func (b *Bounds) Spans(yield func(Span) bool) {
	if b.Values == nil {
		yield(Span{b.Lower.Key, b.Upper.Key})
	}
	for _, v := range b.Values {
		if !yield(Span{v.Key, v.Key + MaxKey}) {
			return
		}
	}
}

// Contains reports whether a row's key is within the bounds.
func (b *Bounds) Contains(key []byte) bool {
	if b.Values == nil {
		return b.Lower.Key <= string(key) && string(key) < b.Upper.Key
	}
	return slices.ContainsFunc(b.Values, func(v Tuple) bool { return v.Key == string(key) })
}

// Meets reports whether some key of s is within the bounds.
func (b *Bounds) Meets(s Span) bool {
	for own := range b.Spans {
		if max(own.From, s.From) < min(own.To, s.To) {
			return true
		}
	}
	return false
}

// Overlaps reports whether a range shares keys with another partition.
func (p *Partition) Overlaps(o *Partition) bool { return o.Meets(Span{p.Lower.Key, p.Upper.Key}) }

// ByBounds is the order of Table.Partitions.
func ByBounds(a, b *Partition) int {
	if a.Values != nil && b.Values != nil {
		return cmp.Compare(a.Values[0].Key, b.Values[0].Key)
	}
	return cmp.Compare(a.Lower.Key, b.Lower.Key)
}

// DroppedPartition is a partition in the recycle bin. Once that is erased or recovered, a
// trace without tablets stays as long as transactions from before the drop are undecided.
type DroppedPartition struct {
	*Partition
	// Until is the table epoch that the drop began. Rows of earlier ones belong here.
	Until uint64
	// DroppedMs is the wall clock of the drop, DroppedFSM the FSM's.
	DroppedMs, DroppedFSM int64
	// Copies has an entry for each History that the table had when retention dropped the partition.
	Copies []HistoryCopy
	// Erase says that it stays in the bin only while it is Pending.
	Erase bool
	// Expired says that retention dropped it, and no statement. It is false before ruleMarksExpired.
	Expired bool
}

// InBin reports whether the partition can be recovered.
func (d *DroppedPartition) InBin() bool { return d.Tablets != nil }

// Partitioned reports whether the table has a PARTITION BY clause.
func (t *Table) Partitioned() bool { return t.Partitioning.Kind != "" }

// ByLocalTimes reports whether the table has ranges of a column that holds no instants, so that their age depends on a time zone.
func (t *Table) ByLocalTimes() bool {
	by := &t.Partitioning
	return by.Kind == ByRange && len(by.Columns) > 0 && !t.Columns[by.Columns[0]].Type.IsInstant()
}

// GainedSince are those of AllPartitions that were made after an earlier state of the table.
func (t *Table) GainedSince(earlier *Table) []*Partition {
	var last int64
	for _, p := range earlier.AllPartitions() {
		last = max(last, p.ID)
	}
	return slices.DeleteFunc(slices.Clone(t.AllPartitions()), func(p *Partition) bool { return p.ID <= last })
}

// AllPartitions are those with tablets: KeptPartitions and their shadows, the temporary and the staged ones.
func (t *Table) AllPartitions() []*Partition {
	all := append(append(t.KeptPartitions(), t.Temporary...), t.staged()...)
	if t.Rewrite != nil {
		for _, sh := range t.Rewrite.Shadows {
			all = append(all, sh.Partition)
		}
	}
	return all
}

// WritablePartitions are the table's own and the temporary ones.
func (t *Table) WritablePartitions() []*Partition { return slices.Concat(t.Partitions, t.Temporary) }

// KeptPartitions are the table's own and those in the recycle bin.
func (t *Table) KeptPartitions() []*Partition {
	all := slices.Clip(t.Partitions)
	for _, d := range t.Dropped {
		if d.InBin() {
			all = append(all, d.Partition)
		}
	}
	return all
}

// PartitionByID finds one of KeptPartitions, or returns nil.
func (t *Table) PartitionByID(id int64) *Partition {
	for _, p := range t.Partitions {
		if p.ID == id {
			return p
		}
	}
	for _, d := range t.Dropped {
		if d.ID == id && d.InBin() {
			return d.Partition
		}
	}
	return nil
}

// PartitionByName finds one of Partitions without regard to case, or returns nil.
func (t *Table) PartitionByName(name string) *Partition {
	return firstWhere(t.Partitions, func(p *Partition) bool { return strings.EqualFold(p.Name, name) })
}

// Named are the partitions of a PARTITION clause in the table's order; all without names.
func (t *Table) Named(names []string) ([]*Partition, error) {
	if len(names) == 0 {
		return t.Partitions, nil
	}
	named := map[*Partition]bool{}
	for _, name := range names {
		p := t.PartitionByName(name)
		if p == nil {
			return nil, t.NoPartition(name)
		}
		named[p] = true
	}
	return slices.DeleteFunc(slices.Clone(t.Partitions), func(p *Partition) bool { return !named[p] }), nil
}

// NoPartition is the error for a name that PartitionByName does not find.
func (t *Table) NoPartition(name string) error {
	if t.OfTemporary {
		return doriserr.New(doriserr.Analysis, "temporary partition %s does not exist in table %s", name, t.Name)
	}
	return doriserr.New(doriserr.Analysis, "partition %s does not exist in table %s", name, t.Name)
}

// TruncatedEpoch is the table epoch of whose predecessors no partition takes rows.
func (t *Table) TruncatedEpoch() uint64 {
	epoch := t.Epoch
	for _, p := range t.KeptPartitions() {
		epoch = min(epoch, p.Epoch)
	}
	return epoch
}

// Covers reports whether some row within b has a partition.
func (t *Table) Covers(b *Bounds) bool {
	for s := range b.Spans {
		if slices.ContainsFunc(t.Partitions, func(p *Partition) bool { return p.Meets(s) }) {
			return true
		}
	}
	return false
}

// MaxTablets bounds the tablets of a table, which travels whole to a backend that starts.
const MaxTablets = 1 << 17

// WithPartitions is the table with more partitions. It refuses names and bounds that are taken.
func (t *Table) WithPartitions(more ...*Partition) (*Table, error) {
	type owned struct {
		Span
		by string
	}
	next := *t
	next.Partitions = slices.Concat(t.Partitions, more)
	slices.SortStableFunc(next.Partitions, ByBounds)
	var spans []owned
	names, tablets := map[string]bool{}, 0
	for _, p := range next.Partitions {
		name := strings.ToLower(p.Name)
		if names[name] {
			return nil, doriserr.New(doriserr.Analysis, "Duplicate partition name %s", p.Name)
		}
		names[name], tablets = true, tablets+len(p.Tablets)
		for s := range p.Spans {
			if s.From >= s.To {
				return nil, doriserr.New(doriserr.Analysis, "The lower values must be smaller than the upper values in partition %s", p.Name)
			}
			spans = append(spans, owned{s, p.Name})
		}
	}
	slices.SortStableFunc(spans, func(a, b owned) int { return cmp.Compare(a.From, b.From) })
	for i := 1; i < len(spans); i++ {
		if spans[i].From < spans[i-1].To {
			return nil, doriserr.New(doriserr.Analysis, "partition %s is intersected with partition %s", spans[i].by, spans[i-1].by)
		}
	}
	return &next, t.CheckTablets(tablets)
}

// CheckTablets refuses more than MaxTablets.
func (t *Table) CheckTablets(n int) error {
	if n > MaxTablets {
		return doriserr.New(doriserr.ExceededLimit, "table %s would have more than %d tablets: use fewer partitions or buckets", t.Name, MaxTablets)
	}
	return nil
}

// CheckPartitioned refuses a table without a PARTITION BY clause.
func (t *Table) CheckPartitioned() error {
	if !t.Partitioned() {
		return doriserr.New(doriserr.Analysis, "Alter table [%s] failed. Not a partitioned table", t.Name)
	}
	return nil
}

// partitioningOf is t's clause for the columns of next. Stored rows stay in their
// partitions, so the keys of their values must not change.
func (t *Table) partitioningOf(next *Table) (Partitioning, error) {
	by := t.Partitioning
	by.Columns = nil
	for _, i := range t.Partitioning.Columns {
		was := &t.Columns[i]
		at := next.ColumnByID(was.UniqueID)
		if at < 0 {
			return by, doriserr.New(doriserr.Analysis, "Partition column[%s] cannot be dropped", was.Name)
		}
		if now := &next.Columns[at]; !sameButForLength(was.Type, now.Type) || was.Nullable != now.Nullable {
			return by, doriserr.New(doriserr.Analysis, "Can not modify partition column[%s].", was.Name)
		}
		by.Columns = append(by.Columns, at)
	}
	return by, nil
}

// PartitionsShowValues reports whether the names and bounds of the table's partitions are values of its rows.
func (t *Table) PartitionsShowValues() bool {
	return t.Partitioning.Auto && t.Partitioning.Kind == ByList
}

// PartitionLabel names a partition to those who may not read the table.
func (t *Table) PartitionLabel(p *Partition) string {
	if t.PartitionsShowValues() {
		return strconv.FormatInt(p.ID, 10)
	}
	return p.Name
}
