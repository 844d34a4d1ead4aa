package duck

import (
	"context"
	"iter"

	"dorisgo/block"
)

// Feed gives rows to a query while it runs. They come in units, which the engine's threads take in
// order, and only as long as the query needs more. A query may scan a feed several times.
type Feed struct {
	Units int
	// Rows and RowBytes estimate the rows of all units, and the memory that they take.
	Rows, RowBytes int64
	// Parallel says that there is enough work for more than one thread.
	Parallel bool
	// Background says that no client waits for the query, so that its scans make way for clients (throttle.go).
	Background bool
	// Remote says that reads wait for a network, so that a scan must leave threads to other queries.
	Remote bool
	// Open is called once for each thread of a scan. columns are indexes in TableInput.Columns, at least one.
	Open func(columns []int) UnitReader
}

// UnitReader reads units of a Feed. Its calls come one after the other, from any thread.
type UnitReader interface {
	// Read returns the rows of a unit, with the columns that Open was given. The block may be nil or empty, and
	// has to stay valid only until the next call. An error becomes that of the query.
	Read(ctx context.Context, unit int) (*block.Block, error)
	Close()
}

// Blocks yields all rows of a feed that has so many columns, without the engine. A block is valid only
// until the next. A nil feed has no rows.
func (f *Feed) Blocks(ctx context.Context, columns int) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		if f == nil {
			return
		}
		r := f.Open(block.ColumnNumbers(columns))
		defer r.Close()
		for unit := range f.Units {
			b, err := r.Read(ctx, unit)
			if err == nil && (b == nil || b.Rows() == 0) {
				continue
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// fedRows estimates the rows of Blocks and Feed.
func (in *TableInput) fedRows() (rows int64) {
	if in.Feed != nil {
		rows = in.Feed.Rows
	}
	for _, b := range in.Blocks {
		rows += int64(b.Rows())
	}
	return rows
}

// fedInParallel reports whether Blocks and Feed are worth more than one thread.
func (in *TableInput) fedInParallel() bool {
	const fewRows = 100_000
	return in.Feed != nil && in.Feed.Parallel || in.fedRows() > fewRows
}

// Then returns a feed with the units of f, which may be nil, and then those of next.
func (f *Feed) Then(next *Feed) *Feed {
	if f == nil {
		return next
	}
	return &Feed{
		Units: f.Units + next.Units, Rows: f.Rows + next.Rows, RowBytes: f.RowBytes + next.RowBytes, Parallel: f.Parallel || next.Parallel, Background: f.Background, Remote: f.Remote || next.Remote,
		Open: func(columns []int) UnitReader { return chained{f.Open(columns), next.Open(columns), f.Units} },
	}
}

type chained struct {
	first, second UnitReader
	unitsOfFirst  int
}

// Read implements UnitReader.
func (c chained) Read(ctx context.Context, unit int) (*block.Block, error) {
	if unit < c.unitsOfFirst {
		return c.first.Read(ctx, unit)
	}
	return c.second.Read(ctx, unit-c.unitsOfFirst)
}

// Close implements UnitReader.
func (c chained) Close() {
	c.first.Close()
	c.second.Close()
}
