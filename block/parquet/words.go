package parquet

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
	"sync"

	"github.com/parquet-go/parquet-go/bloom"

	"dorisgo/block"
	"dorisgo/internal/bin"
	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

// A word filter is a Bloom filter of the words that a column has in a row group. The filter of its grams and
// the lists of its frequent words are stored and located in the same way, each under a name of its own.
const (
	// filtersEntry is the footer's entry that lists them.
	filtersEntry = "dorisgo.word_filters"
	// searchGroupRows is for files that have them: one word that is found unpacks its whole group.
	searchGroupRows = 16384
	// wordBits for each word let about one lookup in 750 pass in vain.
	wordBits = 16
	// gramBits let one in 80 pass, and most parts of words have several grams.
	gramBits = 10
	// A text with more than a gram in gramSpacing bytes, such as an id or base64, is read nearly as fast as a filter of them.
	gramSpacing = 10
	// A filter is stored in pages of pageBlocks, each with a checksum: a search reads one page for a
	// word, and damage must not make it skip rows.
	pageBlocks = 16
	pageData   = pageBlocks * bloom.BlockSize
	pageBytes  = pageData + crc32.Size
)

// WordFilters locates the word filters of a file. It does not change, and is safe for concurrent use.
type WordFilters struct {
	names []filterName
	// places has those of the first row group in the order of names, then those of the next.
	places []filterPlace
	// rows has the size of each group.
	rows []int32
}

type filterName struct {
	column int32
	name   string
}

type filterPlace struct{ at, pages int64 }

func namesOf(f fulltext.Field) (names []filterName) {
	for _, name := range f.Names() {
		names = append(names, filterName{f.Column, name})
	}
	return names
}

func (f *WordFilters) hasAll(names []filterName) bool {
	return !slices.ContainsFunc(names, func(n filterName) bool { return !slices.Contains(f.names, n) })
}

// place has no pages if the row group lacks such a filter.
func (f *WordFilters) place(group int, name filterName) filterPlace {
	if i := slices.Index(f.names, name); i >= 0 {
		return f.places[group*len(f.names)+i]
	}
	return filterPlace{}
}

// textColumn is the place among cols of a field's column, -1 if there is none that can have a filter.
func textColumn(cols []value.Column, f fulltext.Field) int {
	return slices.IndexFunc(cols, func(c value.Column) bool { return c.UniqueID == f.Column && c.Type.IsVar() })
}

// FilterWords gives each row group the word filters of those fields whose columns the file has as
// texts. It must precede the first rows.
func (w *Writer) FilterWords(fields []fulltext.Field) {
	for _, f := range fields {
		if textColumn(w.cols, f) >= 0 {
			w.fields, w.filters.names = append(w.fields, f), append(w.filters.names, namesOf(f)...)
			w.maxRows = min(w.maxRows, searchGroupRows)
		}
	}
}

// filterMaker is the memory that making filters takes.
type filterMaker struct {
	words  fulltext.Collector
	filter bloom.SplitBlockFilter
	lists  []byte
	// stored has the pages of a field's filters in the order of its Names, and pages their numbers.
	stored []byte
	pages  []int64
}

var filterMakers = sync.Pool{New: func() any { return new(filterMaker) }}

func newFilterMaker() *filterMaker {
	m := filterMakers.Get().(*filterMaker)
	m.stored, m.pages = m.stored[:0], m.pages[:0]
	return m
}

// aheadRows is from how many rows on a goroutine for the filters pays.
const aheadRows = 1024

// filterAhead begins to make the filters of the first field for the next row group, which has these rows. They take as
// long as all columns together, and the clients of a load wait for both. writeFilters waits for the goroutine.
func (w *Writer) filterAhead(b *block.Block, rows []int32) {
	if w.fields == nil || len(rows) < aheadRows {
		return
	}
	m, f, panicked := newFilterMaker(), w.fields[0], make(chan any, 1)
	texts := b.Col(textColumn(w.cols, f))
	go func() {
		defer func() { panicked <- recover() }()
		m.make(f, texts, rows)
	}()
	w.ahead = func() *filterMaker {
		if p := <-panicked; p != nil {
			panic(p) // where the caller catches it
		}
		return m
	}
}

// writeFilters writes those of a row group, after its chunks. The group has values, or
// those of same, whose filters are then copied as far as it has them. Without values, same is set.
func (w *Writer) writeFilters(values groupValues, same *part) {
	for _, f := range w.fields {
		m, at := w.filtersOf(f, values, same), w.at
		for _, pages := range m.pages {
			w.filters.places = append(w.filters.places, filterPlace{at, pages})
			at += pages * pageBytes
		}
		w.write(m.stored)
		filterMakers.Put(m)
	}
}

func (w *Writer) filtersOf(f fulltext.Field, values groupValues, same *part) *filterMaker {
	if ahead := w.ahead; ahead != nil {
		w.ahead = nil
		return ahead()
	}
	m, column, names := newFilterMaker(), textColumn(w.cols, f), namesOf(f)
	switch {
	case same.column(&w.cols[column]) >= 0 && same.in.filters.hasAll(names):
		for _, name := range names {
			old, from := same.in.filters.place(same.group, name), len(m.stored)
			m.stored, m.pages = append(m.stored, make([]byte, old.pages*pageBytes)...), append(m.pages, old.pages)
			w.fail(readAt(same.in.file, m.stored[from:], old.at))
		}
	case values != nil:
		c, rows := values(column)
		m.make(f, c, rows)
	default:
		cols := w.cols[column : column+1]
		texts := block.New(value.Types(cols))
		w.fail(same.in.ReadGroup(texts, same.group, cols))
		m.make(f, texts.Col(0), texts.SortPermutation(nil))
	}
	return m
}

// make adds what a field has for some rows.
func (m *filterMaker) make(f fulltext.Field, c *block.Column, rows []int32) {
	m.words.Reset(f.Analyzer)
	size := 0
	for _, row := range rows {
		if c.IsNull(int(row)) {
			m.words.AddNull()
			continue
		}
		text := c.Raw(int(row))
		m.words.Add(text)
		size += len(text)
	}
	words := m.words.Words()
	m.add(m.bloom(words, len(words), wordBits))
	if len(f.Names()) == 1 {
		return
	}
	var filter []byte
	if grams, distinct := m.words.Grams(); distinct*gramSpacing <= size {
		filter = m.bloom(grams, distinct, gramBits)
	}
	m.add(filter)
	m.lists = m.words.AppendLists(m.lists[:0])
	m.add(m.lists)
}

func (m *filterMaker) bloom(hashes []uint64, distinct int, bitsEach uint) []byte {
	m.filter = resize(m.filter, pageBlocks*ceil(max(bloom.NumSplitBlocksOf(int64(distinct), bitsEach), 1), pageBlocks))
	m.filter.Reset()
	m.filter.InsertBulk(hashes)
	return m.filter.Bytes()
}

// add puts a filter into pages. Zeros fill up the last one.
func (m *filterMaker) add(p []byte) {
	for page := range slices.Chunk(p, pageData) {
		m.stored = append(append(m.stored, page...), make([]byte, pageData-len(page))...)
		m.stored = binary.LittleEndian.AppendUint32(m.stored, crc32.ChecksumIEEE(m.stored[len(m.stored)-pageData:]))
	}
	m.pages = append(m.pages, int64(ceil(len(p), pageData)))
}

func (f *WordFilters) encode() string {
	p := binary.AppendUvarint(nil, uint64(len(f.names)))
	for _, n := range f.names {
		p = binary.AppendUvarint(p, uint64(n.column))
		p = append(binary.AppendUvarint(p, uint64(len(n.name))), n.name...)
	}
	for _, place := range f.places {
		p = binary.AppendUvarint(binary.AppendUvarint(p, uint64(place.at)), uint64(place.pages))
	}
	return base64.StdEncoding.EncodeToString(binary.LittleEndian.AppendUint32(p, crc32.ChecksumIEEE(p)))
}

// decodeFilters reads the entry of a footer that begins at end. The rows of a file do not depend
// on it, so one that is damaged counts as missing.
func decodeFilters(text string, groups []rowGroup, end int64) WordFilters {
	p, err := base64.StdEncoding.DecodeString(text)
	size := len(p) - crc32.Size
	if err != nil || size < 0 || crc32.ChecksumIEEE(p[:size]) != binary.LittleEndian.Uint32(p[size:]) {
		return WordFilters{}
	}
	in := bin.NewReader(p[:size])
	f := WordFilters{names: make([]filterName, in.AtMost(int64(size)))}
	for i := range f.names {
		f.names[i] = filterName{int32(in.AtMost(math.MaxInt32)), in.Text()}
	}
	for _, g := range groups {
		for i := 0; in.Err() == nil && i < len(f.names); i++ {
			at := in.AtMost(end)
			f.places = append(f.places, filterPlace{at, in.AtMost((end - at) / pageBytes)})
		}
		f.rows = append(f.rows, int32(g.Rows))
	}
	if in.Done() != nil {
		return WordFilters{}
	}
	return f
}

// WordFilters outlives the Reader, and takes a small part of its memory.
func (r *Reader) WordFilters() *WordFilters { return new(r.filters) }

// LacksFilters reports whether a Writer that is told of fields would give the file filters that it has not.
func (r *Reader) LacksFilters(fields []fulltext.Field) bool {
	return slices.ContainsFunc(fields, func(f fulltext.Field) bool { return textColumn(r.cols, f) >= 0 && !r.filters.hasAll(namesOf(f)) })
}

// MemSize is about how much memory they take.
func (f *WordFilters) MemSize() int { return 512 + 24*len(f.places) }
