package block

import (
	"fmt"

	"dorisgo/value"
)

// DecodeColumns decodes only some columns of an encoded block of cols, each into a block of its own.
// wanted has their places, strictly ascending. The values of the other columns are not checked.
func DecodeColumns(src []byte, cols []value.Column, wanted []int) ([]*Block, error) {
	rows, src, err := decodeRows(src)
	if err != nil {
		return nil, err
	}
	out := make([]*Block, 0, len(wanted))
	for i := 0; len(out) < len(wanted); i++ {
		var b *Block
		if i == wanted[len(out)] {
			b = New([]value.Type{cols[i].Type})
			b.rows, out = rows, append(out, b)
		}
		switch {
		case rows == 0:
		case b == nil:
			src, err = skipColumn(src, rows, cols[i].Type.Width())
		default:
			src, err = b.cols[0].decodeAppend(src, rows)
		}
		if err != nil {
			return nil, fmt.Errorf("column %d (%s): %w", i, cols[i].Type, err)
		}
	}
	return out, nil
}

// DecodePicked appends some values of an encoded block of cols to b. wanted has the places of b's columns in cols, and
// picked those of the rows. Both are strictly ascending. Other values are not checked. On error b is as it was.
func DecodePicked(b *Block, src []byte, cols []value.Column, wanted []int, picked []int32) error {
	rows, src, err := decodeRows(src)
	if err != nil || len(picked) == 0 {
		return err
	}
	if last := int(picked[len(picked)-1]); last >= rows {
		return corrupt("no row %d among %d", last, rows)
	}
	for i, n := 0, 0; n < len(wanted); i++ {
		if i == wanted[n] {
			src, err = b.cols[n].decodePicked(src, rows, picked)
			n++
		} else {
			src, err = skipColumn(src, rows, cols[i].Type.Width())
		}
		if err != nil {
			b.Truncate(b.rows)
			return fmt.Errorf("column %d (%s): %w", i, cols[i].Type, err)
		}
	}
	b.rows += len(picked)
	return nil
}

// decodePicked is decodeAppend for some of the rows.
func (c *Column) decodePicked(src []byte, rows int, picked []int32) (rest []byte, err error) {
	valid, src, allNull, err := columnHead(src, rows)
	if err != nil {
		return nil, err
	}
	if allNull {
		c.appendNulls(len(picked))
		return src, nil
	}
	next := 0
	for _, row := range picked {
		if src, err = skipValues(src, int(row)-next, c.width); err != nil {
			return nil, err
		}
		next = int(row)
		if valid != nil && valid[row>>3]&(1<<(row&7)) == 0 {
			c.AppendNull()
			continue
		}
		if c.width > 0 {
			src, err = c.decodeFixed(src, 1, nil)
		} else {
			src, err = c.decodeVar(src, 1, nil)
		}
		if err != nil {
			return nil, err
		}
		next++
	}
	return skipValues(src, rows-next, c.width)
}

// skipColumn returns the bytes after an encoded column.
func skipColumn(src []byte, rows, width int) ([]byte, error) {
	_, src, allNull, err := columnHead(src, rows)
	if err != nil || allNull {
		return src, err
	}
	return skipValues(src, rows, width)
}

// columnHead reads what precedes the values of an encoded column. valid is nil if the column has no bitmap.
func columnHead(src []byte, rows int) (valid, rest []byte, allNull bool, _ error) {
	if len(src) == 0 {
		return nil, nil, false, corrupt("no flag byte")
	}
	switch flag, src := src[0], src[1:]; flag {
	case flagNoNulls, flagAllNull:
		return nil, src, flag == flagAllNull, nil
	case flagValidity:
		n := (rows + 7) / 8
		if len(src) < n {
			return nil, nil, false, corrupt("validity bitmap of %d bytes, %d are left", n, len(src))
		}
		return src[:n], src[n:], false, nil
	default:
		return nil, nil, false, corrupt("flag byte %d", flag)
	}
}

// skipValues returns the bytes after so many encoded values.
func skipValues(src []byte, rows, width int) ([]byte, error) {
	at := rows * width
	for i := 0; width == 0 && i < rows; i++ {
		if at < len(src) && src[at] < 0x80 {
			at += 1 + int(src[at])
			continue
		}
		n, after, ok := uvarint(src[min(at, len(src)):])
		if !ok || n > uint64(len(after)) {
			return nil, corrupt("length of value %d", i)
		}
		at = len(src) - len(after) + int(n)
	}
	if at > len(src) {
		return nil, corrupt("values of %d bytes, %d are left", at, len(src))
	}
	return src[at:], nil
}
