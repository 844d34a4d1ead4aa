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

// skipColumn returns the bytes after an encoded column.
func skipColumn(src []byte, rows, width int) ([]byte, error) {
	at := 1 + rows*width
	switch flag := firstByte(src); flag {
	case flagNoNulls:
	case flagValidity:
		at += (rows + 7) / 8
	case flagAllNull:
		return src[1:], nil
	default:
		return nil, corrupt("flag byte %d", flag)
	}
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
