// Package shortcut cuts a scan down to the rows that decide a query's result, as a bepb.Shortcut describes them.
//
// The query still sorts, groups and limits whatever it gets. So a shortcut may give up at any point,
// and leave the remaining units to the scan. Start at Take.
package shortcut

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"slices"

	"golang.org/x/sync/errgroup"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/partition"
	"dorisgo/storage"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// Source is a relation with a shortcut.
type Source struct {
	Table *bepb.QueryTable
	// Scan has no tablets yet. Take leaves in it what must still be read.
	Scan *tablescan.Scan
	// Pin is called for the tablets that turn out to be needed.
	Pin func(context.Context, []*bepb.ScanTablet) ([]*storage.Snapshot, error)
	// Filter runs the shortcut's filter on rows of some columns.
	Filter func(context.Context, []value.Column, *block.Block) (*block.Block, error)
	// Measure is duck.Measure.
	Measure func(context.Context) (done func())
	// Logger takes the stack of a panic.
	Logger *slog.Logger
}

// Result is what the query gets besides the rest of the scan.
type Result struct {
	Rows *block.Block
	// InOrder asks for the scan's units one after the other, so that the pages of a LIMIT and OFFSET do not overlap.
	InOrder bool
	// Saved counts the tablets and units that need not be read.
	Saved int
}

const (
	// maxBytes is the memory at which a shortcut gives up.
	maxBytes = 16 << 20
	// It also gives up when its fruitless reads exceed patience rows, plus one in patientShare of the scan's.
	patience     = 1 << 19
	patientShare = 16
)

// run is the state of one Take.
type run struct {
	Source
	Result
	reader *tablescan.Reader
	// closed are the tablets that are not pinned yet, and opened counts the others.
	closed []*bepb.ScanTablet
	opened int
	// openRows are those of the units that were listed.
	openRows int
	// credit is how many rows may still be read to no avail.
	credit int
}

// Take takes a relation's shortcut.
func Take(ctx context.Context, src Source) (_ Result, err error) {
	r := &run{Source: src, reader: src.Scan.NewReader(), closed: slices.Clone(src.Table.Tablets), credit: patience}
	r.Rows = block.New(value.Types(src.Scan.Columns))
	switch s := src.Table.Shortcut; {
	case s.First != nil && s.First.Column == nil:
		err = r.anyRows(ctx, s.First.Count)
	case s.First != nil:
		err = r.firstRows(ctx, s.First)
	case s.Summary == nil: // one of a later release
	case s.Summary.Weight != nil && s.Summary.Keys != nil:
		err = r.tally(ctx, s.Summary)
	case s.Summary.Weight != nil:
		err = r.count(ctx, s.Summary)
	default:
		err = r.summarize(ctx, s.Summary)
	}
	if err == nil {
		_, err = r.open(ctx, len(r.closed))
	}
	return r.Result, err
}

// open adds the next n tablets to the scan, and returns their part of Scan.Units.
func (r *run) open(ctx context.Context, n int) ([]*tablescan.Unit, error) {
	tablets, err := r.Pin(ctx, r.closed[:n])
	if err != nil {
		return nil, err
	}
	r.closed, r.opened = r.closed[n:], r.opened+n
	before := len(r.Scan.Units)
	err = r.Scan.Add(ctx, tablets)
	for _, u := range r.Scan.Units[before:] {
		r.credit, r.openRows = r.credit+u.Rows/patientShare, r.openRows+u.Rows
	}
	return r.Scan.Units[before:], err
}

// openMore opens whole partitions, with about as many tablets as are open. Tablets without bounds count as one partition.
func (r *run) openMore(ctx context.Context) ([]*tablescan.Unit, error) {
	n := min(max(r.opened, 1), len(r.closed))
	for n < len(r.closed) && bytes.Equal(r.closed[n].ToKey, r.closed[n-1].ToKey) {
		n++
	}
	return r.open(ctx, n)
}

// keepTablets forgets the closed tablets whose bounds rule out all values in a set.
func (r *run) keepTablets(column int, wanted domain.Set) {
	if by := r.Table.Shortcut.PartitionedBy; by == nil || int(*by) != column {
		return
	}
	spans, before := partition.Spans(wanted), len(r.closed)
	r.closed = slices.DeleteFunc(r.closed, func(t *bepb.ScanTablet) bool {
		return !slices.ContainsFunc(spans, func(s meta.Span) bool { return s.From < string(t.ToKey) && string(t.FromKey) < s.To })
	})
	r.Saved += before - len(r.closed)
}

// sideBySide makes n calls of work at a time, the first of them on this goroutine.
func (r *run) sideBySide(ctx context.Context, n int, work func(i int) error) error {
	call := func(i int) (err error) {
		defer doriserr.Catch(r.Logger, &err)
		defer r.Measure(ctx)()
		return work(i)
	}
	if n == 0 {
		return nil
	}
	var others errgroup.Group
	for i := 1; i < n; i++ {
		others.Go(func() error { return call(i) })
	}
	own := call(0)
	return cmp.Or(others.Wait(), own)
}

// order is a direction in the values of a column.
type order struct {
	column     int
	typ        value.Type
	descending bool
}

func (r *run) orderBy(column int32, descending bool) order {
	return order{int(column), r.Scan.Columns[column].Type, descending}
}

// compare is negative if a comes before b.
func (o *order) compare(a, b []byte) int {
	if o.descending {
		a, b = b, a
	}
	return value.Compare(o.typ, a, b)
}

// start is the bound before which a unit has no value.
func (o *order) start(s *vector.Stats) []byte {
	if o.descending {
		return s.Max
	}
	return s.Min
}

// values are those that compare with v in some way, where Less means before.
func (o *order) values(way domain.Order, v []byte) domain.Set {
	if o.descending {
		way = way.Swapped()
	}
	return domain.Compared(o.typ, way, v)
}

func (o *order) sortTablets(tablets []*bepb.ScanTablet) {
	slices.SortStableFunc(tablets, func(a, b *bepb.ScanTablet) int { return bytes.Compare(a.ToKey, b.ToKey) })
	if o.descending {
		slices.Reverse(tablets)
	}
}

// sortUnits sorts by start. Units without bounds come last.
func (o *order) sortUnits(ctx context.Context, units []*tablescan.Unit) error {
	type placed struct {
		unit  *tablescan.Unit
		start []byte
	}
	bounded, end := make([]placed, 0, len(units)), len(units)
	for _, u := range slices.Backward(units) {
		switch s, err := u.Stats(ctx, o.column); {
		case err != nil:
			return err
		case s.Bounded:
			bounded = append(bounded, placed{u, o.start(&s)})
		default:
			end--
			units[end] = u
		}
	}
	slices.SortFunc(bounded, func(a, b placed) int { return o.compare(a.start, b.start) })
	for i, p := range bounded {
		units[i] = p.unit
	}
	return nil
}

// anyRows reads the first rows in the order of storage.
func (r *run) anyRows(ctx context.Context, count int64) error {
	var b block.Block
	for next := 0; next < len(r.Scan.Units) || len(r.closed) > 0; {
		if next == len(r.Scan.Units) {
			units, err := r.open(ctx, 1)
			if err != nil {
				return err
			}
			tablescan.ExpectSome(units)
			continue
		}
		u := r.Scan.Units[next]
		rows, err := r.reader.SelectFirst(ctx, u, count)
		if err != nil {
			return err
		}
		r.credit -= max(0, u.Rows-patientShare*len(rows))
		rows = rows[:min(int64(len(rows)), count)]
		if err := r.reader.ReadRows(ctx, u, &b, nil, rows); err != nil {
			return err
		}
		r.Rows.AppendBlock(&b)
		count, next = count-int64(len(rows)), next+1
		if count == 0 {
			r.Saved = len(r.closed) + len(r.Scan.Units) - next
			r.Scan.Unlisted, r.Scan.Unfolded = nil, nil
			break
		}
		r.InOrder = r.Rows.Bytes() > maxBytes
		if r.InOrder || r.credit < 0 {
			r.Rows = block.New(nil)
			return nil
		}
	}
	r.closed, r.Scan.Units = nil, nil
	return nil
}
