package pk

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/bin"
)

// Row is the address of a row in its tablet: the version that brought it, and which
// of that version's rows it is.
type Row struct{ Version, N int64 }

// At is the address of the row at a position in a part, one of the rowsets of a version.
func At(version int64, part uint32, position int) Row {
	return Row{version, int64(part)<<32 | int64(position)}
}

// Part is the rowset of its version that the row came in.
func (r Row) Part() uint32 { return uint32(r.N >> 32) }

// Position is the row's number in its part.
func (r Row) Position() uint32 { return uint32(r.N) }

// Compare orders rows as they were published.
func (r Row) Compare(o Row) int {
	if r.Version != o.Version {
		return cmp.Compare(r.Version, o.Version)
	}
	return cmp.Compare(r.N, o.N)
}

// Sort is a radix sort in the order of Row.Compare.
func Sort(rows []Row) {
	if len(rows) < 128 {
		slices.SortFunc(rows, Row.Compare)
		return
	}
	var differ Row
	for _, r := range rows {
		differ = Row{differ.Version | (r.Version ^ rows[0].Version), differ.N | (r.N ^ rows[0].N)}
	}
	from, to := rows, make([]Row, len(rows))
	for _, field := range []Row{{N: -1}, {Version: -1}} {
		number := func(r Row) uint64 { return uint64(r.Version&field.Version | r.N&field.N) }
		for left := number(differ); left != 0; from, to = to, from {
			shift := bits.TrailingZeros64(left) & 63
			left &^= 0xff << shift
			var at [256]int
			for _, r := range from {
				at[byte(number(r)>>shift)]++
			}
			sum := 0
			for digit, count := range at {
				at[digit], sum = sum, sum+count
			}
			for _, r := range from {
				place := &at[byte(number(r)>>shift)]
				to[*place] = r
				*place++
			}
		}
	}
	copy(rows, from)
}

// encodeMarks encodes sorted rows as differences.
func encodeMarks(rows []Row) []byte {
	var b []byte
	var last Row
	for _, r := range rows {
		if r.Version != last.Version {
			last.N = 0
		}
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.Version-last.Version)), uint64(r.N-last.N))
		last = r
	}
	return b
}

// visitMarks visits the marks of one part whose rows came with some versions.
func (x Index) visitMarks(k, v []byte, born Span, visit func(row Row, died int64)) error {
	died := int64(binary.BigEndian.Uint64(k[len(x.Prefix)+1:]))
	var r Row
	for at := 0; at < len(v); {
		step, next := uvarint(v, at)
		n, end := uvarint(v, next)
		if end > len(v) {
			return fmt.Errorf("cannot read the delete marks of version %d: %w", died, bin.ErrShort)
		}
		if step != 0 {
			r = Row{Version: r.Version + int64(step)}
		}
		r.N, at = r.N+int64(n), end
		if r.Version > born.Last {
			break
		}
		if r.Version >= born.First {
			visit(r, died)
		}
	}
	return nil
}

// Span is the versions from First through Last.
type Span struct{ First, Last int64 }

// Dead visits the rows that died in the versions from first through last, as r has them.
func (x Index) Dead(r pebble.Reader, first, last int64, visit func(row Row, died int64)) error {
	return x.DeadOf(r, Span{0, last}, Span{first, last}, visit)
}

// DeadOf is Dead for the rows that came with some versions.
func (x Index) DeadOf(r pebble.Reader, born, died Span, visit func(row Row, died int64)) error {
	if died.First > died.Last {
		return nil
	}
	return scan(r, x.versionKey(sectionMarks, died.First), x.versionKey(sectionMarks, died.Last+1), func(k, v []byte) error {
		return x.visitMarks(k, v, born, visit)
	})
}

// fewMarks of a part are cheap to rewrite. More wait until half of them are gone.
const fewMarks = 64

// Sweep removes the marks of rows that died through a version and are gone. It may run beside a Publish.
func (x Index) Sweep(through int64, gone func(row Row, died int64) bool) error {
	var left []Row
	return x.rewrite(x.key(sectionMarks, nil), x.versionKey(sectionMarks, through+1), func(b *pebble.Batch, k, v []byte) error {
		all := 0
		left = left[:0]
		err := x.visitMarks(k, v, Span{0, through}, func(row Row, died int64) {
			all++
			if !gone(row, died) {
				left = append(left, row)
			}
		})
		if err != nil || len(left) == all || len(left) > max(all/2, fewMarks) {
			return err
		}
		return put(b, k, encodeMarks(left))
	})
}
