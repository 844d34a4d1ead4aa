package duck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	arrow "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/block/parquet"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// FuzzParquet has two readers that share no code with package parquet read its files: DuckDB,
// also through the bounds and Bloom filters, and Apache Arrow.
func FuzzParquet(f *testing.F) {
	for seed := range effort.Pick[uint64](2, 3, 12) {
		f.Add(seed, uint16(seed*seed*seed*3), seed%2 == 0)
	}
	cols := blocktest.Columns(blocktest.Types...)
	f.Fuzz(func(t *testing.T, seed uint64, rows uint16, copied bool) {
		d, dir := open(t)
		r := rand.New(rand.NewPCG(seed, 0))
		want := blocktest.Random(r, cols, int(rows%8192))
		data, err := written(cols, func(w *parquet.Writer) error { return w.Write(want) })
		if err == nil && copied {
			var in *parquet.Reader
			if in, err = parquet.Open(bytes.NewReader(data), int64(len(data)), cols); err == nil {
				data, err = written(cols, func(w *parquet.Writer) error {
					return w.Merge(t.Context(), []parquet.Input{{Reader: in}, {Reader: in}})
				})
			}
			want.AppendBlock(want.Gather(want.SortPermutation(nil)))
		}
		path := filepath.Join(dir, "a.parquet")
		if err := errors.Join(err, os.WriteFile(path, data, 0o600)); err != nil {
			t.Fatal(err)
		}
		tables := []TableInput{{Name: "t", Columns: cols, Files: []File{{Path: path}}}}
		if diff := blocktest.Diff(mustAll(t, d, &Query{SQL: "FROM t", Tables: tables, Types: blocktest.Types}), want); diff != "" {
			t.Errorf("DuckDB: %s", diff)
		}
		if diff := blocktest.Diff(readByArrow(t, data, cols), want); diff != "" {
			t.Errorf("Arrow: %s", diff)
		}
		if want.Rows() > 0 {
			checkFilters(t, d, tables, want, r)
		}
	})
}

// The tags in a file of series are runs, which package parquet encodes itself.
func TestOthersReadFilesOfSeries(t *testing.T) {
	d, dir := open(t)
	cols := blocktest.Columns(value.Type{Kind: value.String}, value.Type{Kind: value.String}, value.Type{Kind: value.Int})
	rows := block.New(value.Types(cols))
	for i := range 3300 {
		rows.Col(0).AppendBytes([]byte("constant"))
		rows.Col(1).AppendBytes(fmt.Append(nil, i%300))
		rows.Col(2).AppendInt64(int64(i))
		rows.EndRow()
	}
	data, err := written(cols, func(w *parquet.Writer) error { return w.Write(rows) })
	in, opened := parquet.Open(bytes.NewReader(data), int64(len(data)), cols)
	if err := errors.Join(err, opened); err != nil {
		t.Fatal(err)
	}
	data, err = written(cols, func(w *parquet.Writer) error {
		return w.Regroup(t.Context(), []parquet.Input{{Reader: in}}, parquet.SeriesKey{0, 1, 2})
	})
	path, want := filepath.Join(dir, "a.parquet"), rows.Gather(rows.SortPermutation([]int{1}))
	if err := errors.Join(err, os.WriteFile(path, data, 0o600)); err != nil {
		t.Fatal(err)
	}
	tables := []TableInput{{Name: "t", Columns: cols, Files: []File{{Path: path}}}}
	for name, got := range map[string]*block.Block{"DuckDB": mustAll(t, d, &Query{SQL: "FROM t", Tables: tables, Types: want.Types()}), "Arrow": readByArrow(t, data, cols)} {
		if diff := blocktest.Diff(got, want); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	checkFilters(t, d, tables, want, rand.New(rand.NewPCG(0, 0)))
}

func written(cols []value.Column, write func(*parquet.Writer) error) ([]byte, error) {
	var out bytes.Buffer
	w := parquet.NewWriter(&out, cols, 256<<10)
	err := write(w)
	_, closed := w.Close()
	return out.Bytes(), errors.Join(err, closed)
}

// checkFilters counts the rows that equal the least, the greatest and some other value of each column.
func checkFilters(t *testing.T, d *DB, tables []TableInput, rows *block.Block, r *rand.Rand) {
	t.Helper()
	var counts []string
	var want []int64
	for n, col := range tables[0].Columns {
		c := rows.Col(n)
		order := rows.SortPermutation([]int{n})[c.NullCount():]
		counts, want = append(counts, "(SELECT count(*) FROM t WHERE "+col.Name+" IS NULL)"), append(want, int64(c.NullCount()))
		if len(order) == 0 {
			continue
		}
		for _, row := range []int32{order[0], order[len(order)-1], order[r.IntN(len(order))]} {
			term := block.Term{Column: col, Op: block.In, Values: block.New([]value.Type{col.Type})}
			term.Values.Col(0).AppendFrom(c, int(row))
			term.Values.EndRow()
			equal := slices.DeleteFunc(slices.Clone(order), func(i int32) bool { return rows.CompareRows([]int{n}, int(i), int(row)) != 0 })
			counts, want = append(counts, "(SELECT count(*) FROM t WHERE "+termSQL(col.Name, term)+")"), append(want, int64(len(equal)))
		}
	}
	got := mustAll(t, d, &Query{SQL: "SELECT " + strings.Join(counts, ", "), Tables: tables})
	for i := range want {
		if n := got.Col(i).Int64(0); n != want[i] {
			t.Errorf("%s is %d, want %d", counts[i], n, want[i])
		}
	}
}

func readByArrow(t *testing.T, data []byte, cols []value.Column) *block.Block {
	t.Helper()
	f, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	b := block.New(value.Types(cols))
	for g := range f.NumRowGroups() {
		rows := int(f.RowGroup(g).NumRows())
		for i := range cols {
			if id := f.MetaData().Schema.Column(i).SchemaNode().FieldID(); id != cols[i].UniqueID {
				t.Fatalf("column %d has the field id %d", i, id)
			}
			chunk, err := f.RowGroup(g).Column(i)
			if err == nil {
				err = readChunk(b.Col(i), chunk, rows)
			}
			if err != nil {
				t.Fatalf("column %d (%s): %v", i, cols[i].Type, err)
			}
		}
		b.EndRows(rows)
	}
	return b
}

func readChunk(c *block.Column, chunk file.ColumnChunkReader, rows int) (err error) {
	integer := c.AppendInt64
	if c.Type().Kind == value.Decimal {
		integer = func(v int64) { c.AppendInt128(value.Int128FromInt64(v)) }
	}
	switch r := chunk.(type) {
	case *file.BooleanColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, c.AppendBool)
	case *file.Int32ColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, func(v int32) { integer(int64(v)) })
	case *file.Int64ColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, integer)
	case *file.Float32ColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, func(v float32) { c.AppendFloat64(float64(v)) })
	case *file.Float64ColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, c.AppendFloat64)
	case *file.FixedLenByteArrayColumnChunkReader:
		return readValues(c, rows, r.ReadBatch, func(v arrow.FixedLenByteArray) {
			c.AppendInt128(value.Int128{Hi: int64(binary.BigEndian.Uint64(v)), Lo: binary.BigEndian.Uint64(v[8:])})
		})
	case *file.ByteArrayColumnChunkReader:
		read := readValues(c, rows, r.ReadBatch, func(v arrow.ByteArray) { err = errors.Join(err, c.AppendText(v, &block.ConvertOptions{})) })
		return errors.Join(read, err)
	}
	return fmt.Errorf("a chunk of type %T", chunk)
}

func readValues[T any](c *block.Column, rows int, read func(int64, []T, []int16, []int16) (int64, int, error), add func(T)) error {
	values, levels := make([]T, rows), make([]int16, rows)
	if n, _, err := read(int64(rows), values, levels, nil); err != nil || n != int64(rows) {
		return errors.Join(fmt.Errorf("%d of %d values", n, rows), err)
	}
	for _, level := range levels {
		if level == 0 {
			c.AppendNull()
			continue
		}
		add(values[0])
		values = values[1:]
	}
	return nil
}
