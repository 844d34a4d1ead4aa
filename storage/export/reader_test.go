package export_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	apache "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	annotations "github.com/apache/arrow-go/v18/parquet/schema"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/query/duck"
	"dorisgo/query/exec"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/export"
	"dorisgo/value"
)

// plainReader reads a tablet as an Iceberg engine would, with Apache Arrow's Parquet reader, and
// compares that with a query. A value is nil, an int64, a float64, a value.Int128 or a string.
type plainReader struct {
	testing.TB
	e  *storage.Engine
	x  *export.Exporter
	db *duck.DB
}

func (r *plainReader) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *plainReader) close() error {
	r.x.Close()
	return r.e.Close()
}

func plainRequest(partitionID, tabletID, version int64, cols []value.Column) export.Request {
	return export.Request{PartitionID: partitionID, TabletID: tabletID, Version: version, Columns: cols, URLPrefix: "s3://b/1/be1/", Wait: time.Minute}
}

func release(files []export.File) {
	for _, f := range files {
		f.Release()
	}
}

// compare returns the files, which the caller releases.
func (r *plainReader) compare(req export.Request) []export.File {
	r.Helper()
	files, err := r.x.Files(r.Context(), req)
	r.must(err)
	var got []string
	for _, f := range files {
		got = append(got, r.liveRows(req, f)...)
	}
	want := r.selected(req)
	slices.Sort(got)
	slices.Sort(want)
	if len(got) != len(want) {
		r.Fatalf("version %d of tablet %d: %d rows, want %d", req.Version, req.TabletID, len(got), len(want))
	}
	for i := range got {
		if got[i] != want[i] {
			r.Fatalf("version %d of tablet %d has the row\n%q, want\n%q", req.Version, req.TabletID, got[i], want[i])
		}
	}
	return files
}

func (r *plainReader) selected(req export.Request) (rows []string) {
	table := &bepb.QueryTable{
		Name: "t", Columns: schema.ToPB(req.Columns), Tablets: []*bepb.ScanTablet{{PartitionId: req.PartitionID, TabletId: req.TabletID, Version: req.Version}},
	}
	if value.Aggregated(req.Columns) {
		table.Keys = schema.ToPB(slices.DeleteFunc(slices.Clone(req.Columns), func(c value.Column) bool { return !c.Key }))
	}
	b := block.New(value.Types(req.Columns))
	r.must((&exec.Executor{Storage: r.e, Duck: r.db}).Query(r.Context(), &bepb.QueryRequest{Part: true, Tables: []*bepb.QueryTable{table}},
		func(c *bepb.QueryChunk) (err error) {
			if c.Block != nil {
				_, err = block.DecodeAppend(b, c.Block)
			}
			return err
		}))
	for i := range b.Rows() {
		row := make([]any, b.NumCols())
		for n := range row {
			row[n] = plainValue(b.Col(n), i)
		}
		rows = append(rows, fmt.Sprintln(row...))
	}
	return rows
}

func plainValue(c *block.Column, i int) any {
	switch t := c.Type(); {
	case c.IsNull(i):
		return nil
	case t.IsVar():
		return string(c.Raw(i))
	case t.Kind == value.LargeInt:
		return string(value.AppendInt128(nil, c.Int128(i)))
	case t.Kind == value.Decimal && t.Precision > 18:
		return c.Int128(i)
	case t.Kind == value.Decimal:
		return int64(c.Int128(i).Lo)
	case t.Kind == value.Float || t.Kind == value.Double:
		return c.Float64(i)
	}
	return c.Int64(i)
}

func (r *plainReader) bytesOf(h *export.Handle) []byte {
	r.Helper()
	f, err := h.Open()
	r.must(err)
	defer f.Close()
	data, err := io.ReadAll(io.NewSectionReader(f, 0, math.MaxInt64))
	if err != nil || int64(len(data)) != h.Bytes {
		r.Fatalf("%s has %d bytes, want %d: %v", h.Name, len(data), h.Bytes, err)
	}
	return data
}

func (r *plainReader) open(h *export.Handle) *file.Reader {
	f, err := file.NewParquetReader(bytes.NewReader(r.bytesOf(h)))
	if r.must(err); f.NumRows() != h.Rows || h.Rows == 0 {
		r.Fatalf("%s has %d rows, want %d and not 0", h.Name, f.NumRows(), h.Rows)
	}
	return f
}

func (r *plainReader) liveRows(req export.Request, plain export.File) (rows []string) {
	f := r.open(plain.Data)
	var offsets []int64
	for g := range f.NumRowGroups() {
		first, err := f.RowGroup(g).MetaData().ColumnChunk(0)
		r.must(err)
		offsets = append(offsets, cmp.Or(first.DictionaryPageOffset(), first.DataPageOffset()))
	}
	if !slices.Equal(offsets, plain.SplitOffsets) {
		r.Fatalf("the row groups begin at %v, not at %v", offsets, plain.SplitOffsets)
	}
	columns := make([][]any, len(req.Columns))
	for n, c := range req.Columns {
		columns[n] = r.column(f, c, apache.Repetitions.Optional)
		r.checkStats(c, plain.Columns[n], columns[n])
	}
	dead := r.deleted(req, plain)
	for i := range plain.Data.Rows {
		if !dead[i] {
			row := make([]any, len(columns))
			for n := range row {
				row[n] = columns[n][i]
			}
			rows = append(rows, fmt.Sprintln(row...))
		}
	}
	if len(rows) == 0 {
		r.Fatalf("%s has no live row", plain.Data.Name)
	}
	return rows
}

func (r *plainReader) deleted(req export.Request, plain export.File) map[int64]bool {
	if plain.Deletes == nil {
		return nil
	}
	f, dead, last := r.open(plain.Deletes), map[int64]bool{}, int64(-1)
	paths := r.column(f, value.Column{UniqueID: 2147483546, Type: value.Type{Kind: value.String}}, apache.Repetitions.Required)
	for i, v := range r.column(f, value.Column{UniqueID: 2147483545, Type: value.Type{Kind: value.BigInt}}, apache.Repetitions.Required) {
		if paths[i] != req.URLPrefix+plain.Data.Name || v.(int64) <= last || v.(int64) >= plain.Data.Rows {
			r.Fatalf("row %d of %q is deleted after row %d; %s has %d rows", v, paths[i], last, plain.Data.Name, plain.Data.Rows)
		}
		last = v.(int64)
		dead[last] = true
	}
	return dead
}

// icebergType is the type that a column is offered with.
func icebergType(t value.Type) string {
	if t.Kind == value.Decimal {
		return fmt.Sprintf("decimal(%d,%d)", t.Precision, t.Scale)
	}
	return cmp.Or(map[value.Kind]string{
		value.Boolean: "boolean", value.TinyInt: "int", value.SmallInt: "int", value.Int: "int", value.BigInt: "long", value.Time: "long",
		value.Float: "float", value.Double: "double", value.Date: "date", value.DateTime: "timestamp",
	}[t.Kind], "string")
}

// storedType is the Iceberg type that a file's column has, by the specification's appendix on Parquet.
func storedType(c *annotations.Column) string {
	if t, ok := c.LogicalType().(annotations.IntLogicalType); ok && t.BitWidth() < 32 {
		return t.String()
	}
	switch t := c.LogicalType().(type) {
	case annotations.DecimalLogicalType:
		return fmt.Sprintf("decimal(%d,%d)", t.Precision(), t.Scale())
	case annotations.StringLogicalType:
		return "string"
	case annotations.DateLogicalType:
		return "date"
	case annotations.TimestampLogicalType:
		if !t.IsAdjustedToUTC() && t.TimeUnit() == annotations.TimeUnitMicros {
			return "timestamp"
		}
	case annotations.IntLogicalType, annotations.NoLogicalType:
		return map[apache.Type]string{
			apache.Types.Boolean: "boolean", apache.Types.Int32: "int", apache.Types.Int64: "long", apache.Types.Float: "float", apache.Types.Double: "double",
		}[c.PhysicalType()]
	}
	return c.LogicalType().String()
}

// column finds a column by its id, and converts nothing.
func (r *plainReader) column(f *file.Reader, c value.Column, repetition apache.Repetition) (values []any) {
	for n := range f.MetaData().Schema.NumColumns() {
		stored := f.MetaData().Schema.Column(n)
		if stored.SchemaNode().FieldID() != c.UniqueID {
			continue
		}
		if storedType(stored) != icebergType(c.Type) || stored.SchemaNode().RepetitionType() != repetition {
			r.Fatalf("a column of type %s is stored as %s %s", c.Type, stored.SchemaNode().RepetitionType(), storedType(stored))
		}
		for g := range f.NumRowGroups() {
			chunk, err := f.RowGroup(g).Column(n)
			r.must(err)
			values = append(values, r.chunk(chunk, f.RowGroup(g).NumRows())...)
		}
		return values
	}
	return make([]any, f.NumRows())
}

func (r *plainReader) chunk(chunk file.ColumnChunkReader, rows int64) []any {
	required := chunk.Descriptor().MaxDefinitionLevel() == 0
	switch c := chunk.(type) {
	case *file.BooleanColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v bool) any { return map[bool]int64{true: 1}[v] })
	case *file.Int32ColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v int32) any { return int64(v) })
	case *file.Int64ColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v int64) any { return v })
	case *file.Float32ColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v float32) any { return float64(v) })
	case *file.Float64ColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v float64) any { return v })
	case *file.FixedLenByteArrayColumnChunkReader:
		return chunkValues(r, rows, required, c.ReadBatch, func(v apache.FixedLenByteArray) any { return wideDecimal(v) })
	default:
		return chunkValues(r, rows, required, c.(*file.ByteArrayColumnChunkReader).ReadBatch, func(v apache.ByteArray) any { return string(v) })
	}
}

func chunkValues[T any](r *plainReader, rows int64, required bool, read func(int64, []T, []int16, []int16) (int64, int, error), convert func(T) any) []any {
	values, levels, out := make([]T, rows), make([]int16, rows), make([]any, rows)
	if n, _, err := read(rows, values, levels, nil); err != nil || n != rows {
		r.Fatalf("%d of %d values: %v", n, rows, err)
	}
	for i, level := range levels {
		if required || level > 0 {
			out[i], values = convert(values[0]), values[1:]
		}
	}
	return out
}

func wideDecimal(p []byte) value.Int128 {
	return value.Int128{Hi: int64(binary.BigEndian.Uint64(p)), Lo: binary.BigEndian.Uint64(p[8:])}
}

// compareBound compares a bound with a value in Iceberg's order.
func compareBound(bound []byte, v any) int {
	number := int64(0)
	if _, text := v.(string); !text {
		for _, b := range slices.Backward(bound) {
			number = number<<8 | int64(b)
		}
	}
	switch v := v.(type) {
	case string:
		return strings.Compare(string(bound), v)
	case value.Int128:
		return wideDecimal(bound).Cmp(v)
	case float64:
		f := math.Float64frombits(uint64(number))
		if len(bound) == 4 {
			f = float64(math.Float32frombits(uint32(number)))
		}
		return cmp.Or(cmp.Compare(f, v), cmp.Compare(math.Copysign(1, f), math.Copysign(1, v)))
	}
	if len(bound) == 4 {
		number = int64(int32(number))
	}
	return cmp.Compare(number, v.(int64))
}

func (r *plainReader) checkStats(c value.Column, s parquet.ColumnStats, values []any) {
	var nulls, nans int64
	var lowest, highest bool
	for _, v := range values {
		if f, ok := v.(float64); ok && math.IsNaN(f) {
			nans++
		}
		if v == nil {
			nulls++
		} else if s.Lower != nil {
			below, above := compareBound(s.Lower, v), compareBound(s.Upper, v)
			if below > 0 || above < 0 {
				r.Fatalf("%v of type %s is not between %x and %x", v, c.Type, s.Lower, s.Upper)
			}
			lowest, highest = lowest || below == 0 || v == 0.0, highest || above == 0 || v == 0.0
		}
	}
	if s.UniqueID != c.UniqueID || s.Nulls != nulls || s.NaNs >= 0 && s.NaNs != nans {
		r.Fatalf("column %d of type %s has %d NULLs and %d NaNs, not %+v", c.UniqueID, c.Type, nulls, nans, s)
	}
	// Engines answer MIN and MAX from the bounds of numbers.
	switch as := icebergType(c.Type); {
	case as == "string":
		if !utf8.Valid(s.Lower) || !utf8.Valid(s.Upper) {
			r.Fatalf("the bounds %q and %q are no texts", s.Lower, s.Upper)
		}
	case nulls == int64(len(values)) && s.Lower == nil, (as == "float" || as == "double") && s.Lower == nil && s.NaNs < 0:
	case !lowest || !highest:
		r.Fatalf("the bounds %x and %x of type %s are not exact", s.Lower, s.Upper, c.Type)
	}
}
