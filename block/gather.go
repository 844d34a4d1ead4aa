package block

import (
	"slices"

	"dorisgo/value"
)

// Gather is a new block with the rows of b named by idx, in that order.
func (b *Block) Gather(idx []int32) *Block {
	out := &Block{cols: make([]Column, len(b.cols)), rows: len(idx)}
	for i := range b.cols {
		out.cols[i].init(b.cols[i].typ)
		out.cols[i].Gather(&b.cols[i], idx)
	}
	return out
}

// Where is a block with the rows of b that keep accepts; b itself if that is all of them.
func (b *Block) Where(keep func(row int) bool) *Block {
	rows := make([]int32, 0, b.rows)
	for i := range b.rows {
		if keep(i) {
			rows = append(rows, int32(i))
		}
	}
	if len(rows) == b.rows {
		return b
	}
	return b.Gather(rows)
}

// Gather fills an empty column with the values of src named by idx.
func (c *Column) Gather(src *Column, idx []int32) {
	c.data = room(c.data, len(idx)*c.width)[:len(idx)*c.width]
	switch w := c.width; w {
	case 0:
		c.gatherTexts(src, idx)
	case 1:
		for n, i := range idx {
			c.data[n] = src.data[i]
		}
	case 4:
		for n, i := range idx {
			*(*[4]byte)(c.data[n*4:]) = [4]byte(src.data[int(i)*4:])
		}
	case 8:
		for n, i := range idx {
			*(*[8]byte)(c.data[n*8:]) = [8]byte(src.data[int(i)*8:])
		}
	case 16:
		for n, i := range idx {
			*(*[16]byte)(c.data[n*16:]) = [16]byte(src.data[int(i)*16:])
		}
	default:
		for n, i := range idx {
			copy(c.data[n*w:], src.Raw(int(i)))
		}
	}
	if src.nulls == 0 {
		c.rows = len(idx)
		return
	}
	c.addRowsBy(len(idx), func(n int) bool { return src.IsNull(int(idx[n])) })
}

func (c *Column) gatherTexts(src *Column, idx []int32) {
	total := 0
	for _, i := range idx {
		total += int(src.offsets[i+1] - src.offsets[i])
	}
	if !c.Fits(total) {
		panic("block: a column of more than 2 GiB")
	}
	data, offsets := room(c.data, total), slices.Grow(c.offsets, len(idx))
	for _, i := range idx {
		data = appendFirst(data, src.data[src.offsets[i]:], int(src.offsets[i+1]-src.offsets[i]))
		offsets = append(offsets, int32(len(data)))
	}
	c.data, c.offsets = data, offsets
}

// Buckets appends to dst the bucket, 0 to n-1, of every row by the hash of the
// columns distCols (docs/internals/format/bucket.md).
func (b *Block) Buckets(distCols []int, n int, dst []int32) []int32 {
	for i := range b.rows {
		dst = append(dst, b.Bucket(distCols, n, i))
	}
	return dst
}

// Bucket is Buckets for one row.
func (b *Block) Bucket(distCols []int, n, row int) int32 {
	h := uint32(0)
	for _, k := range distCols {
		c := &b.cols[k]
		h = value.HashValue(h, c.typ, c.Raw(row), c.IsNull(row))
	}
	return int32(value.Bucket(h, n))
}

// RowsByBucket splits the numbers of some rows by bucket and keeps their
// order; entry i, which may be empty, is of bucket i. The entries
// share memory.
func (b *Block) RowsByBucket(distCols []int, buckets int, order []int32) [][]int32 {
	of := make([]int32, len(order))
	// A counting sort: ends[i+1] is where bucket i's rows end in idx.
	ends := make([]int32, buckets+1)
	for i, row := range order {
		of[i] = b.Bucket(distCols, buckets, int(row))
		ends[of[i]+1]++
	}
	for i := range buckets {
		ends[i+1] += ends[i]
	}
	at := slices.Clone(ends[:buckets])
	idx := make([]int32, len(order))
	for i, row := range order {
		k := of[i]
		idx[at[k]] = row
		at[k]++
	}
	out := make([][]int32, buckets)
	for i := range out {
		out[i] = idx[ends[i]:ends[i+1]]
	}
	return out
}
