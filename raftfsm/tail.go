package raftfsm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/hashicorp/raft"
)

// The format of the file with the log's newest entries (docs/internals/format/fe-dir.md#the-tail-of-the-log).
const (
	tailBytes = 1 << 20
	// pageBytes aligns frames, so that a torn write cannot damage an earlier one.
	pageBytes   = 4 << 10
	frameHeader = 16
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entryHeader precedes an entry's data and extensions.
type entryHeader struct {
	Index, Term      uint64
	Seconds          int64
	Nanoseconds      uint32
	Data, Extensions uint32
	Type             raft.LogType
}

var entryHeaderBytes = binary.Size(entryHeader{})

func wholePages(n int) int { return (n + pageBytes - 1) / pageBytes * pageBytes }

// frameBytes is the room that the frame of some entries takes.
func frameBytes(entries []*raft.Log) int {
	n := frameHeader
	for _, e := range entries {
		n += entryHeaderBytes + len(e.Data) + len(e.Extensions)
	}
	return wholePages(n)
}

// encodeFrame returns the frame of some entries, in the memory of spare if that is large enough.
func encodeFrame(spare []byte, generation uint64, entries []*raft.Log) []byte {
	pages := append(spare[:0], make([]byte, frameBytes(entries))...)
	frame := pages[:frameHeader]
	for _, e := range entries {
		frame, _ = binary.Append(frame, binary.LittleEndian, &entryHeader{ // it fails only for types without a fixed size
			e.Index, e.Term, e.AppendedAt.Unix(), uint32(e.AppendedAt.Nanosecond()), uint32(len(e.Data)), uint32(len(e.Extensions)), e.Type,
		})
		frame = append(append(frame, e.Data...), e.Extensions...)
	}
	binary.LittleEndian.PutUint32(frame[4:], uint32(len(frame)))
	binary.LittleEndian.PutUint64(frame[8:], generation)
	binary.LittleEndian.PutUint32(frame, crc32.Checksum(frame[4:], castagnoli))
	return pages
}

// frameGeneration is the generation that a page claims, whether or not a valid frame begins there.
func frameGeneration(page []byte) uint64 { return binary.LittleEndian.Uint64(page[8:]) }

// decodeTail returns the entries of a generation, and where their frames end. Only the last frame can be torn,
// since each is synced before the next is written. With an error, it returns the entries before the damage.
func decodeTail(file []byte, generation uint64) (entries []*raft.Log, end int, err error) {
	for at := 0; at+pageBytes <= len(file); at = max(at+pageBytes, end) {
		frame := file[at:]
		n := int(binary.LittleEndian.Uint32(frame[4:]))
		if n < frameHeader || n > len(frame) || frameGeneration(frame) != generation ||
			binary.LittleEndian.Uint32(frame) != crc32.Checksum(frame[4:n], castagnoli) {
			continue
		}
		if at != end {
			return entries, end, fmt.Errorf("the frame at offset %d is damaged", end)
		}
		more, err := decodeEntries(entries, frame[frameHeader:n])
		if err != nil {
			return entries, end, fmt.Errorf("the frame at offset %d: %w", at, err)
		}
		entries, end = more, at+wholePages(n)
	}
	if len(file) != tailBytes {
		return entries, end, fmt.Errorf("it has %d bytes instead of %d", len(file), tailBytes)
	}
	return entries, end, nil
}

// decodeEntries appends the entries of a frame. They share its memory.
func decodeEntries(entries []*raft.Log, b []byte) ([]*raft.Log, error) {
	for len(b) > 0 {
		var h entryHeader
		start, err := binary.Decode(b, binary.LittleEndian, &h)
		middle := start + int(h.Data)
		end := middle + int(h.Extensions)
		if err != nil || end > len(b) {
			return nil, errors.New("an entry is cut off")
		}
		entries = append(entries, &raft.Log{
			Index: h.Index, Term: h.Term, Type: h.Type, AppendedAt: time.Unix(h.Seconds, int64(h.Nanoseconds)),
			Data: b[start:middle:middle], Extensions: b[middle:end:end],
		})
		b = b[end:]
	}
	return entries, nil
}
