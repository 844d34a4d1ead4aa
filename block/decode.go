package block

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
)

// ErrCorrupt is in the chain of every error of DecodeAppend and DecodeRows
// except ErrFull: the bytes are not an encoded block of the column types.
var ErrCorrupt = errors.New("block: corrupt encoding")

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrCorrupt}, args...)...)
}

// DecodeAppend appends the rows of the encoded block that src starts with to
// b and returns what follows it. Everything is checked: structure, the one
// encoding of each block, and that each value is one of its column's type. On
// error b is as it was; it must not have an unfinished row. src is not kept.
func DecodeAppend(b *Block, src []byte) (rest []byte, err error) {
	rows, rest, err := decodeRows(src)
	if err != nil {
		return nil, err
	}
	if rows == 0 {
		return rest, nil
	}
	if len(b.cols) == 0 {
		return nil, corrupt("%d rows without columns", rows)
	}
	before := b.rows
	values := false
	for i := range b.cols {
		c := &b.cols[i]
		encoded, nulls := rest, c.nulls
		rest, err = c.decodeAppend(rest, rows)
		if err == nil && c.nulls-nulls == rows {
			last := i == len(b.cols)-1
			if bitmap := encoded[0] == flagValidity; bitmap != (last && !values) {
				err = corrupt("flag byte %d for nothing but NULLs", encoded[0])
			}
		} else {
			values = true
		}
		if err != nil {
			b.Truncate(before)
			return nil, fmt.Errorf("column %d (%s): %w", i, c.typ, err)
		}
	}
	b.rows += rows
	return rest, nil
}

// decodeAppend appends rows values and returns the bytes after them. On error
// the column may hold some of them, in a state that truncate can undo.
func (c *Column) decodeAppend(src []byte, rows int) ([]byte, error) {
	valid, src, allNull, err := columnHead(src, rows)
	switch {
	case err != nil:
		return nil, err
	case allNull:
		c.appendNulls(rows)
		return src, nil
	case valid == nil:
	case rows&7 != 0 && valid[len(valid)-1]>>(rows&7) != 0:
		return nil, corrupt("validity bits after the last row")
	case countNulls(valid, rows) == 0:
		return nil, corrupt("validity bitmap without a NULL")
	}
	if c.width > 0 {
		return c.decodeFixed(src, rows, valid)
	}
	return c.decodeVar(src, rows, valid)
}

func countNulls(valid []byte, rows int) int {
	n := rows
	for _, v := range valid {
		n -= bits.OnesCount8(v)
	}
	return n
}

func (c *Column) decodeFixed(src []byte, rows int, valid []byte) ([]byte, error) {
	// rows is bounded by eight times the input, so this cannot overflow.
	n := rows * c.width
	if len(src) < n {
		return nil, corrupt("%d values of %d bytes, %d are left", rows, c.width, len(src))
	}
	if err := c.checkFixed(src[:n], valid); err != nil {
		return nil, err
	}
	c.data = append(room(c.data, n), src[:n]...)
	c.addRows(rows, valid)
	return src[n:], nil
}

func (c *Column) decodeVar(src []byte, rows int, valid []byte) ([]byte, error) {
	c.offsets = room(c.offsets, min(rows, len(src)))
	if rows >= manyRows && cap(c.data)-len(c.data) < len(src) {
		c.data = room(c.data, varBytes(src, rows))
	}
	start, data, offsets := len(c.data), c.data, c.offsets
	for i := range rows {
		var n uint64
		var after []byte
		ok := len(src) > 0 && src[0] < 0x80 // uvarint is too long to be inlined
		if ok {
			n, after = uint64(src[0]), src[1:]
		} else {
			n, after, ok = uvarint(src)
		}
		switch {
		case !ok || n > uint64(len(after)):
			return nil, corrupt("length of value %d", i)
		case n > 0 && valid != nil && valid[i>>3]&(1<<(i&7)) == 0:
			return nil, corrupt("bytes in the slot of NULL %d", i)
		case len(data)+int(n) > math.MaxInt32:
			return nil, ErrFull
		}
		data, src = appendFirst(data, after, int(n)), after[n:]
		offsets = append(offsets, int32(len(data)))
	}
	if err := checkTexts(c.typ, data, start, offsets[c.rows:]); err != nil {
		return nil, err
	}
	c.data, c.offsets = data, offsets
	c.addRows(rows, valid)
	return src, nil
}

// varBytes is the length in all of the values that src starts with.
func varBytes(src []byte, rows int) int {
	total := 0
	for range rows {
		n, after, ok := uvarint(src)
		if !ok || n > uint64(len(after)) {
			break
		}
		total += int(n)
		src = after[n:]
	}
	return total
}

// addRows counts values whose data was appended.
func (c *Column) addRows(rows int, valid []byte) {
	if valid != nil && c.nulls == 0 {
		c.startValidity()
	}
	c.appendValid(valid, rows)
	if valid != nil {
		c.nulls += countNulls(valid, rows)
	}
	c.rows += rows
}

// appendNulls appends n NULLs.
func (c *Column) appendNulls(n int) {
	if n == 0 {
		return
	}
	if c.nulls == 0 {
		c.startValidity()
	}
	size := (c.rows + n + 7) / 8
	start := len(c.valid)
	c.valid = slices.Grow(c.valid, size-start)[:size]
	clear(c.valid[start:])
	if c.width > 0 {
		start = len(c.data)
		c.data = slices.Grow(c.data, n*c.width)[:start+n*c.width]
		clear(c.data[start:])
	} else {
		c.offsets = slices.Grow(c.offsets, n)
		for range n {
			c.offsets = append(c.offsets, int32(len(c.data)))
		}
	}
	c.nulls += n
	c.rows += n
}
