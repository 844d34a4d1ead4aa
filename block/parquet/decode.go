package parquet

import (
	"encoding/binary"
	"math"
	"math/bits"
	"sync"

	"github.com/parquet-go/bitpack/unsafecast"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/value"
)

// decoder turns a chunk that an encoder made into a column. The pages have checksums, so what
// does not fit is a header or a footer that is damaged.
type decoder struct {
	stored []byte
	// rows is the number of values, present that of those that are not NULL.
	rows, present int
	valid         []byte

	words  []int64
	narrow []int32
	spans  []span
	pages
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// span is a text within other bytes.
type span struct{ from, to uint32 }

func errPage() error { return corrupt("a page does not have the values that the footer names") }

// decode fills an empty column from d.stored. rows are as in Reader.ReadRows.
func (d *decoder) decode(c *block.Column, m *chunkMeta, rows []int32) (err error) {
	var dictionary []byte
	rest := d.stored
	if m.WordsAt != 0 {
		if _, dictionary, rest, err = d.readPage(rest, m, &d.packedDictionary); err != nil {
			return err
		}
	}
	page, encoding, err := d.dataPage(rest, m, c.Type())
	if err != nil {
		return err
	}
	return d.values(c, encoding, dictionary, page, rows)
}

// dataPage reads the levels of the page that stored begins with, and returns its values.
func (d *decoder) dataPage(stored []byte, m *chunkMeta, t value.Type) ([]byte, format.Encoding, error) {
	h, page, _, err := d.readPage(stored, m, &d.packedData)
	if err != nil {
		return nil, 0, err
	}
	d.rows = int(m.Values)
	page, ok := d.levels(page)
	if !ok || h.Type != format.DataPage || int64(h.Data.V.Values) != m.Values || physical(t) != m.Type {
		return nil, 0, errPage()
	}
	return page, h.Data.V.Encoding, nil
}

// values fills an empty column with some rows of what dataPage returned.
func (d *decoder) values(c *block.Column, encoding format.Encoding, dictionary, page []byte, rows []int32) error {
	var ok bool
	switch as := physical(c.Type()); as {
	case format.ByteArray, format.FixedLenByteArray:
		if page, ok = d.findTexts(as, encoding, dictionary, page); ok {
			d.spans = pick(d, d.spans, rows)
			ok = d.storeTexts(c, page)
		}
	default:
		if ok = d.findWords(as, encoding, dictionary, page); ok {
			d.words = pick(d, d.words, rows)
			d.storeWords(c)
		}
	}
	if !ok {
		return errPage()
	}
	return nil
}

// levels reads which values are NULL, and returns the rest of the page.
func (d *decoder) levels(page []byte) ([]byte, bool) {
	if len(page) < 4 || uint64(binary.LittleEndian.Uint32(page)) > uint64(len(page)-4) {
		return nil, false
	}
	end := 4 + int(binary.LittleEndian.Uint32(page))
	run, n := binary.Uvarint(page[4:end])
	if d.valid, d.present = nil, d.rows; run&1 == 0 || n <= 0 {
		return page[end:], run>>1 == uint64(d.rows)
	}
	d.valid, d.present = page[4+n:end], 0
	for _, v := range d.valid {
		d.present += bits.OnesCount8(v)
	}
	return page[end:], len(d.valid) == (d.rows+7)/8 && d.present < d.rows && d.valid[len(d.valid)-1]>>((d.rows-1)&7) <= 1
}

func (d *decoder) null(row int) bool { return d.valid != nil && d.valid[row>>3]&(1<<(row&7)) == 0 }

// pick narrows the chunk to some of its rows, unless those are nil. It takes and returns the values that are not NULL.
func pick[T any](d *decoder, values []T, rows []int32) []T {
	if rows == nil {
		return values
	}
	valid, picked := make([]byte, (len(rows)+7)/8), values[:0]
	passed, nulls := 0, 0
	for i, row := range rows {
		for ; d.valid != nil && passed < int(row); passed++ {
			if d.null(passed) {
				nulls++
			}
		}
		if !d.null(int(row)) {
			valid[i>>3] |= 1 << (i & 7)
			picked = append(picked, values[int(row)-nulls])
		}
	}
	d.rows, d.present, d.valid = len(rows), len(picked), nil
	if d.present < d.rows {
		d.valid = valid
	}
	return picked
}

// ids reads each value's place in a dictionary of size entries.
func (d *decoder) ids(page []byte, size int) ([]int32, bool) {
	var err error
	if d.narrow, err = indexes.DecodeInt32(d.narrow, page); err != nil || len(d.narrow) < d.present {
		return nil, false
	}
	for _, id := range d.narrow[:d.present] {
		if uint32(id) >= uint32(size) {
			return nil, false
		}
	}
	return d.narrow[:d.present], true
}

// findWords puts the numbers that are not NULL into d.words.
func (d *decoder) findWords(as format.Type, encoding format.Encoding, dictionary, page []byte) bool {
	d.words = resize(d.words, d.present)
	switch size := wordSize(as); {
	case d.present == 0:
		return true
	case as == format.Boolean:
		if len(page) != (d.present+7)/8 {
			return false
		}
		for i := range d.words {
			d.words[i] = int64(page[i>>3] >> (i & 7) & 1)
		}
		return true
	case encoding != format.RLEDictionary:
		return d.unpack(size, encoding, page)
	default:
		ids, ok := d.ids(page, len(dictionary)/size)
		for i, id := range ids {
			d.words[i] = plainWord(dictionary[size*int(id):], size)
		}
		return ok
	}
}

// unpack is findWords without a dictionary.
func (d *decoder) unpack(size int, encoding format.Encoding, page []byte) bool {
	var err error
	decode32, decode64 := deltas.DecodeInt32, deltas.DecodeInt64
	if encoding == format.ByteStreamSplit {
		decode32, decode64 = streams.DecodeInt32, streams.DecodeInt64
	} else if encoding != format.DeltaBinaryPacked {
		return false
	}
	if size == 8 {
		d.words, err = decode64(d.words, page)
		return err == nil && len(d.words) == d.present
	}
	if d.narrow, err = decode32(d.narrow, page); err != nil || len(d.narrow) != d.present {
		return false
	}
	for i, v := range d.narrow {
		d.words[i] = int64(v)
	}
	return true
}

// spread moves each value to its row, from the end, and puts null into the other rows.
func spread[T any](d *decoder, values []T, null T) []T {
	if d.valid == nil {
		return values
	}
	values = append(values, make([]T, d.rows-d.present)...)
	for row, n := d.rows-1, d.present; row >= n; row-- {
		if d.null(row) {
			values[row] = null
		} else {
			n--
			values[row] = values[n]
		}
	}
	return values
}

func (d *decoder) storeWords(c *block.Column) {
	d.words = spread(d, d.words, 0)
	c.Allot(d.rows, 0, d.valid)
	switch data := c.Data(); c.Type().Width() {
	case 1:
		cut(unsafecast.Slice[int8](data), d.words)
	case 2:
		cut(unsafecast.Slice[int16](data), d.words)
	case 4:
		cut(unsafecast.Slice[int32](data), d.words)
	case 8:
		copy(unsafecast.Slice[int64](data), d.words)
	default:
		halves := unsafecast.Slice[int64](data)
		for i, w := range d.words {
			halves[2*i], halves[2*i+1] = w, w>>63
		}
	}
}

func cut[T integer](dst []T, words []int64) {
	for i, w := range words {
		dst[i] = T(w)
	}
}

// findTexts puts into d.spans where the values that are not NULL lie in the bytes that it returns.
func (d *decoder) findTexts(as format.Type, encoding format.Encoding, dictionary, page []byte) (_ []byte, ok bool) {
	d.spans = d.spans[:0]
	switch {
	case d.present == 0:
		return nil, true
	case encoding == format.Plain:
		return page, d.plainTexts(as, page) && len(d.spans) == d.present
	case encoding == format.DeltaLengthByteArray && as == format.ByteArray:
		return d.deltaTexts(page)
	case encoding != format.RLEDictionary || !d.plainTexts(as, dictionary):
		return nil, false
	}
	entries := len(d.spans)
	ids, ok := d.ids(page, entries)
	for _, id := range ids {
		d.spans = append(d.spans, d.spans[id])
	}
	d.spans = d.spans[:copy(d.spans, d.spans[entries:])]
	return dictionary, ok
}

// deltaTexts is findTexts for a page that begins with all lengths and ends with all texts.
// The library's decoder would copy the texts.
func (d *decoder) deltaTexts(page []byte) ([]byte, bool) {
	var err error
	d.narrow, err = deltas.DecodeInt32(d.narrow, page)
	if err != nil || len(d.narrow) != d.present {
		return nil, false
	}
	size := 0
	for _, n := range d.narrow {
		if n < 0 || int(n) > len(page)-size {
			return nil, false
		}
		d.spans = append(d.spans, span{uint32(size), uint32(size + int(n))})
		size += int(n)
	}
	return page[len(page)-size:], true
}

// plainTexts appends to d.spans those of a page in the plain encoding.
func (d *decoder) plainTexts(as format.Type, page []byte) bool {
	for at := 0; at < len(page); {
		n := wideDecimal
		if as == format.ByteArray {
			if at += 4; at > len(page) {
				return false
			}
			n = int(binary.LittleEndian.Uint32(page[at-4:]))
		}
		if n > len(page)-at {
			return false
		}
		d.spans = append(d.spans, span{uint32(at), uint32(at + n)})
		at += n
	}
	return true
}

func (d *decoder) storeTexts(c *block.Column, in []byte) bool {
	if !c.Type().IsVar() {
		return d.storeWide(c, in)
	}
	size := 0
	for _, s := range d.spans {
		size += int(s.to - s.from)
	}
	if size > math.MaxInt32 {
		return false
	}
	c.Allot(d.rows, size, d.valid)
	data, ends, spans, at := c.Data(), c.Offsets()[1:], d.spans, 0
	var run span // neighbouring texts are copied at once
	for row := range ends {
		if !d.null(row) {
			if spans[0].from != run.to {
				at += copy(data[at:], in[run.from:run.to])
				run.from = spans[0].from
			}
			run.to, spans = spans[0].to, spans[1:]
		}
		ends[row] = int32(at) + int32(run.to-run.from)
	}
	copy(data[at:], in[run.from:run.to])
	return true
}

// storeWide stores numbers of 128 bits.
func (d *decoder) storeWide(c *block.Column, in []byte) bool {
	spans := d.spans
	for row := range d.rows {
		if d.null(row) {
			c.AppendNull()
			continue
		}
		p := in[spans[0].from:spans[0].to]
		if spans = spans[1:]; c.Type().Kind == value.Decimal {
			c.AppendInt128(value.Int128{Hi: int64(binary.BigEndian.Uint64(p)), Lo: binary.BigEndian.Uint64(p[8:])})
			continue
		}
		v, err := value.ParseInt128(p)
		if err != nil {
			return false
		}
		c.AppendInt128(v)
	}
	return true
}
