package tablescan

import (
	"context"
	"slices"
	"sync"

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
	sieve   fulltext.Sieve
	// open are the rows that the index leaves open.
	open []int32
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
	if err == nil {
		w.sieve = w.decider.Sieve()
	}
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

// mayCacheForPattern reports whether the engine will match a column against a pattern, and the whole column fits
// into half of the cache. Decompressing all texts takes far longer than matching the few that the index lets pass.
func (s *Scan) mayCacheForPattern(c *column, chunk parquet.Chunk) bool {
	if s.Words == nil || s.searchesTexts() || !s.Words.Mentions(c.wanted.UniqueID) {
		return false
	}
	return chunk.PlainBytes()*int64(len(s.Units)) <= s.cache.limit()/2
}

// textBlocks spare a search the first use of fresh memory, which takes about as long as decompressing the texts.
var textBlocks = sync.Pool{New: func() any { return new(block.Block) }}

// searchTexts drops those of the open rows that fail.
func (r *Reader) searchTexts(u *Unit, sure bitmap.Bitmap) error {
	w, texts := &r.words, textBlocks.Get().(*block.Block)
	defer textBlocks.Put(texts)
	texts.Reuse(w.types)
	// A word without a list is rare, so its few texts are cheaper to keep than all are to cache.
	keeps := w.remember && w.sieve != nil && len(w.columns) == 1 && len(w.open) == len(r.rows)
	for i, column := range w.columns {
		c := &u.source.layout.columns[column]
		if len(r.scan.Units) <= fewUnits && !keeps {
			if _, err := u.vector(&r.file, c); err != nil {
				return err
			}
		}
		if err := u.gather(&r.file, texts.Col(i), c, w.open); err != nil {
			return err
		}
	}
	texts.EndRows(len(w.open))
	places := w.passing(texts)
	rest := places
	r.keep(func(_ int, row int32) bool {
		if len(rest) == 0 || w.open[rest[0]] != row {
			return sure.Has(int(row))
		}
		rest = rest[1:]
		return true
	})
	if keeps && len(places) <= maxFoundTexts {
		u.texts = &foundTexts{&u.source.layout.columns[w.columns[0]], slices.Clone(r.rows), texts.Gather(places).Col(0)}
	}
	return nil
}

// passing returns the indexes of the texts that meet the condition.
func (w *search) passing(texts *block.Block) (places []int32) {
	at := 0
	text := func(i int) ([]byte, bool) { return texts.Col(i).Raw(at), texts.Col(i).IsNull(at) }
	for ; at < texts.Rows(); at++ {
		if w.sieve != nil {
			offsets := texts.Col(0).Offsets()
			stop := offsets[at] + int32(w.sieve.Skip(texts.Col(0).Data()[offsets[at]:]))
			for at+1 < texts.Rows() && offsets[at+1] <= stop {
				at++
			}
		}
		if w.decider.Passes(text) {
			places = append(places, int32(at))
		}
	}
	return places
}

// foundTexts has the values of a column in up to maxFoundTexts rows of a unit.
type foundTexts struct {
	column *column
	rows   []int32
	values *block.Column
}

const maxFoundTexts = 256

// placesOf returns the indexes of some rows in values, or nil if one is missing. t may be nil.
func (t *foundTexts) placesOf(c *column, rows []int32) (places []int32) {
	if t == nil || t.column != c {
		return nil
	}
	for _, row := range rows {
		place, ok := slices.BinarySearch(t.rows, row)
		if !ok {
			return nil
		}
		places = append(places, int32(place))
	}
	return places
}
