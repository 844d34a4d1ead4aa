package parquet

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/parquet-go/bitpack/unsafecast"
	"github.com/parquet-go/parquet-go/bloom/xxhash"
	"github.com/parquet-go/parquet-go/encoding/bytestreamsplit"
	"github.com/parquet-go/parquet-go/encoding/delta"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/value"
)

// Their encoders fail only for types that they do not have, so their errors are dropped here.
var (
	deltas  delta.BinaryPackedEncoding
	streams bytestreamsplit.Encoding
	indexes rle.DictionaryEncoding
)

// encoder turns some rows of a column into the pages of a chunk: one data page, after a
// dictionary page if few values are distinct.
type encoder struct {
	// These are the result.
	data, dictionaryData []byte
	encoding             format.Encoding
	stats                statistics
	// hashes are for a Bloom filter, if one is worth having.
	hashes []uint64
	// bytes is the memory that the values take in a block.
	bytes int

	dict    dictionary
	present []int32
	words   []int64
	narrow  []int32
	packed  []byte
	made    texts
	// touched keeps the compiler from dropping the reads that fetch memory early.
	touched byte
	pages
}

var encoders = sync.Pool{New: func() any { return new(encoder) }}

// texts are some values of a vector of variable length.
type texts struct {
	data    []byte
	offsets []int32
	rows    []int32
}

func (t *texts) at(row int32) []byte { return t.data[t.offsets[row]:t.offsets[row+1]] }

// maxDistinct bounds a dictionary, which then stays in the processor's cache.
const maxDistinct = 1 << 15

// encode takes t, the type in the file, for that of the values.
func (e *encoder) encode(c *block.Column, t value.Type, rows []int32) {
	e.data, e.dictionaryData, e.hashes, e.encoding = e.data[:0], e.dictionaryData[:0], e.hashes[:0], format.Plain
	e.bytes = len(rows) * t.Width()
	if t.IsVar() {
		e.bytes = 4 * len(rows)
	}
	present := e.levels(c, rows)
	e.stats = statistics{Nulls: int64(len(rows) - len(present))}
	switch as := physical(t); {
	case len(present) == 0:
	case as == format.Boolean:
		e.booleans(c.Data(), present)
	case t.IsVar():
		e.bytes += e.texts(e.together(&texts{c.Data(), c.Offsets(), present}), t.Kind == value.Variant)
	case as == format.ByteArray:
		e.texts(e.convert(c, present, value.AppendInt128), false)
	case as == format.FixedLenByteArray:
		e.decimals(c, present)
	case as == format.Float || as == format.Double:
		e.floats(c, present)
	default:
		e.integers(c, t, present)
	}
}

// levels begins the data page with the definition levels, and returns the rows that are not NULL.
func (e *encoder) levels(c *block.Column, rows []int32) []int32 {
	e.data = append(e.data, 0, 0, 0, 0)
	present := rows
	if c.NullCount() > 0 {
		e.packed, e.present = resize(e.packed, (len(rows)+7)/8), e.present[:0]
		clear(e.packed)
		for i, row := range rows {
			if !c.IsNull(int(row)) {
				e.packed[i>>3] |= 1 << (i & 7)
				e.present = append(e.present, row)
			}
		}
		present = e.present
	}
	if len(present) == len(rows) {
		e.data = appendRun(e.data, len(rows), 1, 1)
	} else {
		e.data = append(binary.AppendUvarint(e.data, uint64(len(e.packed))<<1|1), e.packed...)
	}
	binary.LittleEndian.PutUint32(e.data, uint32(len(e.data)-4))
	return present
}

func (e *encoder) bounds(least, most []byte) {
	e.stats.Min, e.stats.Max = thrift.New(string(least)), thrift.New(string(most))
}

func (e *encoder) booleans(data []byte, rows []int32) {
	e.packed = resize(e.packed, (len(rows)+7)/8)
	clear(e.packed)
	least, most := byte(1), byte(0)
	for i, row := range rows {
		v := data[row]
		e.packed[i>>3] |= v << (i & 7)
		least, most = least&v, most|v
	}
	e.data = append(e.data, e.packed...)
	e.bounds([]byte{least}, []byte{most})
}

// load puts numbers, or the bits of floats, into e.words, and returns their bounds.
func (e *encoder) load(c *block.Column, rows []int32) (least, most int64) {
	e.words = resize(e.words, len(rows))
	switch data := c.Data(); c.Type().Width() {
	case 1:
		return widen(e.words, unsafecast.Slice[int8](data), rows, 1)
	case 2:
		return widen(e.words, unsafecast.Slice[int16](data), rows, 1)
	case 4:
		return widen(e.words, unsafecast.Slice[int32](data), rows, 1)
	case 8:
		return widen(e.words, unsafecast.Slice[int64](data), rows, 1)
	default:
		return widen(e.words, unsafecast.Slice[int64](data), rows, 2) // the low half of a narrow decimal
	}
}

type integer interface{ int8 | int16 | int32 | int64 }

func widen[T integer](dst []int64, src []T, rows []int32, stride int) (least, most int64) {
	least, most = math.MaxInt64, math.MinInt64
	for i, row := range rows {
		v := int64(src[int(row)*stride])
		dst[i], least, most = v, min(least, v), max(most, v)
	}
	return least, most
}

// narrowed are e.words in 32 bits.
func (e *encoder) narrowed() []int32 {
	e.narrow = resize(e.narrow, len(e.words))
	for i, w := range e.words {
		e.narrow[i] = int32(w)
	}
	return e.narrow
}

func appendWord(dst []byte, w int64, size int) []byte {
	return binary.LittleEndian.AppendUint64(dst, uint64(w))[:len(dst)+size]
}

// integers takes a dictionary if that is smaller than the differences between neighbours.
func (e *encoder) integers(c *block.Column, t value.Type, rows []int32) {
	least, most := e.load(c, rows)
	n, size := len(rows), wordSize(physical(t))
	e.bounds(appendWord(nil, least, size), appendWord(nil, most, size))
	if size == 4 {
		e.packed, _ = deltas.EncodeInt32(e.packed, e.narrowed())
	} else {
		e.packed, _ = deltas.EncodeInt64(e.packed, e.words)
	}
	limit := 1
	for limit < maxDistinct && n*bits.Len(uint(limit))/8+limit*size <= len(e.packed) {
		limit *= 2
	}
	if t.Kind == value.DateTime && limit > maxRegularTimes && hasRegularSteps(e.words) {
		limit = maxRegularTimes
	}
	// The last doubling has gone beyond what pays. That is worth it only in a small chunk, or if values repeat.
	pays := (len(e.packed) - n*bits.Len(uint(limit-1))/8) / size
	limit = min(limit, max(pays, distinctLimit(n), smallDictionary))
	if !e.dict.ofWords(e.words, least, most, limit) {
		e.data, e.encoding = append(e.data, e.packed...), format.DeltaBinaryPacked
		return
	}
	e.wordDictionary(size)
	// DuckDB consults the filters of plain integers only. Without gaps, the bounds say as much.
	if t.Kind < value.TinyInt || t.Kind > value.BigInt || uint64(most-least) < uint64(len(e.dict.words)) {
		return
	}
	for p := range slices.Chunk(e.dictionaryData, size) {
		e.hashes = append(e.hashes, xxhash.Sum64(p))
	}
}

// smallDictionary is a number of integers whose size does not matter.
const smallDictionary = 128

// maxRegularTimes bounds the dictionary of times that come at regular steps. Their differences may pack badly, because
// of the jump back at each new series, but they compress far better than the places in a large dictionary.
const maxRegularTimes = 1 << 12

// hasRegularSteps reports whether most differences between neighbours repeat the one before, by a sample.
func hasRegularSteps(words []int64) bool {
	sample, same := words[len(words)/2:min(len(words)/2+1024, len(words))], 0
	for i := 2; i < len(sample); i++ {
		if step := sample[i] - sample[i-1]; step > 0 && step == sample[i-1]-sample[i-2] {
			same++
		}
	}
	return 2*same > len(sample)
}

func (e *encoder) wordDictionary(size int) {
	for _, w := range e.dict.words {
		e.dictionaryData = appendWord(e.dictionaryData, w, size)
	}
	e.indexes()
}

// indexes ends the data page with the values' places in the dictionary.
func (e *encoder) indexes() {
	// The library's encoding for dictionaries would go through all places to find their width.
	places := rle.Encoding{BitWidth: e.dict.width()}
	e.packed, _ = places.EncodeInt32(e.packed, e.dict.ids)
	e.data, e.encoding = append(append(e.data, byte(places.BitWidth)), e.packed...), format.RLEDictionary
}

// distinctLimit is how many of n values may be distinct for a dictionary to pay.
func distinctLimit(n int) int { return min(n/4+1, maxDistinct) }

func (e *encoder) floats(c *block.Column, rows []int32) {
	least, most := e.load(c, rows)
	size := c.Type().Width()
	e.floatBounds(size)
	switch {
	case e.dict.ofWords(e.words, least, most, distinctLimit(len(rows))):
		e.wordDictionary(size)
		return
	case size == 4:
		e.packed, _ = streams.EncodeInt32(e.packed, e.narrowed())
	default:
		e.packed, _ = streams.EncodeInt64(e.packed, e.words)
	}
	e.data, e.encoding = append(e.data, e.packed...), format.ByteStreamSplit
}

// floatBounds sets none if there is a NaN, which readers order in different ways.
func (e *encoder) floatBounds(size int) {
	least, most := math.Inf(1), math.Inf(-1)
	for _, w := range e.words {
		f := math.Float64frombits(uint64(w))
		if size == 4 {
			f = float64(math.Float32frombits(uint32(w)))
		}
		least, most = min(least, f), max(most, f)
	}
	if math.IsNaN(least) {
		return
	}
	// The format wants both zeros within bounds that are zero.
	if least == 0 {
		least = math.Copysign(0, -1)
	}
	if most == 0 {
		most = 0
	}
	plain := func(f float64) []byte {
		if size == 4 {
			return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(f)))
		}
		return binary.LittleEndian.AppendUint64(nil, math.Float64bits(f))
	}
	e.bounds(plain(least), plain(most))
}

// convert makes texts of numbers of 128 bits.
func (e *encoder) convert(c *block.Column, rows []int32, appendValue func([]byte, value.Int128) []byte) *texts {
	t := &e.made
	t.data, t.offsets, t.rows = t.data[:0], append(t.offsets[:0], 0), t.rows[:0]
	for i, row := range rows {
		t.data = appendValue(t.data, c.Int128(int(row)))
		t.offsets, t.rows = append(t.offsets, int32(len(t.data))), append(t.rows, int32(i))
	}
	return t
}

func appendBigEndian(dst []byte, v value.Int128) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, uint64(v.Hi)), v.Lo)
}

func (e *encoder) decimals(c *block.Column, rows []int32) {
	least := c.Int128(int(rows[0]))
	most := least
	for _, row := range rows {
		if v := c.Int128(int(row)); v.Cmp(least) < 0 {
			least = v
		} else if v.Cmp(most) > 0 {
			most = v
		}
	}
	e.bounds(appendBigEndian(nil, least), appendBigEndian(nil, most))
	t := e.convert(c, rows, appendBigEndian)
	if !e.dict.ofTexts(t, distinctLimit(len(rows))) {
		e.data = append(e.data, t.data...)
		return
	}
	for _, row := range e.dict.rows {
		e.dictionaryData = append(e.dictionaryData, t.at(row)...)
	}
	e.indexes()
}

// together copies texts that a sort has scattered over much memory. In these short loops the processor
// waits for many cache misses at once; each pass of the encoding would wait for them one by one.
func (e *encoder) together(t *texts) *texts {
	const cachedBytes, longBytes, step = 512 << 10, 1 << 10, 256
	if len(t.data) < cachedBytes || len(t.data) > longBytes*len(t.offsets) || !scattered(t.rows) {
		return t
	}
	out := &e.made
	out.data, out.offsets, out.rows = out.data[:0], append(out.offsets[:0], 0), out.rows[:0]
	var spans [step]span
	for rows := range slices.Chunk(t.rows, step) {
		for i, row := range rows {
			spans[i] = span{uint32(t.offsets[row]), uint32(t.offsets[row+1])}
		}
		touched, last := e.touched, uint32(len(t.data)-1)
		for _, s := range spans[:len(rows)] {
			touched += t.data[min(s.from, last)] + t.data[min(s.to, last)]
		}
		e.touched = touched
		for _, s := range spans[:len(rows)] {
			out.data = append(out.data, t.data[s.from:s.to]...)
			out.offsets, out.rows = append(out.offsets, int32(len(out.data))), append(out.rows, int32(len(out.rows)))
		}
	}
	return out
}

// scattered reports whether rows often go backwards, by a sample.
func scattered(rows []int32) bool {
	sample, back := rows[len(rows)/2:min(len(rows)/2+1024, len(rows))], 0
	for i := 1; i < len(sample); i++ {
		if sample[i] < sample[i-1] {
			back++
		}
	}
	return 64*back > len(sample)
}

// texts returns the length of all of them. The paths of documents are what logs are grouped by, in small row
// groups, so they get a dictionary even where it saves no space. A Bloom filter would cost too much there.
func (e *encoder) texts(t *texts, documents bool) (size int) {
	e.narrow = resize(e.narrow, len(t.rows))
	for i, row := range t.rows {
		e.narrow[i] = t.offsets[row+1] - t.offsets[row]
		size += int(e.narrow[i])
	}
	limit := distinctLimit(len(t.rows))
	if documents {
		limit = distinctLimit(2 * len(t.rows))
	}
	if e.dict.ofTexts(t, limit) {
		e.textDictionary(t)
		if len(e.hashes) > distinctLimit(len(t.rows)) {
			e.hashes = e.hashes[:0]
		}
		e.indexes()
		return size
	}
	e.packed, _ = deltas.EncodeInt32(e.packed, e.narrow)
	e.data, e.encoding = slices.Grow(append(e.data, e.packed...), size), format.DeltaLengthByteArray
	for _, row := range t.rows {
		e.data = append(e.data, t.at(row)...)
	}
	e.textBounds(t, t.rows)
	return size
}

func (e *encoder) textDictionary(t *texts) {
	for _, row := range e.dict.rows {
		text := t.at(row)
		e.dictionaryData = append(binary.LittleEndian.AppendUint32(e.dictionaryData, uint32(len(text))), text...)
		e.hashes = append(e.hashes, xxhash.Sum64(text))
	}
	e.textBounds(t, e.dict.rows)
}

// encodeRuns is encode for texts other than NULL, each of which is repeated so many times. Its work
// does not grow with the repeats.
func (e *encoder) encodeRuns(c *block.Column, rows, repeats []int32) {
	t, total := &texts{c.Data(), c.Offsets(), rows}, 0
	e.dictionaryData, e.hashes, e.encoding, e.stats, e.bytes = e.dictionaryData[:0], e.hashes[:0], format.RLEDictionary, statistics{}, 0
	for i, n := range repeats {
		total, e.bytes = total+int(n), e.bytes+int(n)*(4+len(t.at(rows[i])))
	}
	e.dict.ofTexts(t, len(rows))
	e.textDictionary(t)
	levels, width := appendRun(nil, total, 1, 1), e.dict.width()
	e.data = append(append(binary.LittleEndian.AppendUint32(e.data[:0], uint32(len(levels))), levels...), byte(width))
	n := 0
	for i, id := range e.dict.ids {
		n += int(repeats[i])
		if i == len(rows)-1 || e.dict.ids[i+1] != id {
			e.data, n = appendRun(e.data, n, id, width), 0
		}
	}
}

// appendRun appends n times a number of so many bits, in the RLE encoding.
func appendRun(dst []byte, n int, number int32, width int) []byte {
	return appendWord(binary.AppendUvarint(dst, uint64(n)<<1), int64(number), ceil(width, 8))
}

// head is the start of a text as a number, which decides most comparisons.
func head(text []byte) uint64 {
	if len(text) >= 8 {
		return binary.BigEndian.Uint64(text)
	}
	var n uint64
	for i, c := range text {
		n |= uint64(c) << ((56 - 8*i) & 63)
	}
	return n
}

// boundBytes is the length to which the bounds of texts are cut.
const boundBytes = 64

func (e *encoder) textBounds(t *texts, rows []int32) {
	least := t.at(rows[0])
	most, low, high := least, head(least), head(least)
	for _, row := range rows {
		text := t.at(row)
		if h := head(text); low < h && h < high {
			continue
		}
		if bytes.Compare(text, least) < 0 {
			least, low = text, head(text)
		} else if bytes.Compare(text, most) > 0 {
			most, high = text, head(text)
		}
	}
	if len(least) > boundBytes {
		least = bytes.ToValidUTF8(least[:boundBytes], nil)
	}
	if len(most) > boundBytes {
		// What is cut must be raised, and stay UTF-8.
		n := boundBytes
		for n > 0 && most[n-1] >= 0x7f {
			n--
		}
		if n == 0 {
			return
		}
		most = append(most[:n-1:n-1], most[n-1]+1)
	}
	e.bounds(least, most)
}
