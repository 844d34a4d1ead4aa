package load

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/s2"
	"github.com/pierrec/lz4/v4"
)

// maxHadoopBlock bounds one block, compressed and uncompressed, in bytes.
// Hadoop's writers make blocks of 256 KiB unless they are told otherwise.
const maxHadoopBlock = 8 << 20

// hadoopReader reads the block form of Hadoop's codecs, which Doris calls
// snappy_block and lz4_block: groups of a big-endian length of the group's
// uncompressed bytes, then blocks of a big-endian compressed length and as many bytes,
// until the group is complete. It holds one block.
type hadoopReader struct {
	r io.Reader
	// decode appends the block's bytes, at most limit, to dst[:0].
	decode func(dst, compressed []byte, limit int) ([]byte, error)
	// left is what is missing of the group in uncompressed bytes.
	left       int
	compressed []byte
	block      []byte
	at         int
}

func openSnappyBlock(r io.Reader) (io.ReadCloser, error) {
	return io.NopCloser(&hadoopReader{r: r, decode: decodeSnappy}), nil
}

func openLZ4Block(r io.Reader) (io.ReadCloser, error) {
	return io.NopCloser(&hadoopReader{r: r, decode: decodeLZ4}), nil
}

// Read implements io.Reader. A body that ends inside a group is
// io.ErrUnexpectedEOF.
func (h *hadoopReader) Read(p []byte) (int, error) {
	for h.at == len(h.block) {
		if err := h.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, h.block[h.at:])
	h.at += n
	return n, nil
}

// next decompresses the next block.
func (h *hadoopReader) next() error {
	h.block, h.at = h.block[:0], 0
	n, err := h.length()
	switch {
	case err != nil && h.left == 0:
		return err
	case err != nil:
		return cutShort(err)
	case h.left == 0:
		h.left = n
		return nil // a group of nothing has no block
	case n > maxHadoopBlock:
		return fmt.Errorf("a block of %d packed bytes is longer than %d", n, maxHadoopBlock)
	}
	h.compressed = slices.Grow(h.compressed[:0], n)[:n]
	if _, err := io.ReadFull(h.r, h.compressed); err != nil {
		return cutShort(err)
	}
	if h.block, err = h.decode(h.block, h.compressed, min(h.left, maxHadoopBlock)); err != nil {
		return err
	}
	if len(h.block) == 0 {
		return errors.New("a block without bytes")
	}
	h.left -= len(h.block)
	return nil
}

// length reads four bytes, and returns io.EOF if there is none.
func (h *hadoopReader) length() (int, error) {
	var b [4]byte
	_, err := io.ReadFull(h.r, b[:])
	return int(binary.BigEndian.Uint32(b[:])), err
}

func cutShort(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func decodeSnappy(dst, compressed []byte, limit int) ([]byte, error) {
	n, err := s2.DecodedLen(compressed)
	if err != nil {
		return dst, fmt.Errorf("a block of snappy: %w", err)
	}
	if n > limit {
		return dst, fmt.Errorf("a block of %d unpacked bytes where at most %d may follow", n, limit)
	}
	dst = slices.Grow(dst[:0], n)
	if dst, err = s2.Decode(dst[:n], compressed); err != nil {
		return dst[:0], fmt.Errorf("a block of snappy: %w", err)
	}
	return dst, nil
}

// lz4Expansion is by how much lz4 makes bytes fewer at most.
const lz4Expansion = 255

func decodeLZ4(dst, compressed []byte, limit int) ([]byte, error) {
	room := min(limit, lz4Expansion*len(compressed))
	dst = slices.Grow(dst[:0], room)
	n, err := lz4.UncompressBlock(compressed, dst[:room])
	if err != nil {
		return dst[:0], fmt.Errorf("a block of lz4 of at most %d bytes: %w", room, err)
	}
	return dst[:n], nil
}
