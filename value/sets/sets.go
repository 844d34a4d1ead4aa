// Package sets implements the types BITMAP, a set of unsigned 64-bit integers, and HLL, a sketch that estimates
// the size of a set. Outside this package a value is a text: Doris' serialization in base64
// (docs/internals/format/sets.md). So blocks, files, dumps and the query engine need no binary type.
//
// Start with Accumulator, which serves both merges and queries.
//
// Invariants, each with the test that breaks without it:
//   - equal sets have equal texts, in whatever order they were merged, since replicas compare
//     checksums of their rows (TestOperations, TestHLLIgnoresOrder);
//   - texts and hashes never change (TestGolden);
//   - no text causes a panic (FuzzNormalize).
package sets

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"sync"

	"dorisgo/value"
)

// Empty is the empty value of both types.
const Empty = "AA=="

// MaxBytes bounds a value that a client sends. A union may be larger, since a merge can neither fail nor drop members,
// and so may the result of a query.
const MaxBytes = 32 << 20

var (
	errBase64  = errors.New("it is not base64")
	errLayout  = errors.New("its first byte is no known layout")
	errDamaged = errors.New("it is damaged")
)

var le = binary.LittleEndian

// Accumulator combines values of one type. It is not safe for concurrent use.
type Accumulator interface {
	// Add keeps no reference to text. After an error the result is undefined.
	Add(text []byte) error
	// AppendTo appends the result so far.
	AppendTo(dst []byte) []byte
	// Bytes estimates the memory in use.
	Bytes() int
}

// NewUnion returns an empty union of BITMAPs or of HLLs.
func NewUnion(k value.Kind) Accumulator {
	if k == value.HLL {
		return new(HLL)
	}
	return new(Bitmap)
}

// Normalize checks a client's value, and appends its canonical text. The error is a *value.ConvError.
func Normalize(dst []byte, t value.Type, text []byte) ([]byte, error) {
	reason := "it is longer than 32 MB"
	if len(text) <= MaxBytes {
		u := NewUnion(t.Kind)
		err := u.Add(text)
		if err == nil {
			return u.AppendTo(dst), nil
		}
		reason = err.Error() + "; compute the column with a function such as " + map[value.Kind]string{value.Bitmap: "to_bitmap", value.HLL: "hll_hash"}[t.Kind]
	}
	err := value.NewConvError(value.BadMember, t, text)
	err.Reason = reason
	return dst, err
}

var buffers = sync.Pool{New: func() any { return new([]byte) }}

// decode lends the bytes of a value to read.
func decode(text []byte, read func(layout byte, body []byte) error) error {
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)
	raw, err := base64.StdEncoding.AppendDecode((*buf)[:0], text)
	if err != nil || len(raw) == 0 {
		return errBase64
	}
	*buf = raw
	return read(raw[0], raw[1:])
}

// singleRoom is what decodeSingle needs.
const singleRoom = 16

// decodeSingle reports false unless a text has size bytes. Loads have such a value in each row, and package base64
// is several times faster with spare room and without padding.
func decodeSingle(raw *[singleRoom]byte, text []byte, size int) bool {
	digits := (8*size + 5) / 6
	if len(text) != (size+2)/3*4 || text[digits] != '=' || text[len(text)-1] != '=' {
		return false
	}
	var full [singleRoom]byte
	copy(full[:], text)
	full[digits], full[len(text)-1] = 'A', 'A'
	n, err := base64.StdEncoding.Decode(raw[:], full[:len(text)])
	return err == nil && n > size
}

func encode(dst, raw []byte) []byte { return base64.StdEncoding.AppendEncode(dst, raw) }

// counted returns the items that follow their count, and reports whether the two agree.
func counted(body []byte, countBytes, itemBytes int) (items []byte, ok bool) {
	if len(body) < countBytes {
		return nil, false
	}
	return body[countBytes:], uint64(len(body)-countBytes) == littleEndian(body[:countBytes])*uint64(itemBytes)
}

// littleEndian reads up to eight bytes.
func littleEndian(b []byte) (n uint64) {
	for i, c := range b {
		n |= uint64(c) << (8 * i)
	}
	return n
}

func appendWords(dst []byte, words []uint64) []byte {
	for _, w := range words {
		dst = le.AppendUint64(dst, w)
	}
	return dst
}
