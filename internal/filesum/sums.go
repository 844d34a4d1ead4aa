// Package filesum keeps damaged bytes of a file that never changes from its readers. The file has a
// checksum for each block, and a read is compared with those of the blocks that it touches.
//
// Start at Open. Package duck does the same for DuckDB's reads, in C.
package filesum

import (
	"encoding/binary"
	"hash/crc32"
)

// BlockBytes is the size of a block. The sums of a GB take 256 KB. They are stored, so it is fixed.
const BlockBytes = 16 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Sums are the checksums of a file. The zero value is a writer that takes them.
type Sums struct {
	// Size is that of the file.
	Size int64
	// Blocks has the little-endian CRC32C of each block, of which the last may be short.
	Blocks []byte
}

// Write implements io.Writer, and never fails.
func (s *Sums) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		filled := int(s.Size % BlockBytes)
		if filled == 0 {
			s.Blocks = append(s.Blocks, 0, 0, 0, 0)
		}
		n, last := min(len(rest), BlockBytes-filled), s.Blocks[len(s.Blocks)-crc32.Size:]
		binary.LittleEndian.PutUint32(last, crc32.Update(binary.LittleEndian.Uint32(last), castagnoli, rest[:n]))
		s.Size, rest = s.Size+int64(n), rest[n:]
	}
	return len(p), nil
}

// Complete reports whether there is a sum for each block.
func (s Sums) Complete() bool {
	return int64(len(s.Blocks)) == (s.Size+BlockBytes-1)/BlockBytes*crc32.Size
}

// match reports whether p has the whole blocks that begin at an offset.
func (s Sums) match(p []byte, at int64) bool {
	for sums := s.Blocks[at/BlockBytes*crc32.Size:]; len(p) > 0; sums = sums[crc32.Size:] {
		n := min(len(p), BlockBytes)
		if crc32.Checksum(p[:n], castagnoli) != binary.LittleEndian.Uint32(sums) {
			return false
		}
		p = p[n:]
	}
	return true
}
