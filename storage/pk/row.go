package pk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/internal/bin"
	"dorisgo/value"
)

// HasRowStore reports whether the index keeps a copy of rows with these columns.
func HasRowStore(cols []value.Column) bool {
	return slices.ContainsFunc(cols, func(c value.Column) bool { return c.RowStore })
}

// appendRow appends the row store's form of a row. Each value carries its column's id and
// type, so the row can be read whatever becomes of the schema.
func appendRow(dst []byte, cols []value.Column, b *block.Block, row int) []byte {
	var newest int32
	for i := range cols {
		newest = max(newest, cols[i].UniqueID)
	}
	dst = binary.AppendUvarint(dst, uint64(newest))
	for i := range cols {
		c := &cols[i]
		if !c.RowStore {
			continue
		}
		dst = append(binary.AppendUvarint(dst, uint64(c.UniqueID)), byte(c.Type.Kind), c.Type.Scale)
		if b.Col(i).IsNull(row) {
			dst = append(dst, 0)
		} else {
			raw := b.Col(i).Raw(row)
			dst = append(binary.AppendUvarint(dst, uint64(len(raw)+1)), raw...)
		}
	}
	return dst
}

// cell is a value of a stored row.
type cell struct {
	id   int32
	typ  value.Type
	null bool
	raw  []byte
}

// RowDecoder reads chosen columns of rows from the row store.
type RowDecoder struct {
	Columns []value.Column
	cells   []cell
}

// Append adds a stored row to a block, as block.Project would read it. It reports false,
// and adds nothing, if the row has one of the columns but the row store does not.
func (d *RowDecoder) Append(dst *block.Block, stored []byte) (bool, error) {
	if len(stored) == 0 {
		return false, nil
	}
	newest, err := d.split(stored)
	for i := 0; i < len(d.Columns) && err == nil; i++ {
		want := &d.Columns[i]
		switch c := d.find(want.UniqueID, i); {
		case c != nil:
			err = c.appendTo(dst.Col(i))
		case want.UniqueID <= newest:
			dst.Truncate(dst.Rows())
			return false, nil
		case want.Default == nil:
			dst.Col(i).AppendNull()
		default:
			err = dst.Col(i).AppendText([]byte(*want.Default), &block.ConvertOptions{})
		}
	}
	if err != nil {
		return false, fmt.Errorf("cannot read a row of the row store: %w", err)
	}
	dst.EndRow()
	return true, nil
}

// split fills d.cells and returns the highest column id that the row was written with.
func (d *RowDecoder) split(stored []byte) (int32, error) {
	in := bin.NewReader(stored)
	newest := int32(in.Uvarint())
	for d.cells = slices.Grow(d.cells[:0], 8); in.Len() > 0; {
		c := cell{id: int32(in.Uvarint()), typ: value.Type{Kind: value.Kind(in.Byte()), Scale: in.Byte()}}
		size := int(in.Uvarint())
		if c.null = size == 0; !c.null {
			c.raw = in.Bytes(size - 1)
		}
		d.cells = append(d.cells, c)
	}
	return newest, in.Done()
}

// find tries a likely place first, so that reading all of a wide row takes linear time.
func (d *RowDecoder) find(id int32, likely int) *cell {
	for i := range d.cells {
		if c := &d.cells[(likely+i)%len(d.cells)]; c.id == id {
			return c
		}
	}
	return nil
}

func (c *cell) appendTo(dst *block.Column) error {
	switch t := dst.Type(); {
	case c.null:
		dst.AppendNull()
	case !c.valid():
		return errors.New("a value does not match its type")
	case t.Kind != c.typ.Kind || t.Scale != c.typ.Scale:
		return dst.AppendText(value.AppendText(nil, c.typ, c.raw), &block.ConvertOptions{})
	case t.IsVar():
		dst.AppendBytes(c.raw)
	case len(c.raw) == 16:
		dst.AppendInt128(value.Int128FromBytes(c.raw))
	default:
		var bits [8]byte // of a float too
		copy(bits[:], c.raw)
		dst.AppendInt64(int64(binary.LittleEndian.Uint64(bits[:])))
	}
	return nil
}

func (c *cell) valid() bool {
	t := c.typ
	return (t.IsVar() || len(c.raw) == t.Width()) && (t.Kind != value.DateTime && t.Kind != value.Time || t.Scale <= 6)
}
