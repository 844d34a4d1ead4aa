package duck

import (
	"context"
	"encoding/binary"
	"io"
	"math"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Rows is a running query. It holds one of the DB's MaxConcurrent slots, its
// private relations and a connection until Close. It is owned by one goroutine.
type Rows struct {
	db     *DB
	conn   *conn
	leave  func()
	res    mapping.Result
	cols   []value.Column
	raw    []mapping.Type
	types  []value.Type
	cancel context.CancelFunc
	ctx    context.Context
	closed bool
	done   bool
	// unchecked is that of the Query.
	unchecked bool
	// spent is a block that the caller has given back.
	spent *block.Block
	// chunk is read from row at on.
	chunk mapping.DataChunk
	at    int
	// computed are the blocks of a finished query that Next has not returned yet.
	computed []*block.Block
}

// Columns are the result's columns.
func (r *Rows) Columns() []value.Column { return r.cols }

// ShortYear is the first date so far, such as 03/09/24, that was read with its year first, but may begin
// with a day or a month. It is empty if there is none.
func (r *Rows) ShortYear() string {
	if text := r.conn.shortYear.Load(); text != nil {
		return *text
	}
	return ""
}

// Next returns the next rows, never an empty block, and io.EOF after the last.
// The block is the caller's, and has a few megabytes at most, or one row. The query runs while Next is called; it is
// interrupted when ctx or the context of Query ends. After an error only Close
// is left to call.
func (r *Rows) Next(ctx context.Context) (*block.Block, error) {
	if len(r.computed) > 0 {
		b := r.computed[0]
		r.computed = r.computed[1:]
		return b, nil
	}
	for !r.done {
		b, err := r.piece(ctx)
		r.done = b == nil
		if err != nil {
			r.db.inspect(r.conn.in, err)
			return nil, clientError(r.conn.blame(ctx, err))
		}
		if r.done {
			break
		}
		if !r.unchecked && overflows(b) {
			return nil, doriserr.New(doriserr.Analysis, decimalOverflow)
		}
		if b.Rows() > 0 {
			return b, nil
		}
	}
	return nil, io.EOF
}

// piece reads the next rows of the chunk, or of the next one, and destroys it after the last. It returns nil at the end.
func (r *Rows) piece(ctx context.Context) (*block.Block, error) {
	if r.chunk.Ptr == nil {
		chunk, err := r.fetch(ctx)
		if err != nil || chunk.Ptr == nil {
			return nil, err
		}
		r.chunk, r.at = chunk, 0
	}
	var texts, lists []vector
	for i, id := range r.raw {
		switch id {
		case mapping.TypeVarchar:
			texts = append(texts, vectorOf(r.chunk, i))
		case mapping.TypeList:
			lists = append(lists, vectorOf(r.chunk, i))
		}
	}
	from, size := r.at, int(mapping.DataChunkGetSize(r.chunk))
	r.at += extsort.Fitting(min(size-from, vectorSize), resultBytes, func(i int) (n int) {
		for _, v := range texts {
			if !v.null(from + i) {
				n += len(bytesAt(v.data, from+i))
			}
		}
		for _, v := range lists {
			if !v.null(from + i) {
				n += int(at[listEntry](v.data, from+i).length) * numberBytes
			}
		}
		return n
	})
	b := r.read(r.chunk, from, r.at)
	if r.at == size {
		r.dropChunk()
	}
	return b, nil
}

func (r *Rows) dropChunk() {
	if r.chunk.Ptr != nil {
		if r.conn.client != nil { // or the whole result would seem to be held
			defer measure(r.conn.client)()
		}
		mapping.DestroyDataChunk(&r.chunk)
		r.chunk = mapping.DataChunk{}
	}
}

const decimalOverflow = "Arithmetic overflow: a DECIMAL has more than 38 digits"

// overflows finds the 39 digits that a sum of DECIMALs can reach.
func overflows(b *block.Block) bool {
	for n, t := range b.Types() {
		if t.Kind != value.Decimal || t.Precision < value.MaxDecimalPrecision {
			continue
		}
		for i := range b.Rows() {
			if !b.Col(n).Int128(i).FitsDecimal(t.Precision) {
				return true
			}
		}
	}
	return false
}

func (r *Rows) fetch(ctx context.Context) (chunk mapping.DataChunk, err error) {
	both, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	stop := context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })
	defer stop()
	if err := context.Cause(ctx); err != nil {
		return chunk, err
	}
	err = r.conn.call(both, func() error {
		chunk = mapping.FetchChunk(r.res)
		// A result that has failed may still give a chunk. The next fetch would then replace the cause.
		if msg := mapping.ResultError(&r.res); msg != "" {
			return &engineError{msg}
		}
		return nil
	})
	if err != nil && chunk.Ptr != nil {
		mapping.DestroyDataChunk(&chunk)
	}
	if err == nil && chunk.Ptr == nil {
		// An interrupted fetch may look like the end.
		err = context.Cause(both)
	}
	return chunk, err
}

// Close ends the query, if it still runs, and gives back all that it held. It
// may be called more than once.
func (r *Rows) Close() error {
	if r.closed {
		return nil
	}
	r.closed, r.done, r.computed = true, true, nil
	r.cancel()
	r.dropChunk()
	mapping.DestroyResult(&r.res)
	r.conn.close()
	r.leave()
	return nil
}

// describe reads the result's columns; hints name types more closely than
// DuckDB knows them (fraction digits, JSON, lengths, TIME, nested types).
func (r *Rows) describe(hints []value.Type) error {
	n := int(mapping.ColumnCount(&r.res))
	for i := range n {
		lt := mapping.ColumnLogicalType(&r.res, mapping.IdxT(i))
		t, err := resultType(lt)
		id := mapping.GetTypeId(lt)
		mapping.DestroyLogicalType(&lt)
		if id == mapping.TypeList && r.unchecked {
			t = hints[i]
		} else if err != nil {
			return err
		}
		if i < len(hints) {
			t = refine(t, hints[i])
		}
		r.cols = append(r.cols, value.Column{Name: mapping.ColumnName(&r.res, mapping.IdxT(i)), Type: t, Nullable: true})
		r.types = append(r.types, t)
		r.raw = append(r.raw, id)
	}
	return nil
}

func refine(t, hint value.Type) value.Type {
	switch {
	case t.Kind == value.DateTime && hint.Kind == value.DateTime, t.Kind == value.BigInt && hint.Kind == value.Time, t.IsVar() && hint.IsVar():
		return hint
	}
	return t
}

// read copies rows [from, to) of a chunk to a block.
func (r *Rows) read(chunk mapping.DataChunk, from, to int) *block.Block {
	b := r.roomFor(chunk, from, to)
	for n, t := range r.types {
		c, v, read := b.Col(n), vectorOf(chunk, n), reader(t, r.raw[n])
		switch {
		case !r.unchecked:
		case t.Kind == value.Date:
			read = integer[int32]
		case t.Kind == value.DateTime:
			read = integer[int64]
		case t.Kind == value.Array:
			read = listReader(t.Members()[0].Type, mapping.DataChunkGetVector(chunk, mapping.IdxT(n)))
		}
		for i := from; i < to; i++ {
			if v.null(i) {
				c.AppendNull()
			} else {
				read(c, v.data, i)
			}
		}
	}
	b.EndRows(to - from)
	return b
}

// roomFor returns an empty block that has the memory for rows [from, to) of a chunk. Vectors that
// grow value by value take longer than the engine's scan.
func (r *Rows) roomFor(chunk mapping.DataChunk, from, to int) *block.Block {
	if b := r.spent; b != nil {
		r.spent = nil
		b.Reset()
		return b
	}
	b := block.New(r.types)
	for n, id := range r.raw {
		size := 0
		if id == mapping.TypeVarchar {
			for i, v := from, vectorOf(chunk, n); i < to; i++ {
				if !v.null(i) {
					size += len(bytesAt(v.data, i))
				}
			}
		}
		b.Col(n).Allot(to-from, size, nil)
	}
	b.Reset()
	return b
}

// vector is a column of a chunk. valid is nil if it has no NULL.
type vector struct{ data, valid unsafe.Pointer }

func vectorOf(chunk mapping.DataChunk, column int) vector {
	return readable(mapping.DataChunkGetVector(chunk, mapping.IdxT(column)))
}

func readable(vec mapping.Vector) vector {
	return vector{mapping.VectorGetData(vec), mapping.VectorGetValidity(vec)}
}

// writable is a result that may get NULLs.
func writable(output mapping.Vector) vector {
	mapping.VectorEnsureValidityWritable(output)
	return readable(output)
}

// setNull needs a vector that is writable.
func (v vector) setNull(i int) { *at[uint64](v.valid, i/64) &^= 1 << (i % 64) }

// passNulls gives a result the NULLs among the first n values.
func (v vector) passNulls(output mapping.Vector, n int) {
	if v.valid == nil {
		return
	}
	out := writable(output)
	for i := range (n + 63) / 64 {
		*at[uint64](out.valid, i) &= *at[uint64](v.valid, i)
	}
}

func (v vector) null(i int) bool {
	return v.valid != nil && *at[uint64](v.valid, i/64)&(1<<(i%64)) == 0
}

// reader appends value i of a vector of the engine's type id.
func reader(t value.Type, id mapping.Type) func(c *block.Column, data unsafe.Pointer, i int) {
	switch id {
	case mapping.TypeBoolean, mapping.TypeTinyInt:
		return integer[int8]
	case mapping.TypeUTinyInt:
		return integer[uint8]
	case mapping.TypeSmallInt:
		return integer[int16]
	case mapping.TypeUSmallInt:
		return integer[uint16]
	case mapping.TypeInteger, mapping.TypeSQLNull:
		return integer[int32]
	case mapping.TypeDate:
		return func(c *block.Column, data unsafe.Pointer, i int) {
			appendBetween(c, int64(*at[int32](data, i)), int64(value.MinDate), int64(value.MaxDate))
		}
	case mapping.TypeUInteger:
		return integer[uint32]
	case mapping.TypeBigInt:
		return integer[int64]
	case mapping.TypeTimestamp:
		unit := int64(math.Pow10(int(value.MaxDateTimeScale - t.Scale)))
		return func(c *block.Column, data unsafe.Pointer, i int) {
			v := *at[int64](data, i)
			appendBetween(c, v-((v%unit)+unit)%unit, value.MinDateTime, value.MaxDateTime)
		}
	case mapping.TypeTimestampS:
		return func(c *block.Column, data unsafe.Pointer, i int) { c.AppendInt64(*at[int64](data, i) * 1_000_000) }
	case mapping.TypeUBigInt:
		return func(c *block.Column, data unsafe.Pointer, i int) {
			c.AppendInt128(value.Int128{Lo: *at[uint64](data, i)})
		}
	case mapping.TypeHugeInt:
		return hugeint
	case mapping.TypeFloat:
		return func(c *block.Column, data unsafe.Pointer, i int) { c.AppendFloat64(float64(*at[float32](data, i))) }
	case mapping.TypeDouble:
		return func(c *block.Column, data unsafe.Pointer, i int) { c.AppendFloat64(*at[float64](data, i)) }
	case mapping.TypeDecimal:
		switch decimalWidth(t.Precision) {
		case 2:
			return decimal[int16]
		case 4:
			return decimal[int32]
		case 8:
			return decimal[int64]
		}
		return hugeint
	default:
		return str
	}
}

// numberBytes is about what a number takes in the text of an ARRAY.
const numberBytes = 16

// listReader appends a list of numbers as an ARRAY.
func listReader(of value.Type, lists mapping.Vector) func(c *block.Column, data unsafe.Pointer, i int) {
	child, width := mapping.ListVectorGetChild(lists), of.Width()
	numbers := readable(child)
	var text []byte
	return func(c *block.Column, data unsafe.Pointer, i int) {
		list := at[listEntry](data, i)
		text = value.AppendArray(text[:0], of, int(list.length), func(n int) []byte {
			n += int(list.offset)
			if !numbers.null(n) {
				return unsafe.Slice(at[byte](numbers.data, n*width), width)
			}
			return nil
		})
		c.AppendBytes(text)
	}
}

func at[T any](data unsafe.Pointer, i int) *T {
	return (*T)(unsafe.Add(data, uintptr(i)*unsafe.Sizeof(*new(T))))
}

// appendBetween appends a date or time, or NULL for one that only DuckDB has: its
// years reach beyond 0 to 9999.
func appendBetween(c *block.Column, v, least, most int64) {
	if v < least || v > most {
		c.AppendNull()
		return
	}
	c.AppendInt64(v)
}

func integer[T int8 | uint8 | int16 | uint16 | int32 | uint32 | int64](c *block.Column, data unsafe.Pointer, i int) {
	c.AppendInt64(int64(*at[T](data, i)))
}

func decimal[T int16 | int32 | int64](c *block.Column, data unsafe.Pointer, i int) {
	c.AppendInt128(value.Int128FromInt64(int64(*at[T](data, i))))
}

func hugeint(c *block.Column, data unsafe.Pointer, i int) {
	c.AppendInt128(wideDecimal(data, i))
}

func str(c *block.Column, data unsafe.Pointer, i int) { c.AppendBytes(bytesAt(data, i)) }

// bytesAt is string i of a vector, in the engine's memory.
func bytesAt(data unsafe.Pointer, i int) []byte {
	p := at[[stringWidth]byte](data, i)
	n := binary.LittleEndian.Uint32(p[:4])
	if n <= stringInline {
		return p[4 : 4+n]
	}
	return unsafe.Slice(*(**byte)(unsafe.Pointer(&p[8])), n)
}
