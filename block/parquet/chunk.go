package parquet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/parquet-go/parquet-go/format"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// Chunk is one column of one row group. Its methods read the file that they are given, so that
// the footer can be kept while the file is closed.
type Chunk struct {
	meta *chunkMeta
	typ  value.Type
	// split is set for a column that is put together from other chunks of group.
	split *splitColumn
	group *rowGroup
}

// Chunk finds one of the Reader's columns, or one of its Paths, in a row group.
func (r *Reader) Chunk(group int, c *value.Column) (Chunk, error) {
	if s := r.split[c.UniqueID]; s != nil {
		return s.joined(&r.footer.Groups[group], c.Type), nil
	}
	at, ok := r.places[c.UniqueID]
	if !ok {
		at.number, ok = r.pathPlaces[c.Name]
	}
	if !ok {
		return Chunk{}, fmt.Errorf("BUG: column %q is not one of the file's", c.Name)
	}
	return Chunk{meta: &r.footer.Groups[group].Chunks[at.number].Meta, typ: c.Type}, nil
}

// Paths has the name of each PathColumn of the file, and of each column of shapes.
func (r *Reader) Paths() []string { return slices.Collect(maps.Keys(r.pathPlaces)) }

// PlainBytes is the size of its pages after decompression.
func (c Chunk) PlainBytes() int64 { return c.meta.PlainSize }

// Stats are those in the footer.
func (c Chunk) Stats() vector.Stats {
	in := &c.meta.Statistics
	s := vector.Stats{Rows: c.meta.Values, Nulls: in.Nulls}
	// The bounds of a LARGEINT are in the order of texts.
	if as := physical(c.typ); c.typ.Kind == value.LargeInt || !isBound(as, in.Min) || !isBound(as, in.Max) {
		return s
	}
	s.Bound(c.typ, c.bound(in.Min.V), c.bound(in.Max.V))
	if c.typ.IsVar() {
		s.Exact = in.Min.V == in.Max.V // otherwise they may have been cut
	}
	return s
}

// bound converts a value of the statistics to its form in a block.
func (c Chunk) bound(stored string) []byte {
	p := []byte(stored)
	switch width := c.typ.Width(); {
	case width == 0:
	case len(p) == wideDecimal:
		slices.Reverse(p)
	case len(p) < width:
		p = append(p, bytes.Repeat([]byte{byte(int8(p[len(p)-1]) >> 7)}, width-len(p))...)
	default:
		p = p[:width]
	}
	return p
}

// load reads the chunk's bytes from one offset of the file up to another into d.stored.
func (c Chunk) load(d *decoder, in io.ReaderAt, from, to int64) error {
	if from < c.meta.start() || to <= from || to > c.end() {
		return errPage()
	}
	d.stored = resize(d.stored, int(to-from)+slack)[:to-from]
	return readAt(in, d.stored, from)
}

func (c Chunk) end() int64 { return c.meta.start() + c.meta.Size }

// Read fills an empty column with some rows, which are as in Reader.ReadRows.
func (c Chunk) Read(in io.ReaderAt, dst *block.Column, rows []int32) error {
	if c.split != nil {
		return c.readJoined(in, dst, rows)
	}
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	if err := c.load(d, in, c.meta.start(), c.end()); err != nil {
		return err
	}
	if int64(len(rows)) == c.meta.Values {
		rows = nil
	}
	return d.decode(dst, c.meta, rows)
}

// Dictionary returns the distinct values as a plain vector, with NULL last if it occurs. It is nil if
// the chunk has no dictionary.
func (c Chunk) Dictionary(in io.ReaderAt) (*vector.Vector, error) {
	m := c.meta
	if m.WordsAt == 0 && m.Statistics.Nulls < m.Values {
		return nil, nil
	}
	values := block.NewColumn(c.typ)
	if m.WordsAt != 0 {
		if err := c.readDictionary(in, values); err != nil {
			return nil, err
		}
	}
	if m.Statistics.Nulls > 0 {
		values.AppendNull()
	}
	return vector.Plain(values), nil
}

func (c Chunk) readDictionary(in io.ReaderAt, dst *block.Column) error {
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	if err := c.load(d, in, c.meta.WordsAt, c.meta.DataAt); err != nil {
		return err
	}
	_, err := d.dictionary(dst, c.meta)
	return err
}

// dictionary fills an empty column from the page that d.stored begins with, and returns what follows that page.
func (d *decoder) dictionary(dst *block.Column, m *chunkMeta) (rest []byte, _ error) {
	_, page, rest, err := d.readPage(d.stored, m, &d.packedDictionary)
	if err != nil {
		return nil, err
	}
	d.spans, d.words, d.valid = d.spans[:0], d.words[:0], nil
	ok := true
	if as := physical(dst.Type()); as == format.ByteArray || as == format.FixedLenByteArray {
		ok = d.plainTexts(as, page)
		d.rows = len(d.spans)
		ok = ok && d.storeTexts(dst, page)
	} else {
		for size := wordSize(as); len(page) >= size; page = page[size:] {
			d.words = append(d.words, plainWord(page, size))
		}
		d.rows = len(d.words)
		d.storeWords(dst)
	}
	if !ok || d.rows >= vector.MaxDictionary {
		return nil, errPage()
	}
	return rest, nil
}

func plainWord(p []byte, size int) int64 {
	if size == 4 {
		return int64(int32(binary.LittleEndian.Uint32(p)))
	}
	return int64(binary.LittleEndian.Uint64(p))
}

// Vector reads the data page. dictionary is what Dictionary returned.
func (c Chunk) Vector(in io.ReaderAt, dictionary *vector.Vector) (*vector.Vector, error) {
	m := c.meta
	if m.Statistics.Nulls == m.Values {
		return vector.Repeat(dictionary, int(m.Values)), nil
	}
	if c.split != nil {
		values := block.NewColumn(c.typ)
		err := c.readJoined(in, values, nil)
		return vector.Plain(values), err
	}
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	if err := c.load(d, in, m.DataAt, c.end()); err != nil {
		return nil, err
	}
	page, encoding, err := d.dataPage(d.stored, m, c.typ)
	switch {
	case err != nil:
		return nil, err
	case int64(d.rows-d.present) != m.Statistics.Nulls:
		return nil, errPage()
	case encoding == format.RLEDictionary && dictionary != nil:
		return d.coded(page, dictionary)
	case encoding == format.DeltaBinaryPacked && d.valid == nil && (m.Type == format.Int32 || m.Type == format.Int64):
		if p := indexDeltas(page, d.rows, wordSize(m.Type)); p != nil {
			return vector.Pack(p, d.rows), nil
		}
	}
	values := block.NewColumn(c.typ)
	if err := d.values(values, encoding, nil, page, nil); err != nil {
		return nil, err
	}
	return vector.Plain(values), nil
}

func (d *decoder) coded(page []byte, dictionary *vector.Vector) (*vector.Vector, error) {
	if d.valid == nil {
		if ends, codes := runsOf(page, d.rows, dictionary.Len()); ends != nil {
			return vector.OfRuns(dictionary, ends, codes), nil
		}
	}
	codes, ok := d.ids(page, dictionary.Len())
	if !ok {
		return nil, errPage()
	}
	d.narrow = spread(d, codes, int32(dictionary.Len()-1))
	return vector.Coded(dictionary, d.narrow), nil
}

// runsOf reads the places in a dictionary of size entries as runs, without a step for each row. It
// returns nil for a page that is too long to consist of long runs, or malformed.
func runsOf(page []byte, rows, size int) (ends, codes []int32) {
	if len(page) == 0 || page[0] > 16 || len(page) > 16+rows*int(page[0])/32 {
		return nil, nil
	}
	width, end := int(page[0]), 0
	for page = page[1:]; end < rows; {
		// One code is repeated, or groups of eight are packed.
		header, n := binary.Uvarint(page)
		count, each := 1, int(min(header>>1, uint64(rows)))
		if header&1 != 0 {
			count, each = 8*each, 1
		}
		next := n + ceil(count*width, 8)
		if n <= 0 || header < 2 || next > len(page) {
			return nil, nil
		}
		for i := 0; i < count && end < rows; i++ {
			var word [4]byte
			copy(word[:], page[n+i*width/8:])
			code := int32(binary.LittleEndian.Uint32(word[:]) >> (i * width % 8) & (1<<width - 1))
			if len(codes) == 0 || codes[len(codes)-1] != code {
				ends, codes = append(ends, 0), append(codes, code)
			}
			end = min(end+each, rows)
			ends[len(ends)-1] = int32(end)
		}
		page = page[next:]
	}
	if int(slices.Max(codes)) >= size {
		return nil, nil
	}
	return ends, codes
}
