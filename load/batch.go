package load

import (
	"sync"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/value"
)

// batchRows is as many rows as keep the cells of a batch in the nearest cache.
const batchRows = 128

// Batch collects rows of a body whose bytes stay where they are, so that each
// column can be converted in one loop. A decoder takes one with NewBatch for a
// call of Decode, adds rows, and flushes before the input's window moves and
// before it hands a row to Rows itself.
type Batch struct {
	cells block.Cells
	// lines are where the rows' source texts lie; the first byte of the batch is
	// that of base.
	lines  []block.Cell
	base   []byte
	fields [][]byte
	// A batch is full with as many rows or bytes as a decoder may read between two checks of its block's size.
	mostRows, mostBytes int
	maxRow              int
}

var batches = sync.Pool{New: func() any { return new(Batch) }}

// NewBatch is an empty batch for a mapping's rows of n fields. Release returns its memory.
func NewBatch(m *Mapping, n int) *Batch {
	b := batches.Get().(*Batch)
	b.cells.Stride, b.maxRow = n, m.maxRow
	b.mostRows, b.mostBytes = m.growth.step(batchRows)
	b.reset()
	return b
}

// Release gives the batch back.
func (b *Batch) Release() {
	b.base, b.cells.Text = nil, nil
	if cap(b.cells.At) <= 1<<16 && cap(b.cells.Extra) <= 1<<20 {
		clear(b.fields[:cap(b.fields)])
		batches.Put(b)
	}
}

func (b *Batch) reset() {
	b.cells.At, b.cells.Extra, b.lines, b.base = b.cells.At[:0], append(b.cells.Extra[:0], "01"...), b.lines[:0], nil
}

// FalseCell and TrueCell stand for False and True in every batch.
var FalseCell, TrueCell = block.Cell{Start: ^0, End: 1}, block.Cell{Start: ^1, End: 2}

// field is a cell as Rows.Append takes it, during Flush.
func (b *Batch) field(c block.Cell) []byte {
	switch c.Start {
	case block.MissingCell:
		return Missing
	case FalseCell.Start:
		return False
	case TrueCell.Start:
		return True
	}
	return b.cells.Field(c)
}

// Rows is the number of rows.
func (b *Batch) Rows() int { return len(b.lines) }

// Offset is where the bytes w lie in the batch's text. Of an empty batch they
// are the start; otherwise they are a later part of the same memory, cut from
// the same slice.
func (b *Batch) Offset(w []byte) int {
	if b.base == nil {
		b.base = w
		return 0
	}
	return cap(b.base) - cap(w)
}

// Row adds a row and returns its cells for the caller to fill. They are what an
// earlier batch left there. Drop takes the row back.
func (b *Batch) Row() []block.Cell {
	n := len(b.cells.At)
	need := n + b.cells.Stride
	if need > cap(b.cells.At) {
		grown := make([]block.Cell, n, max(2*need, min(batchRows, 8)*b.cells.Stride))
		copy(grown, b.cells.At)
		b.cells.At = grown
	}
	b.cells.At = b.cells.At[:need]
	return b.cells.At[n:need]
}

// Drop takes back the last row of Row, before End.
func (b *Batch) Drop() { b.cells.At = b.cells.At[:len(b.cells.At)-b.cells.Stride] }

// End completes a row whose source text lies from start to end in the batch's
// text, and reports whether the batch is to be flushed.
func (b *Batch) End(start, end int) bool {
	b.lines = append(b.lines, block.Cell{Start: int32(start), End: int32(end)})
	return len(b.lines) >= b.mostRows || end >= b.mostBytes
}

// Text adds a text that does not lie in the body, and is its cell. What append
// does not make, or what exceeds the size of a row, leaves no trace: ok is false.
func (b *Batch) Text(appendTo func(dst []byte) (text []byte, ok bool)) (c block.Cell, ok bool) {
	start := len(b.cells.Extra)
	text, ok := appendTo(b.cells.Extra)
	if !ok || len(text) > b.maxRow {
		b.cells.Extra = text[:start]
		return c, false
	}
	b.cells.Extra = text
	return block.Cell{Start: ^int32(start), End: int32(len(text))}, true
}

// Flush hands the rows on and empties the batch.
func (b *Batch) Flush(r *Rows) {
	if len(b.lines) == 0 {
		b.reset()
		return
	}
	b.cells.Text = b.base[:b.lines[len(b.lines)-1].End]
	b.cells.Valid = utf8.Valid(b.cells.Text)
	if !r.appendBatch(b) {
		b.oneByOne(r)
	}
	b.reset()
}

// line is the source text of a row, during Flush.
func (b *Batch) line(i int) []byte { return b.cells.Text[b.lines[i].Start:b.lines[i].End] }

// oneByOne hands the rows on singly, up to one after which the load stops.
func (b *Batch) oneByOne(r *Rows) {
	for i := range b.lines {
		b.fields = b.fields[:0]
		for _, c := range b.cells.At[i*b.cells.Stride : (i+1)*b.cells.Stride] {
			b.fields = append(b.fields, b.field(c))
		}
		r.Append(b.fields, b.line(i))
		if r.Stopped() != nil {
			return
		}
	}
}

// appendBatch converts the rows column by column if each of them becomes a row
// of the block; otherwise it leaves no trace and returns false.
func (r *Rows) appendBatch(batch *Batch) bool {
	switch {
	case r.o.StopEarly && r.firstBad > 0:
		return false // rows are counted one by one until the load stops
	case r.m.onOmission != nil, r.m.marks != nil:
		return false // Append looks for missing fields, and for marks
	case len(batch.cells.Text)*r.m.growth.perByte > r.m.maxRow:
		return false // the last row is long, so each value must be measured
	case r.stage != nil:
		return r.stageBatch(batch)
	case !r.convertBatch(r.b, batch):
		return false
	}
	n := batch.Rows()
	if !r.checkKeys(batch) || r.o.Partitions.Refuses(r.b, r.b.Rows(), n) != "" {
		r.b.Truncate(r.b.Rows())
		r.flaws = r.flaws[:0]
		return false
	}
	if len(r.flaws) > 0 {
		r.count(func(row int) place {
			i := row - r.b.Rows()
			return place{r.lineOf(batch.line(i)), r.counts.Total + int64(i) + 1}
		})
	}
	r.b.EndRows(n)
	r.counts.Total += int64(n)
	r.counts.Loaded += int64(n)
	return true
}

// convertBatch is convert for all rows of a batch: it appends their values to b,
// or nothing if one of them is to be filtered.
func (r *Rows) convertBatch(b *block.Block, batch *Batch) bool {
	at, n, flaws := b.Rows(), batch.Rows(), len(r.flaws)
	for i := 0; r.m.kept != nil && i < n; i++ {
		cells := batch.cells.At[i*batch.cells.Stride:]
		if r.appendOmitted(b, func(f int) bool { return cells[f].Start == block.MissingCell }) != "" {
			b.Truncate(at)
			return false
		}
	}
	for _, t := range r.m.targets {
		if !r.appendField(b, &batch.cells, t, n) {
			b.Truncate(at)
			r.flaws = r.flaws[:flaws]
			return false
		}
	}
	for _, f := range r.m.fills {
		c := b.Col(f.col)
		for range n {
			if f.from == nil {
				c.AppendNull()
			} else {
				c.AppendFrom(f.from, 0)
			}
		}
	}
	return true
}

// appendField converts one field of all rows; false if one of them is to be
// filtered.
func (r *Rows) appendField(b *block.Block, cs *block.Cells, t target, n int) bool {
	c := b.Col(t.col)
	if t.maker != nil {
		for i := range n {
			if r.appendSet(c, t, cs.Field(cs.At[i*cs.Stride+t.field])) != "" {
				return false
			}
		}
		return true
	}
	plain := !value.HasOwnRule(c.Type(), r.m.table.Columns[t.col].Declared)
	for i := 0; ; i++ {
		if plain {
			i = c.AppendCells(cs, t.field, i, n, &r.opts)
		}
		if i == n {
			return true
		}
		cell := cs.At[i*cs.Stride+t.field]
		if cell.Start <= block.MissingCell {
			if !r.appendNothing(c, t.col, cell.Start == block.MissingCell) {
				return false
			}
			continue
		}
		if r.appendText(c, t.col, cs.Field(cell), r.m.strict) != "" {
			return false
		}
	}
}

// stageBatch is stageRow for all rows of a batch; false, and no trace, if one of
// them must be handled by itself.
func (r *Rows) stageBatch(batch *Batch) bool {
	s, cs, n := r.stage, &batch.cells, batch.Rows()
	if !cs.Valid || n > MaxBatch {
		return false
	}
	if len(s.rows)+n > MaxBatch && r.Flush() != nil {
		return true // the load has failed, as Stopped tells
	}
	if !r.convertBatch(s.cols, batch) {
		return false
	}
	s.cols.EndRows(n)
	for i, f := range r.m.steps[0].prog.Sources {
		c := s.in.Col(i)
		for row := range n {
			switch cell := cs.At[row*cs.Stride+f]; {
			case cell.Start <= block.MissingCell:
				c.AppendNull()
			case r.m.steps[0].twins != nil:
				c.AppendBytes(r.m.input(i, batch.field(cell)))
			default:
				c.AppendBytes(cs.Field(cell))
			}
		}
	}
	s.in.EndRows(n)
	// A batch mostly has one row in each line, which spares a search for the line of each.
	first := r.lineOf(batch.line(0))
	consecutive := r.lineOf(batch.line(n-1)) == first+int64(n-1)
	survey := r.needsSurvey(cs)
	for i := range n {
		row := stagedRow{line: first + int64(i)}
		if survey {
			row.lacking = r.surveyCells(batch, i)
		}
		if !consecutive {
			row.line = r.lineOf(batch.line(i))
		}
		s.note(row, batch.line(i))
	}
	r.flushFull()
	return true
}
