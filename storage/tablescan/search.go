package tablescan

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/bitmap"
	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

// search is a Reader's state for Request.Words.
type search struct {
	decider *fulltext.Decider
	// columns are those that are searched, and types their types.
	columns []int
	types   []value.Type
	// open are the rows that the index leaves open, and texts their values.
	open  []int32
	texts block.Block
	// byIndex lets those rows pass unread, for an estimate. unread counts them.
	byIndex bool
	unread  int
	// remember has it fill in Unit.found.
	remember bool
}

// Probe is Select for a unit that is likely to be read again, whose texts then need no second search.
// No other goroutine may use the unit meanwhile.
func (r *Reader) Probe(ctx context.Context, u *Unit) ([]int32, error) {
	r.words.remember = true
	defer func() { r.words.remember = false }()
	return r.Select(ctx, u)
}

func (w *search) start(s *Scan) (err error) {
	var ids []int32
	w.columns, w.types = nil, nil
	for i, c := range s.Columns {
		if c.Type.IsVar() && c.Path == "" && s.Words.Mentions(c.UniqueID) {
			w.columns, w.types, ids = append(w.columns, i), append(w.types, c.Type), append(ids, c.UniqueID)
		}
	}
	w.decider, err = fulltext.NewDecider(s.Words, ids)
	return err
}

// applyWords asks the unit's index first, and reads only the texts of the rows that it leaves open.
func (r *Reader) applyWords(u *Unit) error {
	w := &r.words
	if r.scan.Words == nil {
		return nil
	}
	if u.found != nil {
		r.within(u, u.found)
		return nil
	}
	if w.decider == nil {
		if err := w.start(r.scan); err != nil {
			return err
		}
	}
	b, err := r.bounds(u)
	if err != nil {
		return err
	}
	r.within(u, b.Possible)
	if slices.Equal(b.Sure, b.Possible) {
		return nil
	}
	w.open = slices.DeleteFunc(append(w.open[:0], r.rows...), func(row int32) bool { return b.Sure.Has(int(row)) })
	w.unread += len(w.open)
	if len(w.open) == 0 || w.byIndex || !r.scan.searchesTexts() {
		return nil
	}
	if err := r.searchTexts(u, b.Sure); err != nil {
		return err
	}
	if w.remember {
		found := bitmap.New(u.Rows)
		for _, row := range r.rows {
			found.With(int(row))
		}
		u.found = found
	}
	return nil
}

// within keeps those of the selected rows that are in a set.
func (r *Reader) within(u *Unit, set bitmap.Bitmap) {
	if len(r.rows) < u.Rows {
		r.keep(func(_ int, row int32) bool { return set.Has(int(row)) })
		return
	}
	r.kept = r.kept[:0]
	for row := range set.All {
		r.kept = append(r.kept, int32(row))
	}
	r.rows = r.kept
}

func (r *Reader) bounds(u *Unit) (fulltext.Bounds, error) {
	o, err := u.source.outline(r.file.ctx)
	if err != nil {
		return fulltext.Bounds{}, err
	}
	filters := o.words
	if filters == nil || slices.ContainsFunc(r.words.columns, func(i int) bool { return u.source.layout.columns[i].converted() }) {
		filters = &noFilters
	}
	return r.words.decider.Bounds(filters.Index(indexFile{&r.file}, int(u.number)), u.Rows), nil
}

var noFilters parquet.WordFilters

// fewUnits is up to how many units a scan caches the texts that it searches, which the query is likely to read next.
const fewUnits = 16

// searchesTexts reports whether a Reader searches the texts that the index leaves open. Without a MATCH the engine
// tests them again, which pays only while they are cached.
func (s *Scan) searchesTexts() bool { return len(s.Units) <= fewUnits || s.Words.HasSearch() }

// searchTexts drops those of the open rows that fail.
func (r *Reader) searchTexts(u *Unit, sure bitmap.Bitmap) error {
	w := &r.words
	w.texts.Reuse(w.types)
	for i, column := range w.columns {
		c := &u.source.layout.columns[column]
		if len(r.scan.Units) <= fewUnits {
			if _, err := u.vector(&r.file, c); err != nil {
				return err
			}
		}
		if err := u.gather(&r.file, w.texts.Col(i), c, w.open); err != nil {
			return err
		}
	}
	w.texts.EndRows(len(w.open))
	at := -1
	text := func(i int) ([]byte, bool) { return w.texts.Col(i).Raw(at), w.texts.Col(i).IsNull(at) }
	r.keep(func(_ int, row int32) bool {
		if sure.Has(int(row)) {
			return true
		}
		at++
		return w.decider.Passes(text)
	})
	return nil
}
