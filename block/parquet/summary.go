package parquet

import (
	"cmp"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/value"
)

// Summary is what a file's footer says of all its row groups together.
type Summary struct {
	Rows    int64
	Columns []ColumnStats
	// SplitOffsets are where the row groups begin, ascending.
	SplitOffsets []int64
	// Patches make the file declare its TINYINT and SMALLINT columns as INT, and its instants as in UTC.
	Patches []Patch
}

// ColumnStats describe the values of a column in a file.
type ColumnStats struct {
	UniqueID int32
	// NaNs is -1 if it is not known, as for all types but floats.
	Nulls, NaNs int64
	// Bytes is what the column takes in the file.
	Bytes int64
	// No value is below Lower or above Upper; -0 is below 0. Both are nil, or both are set and
	// encoded as in Parquet's statistics. Texts, such as a LARGEINT, are ordered by their bytes.
	Lower, Upper []byte
}

// Layout has the number of rows in each row group of a file, and its chunks in the order of the file.
type Layout struct {
	Rows    []int64
	Extents []Extent
}

// Extent says which bytes of a file are the pages of a chunk.
type Extent struct {
	Group    int
	UniqueID int32
	From, To int64
}

// ReadLayout reads the footer of a file of size bytes.
func ReadLayout(in io.ReaderAt, size int64) (l Layout, _ error) {
	r, err := Open(in, size, nil)
	if err != nil {
		return l, err
	}
	for group, g := range r.footer.Groups {
		l.Rows = append(l.Rows, g.Rows)
		for i, c := range g.Chunks {
			l.Extents = append(l.Extents, Extent{group, r.footer.Schema[i+1].ID.V, c.Meta.start(), c.Meta.start() + c.Meta.Size})
		}
	}
	return l, nil
}

// Summarize reads the footer of a file of size bytes. cols are among those that it was written with.
func Summarize(in io.ReaderAt, size int64, cols []value.Column) (Summary, error) {
	r, p, err := openChunks(in, size, cols)
	if err != nil {
		return Summary{}, err
	}
	s := Summary{Rows: r.footer.Rows}
	if s.Patches, err = findPatches(p, r.footerAt, cols); err != nil {
		return Summary{}, corrupt("its footer is unreadable: %v", err)
	}
	for _, g := range r.footer.Groups {
		s.SplitOffsets = append(s.SplitOffsets, g.Chunks[0].Meta.start())
	}
	for _, c := range cols {
		at, whole := r.places[c.UniqueID]
		if !whole {
			return Summary{}, errLacks(&c)
		}
		s.Columns = append(s.Columns, r.footer.stats(&c, at.number))
	}
	return s, nil
}

// stats relies on a Writer's bounds: they count -0 in, and a group that has a NaN has none.
func (f *footer) stats(c *value.Column, number int) ColumnStats {
	s, as := ColumnStats{UniqueID: c.UniqueID, NaNs: -1}, physical(c.Type)
	bounded, found := true, false
	var lower, upper string
	for _, g := range f.Groups {
		m := &g.Chunks[number].Meta
		s.Bytes += m.Size
		s.Nulls += m.Statistics.Nulls
		if m.Statistics.Nulls == g.Rows {
			continue
		}
		least, most := m.Statistics.Min, m.Statistics.Max
		if bounded = bounded && isBound(as, least) && isBound(as, most); !bounded {
			continue
		}
		if !found || compareBounds(as, least.V, lower) < 0 {
			lower = least.V
		}
		if !found || compareBounds(as, most.V, upper) > 0 {
			upper = most.V
		}
		found = true
	}
	if bounded && (as == format.Float || as == format.Double) {
		s.NaNs = 0
	}
	if bounded && found {
		s.Lower, s.Upper = []byte(lower), []byte(upper)
	}
	return s
}

// maxBoundBytes is the length of the longest text that a Summary keeps as a bound.
const maxBoundBytes = 256

func isBound(as format.Type, b thrift.Null[string]) bool {
	switch as {
	case format.ByteArray:
		return b.Valid && len(b.V) <= maxBoundBytes && utf8.ValidString(b.V)
	case format.FixedLenByteArray:
		return len(b.V) == wideDecimal
	case format.Boolean:
		return len(b.V) == 1
	default:
		return len(b.V) == wordSize(as)
	}
}

// compareBounds need not tell the zeros of floats apart: a Writer's lower bound is never 0, and
// its upper one never -0.
func compareBounds(as format.Type, a, b string) int {
	switch as {
	case format.Int32, format.Int64:
		return cmp.Compare(value.Int64FromBytes([]byte(a)), value.Int64FromBytes([]byte(b)))
	case format.Float, format.Double:
		return cmp.Compare(value.Float64FromBytes([]byte(a)), value.Float64FromBytes([]byte(b)))
	case format.FixedLenByteArray:
		return cmp.Or(cmp.Compare(int8(a[0]), int8(b[0])), strings.Compare(a, b))
	default:
		return strings.Compare(a, b)
	}
}

// ReadsAs reports whether a program that converts nothing finds values of the type now in a
// column that was written with the type was.
func ReadsAs(was, now value.Type) bool {
	plain := func(t value.Type) value.Type {
		switch t.Kind {
		case value.TinyInt, value.SmallInt:
			return value.Type{Kind: value.Int}
		case value.Char, value.VarChar:
			return value.Type{Kind: value.String}
		case value.DateTime, value.Time, value.String:
			return value.Type{Kind: t.Kind}
		}
		return t
	}
	return plain(was) == plain(now)
}
