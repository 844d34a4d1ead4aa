package partition

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Locator finds the partitions of rows. It belongs to one goroutine.
type Locator struct {
	// Columns are the indexes of the partition columns in the blocks: at first the table's.
	Columns []int

	table   *meta.Table
	live    []*meta.Partition
	dropped []*meta.DroppedPartition
	key     []byte
	// last and listed remember answers, for ranges and for lists.
	last   *meta.Partition
	listed map[string]*meta.Partition
}

// NewLocator returns the locator for the rows of a transaction that began in a table epoch,
// which t must have reached.
func NewLocator(t *meta.Table, epoch uint64) *Locator {
	since := sort.Search(len(t.Dropped), func(i int) bool { return t.Dropped[i].Until > epoch })
	return &Locator{Columns: t.Partitioning.Columns, table: t, live: t.Partitions, dropped: t.Dropped[since:]}
}

// Find is the partition of a row, nil if it has none. If that was dropped since the epoch
// it is still the one (docs/internals/protocol/tables.md#rows-follow-partitions), and has no
// tablets once it is erased.
func (l *Locator) Find(b *block.Block, row int) *meta.Partition {
	if !l.table.Partitioned() {
		return l.live[0]
	}
	l.key = l.key[:0]
	for _, i := range l.Columns {
		l.key = b.Col(i).AppendKey(l.key, row)
	}
	for _, d := range l.dropped {
		if !d.Contains(l.key) {
			continue
		}
		if p := l.table.PartitionByID(d.ID); p != nil {
			return p
		}
		return d.Partition
	}
	if l.table.Partitioning.Kind == meta.ByList {
		return l.inList()
	}
	if l.last == nil || !l.last.Contains(l.key) {
		i := l.above()
		if i == len(l.live) || !l.live[i].Contains(l.key) {
			return nil
		}
		l.last = l.live[i]
	}
	return l.last
}

// above is the index of the first range that ends after the key.
func (l *Locator) above() int {
	return sort.Search(len(l.live), func(i int) bool { return string(l.key) < l.live[i].Upper.Key })
}

func (l *Locator) inList() *meta.Partition {
	if p := l.listed[string(l.key)]; p != nil {
		return p
	}
	i := slices.IndexFunc(l.live, func(p *meta.Partition) bool { return p.Contains(l.key) })
	if i < 0 {
		return nil
	}
	if l.listed == nil {
		l.listed = map[string]*meta.Partition{}
	}
	l.listed[string(l.key)] = l.live[i]
	return l.live[i]
}

// closed reports whether the history of a view has closed the period of the row that Find saw last.
func (l *Locator) closed() bool {
	for _, v := range l.table.Views {
		if h := v.History(); h != nil {
			i := sort.Search(len(h.Closed), func(i int) bool { return string(l.key) < h.Closed[i].To })
			if i < len(h.Closed) && h.Closed[i].From <= string(l.key) {
				return true
			}
		}
	}
	return false
}

// Reason is Doris' text for the row that Find saw last, if that can have no partition.
func (l *Locator) Reason(b *block.Block, row int) string {
	values := make([]string, len(l.Columns))
	for i, at := range l.Columns {
		values[i] = fmt.Sprintf("%s=%.128s", l.table.Columns[l.table.Partitioning.Columns[i]].Name, literalAt(b.Col(at), row))
	}
	reason := "no partition for this tuple. tuple=(" + strings.Join(values, ", ") + ")"
	if l.closed() { // the sender may have no right to know the view's name
		reason += ": its period has expired, and a materialized view could count its key twice. RECOVER the partition, or TRUNCATE that period of the view's history"
	}
	return reason
}

// LacksWithin reports whether some bounds contain a row that has no partition.
func (l *Locator) LacksWithin(bounds *meta.Bounds, b *block.Block) bool {
	for row := range b.Rows() {
		if l.Find(b, row) == nil && bounds.Contains(l.key) {
			return true
		}
	}
	return false
}

// Filter keeps rows without a partition, or of a closed or expired period, out of a load. The zero value passes all. It belongs
// to one goroutine.
type Filter struct {
	l *Locator
	// automatic says that rows get the partitions that they lack.
	automatic bool
	// partial says that the table has other partitions than the locator's.
	partial bool
	// open says that only its expiry can keep a row out.
	open bool
	horizon
	// Advice is appended to its reasons.
	Advice string
	// Awaited, unless it is nil, lets the rows within it pass. The caller has to refuse their load.
	Awaited *meta.Bounds
}

// NewFilter returns the filter of a load into the named partitions, or into any.
func NewFilter(t *meta.Table, names []string) (Filter, error) {
	parts, err := t.Named(names)
	// Rows get their automatic ids later. One that has no partition then fails its load.
	numbered := slices.Contains(t.Partitioning.Columns, t.AutoColumn())
	automatic := len(names) == 0 && t.Partitioning.Auto
	switch {
	case err != nil, !t.Partitioned(), len(names) == 0 && numbered, automatic && !t.ClosesPeriods() && !t.Props.Dynamic.Expires():
		return Filter{}, err
	case numbered:
		return Filter{}, doriserr.New(doriserr.Unsupported, "naming the partitions of a load is not supported where an AUTO_INCREMENT column chooses them")
	}
	l := NewLocator(t, t.Epoch)
	l.live = parts
	return Filter{l: l, automatic: automatic, partial: len(names) > 0, open: automatic && !t.ClosesPeriods()}, nil
}

// Refuses gives the reason to filter the first of some rows that has no partition, or "".
func (f *Filter) Refuses(b *block.Block, first, rows int) string {
	for row := first; f.l != nil && row < first+rows; row++ {
		if f.open && f.isRecent(b, row) {
			continue
		}
		p := f.l.Find(b, row)
		passes := p != nil || f.automatic || !f.partial && f.Awaited != nil && f.Awaited.Contains(f.l.key)
		switch {
		case f.l.closed():
			return f.l.Reason(b, row) + f.Advice
		case f.drops(p, b, row) && !f.deletes(b, row):
			return f.l.Reason(b, row) + ": " + f.TooOld()
		case !passes:
			return f.l.Reason(b, row) + f.Advice
		}
	}
	return ""
}

// Skips reports whether the row that Refuses has just refused is a delete of a key that the table cannot have, as
// after its partition has expired. Such a row is not an error, which would stop a change feed whose source purges old rows.
func (f *Filter) Skips(b *block.Block, row int) bool {
	return f.deletes(b, row) && (!f.partial || f.l.closed())
}

func (f *Filter) deletes(b *block.Block, row int) bool {
	sign := slices.IndexFunc(f.l.table.Columns, func(c meta.Column) bool { return c.Name == meta.DeleteSignColumn })
	return f.l.table.Keys == meta.UniqueKeys && sign >= 0 && !b.Col(sign).IsNull(row) && b.Col(sign).Int64(row) != 0
}

// SkipWarning tells a client how many of its deletes Skips has left out.
func SkipWarning(deletes int64) string {
	return fmt.Sprintf("%d of the deletes were skipped, since their partitions have expired or do not exist. The history of a materialized view keeps such rows.", deletes)
}
