package parquet

import (
	"encoding/binary"
	"slices"

	"github.com/parquet-go/bitpack"
	"github.com/parquet-go/bitpack/unsafecast"
)

// A page in DELTA_BINARY_PACKED has its first value, and then blocks of differences. A block has
// the least difference, the bit width of each of its miniblocks, and what the differences exceed the least by.
const (
	deltaBlock = 128
	miniBlocks = 4
	miniBlock  = deltaBlock / miniBlocks
)

// deltaPage is such a page with an index, so that reading a row decodes only the start of its block.
type deltaPage struct {
	page []byte
	// starts has the place of each block in the page, firsts the value that precedes its differences.
	starts []uint32
	firsts []int64
	// shift is 32 if sums wrap around at 32 bits, and otherwise 0.
	shift uint
}

// indexDeltas copies a page of so many numbers of size bytes. It returns nil for one that it cannot read.
func indexDeltas(page []byte, rows, size int) *deltaPage {
	for _, want := range []int{deltaBlock, miniBlocks, rows} {
		got, n := binary.Uvarint(page)
		if n <= 0 || got != uint64(want) {
			return nil
		}
		page = page[n:]
	}
	last, at := binary.Varint(page)
	blocks := ceil(rows, deltaBlock)
	p := &deltaPage{append(make([]byte, 0, len(page)+slack), page...), make([]uint32, blocks), make([]int64, blocks), uint(64 - 8*size)}
	var excess [deltaBlock]int64
	for i := 0; i < blocks && at > 0; i++ {
		p.starts[i], p.firsts[i] = uint32(at), last
		var least int64
		least, at = p.unpack(excess[:min(deltaBlock, rows-1-i*deltaBlock)], at)
		last += deltaBlock * least
		for j := 0; j < deltaBlock; j += 4 {
			last += excess[j] + excess[j+1] + excess[j+2] + excess[j+3]
		}
	}
	if at <= 0 {
		return nil
	}
	return p
}

// unpack reads the start of the block at a place into excess. end is 0 if the block is malformed.
func (p *deltaPage) unpack(excess []int64, at int) (least int64, end int) {
	if len(excess) == 0 {
		return 0, at
	}
	least, n := binary.Varint(p.page[at:])
	end = at + n + miniBlocks
	if n <= 0 || end > len(p.page) {
		return 0, 0
	}
	for widths := p.page[at+n : end]; len(excess) > 0; {
		// Neighbours of one width are unpacked in one call.
		width, same := int(widths[0]), 1
		for same < len(widths) && widths[same] == widths[0] {
			same++
		}
		count := min(same*miniBlock, len(excess))
		size := ceil(count*width, 8)
		switch {
		case width > 64 || size > len(p.page)-end:
			return 0, 0
		case width == 0:
			clear(excess[:count])
		default:
			bitpack.Unpack(excess[:count], p.page[end:cap(p.page)], uint(width))
		}
		widths, excess, end = widths[same:], excess[count:], end+size
	}
	return least, end
}

// Pick implements vector.Packed.
func (p *deltaPage) Pick(dst []int64, rows []int32) {
	var values [deltaBlock]int64
	for shift := p.shift & 63; len(rows) > 0; {
		block, n := rows[0]/deltaBlock, min(len(rows), deltaBlock)
		if end := (block + 1) * deltaBlock; rows[n-1] >= end {
			n, _ = slices.BinarySearch(rows[:n], end)
		}
		if n == deltaBlock && shift == 0 {
			p.decode(dst[:n], block)
		} else {
			p.decode(values[:rows[n-1]%deltaBlock+1], block)
			for i, row := range rows[:n] {
				dst[i] = values[uint32(row)%deltaBlock] << shift >> shift
			}
		}
		dst, rows = dst[n:], rows[n:]
	}
}

// PickBytes implements vector.Packed.
func (p *deltaPage) PickBytes(dst []byte, rows []int32) { p.Pick(unsafecast.Slice[int64](dst), rows) }

// decode fills dst with the first values of a block.
func (p *deltaPage) decode(dst []int64, block int32) {
	last, rest := p.firsts[block], dst[1:]
	least, _ := p.unpack(rest, int(p.starts[block]))
	dst[0] = last
	for i, excess := range rest {
		last += least + excess
		rest[i] = last
	}
}

// MemSize implements vector.Packed.
func (p *deltaPage) MemSize() int { return cap(p.page) + 12*len(p.starts) }
