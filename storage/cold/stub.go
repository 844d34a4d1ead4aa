package cold

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
)

// The format of a stub (docs/internals/format/rowset.md#cold-files): the magic, the number of kept
// ranges, their bounds in the object, the sums of the object's blocks, and the bytes of the ranges.
const (
	stubMagic   = "DGOSTUB\x01"
	headerBytes = len(stubMagic) + 4
	boundsBytes = 16
)

// NewStub returns the stub of a file, which keeps some ranges of it, and the stub's size. The ranges are ascending and apart.
func NewStub(file io.ReaderAt, sums filesum.Sums, kept []parquet.ByteRange) (io.Reader, int64) {
	head := binary.LittleEndian.AppendUint32([]byte(stubMagic), uint32(len(kept)))
	var ranges []io.Reader
	var size int64
	for _, r := range kept {
		head = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(head, uint64(r.From)), uint64(r.To))
		ranges, size = append(ranges, io.NewSectionReader(file, r.From, r.To-r.From)), size+r.To-r.From
	}
	head = append(head, sums.Blocks...)
	return io.MultiReader(bytes.NewReader(head), io.MultiReader(ranges...)), int64(len(head)) + size
}

// stub is an open stub, whose reads are checked.
type stub struct {
	filesum.File
	kept   []keptRange
	sumsAt int64
}

// keptRange is a range of the object that the stub has at an offset.
type keptRange struct {
	parquet.ByteRange
	at int64
}

func readStub(f filesum.File, objectBytes int64) (stub, error) {
	head := make([]byte, headerBytes)
	if _, err := f.ReadAt(head, 0); err != nil {
		return stub{}, err
	}
	count := int64(binary.LittleEndian.Uint32(head[len(stubMagic):]))
	if string(head[:len(stubMagic)]) != stubMagic || count > objectBytes {
		return stub{}, fmt.Errorf("cannot read a stub that begins with %q: a newer release has written it", head)
	}
	bounds := make([]byte, count*boundsBytes)
	if _, err := f.ReadAt(bounds, int64(headerBytes)); err != nil {
		return stub{}, err
	}
	s := stub{File: f, kept: make([]keptRange, count), sumsAt: int64(headerBytes + len(bounds))}
	at := s.sumsAt + blocksOf(objectBytes)*crc32.Size
	for i := range s.kept {
		from, to := int64(binary.LittleEndian.Uint64(bounds[i*boundsBytes:])), int64(binary.LittleEndian.Uint64(bounds[i*boundsBytes+8:]))
		s.kept[i], at = keptRange{parquet.ByteRange{From: from, To: to}, at}, at+to-from
	}
	return s, nil
}

// sums returns those of the object's blocks from first up to end.
func (s stub) sums(first, end int64) ([]byte, error) {
	p := make([]byte, (end-first)*crc32.Size)
	_, err := s.ReadAt(p, s.sumsAt+first*crc32.Size)
	return p, err
}

// blocksOf is the number of blocks that so many bytes take.
func blocksOf(bytes int64) int64 { return (bytes + filesum.BlockBytes - 1) / filesum.BlockBytes }
