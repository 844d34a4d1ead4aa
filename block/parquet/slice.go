package parquet

import (
	"bufio"
	"bytes"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// seriesGroupRows is the usual size of the row groups of a slice.
const seriesGroupRows = 32768

// slice rewrites some row groups series by series. It never has whole rows: texts stay in their
// dictionaries, and the other columns pass through memory one at a time.
type slice struct {
	w       *Writer
	parts   []*part
	rows    int
	columns []sliceColumn
	groups  []sliceGroup
	// read, ids and picked are memory that serves again.
	read        block.Block
	ids, picked []int32
}

// sliceColumn has the values of a column in all rows of a slice.
type sliceColumn struct {
	values *block.Block
	// ids has each row's place in values, unless that is the row's own number or the column is a tag.
	ids []int32
	tag *tag
}

// sliceGroup is a row group of the output.
type sliceGroup struct {
	Group
	// rows are its rows in the slice, and series theirs.
	rows, series []int32
	chunks       []chunk
	// encoded has the bytes of the chunks that encodeFixed made, in order, until the group is written.
	encoded [][]byte
}

// write takes the places of the tags and the time.
func (s *slice) write(key []int) error {
	for _, p := range s.parts {
		s.rows += p.Rows
	}
	if s.rows == 0 || s.w.err != nil {
		return s.w.err
	}
	set, err := s.findSeries(key)
	if err != nil {
		return err
	}
	s.cutGroups(set, s.columns[key[len(key)-1]].values.SortPermutation([]int{0}))
	e := encoders.Get().(*encoder)
	defer encoders.Put(e)
	if err := s.encodeFixed(e); err != nil {
		return err
	}
	for i := range s.groups {
		s.writeGroup(e, &s.groups[i])
	}
	return s.w.err
}

// findSeries reads the columns that the order of the rows, and the sizes and bounds of row groups, depend on.
func (s *slice) findSeries(key []int) (_ *seriesSet, err error) {
	set := &seriesSet{of: make([]int32, s.rows), first: []int32{0}}
	for i := 0; i < len(s.columns) && err == nil; i++ {
		c, isTag := &s.columns[i], slices.Contains(key[:len(key)-1], i)
		switch {
		case i == key[len(key)-1], !isTag && s.w.cols[i].Key:
			c.values = new(block.Block)
			err = s.readPlain(c.values, i)
		case isTag || s.w.cols[i].Type.IsVar():
			c.values, err = s.readCoded(i)
			if isTag && err == nil {
				c.tag = set.divide(c.values, s.ids)
			}
			if c.tag != nil {
				c.values = c.tag.values
			} else {
				c.ids, s.ids = s.ids, nil
			}
		}
	}
	set.finish()
	return set, err
}

// readPlain puts a column of all rows into b.
func (s *slice) readPlain(b *block.Block, column int) error {
	cols := s.w.cols[column : column+1]
	s.read.Reuse(value.Types(cols))
	b.Reuse(value.Types(cols))
	b.Col(0).Allot(s.rows, 0, nil)
	b.Reset()
	for _, p := range s.parts {
		if err := p.in.ReadGroup(&s.read, p.group, cols); err != nil {
			return err
		}
		b.AppendBlock(&s.read)
	}
	return nil
}

// readCoded returns the entries of a column's dictionaries, and all values of the chunks that have none.
// It puts each row's place among them into s.ids.
func (s *slice) readCoded(column int) (*block.Block, error) {
	cols := s.w.cols[column : column+1]
	values := block.New(value.Types(cols))
	s.read.Reuse(value.Types(cols))
	s.ids = resize(s.ids, s.rows)
	ids := s.ids
	for _, p := range s.parts {
		if err := p.readCoded(&s.read, ids[:p.Rows], int32(values.Rows()), cols); err != nil {
			return nil, err
		}
		values.AppendBlock(&s.read)
		ids = ids[p.Rows:]
	}
	return values, nil
}

// readCoded is slice.readCoded for one row group. The places begin at base.
func (p *part) readCoded(b *block.Block, ids []int32, base int32, cols []value.Column) error {
	chunks, at := p.in.footer.Groups[p.group].Chunks, p.column(&cols[0])
	if at < 0 || chunks[at].Meta.WordsAt == 0 || !cols[0].Type.IsVar() {
		for row := range ids {
			ids[row] = base + int32(row)
		}
		return p.in.ReadGroup(b, p.group, cols)
	}
	d, c := decoders.Get().(*decoder), Chunk{meta: &chunks[at].Meta}
	defer decoders.Put(d)
	if err := c.load(d, p.in.file, c.meta.start(), c.end()); err != nil {
		return err
	}
	b.Reset()
	values := b.Col(0)
	rest, err := d.dictionary(values, c.meta)
	if err != nil {
		return err
	}
	page, _, err := d.dataPage(rest, c.meta, values.Type())
	if err != nil {
		return err
	}
	present, ok := d.ids(page, values.Len())
	if !ok {
		return errPage()
	}
	for row, id := range spread(d, present, int32(values.Len())) {
		ids[row] = base + id
	}
	if d.valid != nil {
		values.AppendNull()
	}
	b.EndRows(values.Len())
	return nil
}

// cutGroups plans the row groups. One whose rows are wider than the others is cut once more.
func (s *slice) cutGroups(set *seriesSet, byTime []int32) {
	w, size := s.w, 0
	for _, p := range s.parts {
		size += p.Bytes
	}
	// A group may get half as many rows again as it should.
	most := min(w.maxRows, w.maxBytes/max(size/s.rows, 1))
	rows, series, groups := set.arrange(byTime, max(min(seriesGroupRows, most*2/3), 1))
	shared := make([]int32, len(set.sizes))
	for _, t := range set.tags {
		addLengths(shared, t.values.Col(0), t.of)
	}
	for _, n := range groups {
		for widths := s.widths(&sliceGroup{rows: rows[:n], series: series[:n]}, shared); len(widths) > 0; widths = widths[n:] {
			n = max(fitting(widths, w.maxRows, w.maxBytes), 1)
			s.groups = append(s.groups, sliceGroup{Group: Group{Rows: n}, rows: rows[:n], series: series[:n], chunks: make([]chunk, len(w.cols))})
			rows, series = rows[n:], series[n:]
		}
	}
}

// widths is Writer.widthsOf for a group. shared is the size of the texts in the tags of each series.
func (s *slice) widths(g *sliceGroup, shared []int32) []int32 {
	w, fixed := s.w, 0
	w.widths = lookUp(w.widths, shared, g.series)
	for i := range s.columns {
		fixed += w.cols[i].Type.Width()
		if w.cols[i].Type.IsVar() && s.columns[i].tag == nil {
			c, rows := s.valuesOf(g)(i)
			addLengths(w.widths, c, rows)
		}
	}
	for i := range w.widths {
		w.widths[i] += int32(fixed)
	}
	return w.widths
}

func (s *slice) valuesOf(g *sliceGroup) groupValues {
	return func(column int) (*block.Column, []int32) {
		c := &s.columns[column]
		switch {
		case c.tag != nil:
			s.picked = lookUp(s.picked, c.tag.of, g.series)
		case c.ids != nil:
			s.picked = lookUp(s.picked, c.ids, g.rows)
		default:
			return c.values.Col(0), g.rows
		}
		return c.values.Col(0), s.picked
	}
}

// encodeFixed makes the chunks of the columns that findSeries has not read.
func (s *slice) encodeFixed(e *encoder) error {
	var out bytes.Buffer
	side := &Writer{footer: s.w.footer, paths: s.w.paths, out: bufio.NewWriter(&out), at: 1} // the offset 0 stands for none
	var b block.Block
	for i := range s.columns {
		if s.columns[i].values != nil {
			continue
		}
		if err := s.readPlain(&b, i); err != nil {
			return err
		}
		for n := range s.groups {
			g := &s.groups[n]
			e.encode(b.Col(0), s.w.cols[i].Type, g.rows)
			g.chunks[i] = side.writeChunk(e, i, g.Rows)
			side.fail(side.out.Flush())
			g.encoded, g.Bytes = append(g.encoded, bytes.Clone(out.Next(out.Len()))), g.Bytes+e.bytes
		}
	}
	return side.err
}

// shortestRuns is the mean length from which runs take less space than packed numbers.
const shortestRuns = 8

// countRepeats returns numbers without their repeats, and how often each came in a row.
func countRepeats(all []int32) (numbers, repeats []int32) {
	from := 0
	for i, n := range all {
		if i+1 == len(all) || all[i+1] != n {
			numbers, repeats, from = append(numbers, n), append(repeats, int32(i+1-from)), i+1
		}
	}
	return numbers, repeats
}

func (s *slice) writeGroup(e *encoder, g *sliceGroup) {
	w, values := s.w, s.valuesOf(g)
	series, repeats := countRepeats(g.series)
	for i := range s.columns {
		b := s.columns[i].values
		if b == nil {
			g.chunks[i].Meta.moveTo(w.at)
			w.write(g.encoded[0])
			g.encoded = g.encoded[1:]
			continue
		}
		if w.cols[i].Key {
			_, rows := values(i)
			// The bounds of the key's columns together bound the keys.
			alone := &Writer{cols: w.cols[i : i+1], keys: []int{0}}
			low, high := alone.keyRange(b, slices.Compact(slices.Clone(alone.outermost(e, b, rows))))
			g.Low, g.High = g.Low+low, g.High+high
		}
		if t := s.columns[i].tag; t != nil && len(series)*shortestRuns <= g.Rows && t.hasTexts(series) {
			e.encodeRuns(b.Col(0), lookUp(nil, t.of, series), repeats)
		} else {
			c, rows := values(i)
			e.encode(c, w.cols[i].Type, rows)
		}
		g.chunks[i] = w.writeChunk(e, i, g.Rows)
		g.Bytes += e.bytes
	}
	g.chunks = append(g.chunks, w.writePaths(e, values, nil)...)
	w.writeFilters(values, nil)
	w.addGroup(g.Group, g.chunks)
}
