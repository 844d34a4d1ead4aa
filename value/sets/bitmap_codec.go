package sets

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"math/bits"
	"slices"

	"github.com/RoaringBitmap/roaring/v2/roaring64"
)

// The layouts of a BITMAP in version 1 of the format. The numbers are Doris'.
const (
	bitmapEmpty     = 0
	bitmapSingle32  = 1
	bitmapRoaring32 = 2
	bitmapSingle64  = 3
	bitmapRoaring64 = 4
	bitmapShortList = 5
	bitmapLongList  = 10
)

// Add implements Accumulator.
func (b *Bitmap) Add(text []byte) error {
	var raw [singleRoom]byte
	if ok := decodeSingle(&raw, text, 5); ok && raw[0] == bitmapSingle32 {
		b.Insert(uint64(le.Uint32(raw[1:])))
		return nil
	}
	return decode(text, b.read)
}

func (b *Bitmap) read(layout byte, body []byte) error {
	var ok bool
	switch layout {
	case bitmapEmpty:
		ok = len(body) == 0
	case bitmapSingle32, bitmapSingle64:
		ok = layout == bitmapSingle32 && len(body) == 4 || layout == bitmapSingle64 && len(body) == 8
		b.Insert(littleEndian(body))
	case bitmapShortList:
		ok = b.addList(body, 1)
	case bitmapLongList:
		ok = b.addList(body, 4)
	case bitmapRoaring32:
		ok = b.addRoaring(1, 0, body)
	case bitmapRoaring64:
		count, n := binary.Uvarint(body)
		ok = n > 0 && b.addRoaring(count, 4, body[n:])
	default:
		return errLayout
	}
	if !ok {
		return errDamaged
	}
	return nil
}

func (b *Bitmap) addList(body []byte, countBytes int) bool {
	words, ok := counted(body, countBytes, 8)
	b.list = slices.Grow(b.list, len(words)/8)
	for ; ok && len(words) > 0; words = words[8:] {
		b.list = append(b.list, le.Uint64(words))
	}
	b.bound()
	return ok
}

// addRoaring adds count pairs of upper bits and a Roaring bitmap of the lower 32.
func (b *Bitmap) addRoaring(count uint64, upperBytes int, pairs []byte) bool {
	for range count {
		c := checker{rest: pairs}
		header := le.AppendUint32(le.AppendUint64(nil, 1), uint32(c.number(upperBytes)))
		members := c.bitmap()
		if c.failed {
			return false
		}
		// Pairs are read one by one, so that sparse ones never take Roaring's memory all at once.
		part := roaring64.New()
		if _, err := part.ReadFrom(io.MultiReader(bytes.NewReader(header), bytes.NewReader(pairs[upperBytes:]))); err != nil {
			return false
		}
		if members > maxShort {
			b.unite(part)
		} else if members > 0 { // the library's iterator panics on an empty pair
			b.list = slices.AppendSeq(b.list, roaring64.Values(part))
		}
		pairs = c.rest
	}
	b.bound()
	return len(pairs) == 0
}

// AppendTo implements Accumulator.
func (b *Bitmap) AppendTo(dst []byte) []byte {
	if b.settle() {
		return appendList(dst, b.list)
	}
	if stats := b.packed.Stats(); isSparse(stats.Cardinality, stats.Containers) {
		return appendList(dst, b.packed.ToArray())
	}
	b.packed.RunOptimize()
	var out bytes.Buffer
	out.Grow(int(b.packed.GetSerializedSizeInBytes()))
	_, _ = b.packed.WriteTo(&out) // a Buffer takes everything
	// The library's count of pairs has eight bytes, which leaves room for Doris' header.
	raw, start := out.Bytes(), 8
	header := binary.AppendUvarint([]byte{bitmapRoaring64}, le.Uint64(raw))
	if b.packed.Maximum() <= math.MaxUint32 {
		header, start = []byte{bitmapRoaring32}, 12
	}
	raw = raw[start-len(header):]
	copy(raw, header)
	return encode(dst, raw)
}

func appendList(dst []byte, list []uint64) []byte {
	switch len(list) {
	case 0:
		return append(dst, Empty...)
	case 1:
		return appendSingle(dst, list[0])
	}
	raw := make([]byte, 0, 5+8*len(list))
	if len(list) <= maxShort {
		raw = append(raw, bitmapShortList, byte(len(list)))
	} else {
		raw = le.AppendUint32(append(raw, bitmapLongList), uint32(len(list)))
	}
	return encode(dst, appendWords(raw, list))
}

func appendSingle(dst []byte, member uint64) []byte {
	raw := [9]byte{bitmapSingle64}
	le.PutUint64(raw[1:], member)
	if member > math.MaxUint32 {
		return encode(dst, raw[:])
	}
	raw[0] = bitmapSingle32
	return encode(dst, raw[:5])
}

// checker validates Roaring's portable format. The library reads without checks, and its Validate
// takes quadratic time and refuses runs that other writers may choose.
type checker struct {
	rest   []byte
	failed bool
}

// Constants of that format.
const (
	cookieNoRuns   = 12346
	cookieRuns     = 12347
	maxArray       = 4096
	bitsetBytes    = 8192
	minWithOffsets = 4
)

func (c *checker) require(ok bool) { c.failed = c.failed || !ok }

// take returns nil after a failure.
func (c *checker) take(n int) (b []byte) {
	c.require(n <= len(c.rest))
	if !c.failed {
		b, c.rest = c.rest[:n], c.rest[n:]
	}
	return b
}

func (c *checker) number(size int) int { return int(littleEndian(c.take(size))) }

// bitmap passes one bitmap, and counts its members.
func (c *checker) bitmap() (total int) {
	var containers int
	var isRun []byte
	if cookie := c.number(4); cookie == cookieNoRuns {
		containers = c.number(4)
	} else {
		c.require(uint16(cookie) == cookieRuns)
		containers = cookie>>16 + 1
		isRun = c.take((containers + 7) / 8)
	}
	headers := c.take(4 * containers)
	c.ascending(headers, 4)
	if isRun == nil || containers >= minWithOffsets {
		c.take(4 * containers)
	}
	for i := 0; i < containers && !c.failed; i++ {
		members := int(le.Uint16(headers[4*i+2:])) + 1
		switch {
		case isRun != nil && isRun[i/8]>>(i%8)&1 != 0:
			c.require(c.runs() == members)
		case members > maxArray:
			c.require(onesCount(c.take(bitsetBytes)) == members)
		default:
			c.ascending(c.take(2*members), 2)
		}
		total += members
	}
	return total
}

// ascending checks the 16-bit numbers that begin every stride bytes.
func (c *checker) ascending(b []byte, stride int) {
	for previous := -1; len(b) >= 2; b = b[stride:] {
		n := int(le.Uint16(b))
		if n <= previous {
			c.failed = true
		}
		previous = n
	}
}

// runs passes a container of runs, which must not touch, and counts its members.
func (c *checker) runs() (members int) {
	end := -1
	for b := c.take(4 * c.number(2)); len(b) > 0; b = b[4:] {
		start, length := int(le.Uint16(b)), int(le.Uint16(b[2:]))+1
		c.require(start > end && start+length <= 1<<16)
		end = start + length
		members += length
	}
	return members
}

func onesCount(b []byte) (n int) {
	for ; len(b) >= 8; b = b[8:] {
		n += bits.OnesCount64(le.Uint64(b))
	}
	return n
}
