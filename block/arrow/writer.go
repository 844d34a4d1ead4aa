package arrow

import (
	"cmp"
	"fmt"
	"sort"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"dorisgo/block"
)

const (
	// batchBytes is how much of blocks goes into a batch. The message then fits the largest
	// buffers that gRPC clients reuse, and its copies stay in the processor's cache.
	batchBytes = 900 << 10
	// maxBatchBytes leaves room for the header within the 4 MiB that gRPC clients take by
	// default. Only a single row can be larger.
	maxBatchBytes = 3 << 20
	// maxBatchRows bounds what clients make of one batch of narrow rows: an object for each value.
	maxBatchRows = 64 << 10
)

// Stream takes the messages of a Writer. They are valid only during the call.
type Stream = flight.DataStreamWriter

// Message is a schema or a record batch.
type Message = flight.FlightData

// Writer sends rows as record batches, none of them empty. It belongs to one goroutine.
type Writer struct {
	out     *flight.Writer
	schema  *arrow.Schema
	columns []*column
	// pending has the rows of small blocks, until they make a batch.
	pending *block.Block
}

// NewWriter returns a Writer for blocks whose columns are those of fields. It sends the
// schema with the first batch.
func NewWriter(stream Stream, fields []Field) *Writer {
	w := &Writer{schema: Schema(fields)}
	w.out = flight.NewRecordWriter(stream, ipc.WithSchema(w.schema))
	for _, f := range fields {
		w.columns = append(w.columns, newColumn(f.Type))
	}
	return w
}

// Write sends the rows of b, now or later. It does not keep b.
func (w *Writer) Write(b *block.Block) error {
	if b.NumCols() != len(w.columns) {
		return fmt.Errorf("BUG: a block has %d columns instead of %d", b.NumCols(), len(w.columns))
	}
	size := b.Bytes()
	large := size >= batchBytes/4
	if w.pending != nil && (large || w.pending.Bytes()+size > batchBytes) {
		if err := w.flush(); err != nil {
			return err
		}
	}
	if large {
		return w.cut(b)
	}
	if w.pending == nil {
		w.pending = block.New(b.Types())
	}
	w.pending.AppendBlock(b)
	return nil
}

// Close sends what is left, which is the schema if there was no row. A stream that has failed
// needs no Close.
func (w *Writer) Close() error {
	if w.pending != nil {
		if err := w.flush(); err != nil {
			return err
		}
	}
	return w.out.Close()
}

func (w *Writer) flush() error {
	defer w.pending.Reset()
	return w.cut(w.pending)
}

// cut sends a block in batches.
func (w *Writer) cut(b *block.Block) error {
	for from := 0; from < b.Rows(); {
		most := min(b.Rows()-from, maxBatchRows)
		rows := max(1, sort.Search(most, func(n int) bool { return sizeOf(b, from, from+n+1) > batchBytes }))
		if err := w.send(b, from, from+rows); err != nil {
			return err
		}
		from += rows
	}
	return nil
}

// sizeOf is the bytes of the rows [from, to) in their block.
func sizeOf(b *block.Block, from, to int) (n int) {
	for i := range b.NumCols() {
		c := b.Col(i)
		width := c.Type().Width()
		if n += cmp.Or(width, 4) * (to - from); width == 0 {
			n += int(c.Offsets()[to] - c.Offsets()[from])
		}
	}
	return n
}

// send sends the rows [from, to), in halves if they grow too much on the way to Arrow.
func (w *Writer) send(b *block.Block, from, to int) error {
	arrays, size := make([]arrow.Array, len(w.columns)), 0
	for i, c := range w.columns {
		data, err := c.array(b.Col(i), from, to)
		if err != nil {
			return fmt.Errorf("cannot send column %q: %w", w.schema.Field(i).Name, err)
		}
		arrays[i], size = array.MakeFromData(data), size+bytesOf(data)
	}
	if size <= maxBatchBytes || to-from == 1 {
		return w.out.Write(array.NewRecordBatch(w.schema, arrays, int64(to-from)))
	}
	middle := (from + to) / 2
	if err := w.send(b, from, middle); err != nil {
		return err
	}
	return w.send(b, middle, to)
}

func bytesOf(data arrow.ArrayData) (n int) {
	for _, p := range data.Buffers() {
		if p != nil {
			n += p.Len()
		}
	}
	for _, child := range data.Children() {
		n += bytesOf(child)
	}
	return n
}
