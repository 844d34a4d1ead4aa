package mend

import (
	"bytes"
	"hash/crc32"
	"math/bits"
)

// maxMendBytes bounds what one checksum is asked about. Two wrong bits never look like one, but
// garbage does once in 2^32 / bits cases, and would then pass for sound: one in 130,000 for the
// usual block of 4 KiB, one in 16,000 for the largest chunk of a log.
const maxMendBytes = blockBytes

// blankBytes is more zeros or ones in a row than compression leaves in a table.
const blankBytes = 64

// blank reports whether a block of a table has the trace of a sector that was lost or erased.
func blank(block []byte) bool {
	return bytes.Contains(block, make([]byte, blankBytes)) || bytes.Contains(block, bytes.Repeat([]byte{0xff}, blankBytes))
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Pebble stores a CRC32C rotated and with a constant added.
const maskDelta = 0xa282ead8

// Checksum is the one that Pebble stores for some bytes.
func Checksum(b []byte) uint32 {
	return bits.RotateLeft32(crc32.Checksum(b, castagnoli), -15) + maskDelta
}

// flippedBit finds the one bit that keeps a body from matching its checksum. The bits of the
// checksum are counted after those of the body.
func flippedBit(body []byte, stored uint32) (bit int, ok bool) {
	if len(body) > maxMendBytes {
		return 0, false
	}
	if diff := Checksum(body) ^ stored; bits.OnesCount32(diff) == 1 {
		return 8*len(body) + bits.TrailingZeros32(diff), true
	}
	// A CRC is linear: what a bit changes in it depends only on its distance from the end.
	want := crc32.Checksum(body, castagnoli) ^ bits.RotateLeft32(stored-maskDelta, 15)
	change := uint32(crc32.Castagnoli)
	for bit := 8*len(body) - 1; bit >= 0; bit-- {
		if change == want {
			return bit, true
		}
		change = change>>1 ^ crc32.Castagnoli&-(change&1)
	}
	return 0, false
}

// FlipBack corrects a body in memory if only one of its bits keeps it from matching a sound Checksum.
func FlipBack(body []byte, sum uint32) bool {
	bit, ok := flippedBit(body, sum)
	if !ok || bit >= 8*len(body) || blank(body) {
		return false
	}
	body[bit/8] ^= 1 << (bit % 8)
	return true
}
