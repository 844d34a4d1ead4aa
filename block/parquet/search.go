package parquet

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go/bloom"

	"dorisgo/internal/fulltext"
)

// Serve reports whether the filters can rule out a condition.
func (f *WordFilters) Serve(c *fulltext.Condition) bool {
	return !c.Holds(func(c *fulltext.Condition) bool { return !slices.Contains(f.names, filterName{c.Column, c.Filter}) })
}

// RowRange is the rows of a file from one position up to another, which is not among them.
type RowRange struct{ From, To int64 }

// Excluded returns, in order, ranges of the file in which no row meets a condition. A filter that is
// missing or cannot be read excludes nothing.
func (f *WordFilters) Excluded(file io.ReaderAt, c *fulltext.Condition) (ranges []RowRange) {
	from := int64(0)
	for group, rows := range f.rows {
		to := from + int64(rows)
		switch last := len(ranges) - 1; {
		case c.Holds(f.Index(file, group).MayHave):
		case last >= 0 && ranges[last].To == from:
			ranges[last].To = to
		default:
			ranges = append(ranges, RowRange{from, to})
		}
		from = to
	}
	return ranges
}

// Index reads what the file has for one row group.
func (f *WordFilters) Index(file io.ReaderAt, group int) fulltext.Index {
	return groupIndex{f, file, group}
}

type groupIndex struct {
	filters *WordFilters
	file    io.ReaderAt
	group   int
}

// MayHave implements fulltext.Index.
func (x groupIndex) MayHave(c *fulltext.Condition) bool {
	in := pageReader{x.file, x.filters.place(x.group, filterName{c.Column, c.Filter})}
	return in.pages == 0 || !slices.ContainsFunc(c.Hashes(), func(hash uint64) bool {
		var b bloom.Block
		number := int64(hash >> 32 * uint64(in.pages*pageBlocks) >> 32) // as Parquet's specification chooses a block
		_, err := in.ReadAt(b.Bytes(), number*bloom.BlockSize)
		return err == nil && !b.Check(uint32(hash))
	})
}

// Lists implements fulltext.Index.
func (x groupIndex) Lists(column int32, name string) *io.SectionReader {
	in := pageReader{x.file, x.filters.place(x.group, filterName{column, fulltext.ListsPrefix + name})}
	if in.pages == 0 {
		return nil
	}
	return io.NewSectionReader(in, 0, in.pages*pageData)
}

// pageReader reads the bytes in the pages of a filter, and checks them.
type pageReader struct {
	file io.ReaderAt
	filterPlace
}

// ReadAt implements io.ReaderAt, for bytes that lie within the pages.
func (r pageReader) ReadAt(p []byte, at int64) (n int, _ error) {
	skip := int(at % pageData)
	stored := make([]byte, ceil(skip+len(p), pageData)*pageBytes)
	if err := readAt(r.file, stored, r.at+at/pageData*pageBytes); err != nil {
		return 0, err
	}
	for page := range slices.Chunk(stored, pageBytes) {
		if crc32.ChecksumIEEE(page[:pageData]) != binary.LittleEndian.Uint32(page[pageData:]) {
			return 0, corrupt("the checksum of a word filter differs")
		}
		n, skip = n+copy(p[n:], page[skip:pageData]), 0
	}
	return n, nil
}
