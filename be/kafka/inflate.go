package kafka

import (
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// recordBytes is about what the client allocates for a record, which may have 7 bytes in its batch.
	recordBytes = 160
	// leastRecords is how many a producer's packed batch may have, however little memory the backend has.
	leastRecords = 500_000
)

// inflater bounds what a whole fetch takes once it is unpacked and decoded. The client fetches the rest again.
type inflater struct {
	kgo.Decompressor
	// room is in bytes, and is renewed for each fetch.
	room atomic.Int64
	// mostRecords bounds the records of a producer's packed batch.
	mostRecords int
}

var errNoRoom = errors.New("the fetch is too large")

// Decompress implements kgo.Decompressor.
func (f *inflater) Decompress(packed []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if f.room.Load() <= 0 {
		return nil, errNoRoom
	}
	out, err := f.Decompressor.Decompress(packed, codec)
	out, records := dropHeaders(out)
	if records == 0 {
		records = countOldMessages(out)
	}
	f.room.Add(-int64(len(out) + records*recordBytes))
	if records > f.mostRecords {
		return nil, kgo.ErrMaxDecompress
	}
	return out, err
}

// dropHeaders counts the records of a batch, and removes their headers in place. Jobs read no headers, and
// the client would allocate 40 bytes for one that has 2. What is damaged stays, for the client to refuse.
func dropHeaders(batch []byte) (out []byte, records int) {
	for out = batch[:0]; ; records++ {
		record, rest := cutBytes(batch)
		if len(record) == 0 {
			return append(out, batch...), records
		}
		_, headers := cutNumber(record[1:]) // the time, after a byte of attributes
		_, headers = cutNumber(headers)     // the offset
		_, headers = cutBytes(headers)      // the key
		_, headers = cutBytes(headers)      // the value
		if len(headers) > 1 {
			kept := record[:len(record)-len(headers)]
			out = append(append(binary.AppendVarint(out, int64(len(kept)+1)), kept...), 0)
		} else {
			out = append(out, batch[:len(batch)-len(rest)]...)
		}
		batch = rest
	}
}

// countOldMessages is for the format before Kafka 0.11, which has no headers. Each message follows its
// offset and its size. The offset begins with a zero byte, at which dropHeaders stops.
func countOldMessages(set []byte) (messages int) {
	for ; len(set) >= 12; messages++ {
		set = set[min(len(set), 12+int(binary.BigEndian.Uint32(set[8:]))):]
	}
	return messages
}

// cutNumber reads a varint. If the varint is damaged, the rest is empty.
func cutNumber(b []byte) (n int64, rest []byte) {
	n, size := binary.Varint(b)
	if size <= 0 {
		return 0, nil
	}
	return n, b[size:]
}

// cutBytes reads a length, which is negative for null, and that many bytes.
func cutBytes(b []byte) (field, rest []byte) {
	n, b := cutNumber(b)
	n = min(max(n, 0), int64(len(b)))
	return b[:n], b[n:]
}
