package block

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"sync"

	"dorisgo/value"
)

// RowNumbers is a new list of the numbers from 0 to n-1.
func RowNumbers(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}

// ColumnNumbers is RowNumbers for columns.
func ColumnNumbers(n int) []int {
	cols := make([]int, n)
	for i := range cols {
		cols[i] = i
	}
	return cols
}

// SortPermutation is the order of the rows by the columns keyCols and then by
// row number: stable, NULL before all values. Without columns it is the rows
// as they are.
func (b *Block) SortPermutation(keyCols []int) []int32 {
	idx := RowNumbers(b.rows)
	if len(keyCols) == 0 || b.rows < 2 {
		return idx
	}
	s := sorters.Get().(*sorter)
	defer sorters.Put(s)
	s.words = slices.Grow(s.words[:0], b.rows)[:b.rows]
	s.sort(b, keyCols, 0, idx, s.words)
	return idx
}

// CompareRows is the order of two rows by the columns keyCols: -1, 0 or 1,
// NULL before all values and equal to NULL.
func (b *Block) CompareRows(keyCols []int, i, j int) int {
	for _, k := range keyCols {
		c := &b.cols[k]
		if c.nulls > 0 {
			in, jn := c.IsNull(i), c.IsNull(j)
			switch {
			case in && jn:
				continue
			case in:
				return -1
			case jn:
				return 1
			}
		}
		if r := value.Compare(c.typ, c.Raw(i), c.Raw(j)); r != 0 {
			return r
		}
	}
	return 0
}

// sorter is the memory of a sort. It orders rows by one word of their keys at a time (sortWord),
// and goes on to the next word only among the rows that are equal so far.
type sorter struct {
	words, spareWords []uint64
	spareRows         []int32
}

var sorters = sync.Pool{New: func() any { return new(sorter) }}

const (
	// insertionRows is up to how many rows an insertion sort beats the passes of a radix sort.
	insertionRows = 48
	// deepestWord is from where on long texts that are still equal are compared as a whole.
	deepestWord = 16
)

// sort orders rows whose keys are equal before word depth of keyCols[0]. words is as long as rows.
func (s *sorter) sort(b *Block, keyCols []int, depth int, rows []int32, words []uint64) {
	if len(keyCols) == 0 || len(rows) < 2 {
		return
	}
	if depth == deepestWord {
		slices.SortStableFunc(rows, func(i, j int32) int { return b.CompareRows(keyCols, int(i), int(j)) })
		return
	}
	c := &b.cols[keyCols[0]]
	if depth == 0 && c.nulls > 0 {
		n := s.nullsFirst(c, rows)
		s.sort(b, keyCols[1:], 0, rows[:n], words[:n])
		rows, words = rows[n:], words[n:]
	}
	for i, row := range rows {
		words[i] = c.sortWord(int(row), depth)
	}
	s.byWords(rows, words)
	for from, to := 0, 0; from < len(rows); from = to {
		for to < len(rows) && words[to] == words[from] {
			to++
		}
		if c.goesOn(words[from], depth) {
			s.sort(b, keyCols, depth+1, rows[from:to], words[from:to])
		} else {
			s.sort(b, keyCols[1:], 0, rows[from:to], words[from:to])
		}
	}
}

// nullsFirst moves the rows that are NULL in c to the front, and counts them.
func (s *sorter) nullsFirst(c *Column, rows []int32) (n int) {
	s.spareRows = s.spareRows[:0]
	for _, row := range rows {
		if c.IsNull(int(row)) {
			rows[n] = row
			n++
		} else {
			s.spareRows = append(s.spareRows, row)
		}
	}
	copy(rows[n:], s.spareRows)
	return n
}

// byWords is a stable sort of words, and of rows with them.
func (s *sorter) byWords(rows []int32, words []uint64) {
	if len(rows) <= insertionRows {
		for i := 1; i < len(rows); i++ {
			for j := i; j > 0 && words[j] < words[j-1]; j-- {
				words[j], words[j-1], rows[j], rows[j-1] = words[j-1], words[j], rows[j-1], rows[j]
			}
		}
		return
	}
	if slices.IsSorted(words) {
		return
	}
	least, differ := slices.Min(words), uint64(0)
	for _, w := range words {
		differ |= w - least
	}
	n := len(rows)
	s.spareRows, s.spareWords = slices.Grow(s.spareRows[:0], n)[:n], slices.Grow(s.spareWords[:0], n)[:n]
	fromRows, fromWords, toRows, toWords := rows, words, s.spareRows, s.spareWords
	for differ != 0 {
		shift := bits.TrailingZeros64(differ) & 63
		differ &^= 0xff << shift
		var at [256]int32
		for _, w := range fromWords {
			at[byte((w-least)>>shift)]++
		}
		sum := int32(0)
		for digit, count := range at {
			at[digit], sum = sum, sum+count
		}
		for i, w := range fromWords {
			place := &at[byte((w-least)>>shift)]
			toWords[*place], toRows[*place] = w, fromRows[i]
			*place++
		}
		fromRows, fromWords, toRows, toWords = toRows, toWords, fromRows, fromWords
	}
	copy(rows, fromRows)
	copy(words, fromWords)
}

// textPerWord is how many bytes of a text go into a word. The last byte says how many it has.
const textPerWord = 7

// sortWord is one of the numbers that a value, which is not NULL, falls into: values compare as
// their words do, one after the other.
func (c *Column) sortWord(i, depth int) uint64 {
	const sign = 1 << 63
	switch {
	case c.width == 0:
		rest := c.Raw(i)[depth*textPerWord:]
		if len(rest) > textPerWord {
			return binary.BigEndian.Uint64(rest)&^0xff | (textPerWord + 1)
		}
		var word [8]byte
		copy(word[:], rest)
		word[textPerWord] = byte(len(rest))
		return binary.BigEndian.Uint64(word[:])
	case c.width == 16 && depth == 0:
		return uint64(c.Int128(i).Hi) ^ sign
	case c.width == 16:
		return c.Int128(i).Lo
	case c.typ.Kind != value.Float && c.typ.Kind != value.Double:
		return uint64(c.Int64(i)) ^ sign
	}
	switch f := c.Float64(i); {
	case math.IsNaN(f):
		return math.MaxUint64
	case f < 0:
		return ^math.Float64bits(f)
	default:
		return math.Float64bits(f) | sign // -0 is 0
	}
}

// goesOn reports whether the values with a sortWord have another.
func (c *Column) goesOn(word uint64, depth int) bool {
	return c.width == 0 && byte(word) > textPerWord || c.width == 16 && depth == 0
}
