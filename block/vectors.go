package block

import "slices"

// This file is for codecs, which work on whole vectors.

// Data is the memory of all values. It aliases the column until the next append, as does Offsets.
func (c *Column) Data() []byte { return c.data }

// Offsets says where the values of a column of variable length begin in Data, and where the
// last one ends.
func (c *Column) Offsets() []int32 { return c.offsets }

// Allot makes an empty column one of rows values, with the bitmap valid (nil for no NULL). The
// caller fills all of Data, which has size bytes in a column of variable length, and Offsets.
func (c *Column) Allot(rows, size int, valid []byte) {
	if c.width > 0 {
		size = rows * c.width
	} else {
		c.offsets = slices.Grow(c.offsets, rows)[:rows+1]
	}
	c.data = slices.Grow(c.data, size)[:size]
	c.addRows(rows, valid)
}

// AppendRange appends rows [from, to) of src, whose columns have the same types.
func (b *Block) AppendRange(src *Block, from, to int) {
	for i := range b.cols {
		b.cols[i].appendRange(&src.cols[i], from, to)
	}
	b.rows += to - from
}

func (c *Column) appendRange(src *Column, from, to int) {
	switch {
	case from == 0 && to == src.rows:
		c.AppendColumn(src)
		return
	case c.width > 0:
		c.data = append(room(c.data, (to-from)*c.width), src.data[from*c.width:to*c.width]...)
	default:
		text := src.data[src.offsets[from]:src.offsets[to]]
		if !c.Fits(len(text)) {
			panic("block: a column of more than 2 GiB")
		}
		shift := int32(len(c.data)) - src.offsets[from]
		for _, end := range src.offsets[from+1 : to+1] {
			c.offsets = append(c.offsets, end+shift)
		}
		c.data = append(room(c.data, len(text)), text...)
	}
	if src.nulls == 0 {
		c.addRows(to-from, nil)
		return
	}
	c.addRowsBy(to-from, func(i int) bool { return src.IsNull(from + i) })
}

// addRowsBy is addRows for values whose NULLs are in no bitmap of their own.
func (c *Column) addRowsBy(n int, null func(i int) bool) {
	valid, some := make([]byte, (n+7)/8), false
	for i := range n {
		if null(i) {
			some = true
		} else {
			valid[i>>3] |= 1 << (i & 7)
		}
	}
	if !some {
		valid = nil
	}
	c.addRows(n, valid)
}

// Pick names a row in one of several blocks.
type Pick struct{ Block, Row int32 }

// AppendPicked appends rows of the blocks from, whose columns have the same types. A block that
// no pick names may be nil.
func (b *Block) AppendPicked(from []*Block, picks []Pick) {
	src := make([]*Column, len(from))
	for i := range b.cols {
		nulls := false
		for n, f := range from {
			if f != nil {
				src[n] = &f.cols[i]
				nulls = nulls || src[n].nulls > 0
			}
		}
		c := &b.cols[i]
		if c.appendPicked(src, picks); nulls {
			c.addRowsBy(len(picks), func(i int) bool { return src[picks[i].Block].IsNull(int(picks[i].Row)) })
		} else {
			c.addRows(len(picks), nil)
		}
	}
	b.rows += len(picks)
}

// appendPicked appends the data of values, which the caller counts.
func (c *Column) appendPicked(src []*Column, picks []Pick) {
	at := len(c.data)
	c.data = slices.Grow(c.data, len(picks)*c.width)[:at+len(picks)*c.width]
	switch dst := c.data[at:]; c.width {
	case 0:
		for _, p := range picks {
			s := src[p.Block]
			c.data = append(c.data, s.data[s.offsets[p.Row]:s.offsets[p.Row+1]]...)
			c.offsets = append(c.offsets, int32(len(c.data)))
		}
		if !c.Fits(0) {
			panic("block: a column of more than 2 GiB")
		}
	case 4:
		for i, p := range picks {
			*(*[4]byte)(dst[i*4:]) = [4]byte(src[p.Block].data[int(p.Row)*4:])
		}
	case 8:
		for i, p := range picks {
			*(*[8]byte)(dst[i*8:]) = [8]byte(src[p.Block].data[int(p.Row)*8:])
		}
	case 16:
		for i, p := range picks {
			*(*[16]byte)(dst[i*16:]) = [16]byte(src[p.Block].data[int(p.Row)*16:])
		}
	default:
		for i, p := range picks {
			copy(dst[i*c.width:], src[p.Block].Raw(int(p.Row)))
		}
	}
}
