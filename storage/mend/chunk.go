package mend

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// A log and a MANIFEST are blocks of chunks, and a record is one chunk or several. A chunk is
// its checksum (4 bytes), the length of its payload (2), its type (1), in a log the log's number
// (4) and mostly how far the log was synced (8), and the payload.
const (
	blockBytes   = 32 << 10
	plainHeader  = 7
	logHeader    = 11
	syncedHeader = 19
	typeAt       = 6
)

// chunkFile is a log, or with the number 0 a MANIFEST.
type chunkFile struct {
	path   string
	number uint32
	data   []byte
}

type chunk struct {
	payload     []byte
	end         int
	first, last bool
	// synced is how far the file was durable when the chunk was written, -1 if it does not say.
	synced int
}

func readChunks(fs vfs.FS, path string, number uint32) (*chunkFile, error) {
	f, err := fs.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(f)
	return &chunkFile{path, number, data}, errors.Join(err, f.Close())
}

// headers are the lengths that a chunk's header can have.
func (f *chunkFile) headers() []int {
	if f.number == 0 {
		return []int{plainHeader}
	}
	return []int{logHeader, syncedHeader}
}

// rest is the block from an offset on.
func (f *chunkFile) rest(off int) []byte {
	return f.data[off:min(len(f.data), off-off%blockBytes+blockBytes)]
}

// at returns the chunk at an offset, if a sound one is there.
func (f *chunkFile) at(off int) (c chunk, ok bool) {
	b := f.rest(off)
	if len(b) < plainHeader || b[typeAt] == 0 || b[typeAt] > 12 {
		return c, false
	}
	header, position := [...]int{plainHeader, logHeader, syncedHeader}[(b[typeAt]-1)/4], (b[typeAt]-1)%4
	end := header + int(binary.LittleEndian.Uint16(b[sumBytes:]))
	if end > len(b) || (header == plainHeader) != (f.number == 0) ||
		f.number != 0 && binary.LittleEndian.Uint32(b[plainHeader:]) != f.number ||
		Checksum(b[typeAt:end]) != binary.LittleEndian.Uint32(b) {
		return c, false
	}
	c = chunk{payload: b[header:end], end: off + end, first: position <= 1, last: position == 0 || position == 3, synced: -1}
	if header == syncedHeader {
		c.synced = int(binary.LittleEndian.Uint64(b[logHeader:]))
	}
	return c, true
}

// closedAt reports whether the file ends at an offset as one that was closed does.
func (f *chunkFile) closedAt(off int) bool {
	b := f.data[min(off, len(f.data)):]
	return len(b) == 0 || f.number != 0 && len(b) >= logHeader && binary.LittleEndian.Uint32(b[plainHeader:]) == f.number+1
}

// walk visits the records, as long as visit says so, and puts flipped bits back. It returns where
// the first chunk is that it did not get past.
func (f *chunkFile) walk(fs vfs.FS, visit func(record []byte) bool) (end, flips int, err error) {
	var record []byte
	for off, begin := 0, 0; ; {
		if off >= len(f.data) {
			return off, flips, nil
		}
		c, ok := f.at(off)
		if left := blockBytes - off%blockBytes; !ok && left < syncedHeader &&
			(left < f.headers()[0] || len(bytes.Trim(f.rest(off), "\x00")) == 0) {
			off += left
			continue
		}
		if !ok {
			at, ok := f.mend(off)
			if !ok {
				return off, flips, nil
			}
			if err := fsutil.Overwrite(fs, f.path, int64(at), []byte{f.data[at]}); err != nil {
				return off, flips, err
			}
			flips++
			continue
		}
		if c.first {
			record, begin = record[:0], off
		}
		if record = append(record, c.payload...); c.last && !visit(record) {
			return begin, flips, nil
		}
		off = c.end
	}
}

// mend flips the one bit in memory that makes the chunk at an offset sound, and says in which byte.
func (f *chunkFile) mend(off int) (at int, ok bool) {
	b := f.rest(off)
	if len(b) < plainHeader {
		return 0, false
	}
	var suspects []int
	for bit := 8 * sumBytes; bit < 8*typeAt; bit++ {
		suspects = append(suspects, bit) // the checksum does not cover the length
	}
	for _, header := range f.headers() {
		end := header + int(binary.LittleEndian.Uint16(b[sumBytes:]))
		if end > len(b) {
			continue
		}
		if bit, ok := flippedBit(b[typeAt:end], binary.LittleEndian.Uint32(b)); ok {
			suspects = append(suspects, (8*typeAt+bit)%(8*end)) // the checksum comes first
		}
	}
	for _, bit := range suspects {
		b[bit/8] ^= 1 << (bit % 8)
		if _, ok := f.at(off); ok {
			return off + bit/8, true
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
	return 0, false
}

// continuesAfter reports whether a later record shows that a bad chunk is no torn tail. Of those
// that do not say how far the file was synced, any counts.
func (f *chunkFile) continuesAfter(bad int) bool {
	for off := bad + 1; off < len(f.data); off++ {
		if c, ok := f.at(off); ok && (c.synced > bad || c.synced < 0 && c.first) {
			return true
		}
	}
	return false
}
