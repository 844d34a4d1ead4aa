package parquet

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// A split VARIANT column is stored as its path columns and its shapes. A shape is a document with holes in
// place of what other columns of the file have, so that the file has no value twice.

const (
	// hole is followed by valueHole, by a digit for the row's time with so many decimals, or by a second hole for
	// the byte itself. Valid JSON has no such byte.
	hole      = 1
	valueHole = '?'
	// wholeSeconds is the length of a time's text without decimals.
	wholeSeconds = len("2006-01-02T15:04:05")

	shapePrefix  = "__DORIS_SHAPE_"
	firstShapeID = 1<<30 + 1<<27
	// noTime stands for the id of the time in a file without a DATETIME column.
	noTime = -1
)

// shapeColumn has the shapes of the column with a unique id. Its name tells which column has the times.
func shapeColumn(id, time int32) value.Column {
	return value.Column{UniqueID: firstShapeID + id, Name: fmt.Sprintf("%s%d_%d", shapePrefix, id, time), Type: value.Type{Kind: value.Variant}, Nullable: true}
}

// Parts are the columns of a file from which the values at a path of a split column are put together.
type Parts struct {
	// Columns are the shapes, then the time if HasTime, then path columns in the order of a document.
	Columns []value.Column
	HasTime bool
}

// PartsOf is for a VARIANT column or one of its paths, in a file with these ColumnNames. It is nil unless the column is split.
func PartsOf(names []string, c *value.Column) *Parts {
	if c.Type.Kind != value.Variant {
		return nil
	}
	var p *Parts
	var paths []value.Path
	prefix := fmt.Sprintf("%s%d_", shapePrefix, c.UniqueID)
	for _, name := range names {
		if id, path, ok := parsePathName(name); ok && id == c.UniqueID && strings.HasPrefix(string(path), string(c.Path)) {
			paths = append(paths, path)
		}
		digits, ok := strings.CutPrefix(name, prefix)
		if time, err := strconv.ParseInt(digits, 10, 32); ok && err == nil {
			p = &Parts{Columns: []value.Column{shapeColumn(c.UniqueID, int32(time))}, HasTime: time != noTime}
			if p.HasTime {
				p.Columns = append(p.Columns, value.Column{UniqueID: int32(time), Name: "time", Type: value.Type{Kind: value.DateTime, Scale: value.MaxDateTimeScale}})
			}
		}
	}
	if p == nil {
		return nil
	}
	slices.SortFunc(paths, inDocumentOrder)
	for _, path := range paths {
		p.Columns = append(p.Columns, PathColumn(c.UniqueID, path))
	}
	return p
}

// inDocumentOrder compares keys without their quotes, as canonical JSON does.
func inDocumentOrder(a, b value.Path) int {
	return slices.CompareFunc(slices.Collect(a.Keys()), slices.Collect(b.Keys()), func(a, b string) int {
		return cmp.Compare(strings.TrimSuffix(a, `"`), strings.TrimSuffix(b, `"`))
	})
}

// firstPath is the place of the first path column among Columns.
func (p *Parts) firstPath() int {
	if p.HasTime {
		return 2
	}
	return 1
}

// HasHoles reports whether any of some shapes needs other columns. A shape without holes is its own document.
func HasHoles(shapes *block.Column) bool { return bytes.IndexByte(shapes.Data(), hole) >= 0 }

// Join appends to dst what each row of b stands for. b has the Columns, but of each shape only the part at the path.
func (p *Parts) Join(dst *block.Column, b *block.Block) error {
	var doc []byte
	var values [][]byte
	var time timeSpeller
	for row := p.joinTimes(dst, b); row < b.Rows(); row++ {
		if b.Col(0).IsNull(row) {
			dst.AppendNull()
			continue
		}
		values = values[:0]
		for n := p.firstPath(); n < len(p.Columns); n++ {
			values = append(values, b.Col(n).Raw(row)) // a NULL is empty
		}
		var ok bool
		if p.HasTime {
			time.micros = b.Col(1).Int64(row)
		}
		doc, ok = appendFilled(doc[:0], b.Col(0).Raw(row), &time, values)
		if !ok {
			return corrupt("the shape of a document does not fit its values")
		}
		dst.AppendBytes(doc)
	}
	return nil
}

// joinTimes is a fast Join for the path of a log's timestamp. It takes and counts the leading rows that
// have the same shape, a string that begins with the time.
func (p *Parts) joinTimes(dst *block.Column, b *block.Block) (rows int) {
	if !p.HasTime || b.Rows() == 0 {
		return 0
	}
	shapes, times := b.Col(0), b.Col(1)
	shape := shapes.Raw(0)
	rest, ok := bytes.CutPrefix(shape, []byte{'"', hole})
	if !ok || len(rest) == 0 || rest[0]-'0' > value.MaxDateTimeScale || slices.Contains(rest, hole) {
		return 0
	}
	var time timeSpeller
	decimals := rest[0] - '0'
	doc := slices.Concat(shape[:1], time.spell(decimals), rest[1:])
	for ; rows < b.Rows(); rows++ {
		time.micros = times.Int64(rows)
		if !isTime(time.micros) || !bytes.Equal(shapes.Raw(rows), shape) {
			break
		}
		copy(doc[1:], time.spell(decimals))
		dst.AppendBytes(doc)
	}
	return rows
}

// appendFilled appends the document that a shape stands for. values are those of the row's path columns, in the
// order of Parts. Empty ones and objects fill no hole.
func appendFilled(dst, shape []byte, time *timeSpeller, values [][]byte) (_ []byte, ok bool) {
	for {
		at := bytes.IndexByte(shape, hole)
		if at < 0 || at == len(shape)-1 {
			return append(dst, shape...), at < 0
		}
		kind := shape[at+1]
		dst, shape = append(dst, shape[:at]...), shape[at+2:]
		switch {
		case kind == valueHole:
			n := slices.IndexFunc(values, func(v []byte) bool { return len(v) > 0 && v[0] != '{' })
			if n < 0 {
				return dst, false
			}
			dst, values = append(dst, values[n]...), values[n+1:]
		case kind == hole:
			dst = append(dst, hole)
		case kind-'0' <= value.MaxDateTimeScale && isTime(time.micros):
			dst = append(dst, time.spell(kind-'0')...)
		default:
			return dst, false
		}
	}
}

func isTime(micros int64) bool { return value.MinDateTime <= micros && micros <= value.MaxDateTime }

// appendTime appends a time as ISO 8601 spells it, without a zone.
func appendTime(dst []byte, micros int64, decimals uint8) []byte {
	start := len(dst)
	dst = value.AppendDateTime(dst, micros, decimals)
	dst[start+len("2006-01-02")] = 'T'
	return dst
}

// timeSpeller is appendTime for one row after another. Neighbouring rows mostly differ only in their seconds.
type timeSpeller struct {
	micros int64
	// text has all decimals of a time in that minute.
	minute uint64
	text   []byte
}

// spell returns the text of micros, which is valid until the next call.
func (t *timeSpeller) spell(decimals uint8) []byte {
	const perMinute = 60e6
	since := uint64(t.micros - value.MinDateTime)
	if t.text == nil || since/perMinute != t.minute {
		t.minute, t.text = since/perMinute, appendTime(t.text[:0], t.micros, value.MaxDateTimeScale)
	}
	micros, seconds := uint32(since%perMinute), t.text[wholeSeconds-2:][:len("05.000000")]
	put := func(at int, n uint32) { seconds[at], seconds[at+1] = '0'+byte(n/10), '0'+byte(n%10) }
	put(0, micros/1e6)
	if decimals == 0 {
		return t.text[:wholeSeconds]
	}
	put(3, micros/1e4%100)
	put(5, micros/100%100)
	put(7, micros%100)
	return t.text[:wholeSeconds+1+int(decimals)]
}

// timeText is a row's time with all decimals. It is empty if the row has none.
type timeText []byte

// of reuses the memory of t. times may be nil.
func (t timeText) of(times *block.Column, row int) timeText {
	if times == nil || times.IsNull(row) || !isTime(times.Int64(row)) {
		return t[:0]
	}
	return appendTime(t[:0], times.Int64(row), value.MaxDateTimeScale)
}

// in returns how many bytes after the quote of a string repeat the time, and how many decimals those have. n is 0 for any other member.
func (t timeText) in(member []byte) (n int, decimals byte) {
	if len(t) == 0 || len(member) <= wholeSeconds || member[0] != '"' || !bytes.HasPrefix(member[1:], t[:wholeSeconds]) {
		return 0, 0
	}
	n = wholeSeconds
	for n < len(t) && n+1 < len(member) && member[n+1] == t[n] {
		n++
	}
	if n <= wholeSeconds+1 {
		return wholeSeconds, 0
	}
	return n, byte(n - wholeSeconds - 1)
}

// cutter makes the shape of one document after the other. A nil cutter cuts nothing.
type cutter struct {
	doc, shape []byte
	time       timeText
	// done counts the bytes of doc that shape stands for, and last is the number of the path that filled the last hole.
	done, last int
	// whole says that the document is not canonical, so that holes would not be filled in the right order.
	whole bool
}

func (c *cutter) begin(doc []byte, times *block.Column, row int) {
	*c = cutter{doc: doc, shape: c.shape[:0], time: c.time.of(times, row), whole: bytes.IndexByte(doc, hole) >= 0}
}

// cut puts a hole in place of some bytes, which are a slice of the document.
func (c *cutter) cut(part []byte, kind byte) {
	at := cap(c.doc) - cap(part)
	c.shape, c.done = append(append(c.shape, c.doc[c.done:at]...), hole, kind), at+len(part)
}

// cutValue is for a member that the path column with a number has got.
func (c *cutter) cutValue(member []byte, number int) {
	if c != nil {
		c.cut(member, valueHole)
		c.whole, c.last = c.whole || number < c.last, number
	}
}

// cutTimes is for any other member. It looks into objects, to a depth of some keys.
func (c *cutter) cutTimes(member []byte, keys int) {
	if c == nil || len(c.time) == 0 {
		return
	}
	if n, decimals := c.time.in(member); n > 0 {
		c.cut(member[1:1+n], '0'+decimals)
	}
	if keys > 0 {
		for _, inner := range value.VariantFields(member) {
			c.cutTimes(inner, keys-1)
		}
	}
}

// end returns the shape, which is valid until the next begin.
func (c *cutter) end() []byte {
	if c.whole {
		return bytes.ReplaceAll(c.doc, []byte{hole}, []byte{hole, hole})
	}
	c.shape = append(c.shape, c.doc[c.done:]...)
	return c.shape
}

// SplitDocuments makes a file whose VARIANT columns are split. It must precede the first rows.
func (w *Writer) SplitDocuments() {
	w.splits, w.time = true, slices.IndexFunc(w.cols, func(c value.Column) bool { return c.Type.Kind == value.DateTime })
}

// timesOf is the column of b whose texts are cut out of documents, or nil.
func (w *Writer) timesOf(b *block.Block) *block.Column {
	if !w.splits || w.time < 0 {
		return nil
	}
	return b.Col(w.time)
}

// split puts the shapes of a shredder's column in the place of that column.
func (w *Writer) split(s *shredder) {
	time := int32(noTime)
	if w.time >= 0 {
		time = w.cols[w.time].UniqueID
	}
	shape := shapeColumn(w.cols[s.source].UniqueID, time)
	w.footer.Schema[s.source+1], w.paths[s.source] = fieldOf(&shape), []string{shape.Name}
}

// splitter is the shredder of a column that is split, or nil.
func (w *Writer) splitter(column int) *shredder {
	for _, s := range w.shredders {
		if w.splits && s.source == column {
			return s
		}
	}
	return nil
}

// copyable is the place of the chunk in the part's file that can serve for a column, like part.column. Shapes
// can if the same columns fill their holes.
func (w *Writer) copyable(p *part, column int) int {
	s := w.splitter(column)
	if s == nil || p == nil {
		return p.column(&w.cols[column])
	}
	in := p.in.split[w.cols[column].UniqueID]
	if in == nil || in.Columns[0].Name != w.paths[column][0] || w.time >= 0 && p.column(&w.cols[w.time]) < 0 ||
		!slices.EqualFunc(in.Columns[in.firstPath():], s.cols, func(a, b value.Column) bool { return a.Name == b.Name }) {
		return -1
	}
	return in.places[0]
}

// encodeColumn returns the memory that the rows of a column take in a block.
func (w *Writer) encodeColumn(e *encoder, b *block.Block, rows []int32, column int) (size int) {
	s := w.splitter(column)
	if s == nil {
		e.encode(b.Col(column), w.cols[column].Type, rows)
		return e.bytes
	}
	s.shred(b.Col(column), rows, new(cutter), w.timesOf(b))
	e.encode(s.values.Col(len(s.cols)), w.cols[column].Type, s.places)
	for _, row := range rows {
		size += 4 + len(b.Col(column).Raw(int(row)))
	}
	return size
}

// splitColumn has the places of a column's Parts in a file.
type splitColumn struct {
	*Parts
	places []int
}

// findParts notes the parts of a column, if it is split. fields has the places in the schema by their ids.
func (r *Reader) findParts(c *value.Column, fields map[int32]int) error {
	s := &splitColumn{Parts: PartsOf(fieldNames(r.footer.Schema), c)}
	if s.Parts == nil {
		return errLacks(c)
	}
	for i := range s.Columns {
		at := fields[s.Columns[i].UniqueID]
		if at == 0 || r.footer.Schema[at].Type.V != physical(s.Columns[i].Type) {
			return errLacks(&s.Columns[i])
		}
		s.places = append(s.places, at-1)
	}
	r.split[c.UniqueID] = s
	return nil
}

// joined is the chunk of a split column. It has the NULLs of its shapes, but neither their bounds nor their dictionary.
func (s *splitColumn) joined(g *rowGroup, typ value.Type) Chunk {
	shapes := &g.Chunks[s.places[0]].Meta
	m := &chunkMeta{Values: shapes.Values, Statistics: statistics{Nulls: shapes.Statistics.Nulls}}
	for _, at := range s.places {
		m.PlainSize += g.Chunks[at].Meta.PlainSize
	}
	return Chunk{meta: m, typ: typ, split: s, group: g}
}

func (c Chunk) readJoined(in io.ReaderAt, dst *block.Column, rows []int32) error {
	b := block.New(value.Types(c.split.Columns))
	for i, at := range c.split.places {
		if err := (Chunk{meta: &c.group.Chunks[at].Meta, typ: c.split.Columns[i].Type}).Read(in, b.Col(i), rows); err != nil {
			return err
		}
	}
	b.EndRows(b.Col(0).Len())
	return c.split.Join(dst, b)
}
