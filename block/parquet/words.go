package parquet

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/parquet-go/parquet-go/bloom"

	"dorisgo/block"
	"dorisgo/internal/bin"
	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

// A word filter is a Bloom filter of the words that a column has in a row group.
const (
	// filtersEntry is the footer's entry that lists them.
	filtersEntry = "dorisgo.word_filters"
	// searchGroupRows is for files that have them: one word that is found unpacks its whole group.
	searchGroupRows = 16384
	// wordBits for each word let about one lookup in 750 pass in vain.
	wordBits = 16
	// A filter is stored in pages of pageBlocks, each with a checksum: a search reads one page for a
	// word, and damage must not make it skip rows.
	pageBlocks = 16
	pageBytes  = pageBlocks*bloom.BlockSize + crc32.Size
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

func nameOf(f fulltext.Field) filterName { return filterName{f.Column, f.Name()} }

// place has no pages if the file lacks such filters.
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
			w.fields, w.filters.names = append(w.fields, f), append(w.filters.names, nameOf(f))
			w.maxRows = min(w.maxRows, searchGroupRows)
		}
	}
}

// filterMaker is the memory that making a filter takes.
type filterMaker struct {
	words  fulltext.Collector
	filter bloom.SplitBlockFilter
	stored []byte
}

var filterMakers = sync.Pool{New: func() any { return new(filterMaker) }}

// writeFilters writes those of a row group, after its chunks. The group has values, or
// those of same, whose filters are then copied as far as it has them. Without values, same is set.
func (w *Writer) writeFilters(values groupValues, same *part) {
	for i, f := range w.fields {
		m, column := filterMakers.Get().(*filterMaker), textColumn(w.cols, f)
		var old filterPlace
		if same.column(&w.cols[column]) >= 0 {
			old = same.in.filters.place(same.group, w.filters.names[i])
		}
		switch {
		case old.pages > 0:
			m.stored = resize(m.stored, int(old.pages*pageBytes))
			w.fail(same.in.read(m.stored, old.at))
		case values != nil:
			c, rows := values(column)
			m.make(f.Analyzer, c, rows)
		default:
			cols := w.cols[column : column+1]
			texts := block.New(value.Types(cols))
			w.fail(same.in.ReadGroup(texts, same.group, cols))
			m.make(f.Analyzer, texts.Col(0), texts.SortPermutation(nil))
		}
		w.filters.places = append(w.filters.places, filterPlace{w.at, int64(len(m.stored) / pageBytes)})
		w.write(m.stored)
		filterMakers.Put(m)
	}
}

// make puts the filter of some rows into m.stored.
func (m *filterMaker) make(a fulltext.Analyzer, c *block.Column, rows []int32) {
	m.words.Reset(a)
	for _, row := range rows {
		m.words.Add(c.Raw(int(row))) // a NULL is empty
	}
	hashes, distinct := m.words.Finish()
	m.filter = resize(m.filter, pageBlocks*ceil(max(bloom.NumSplitBlocksOf(int64(distinct), wordBits), 1), pageBlocks))
	m.filter.Reset()
	m.filter.InsertBulk(hashes)
	m.stored = m.stored[:0]
	for page := range slices.Chunk(m.filter.Bytes(), pageBlocks*bloom.BlockSize) {
		m.stored = binary.LittleEndian.AppendUint32(append(m.stored, page...), crc32.ChecksumIEEE(page))
	}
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
	return slices.ContainsFunc(fields, func(f fulltext.Field) bool {
		return textColumn(r.cols, f) >= 0 && !slices.Contains(r.filters.names, nameOf(f))
	})
}

// MemSize is about how much memory they take.
func (f *WordFilters) MemSize() int { return 512 + 24*len(f.places) }

// Serve reports whether the filters can rule out a condition.
func (f *WordFilters) Serve(c *fulltext.Condition) bool {
	return !c.Holds(func(c *fulltext.Condition) bool { return !slices.Contains(f.names, filterName{c.Column, c.Filter}) })
}

// RowRange is the rows of a file from one position up to another, which is not among them.
type RowRange struct{ From, To int64 }

// Excluded returns, in order, ranges of the file in which no row meets a condition. A filter that is
// missing or cannot be read excludes nothing.
func (f *WordFilters) Excluded(file io.ReaderAt, c *fulltext.Condition) (ranges []RowRange) {
	page, from := make([]byte, pageBytes), int64(0)
	for group, rows := range f.rows {
		to := from + int64(rows)
		switch last := len(ranges) - 1; {
		case c.Holds(func(c *fulltext.Condition) bool {
			return f.place(group, filterName{c.Column, c.Filter}).mayHave(file, fulltext.Hash(c.Word), page)
		}):
		case last >= 0 && ranges[last].To == from:
			ranges[last].To = to
		default:
			ranges = append(ranges, RowRange{from, to})
		}
		from = to
	}
	return ranges
}

func (p filterPlace) mayHave(file io.ReaderAt, word uint64, page []byte) bool {
	if p.pages == 0 {
		return true
	}
	number := int64(word >> 32 * uint64(p.pages*pageBlocks) >> 32) // as Parquet's specification chooses a block
	n, _ := file.ReadAt(page, p.at+number/pageBlocks*pageBytes)    // with an error it is short
	const size = pageBytes - crc32.Size
	if n < len(page) || crc32.ChecksumIEEE(page[:size]) != binary.LittleEndian.Uint32(page[size:]) {
		return true
	}
	var b bloom.Block
	copy(b.Bytes(), page[number%pageBlocks*bloom.BlockSize:])
	return b.Check(uint32(word))
}
