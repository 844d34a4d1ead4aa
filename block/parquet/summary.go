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
	// Nulls and NaNs are -1 if they are not known. NaNs is known only for floats.
	Nulls, NaNs int64
	// Bytes is what the column takes in the file.
	Bytes int64
	// No value is below Lower or above Upper; -0 is below 0. Both are nil, or both are set and
	// encoded as in Parquet's statistics. Texts, such as a LARGEINT, are ordered by their bytes.
	Lower, Upper []byte
}

// These are the parts of any program's footer that a Summary needs.
type (
	anyFooter struct {
		Schema []struct {
			Type thrift.Null[format.Type] `thrift:"1,optional"`
			ID   thrift.Null[int32]       `thrift:"9,optional"`
		} `thrift:"2,required"`
		Groups []struct {
			Chunks []struct {
				Meta anyChunk `thrift:"3,required"`
			} `thrift:"1,required"`
			Rows int64 `thrift:"3,required"`
		} `thrift:"4,required"`
		CreatedBy string `thrift:"6,optional"`
	}
	anyChunk struct {
		Size       int64 `thrift:"7,required"`
		DataAt     int64 `thrift:"9,required"`
		WordsAt    int64 `thrift:"11,optional"`
		Statistics struct {
			Nulls thrift.Null[int64]  `thrift:"3,optional"`
			Max   thrift.Null[string] `thrift:"5,optional"`
			Min   thrift.Null[string] `thrift:"6,optional"`
		} `thrift:"12,optional"`
	}
)

func decodeAnyFooter(p []byte) (f anyFooter, _ error) {
	if err := decodeStruct(p, &f); err != nil {
		return f, corrupt("its footer is unreadable: %v", err)
	}
	for _, g := range f.Groups {
		if len(g.Chunks) == 0 || len(g.Chunks) != len(f.Schema)-1 {
			return f, corrupt("a row group has %d columns instead of %d", len(g.Chunks), len(f.Schema)-1)
		}
	}
	return f, nil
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

// ReadLayout reads the footer of a rowset's file of size bytes, whichever release wrote it.
func ReadLayout(in io.ReaderAt, size int64) (l Layout, _ error) {
	p, _, err := readFooter(in, size)
	if err != nil {
		return l, err
	}
	f, err := decodeAnyFooter(p)
	if err != nil {
		return l, err
	}
	for group, g := range f.Groups {
		l.Rows = append(l.Rows, g.Rows)
		for i, c := range g.Chunks {
			from := cmp.Or(c.Meta.WordsAt, c.Meta.DataAt)
			l.Extents = append(l.Extents, Extent{group, f.Schema[i+1].ID.V, from, from + c.Meta.Size})
		}
	}
	return l, nil
}

// Summarize reads the footer of a rowset's file of size bytes, whichever release wrote it. cols
// are among those that it was written with.
func Summarize(in io.ReaderAt, size int64, cols []value.Column) (Summary, error) {
	p, start, err := readFooter(in, size)
	if err != nil {
		return Summary{}, err
	}
	f, err := decodeAnyFooter(p)
	if err != nil {
		return Summary{}, err
	}
	var s Summary
	if s.Patches, err = findPatches(p, start, cols); err != nil {
		return Summary{}, corrupt("its footer is unreadable: %v", err)
	}
	for _, g := range f.Groups {
		first := &g.Chunks[0].Meta
		s.Rows, s.SplitOffsets = s.Rows+g.Rows, append(s.SplitOffsets, cmp.Or(first.WordsAt, first.DataAt))
	}
	places := make(map[int32]int, len(f.Schema))
	for i, field := range f.Schema {
		if field.ID.Valid {
			places[field.ID.V] = i
		}
	}
	for _, c := range cols {
		at := places[c.UniqueID] // the first field is the root
		if at == 0 || f.Schema[at].Type.V != physical(c.Type) {
			return Summary{}, errLacks(&c)
		}
		s.Columns = append(s.Columns, f.stats(&c, at-1))
	}
	return s, nil
}

func (f *anyFooter) stats(c *value.Column, number int) ColumnStats {
	s, as := ColumnStats{UniqueID: c.UniqueID, NaNs: -1}, physical(c.Type)
	floats := as == format.Float || as == format.Double
	// Only a Writer is known to count -0 in, and to leave out the bounds of a group that has a NaN.
	bounded, found := !floats || f.CreatedBy == createdBy, false
	var lower, upper string
	for _, g := range f.Groups {
		m := &g.Chunks[number].Meta
		nulls, least, most := m.Statistics.Nulls, m.Statistics.Min, m.Statistics.Max
		if s.Bytes += m.Size; nulls.Valid && s.Nulls >= 0 {
			s.Nulls += nulls.V
		} else {
			s.Nulls = -1
		}
		if nulls.Valid && nulls.V == g.Rows {
			continue
		}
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
	if bounded && floats {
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
