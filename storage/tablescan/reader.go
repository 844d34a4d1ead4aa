package tablescan

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// Reader reads units of a scan. It belongs to one goroutine, and holds only memory between its calls.
type Reader struct {
	scan *Scan
	file file
	// rows are the selected ones. Unless they are all, they lie in the memory of kept.
	rows, kept []int32
	entries    []int32
	types      []value.Type
	// testedBytes sums up the vectors that filters were applied to.
	testedBytes int
	words       search
	prefilter   prefiltering
}

// NewReader returns a Reader for any of the scan's units.
func (s *Scan) NewReader() *Reader { return &Reader{scan: s} }

// Select returns the unit's live rows that are in the domain and pass the searches, less some of those that lack other words or fail a test.
// The list is ascending, must not be changed, and is valid until the next Select.
func (r *Reader) Select(ctx context.Context, u *Unit) ([]int32, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	r.file, r.rows = file{ctx: ctx, source: u.source}, vector.All(u.Rows)
	defer r.file.close()
	for _, step := range [...]func(*Unit) error{r.consultDictionaries, r.applyFilters, r.applyWords, r.dropDead, r.dropDeleted} {
		if err := step(u); err != nil || len(r.rows) == 0 {
			return nil, u.source.failed(err)
		}
	}
	return r.rows, nil
}

// keep narrows the selected rows. test gets each with its place among them.
func (r *Reader) keep(test func(i int, row int32) bool) {
	kept, n := slices.Grow(r.kept[:0], len(r.rows))[:len(r.rows)], 0
	for i, row := range r.rows {
		kept[n] = row
		if test(i, row) {
			n++
		}
	}
	r.rows, r.kept = kept[:n], kept
}

// consultDictionaries rules out a unit before any of its data pages is read.
func (r *Reader) consultDictionaries(u *Unit) error {
	for i, f := range r.scan.filters {
		if !f.listed || u.covered>>i&1 != 0 {
			continue
		}
		dictionary, err := u.dictionary(&r.file, &u.source.layout.columns[f.column])
		if err != nil {
			return err
		}
		if dictionary == nil {
			continue
		}
		r.entries = u.apply(f, dictionaryKind, r.entries, dictionary, vector.All(dictionary.Len()))
		if len(r.entries) == 0 {
			r.rows = nil
			break
		}
	}
	return nil
}

func (r *Reader) applyFilters(u *Unit) error {
	for i, f := range r.scan.filters {
		if u.covered>>i&1 != 0 || len(r.rows) == 0 {
			continue
		}
		c := &u.source.layout.columns[f.column]
		if f.codedOnly {
			dictionary, err := u.dictionary(&r.file, c)
			if err != nil {
				return err
			}
			if dictionary == nil {
				continue
			}
		}
		v, err := u.vector(&r.file, c)
		if err != nil {
			return err
		}
		r.kept = u.apply(f, vectorKind, r.kept, v, r.rows)
		r.rows, r.testedBytes = r.kept, r.testedBytes+v.MemSize()
	}
	return nil
}

// apply is Filter.Apply for a vector or a dictionary of the unit. If that builds an index or zones, it updates the cache entry's size.
func (u *Unit) apply(f filter, of kind, dst []int32, v *vector.Vector, rows []int32) []int32 {
	before := v.MemSize()
	dst = f.Apply(dst, v, rows)
	if s, size := u.source, v.MemSize(); size > before {
		s.scan.cache.put(u.key(of, &s.layout.columns[f.column]), s.Tablet.Handle(), v, size)
	}
	return dst
}

// ReadRows puts some rows of a unit into b, in place of what b had. rows are strictly ascending, and
// nil columns stand for all.
func (r *Reader) ReadRows(ctx context.Context, u *Unit, b *block.Block, columns []int, rows []int32) error {
	return r.fill(ctx, u, b, columns, len(rows), func(dst *block.Column, column int) error {
		return u.gather(&r.file, dst, &u.source.layout.columns[column], rows)
	})
}

// fill is ReadRows for so many rows, which gather puts into each column.
func (r *Reader) fill(ctx context.Context, u *Unit, b *block.Block, columns []int, rows int, gather func(dst *block.Column, column int) error) error {
	count, at := len(columns), func(i int) int { return columns[i] }
	if columns == nil {
		count, at = len(r.scan.Columns), func(i int) int { return i }
	}
	r.types = r.types[:0]
	for i := range count {
		r.types = append(r.types, r.scan.Columns[at(i)].Type)
	}
	b.Reuse(r.types)
	if rows == 0 {
		return nil
	}
	r.file = file{ctx: ctx, source: u.source}
	defer r.file.close()
	for i := range count {
		if err := gather(b.Col(i), at(i)); err != nil {
			return u.source.failed(err)
		}
	}
	b.EndRows(rows)
	return nil
}

// ReadColumns is ReadRows for the rows that Select returns.
func (r *Reader) ReadColumns(ctx context.Context, u *Unit, b *block.Block, columns []int) error {
	rows, err := r.Select(ctx, u)
	if err != nil {
		return err
	}
	return r.ReadRows(ctx, u, b, columns, rows)
}
