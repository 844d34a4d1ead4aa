package block

import (
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Project gives rows that were written with the columns have the columns want:
// the unique id decides, a column that did not exist yet has its default. It is b
// itself if nothing changes.
func (b *Block) Project(have, want []value.Column) (*Block, error) {
	if value.SameColumns(have, want) {
		return b, nil
	}
	out := New(value.Types(want))
	for i := range want {
		var err error
		dst := out.Col(i)
		at := PlaceOf(have, want[i].UniqueID)
		switch {
		case want[i].Path != "":
			err = dst.fillPath(b, at, &want[i])
		case at < 0:
			err = dst.fill(&want[i], b.Rows())
		case have[at].Type == dst.Type():
			dst.AppendColumn(b.Col(at))
		default:
			err = dst.convert(b.Col(at))
		}
		if err != nil {
			return nil, err
		}
	}
	out.EndRows(b.Rows())
	return out, nil
}

// PlaceOf is the index of the column with a unique id, -1 if there is none.
func PlaceOf(cols []value.Column, id int32) int {
	for i := range cols {
		if cols[i].UniqueID == id {
			return i
		}
	}
	return -1
}

// Defaults is one row that was written before any of the columns existed.
func Defaults(cols []value.Column) (*Block, error) { return (&Block{rows: 1}).Project(nil, cols) }

// convert appends values of an earlier type of the column, through their text,
// the way ALTER converts them.
func (c *Column) convert(src *Column) error {
	var text []byte
	opts := ConvertOptions{ByPosition: src.typ.IsNested()}
	for i := range src.Len() {
		if src.IsNull(i) {
			c.AppendNull()
			continue
		}
		text = value.AppendText(text[:0], src.Type(), src.Raw(i))
		if err := c.AppendText(text, &opts); err != nil {
			return doriserr.Wrap(doriserr.Corrupt, err, "a stored value of type %s does not fit type %s", src.Type(), c.Type())
		}
	}
	return nil
}

// fillPath appends what a path finds in column at of b, or without such a column in its default.
func (c *Column) fillPath(b *Block, at int, of *value.Column) error {
	var initial []byte
	if at < 0 && of.Default != nil {
		initial = of.Path.In([]byte(*of.Default))
	}
	if at >= 0 && b.Col(at).Type() != c.typ {
		return doriserr.New(doriserr.Corrupt, "a stored value of type %s has no paths", b.Col(at).Type())
	}
	for i := range b.Rows() {
		part := initial
		if at >= 0 {
			part = of.Path.In(b.Col(at).Raw(i))
		}
		switch {
		case part == nil:
			c.AppendNull()
		case !c.Fits(len(part)):
			return ErrFull
		default:
			c.AppendBytes(part)
		}
	}
	return nil
}

// fill appends the default of a column n times.
func (c *Column) fill(of *value.Column, n int) error {
	opts := ConvertOptions{}
	for range n {
		if of.Default == nil {
			c.AppendNull()
			continue
		}
		if err := c.AppendText([]byte(*of.Default), &opts); err != nil {
			return doriserr.Wrap(doriserr.Corrupt, err, "the default of column %s is not a valid %s", of.Name, c.Type())
		}
	}
	return nil
}
