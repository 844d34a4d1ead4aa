// Package vector holds one column of a row group in a compact form, in which any row can be read or
// tested without decoding the others. Scans cache such vectors.
//
// Rows are named by strictly ascending lists of their numbers. Start at Vector, then Filter.
package vector

import (
	"encoding/binary"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"dorisgo/block"
	"dorisgo/value"
)

// Vector is a column whose values never change. It is safe for concurrent use.
type Vector struct {
	rows int

	// One of these three has the values.
	plain      *block.Column
	packed     Packed
	dictionary *Vector

	// A row's code is the place of its value in the dictionary. Codes are kept as runs, or else in
	// one or two bytes each.
	ends, codes []int32
	narrow      []uint8
	wide        []uint16

	searches, zoneSearches atomic.Int32
	index                  atomic.Pointer[index]
	zones                  atomic.Pointer[[]zone]
}

// Packed is a list of integers, none of them NULL, in the encoding of a file.
type Packed interface {
	// Pick puts the values of rows into dst, which is as long.
	Pick(dst []int64, rows []int32)
	// PickBytes is Pick for the memory of a column with eight bytes for each value.
	PickBytes(dst []byte, rows []int32)
	MemSize() int
}

// Plain wraps a column, which must not change afterwards.
func Plain(c *block.Column) *Vector { return &Vector{rows: c.Len(), plain: c} }

// Pack wraps so many packed integers.
func Pack(p Packed, rows int) *Vector { return &Vector{rows: rows, packed: p} }

// Repeat has the only value of a plain vector in each row.
func Repeat(one *Vector, rows int) *Vector { return OfRuns(one, []int32{int32(rows)}, []int32{0}) }

// OfRuns has codes[i] in the rows from ends[i-1] up to ends[i]. It keeps both slices.
func OfRuns(dictionary *Vector, ends, codes []int32) *Vector {
	return &Vector{rows: int(ends[len(ends)-1]), dictionary: dictionary, ends: ends, codes: codes}
}

// MaxDictionary is how many values a dictionary may have.
const MaxDictionary = 1 << 16

// minRun is the mean length from which runs are kept.
const minRun = 16

// Coded has a value of a plain vector for each code, of which there must be some. It copies the codes.
func Coded(dictionary *Vector, codes []int32) *Vector {
	var ends, runs []int32
	for at := 0; len(ends) <= minRun+at/minRun; {
		code := codes[at]
		for at < len(codes) && codes[at] == code {
			at++
		}
		ends, runs = append(ends, int32(at)), append(runs, code)
		if at == len(codes) {
			return OfRuns(dictionary, ends, runs)
		}
	}
	if dictionary.rows <= 1<<8 {
		return &Vector{rows: len(codes), dictionary: dictionary, narrow: shrink[uint8](codes)}
	}
	return &Vector{rows: len(codes), dictionary: dictionary, wide: shrink[uint16](codes)}
}

func shrink[T uint8 | uint16](codes []int32) []T {
	out := make([]T, len(codes))
	for i, code := range codes {
		out[i] = T(code)
	}
	return out
}

// sharedRows is more than a row group has.
const sharedRows = 1 << 17

var allRows = sync.OnceValue(func() []int32 { return block.RowNumbers(sharedRows) })

// All names the first n rows. The caller must not change the list.
func All(n int) []int32 {
	if n > sharedRows {
		return block.RowNumbers(n)
	}
	return allRows()[:n:n]
}

// Len is the number of rows.
func (v *Vector) Len() int { return v.rows }

// MemSize is about how much memory it takes, with its dictionary. Filter.Apply may add an index or zones to that.
func (v *Vector) MemSize() int {
	const structs = 384
	size := structs + v.index.Load().memSize() + v.zoneBytes()
	switch {
	case v.plain != nil:
		return size + cap(v.plain.Data()) + 4*cap(v.plain.Offsets()) + v.rows/8
	case v.packed != nil:
		return size + v.packed.MemSize()
	}
	return size + v.dictionary.MemSize() + 8*cap(v.ends) + len(v.narrow) + 2*len(v.wide)
}

// Column is that of a plain vector, and nil for others.
func (v *Vector) Column() *block.Column { return v.plain }

// Dictionary has the distinct values, NULL too if it occurs. It is nil if the vector has none.
func (v *Vector) Dictionary() *block.Column {
	if v.dictionary == nil {
		return nil
	}
	return v.dictionary.plain
}

// Runs returns what OfRuns takes, or nil if the vector is not kept as runs.
func (v *Vector) Runs() (ends, codes []int32) { return v.ends, v.codes }

// Codes returns the places of some rows' values in the Dictionary, in the memory of dst.
func (v *Vector) Codes(dst, rows []int32) []int32 {
	dst = resize(dst, len(rows))
	switch narrow, wide := v.narrow, v.wide; {
	case wide != nil:
		pickCodes(dst, wide, rows)
	case narrow != nil:
		pickCodes(dst, narrow, rows)
	default:
		for i := 0; i < len(rows); {
			run, _ := slices.BinarySearch(v.ends, rows[i]+1)
			n, _ := slices.BinarySearch(rows[i:min(len(rows), i+int(v.ends[run]-rows[i]))], v.ends[run])
			fill(dst[i:i+n], v.codes[run])
			i += n
		}
	}
	return dst
}

func pickCodes[T uint8 | uint16](dst []int32, codes []T, rows []int32) {
	dst = dst[:len(rows)]
	for i, row := range rows {
		dst[i] = int32(codes[row])
	}
}

// fill doubles what it has written, since a copy is many times as fast as a loop.
func fill(dst []int32, code int32) {
	dst[0] = code
	for n := 1; n < len(dst); n *= 2 {
		copy(dst[n:], dst[:n])
	}
}

// scratch is the memory of one call.
type scratch struct {
	numbers            []int64
	codes, rows, zoned []int32
	passes             []byte
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// Gather fills an empty column with the values of some rows.
func (v *Vector) Gather(c *block.Column, rows []int32) {
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	switch {
	case v.dictionary != nil:
		s.codes = v.Codes(s.codes, rows)
		c.Gather(v.dictionary.plain, s.codes)
	case v.packed != nil && c.Type().Width() == 8:
		c.Allot(len(rows), 0, nil)
		v.packed.PickBytes(c.Data(), rows)
	case v.packed != nil:
		s.numbers = v.Int64s(s.numbers, rows)
		store(c, s.numbers)
	case len(rows) == v.rows:
		c.AppendColumn(v.plain)
	default:
		c.Gather(v.plain, rows)
	}
}

func store(c *block.Column, numbers []int64) {
	switch c.Type().Width() {
	case 4:
		c.Allot(len(numbers), 0, nil)
		data := c.Data()
		for i, n := range numbers {
			binary.LittleEndian.PutUint32(data[4*i:], uint32(n))
		}
	case 16:
		for _, n := range numbers {
			c.AppendInt128(value.Int128{Hi: n >> 63, Lo: uint64(n)})
		}
	default:
		for _, n := range numbers {
			c.AppendInt64(n)
		}
	}
}

// Ordinal reports whether Int64s takes vectors of a type.
func Ordinal(t value.Type) bool {
	return !t.IsVar() && t.Kind != value.LargeInt && (t.Kind != value.Decimal || t.Precision <= 18)
}

// Int64s returns the values of some rows in the memory of dst, with 0 for NULL. Floats become
// integers in the order of value.Compare.
func (v *Vector) Int64s(dst []int64, rows []int32) []int64 {
	dst = resize(dst, len(rows))
	switch {
	case v.packed != nil:
		v.packed.Pick(dst, rows)
	case v.plain != nil:
		ordinals(dst, v.plain.Type(), v.plain.Data(), rows)
	default:
		s := scratches.Get().(*scratch)
		defer scratches.Put(s)
		s.codes = v.Codes(s.codes, rows)
		v.dictionary.Int64s(dst, s.codes)
	}
	return dst
}

func ordinals(dst []int64, t value.Type, data []byte, rows []int32) {
	switch width := t.Width(); {
	case t.Kind == value.Float:
		for i, row := range rows {
			dst[i] = floatOrdinal(float64(math.Float32frombits(binary.LittleEndian.Uint32(data[4*int(row):]))))
		}
	case t.Kind == value.Double:
		for i, row := range rows {
			dst[i] = floatOrdinal(math.Float64frombits(binary.LittleEndian.Uint64(data[8*int(row):])))
		}
	case width == 1:
		for i, row := range rows {
			dst[i] = int64(int8(data[row]))
		}
	case width == 2:
		for i, row := range rows {
			dst[i] = int64(int16(binary.LittleEndian.Uint16(data[2*int(row):])))
		}
	case width == 4:
		for i, row := range rows {
			dst[i] = int64(int32(binary.LittleEndian.Uint32(data[4*int(row):])))
		}
	default:
		for i, row := range rows {
			dst[i] = int64(binary.LittleEndian.Uint64(data[width*int(row):]))
		}
	}
}

func floatOrdinal(f float64) int64 {
	bits := int64(math.Float64bits(f))
	switch {
	case math.IsNaN(f):
		return math.MaxInt64
	case bits < 0:
		return -(bits & math.MaxInt64)
	}
	return bits
}

// resize gives s the length n and any contents.
func resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }
