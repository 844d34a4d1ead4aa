package duck

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/bitmap"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

func strings2(n int, f func(int) (int64, string)) *block.Block {
	b := block.New([]value.Type{intT, stringT})
	for i := range n {
		k, s := f(i)
		b.Col(0).AppendInt64(k)
		b.Col(1).AppendBytes([]byte(s))
		b.EndRow()
	}
	return b
}

var keyed = []value.Column{{UniqueID: 3, Name: "k", Type: intT}, {UniqueID: 9, Name: "s", Type: stringT, Nullable: true}}

// codec writes files as a backend does that has the memory of d.
func (d *DB) codec() rowfile.Codec {
	c := rowfile.Sized(d.opts.MemoryLimitBytes)
	c.FS, c.TempDir = vfs.Default, d.opts.TempDir
	return c
}

func sequence(blocks []*block.Block) iter.Seq2[*block.Block, error] {
	return (&TableInput{Blocks: blocks}).HotRows()
}

func (d *DB) writeFile(ctx context.Context, path string, cols []value.Column, blocks iter.Seq2[*block.Block, error], sortCols []int) (parquet.Info, error) {
	return d.codec().Write(ctx, path, &rowfile.Spec{Columns: cols, Blocks: blocks, SortKey: sortCols})
}

// foldFile folds runs as a merge does. Their files have the columns cols.
func (d *DB) foldFile(ctx context.Context, path string, cols []value.Column, runs []Run) (parquet.Info, error) {
	spec := &rowfile.Spec{Columns: cols}
	for _, r := range runs {
		run := rowfile.Run{Rows: r.Rows, Columns: r.Columns, Rank: r.Rank}
		if r.Rows == nil {
			info, err := os.Stat(r.File.Path)
			if err != nil {
				return parquet.Info{}, err
			}
			run.File = rowfile.File{Path: r.File.Path, Bytes: info.Size(), Columns: cols}
		}
		spec.Runs = append(spec.Runs, run)
	}
	return d.codec().Write(ctx, path, spec)
}

// mergeFile writes the rows of a relation into a file.
func (d *DB) mergeFile(ctx context.Context, path string, in TableInput, sortCols []int) (parquet.Info, error) {
	in.Name = "input"
	q := &Query{SQL: `FROM "input"`, Tables: []TableInput{in}, Types: value.Types(in.Columns), Wide: true}
	return d.writeFile(ctx, path, in.Columns, d.Blocks(ctx, q), sortCols)
}

// Rows with equal keys keep their order, whatever the number of threads.
func TestSortIsStable(t *testing.T) {
	d, dir := open(t, func(o *Options) { o.Threads = 4 })
	rng := rand.New(rand.NewPCG(1, 2))
	const n = 300_000
	var blocks []*block.Block
	for from := 0; from < n; from += 50_000 {
		blocks = append(blocks, strings2(50_000, func(i int) (int64, string) { return rng.Int64N(50), fmt.Sprintf("%08d", from+i) }))
	}
	path := filepath.Join(dir, "sorted.parquet")
	if _, err := d.writeFile(t.Context(), path, keyed, sequence(blocks), []int{0}); err != nil {
		t.Fatal(err)
	}
	in := TableInput{Name: "t", Columns: keyed, Files: []File{{Path: path}}}
	check := func(b *block.Block) {
		t.Helper()
		if b.Rows() != n {
			t.Fatalf("%d rows", b.Rows())
		}
		for i := 1; i < n; i++ {
			a, c := b.Col(0).Int64(i-1), b.Col(0).Int64(i)
			if a > c || (a == c && string(b.Col(1).Raw(i-1)) >= string(b.Col(1).Raw(i))) {
				t.Fatalf("row %d is out of order", i)
			}
		}
	}
	check(mustAll(t, d, &Query{SQL: "SELECT * FROM t", Tables: []TableInput{in}}))
	// Halves of the rows in two files and hot rows merge to the same.
	two := TableInput{Columns: keyed, Blocks: blocks[:2]}
	for i, part := range [][]*block.Block{blocks[2:4], blocks[4:]} {
		p := filepath.Join(dir, fmt.Sprintf("part%d.parquet", i))
		if _, err := d.writeFile(t.Context(), p, keyed, sequence(part), nil); err != nil {
			t.Fatal(err)
		}
		two.Files = append(two.Files, File{Path: p})
	}
	merged := filepath.Join(dir, "merged.parquet")
	if _, err := d.mergeFile(t.Context(), merged, two, []int{0}); err != nil {
		t.Fatal(err)
	}
	in.Files = []File{{Path: merged}}
	check(mustAll(t, d, &Query{SQL: "SELECT * FROM t", Tables: []TableInput{in}}))
}

// A LARGEINT is text in the file but sorts as a number, NULL first.
func TestSortOfLargeInt(t *testing.T) {
	d, dir := open(t)
	cols := []value.Column{{UniqueID: 1, Name: "v", Type: value.Type{Kind: value.LargeInt}}}
	b := block.New([]value.Type{cols[0].Type})
	for _, v := range []string{"10", "9", "-170141183460469231731687303715884105728", "", "100"} {
		if v == "" {
			b.Col(0).AppendNull()
		} else if err := b.Col(0).AppendText([]byte(v), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		b.EndRow()
	}
	path := filepath.Join(dir, "v.parquet")
	if _, err := d.writeFile(t.Context(), path, cols, sequence([]*block.Block{b}), []int{0}); err != nil {
		t.Fatal(err)
	}
	got := mustAll(t, d, &Query{SQL: "SELECT v FROM t", Tables: []TableInput{{Name: "t", Columns: cols, Files: []File{{Path: path}}}}}).Col(0)
	var out []string
	for i := range got.Len() {
		if got.IsNull(i) {
			out = append(out, "NULL")
			continue
		}
		out = append(out, got.Int128(i).String())
	}
	if s := strings.Join(out, " "); s != "NULL -170141183460469231731687303715884105728 9 10 100" {
		t.Fatal(s)
	}
}

// deadRows is File.Dead for a file of so many rows.
func deadRows(rows int, dead ...int) bitmap.Bitmap {
	if len(dead) == 0 {
		return nil
	}
	set := bitmap.New(rows)
	for _, row := range dead {
		set.With(row)
	}
	return set
}

func TestDeletedRows(t *testing.T) {
	d, dir := open(t)
	in := TableInput{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(1000, 3)}}
	for i, deleted := range [][]int{nil, {0, 1, 4999}, {2500}} {
		path := filepath.Join(dir, fmt.Sprintf("%d.parquet", i))
		if _, err := d.writeFile(t.Context(), path, numberCols, sequence([]*block.Block{numbers(0, 5000)}), nil); err != nil {
			t.Fatal(err)
		}
		in.Files = append(in.Files, File{Path: path, Dead: deadRows(5000, deleted...)})
	}
	for sql, want := range map[string]int64{
		"SELECT count(*) FROM t":                                     3 + 5000 + 4997 + 4999,
		"SELECT count(*) FROM t WHERE n IN (0, 1, 2500, 4999)":       8,
		"SELECT count(*) FROM t AS a JOIN t AS b USING (n)":          45001,
		"SELECT sum(n) FROM t":                                       1000 + 1001 + 1002 + 3*12497500 - (0 + 1 + 4999) - 2500,
		"SELECT count(*) FROM (SELECT DISTINCT n FROM t) AS x":       5000,
		"SELECT count(*) FROM t WHERE n = 2500 OR n BETWEEN 0 AND 1": 6,
	} {
		if got := single(t, d, &Query{SQL: sql, Tables: []TableInput{in}}); got != want {
			t.Errorf("%s: %d, want %d", sql, got, want)
		}
	}
}

func TestSchemaChangeTouchesNoFile(t *testing.T) {
	d, dir := open(t)
	path := filepath.Join(dir, "old.parquet")
	old := []value.Column{{UniqueID: 0, Name: "id", Type: intT}, {UniqueID: 1, Name: "name", Type: stringT}, {UniqueID: 2, Name: "gone", Type: intT},
		{UniqueID: 3, Name: "price", Type: value.Type{Kind: value.Decimal, Precision: 5, Scale: 2}}}
	b := block.New([]value.Type{intT, stringT, intT, old[3].Type})
	b.Col(0).AppendInt64(7)
	b.Col(1).AppendBytes([]byte("x"))
	b.Col(2).AppendInt64(1)
	b.Col(3).AppendInt128(value.Int128{Lo: 12345})
	b.EndRow()
	if _, err := d.writeFile(t.Context(), path, old, sequence([]*block.Block{b}), nil); err != nil {
		t.Fatal(err)
	}
	text := func(s string) *string { return &s }
	cols := []value.Column{
		{UniqueID: 4, Name: "note", Type: stringT, Default: text("it's new")},
		{UniqueID: 0, Name: "ID", Type: value.Type{Kind: value.BigInt}},
		{UniqueID: 1, Name: "gone", Type: stringT},
		{UniqueID: 5, Name: "n", Type: intT},
		{UniqueID: 6, Name: "big", Type: value.Type{Kind: value.LargeInt}, Default: text("170141183460469231731687303715884105727")},
		{UniqueID: 7, Name: "day", Type: value.Type{Kind: value.Date}, Default: text("2024-02-29")},
		{UniqueID: 3, Name: "price", Type: value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}},
		{UniqueID: 8, Name: "flag", Type: value.Type{Kind: value.Boolean}, Default: text("1")},
		{UniqueID: 9, Name: "at", Type: value.Type{Kind: value.DateTime}, Default: text("2024-01-01 00:00:00")},
		{UniqueID: 10, Name: "dec", Type: value.Type{Kind: value.Decimal, Precision: 27, Scale: 9}, Default: text("-1.5")},
	}
	got := mustAll(t, d, &Query{SQL: "SELECT * FROM t", Types: value.Types(cols), Tables: []TableInput{{Name: "t", Columns: cols, Files: []File{{Path: path}}}}})
	var out []string
	for i := range cols {
		if got.Col(i).IsNull(0) {
			out = append(out, "NULL")
			continue
		}
		out = append(out, string(value.AppendText(nil, got.Col(i).Type(), got.Col(i).Raw(0))))
	}
	const want = "it's new|7|x|NULL|170141183460469231731687303715884105727|2024-02-29|123.45|1|2024-01-01 00:00:00|-1.500000000"
	if s := strings.Join(out, "|"); s != want {
		t.Fatalf("%s\nwant %s", s, want)
	}
}

// Any tool can open the files: human names, field ids, plain types.
func TestFilesAreForEveryone(t *testing.T) {
	d, dir := open(t)
	path := filepath.Join(dir, "x.parquet")
	if _, err := d.writeFile(t.Context(), path, keyed, sequence([]*block.Block{strings2(1, func(int) (int64, string) { return 1, "a" })}), []int{0}); err != nil {
		t.Fatal(err)
	}
	b := mustAll(t, d, &Query{SQL: "SELECT name || ':' || field_id || ':' || type FROM parquet_schema('" + path + "') WHERE field_id IS NOT NULL ORDER BY field_id"})
	if b.Rows() != 2 || string(b.Col(0).Raw(0)) != "k:3:INT32" || string(b.Col(0).Raw(1)) != "s:9:BYTE_ARRAY" {
		t.Fatalf("%d rows, %q", b.Rows(), b.Col(0).Raw(0))
	}
}

func TestBlockLargerThanOneFlush(t *testing.T) {
	d, _ := open(t)
	in := []TableInput{{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(0, 700_000)}}}
	if got := single(t, d, &Query{SQL: "SELECT sum(n) FROM t", Tables: in}); got != 700_000*699_999/2 {
		t.Fatalf("sum %d", got)
	}
}

// TestJoinsKnowSizes: the engine plans with the number of rows that the files have.
func TestJoinsKnowSizes(t *testing.T) {
	d, dir := open(t)
	cols := []value.Column{{UniqueID: 1, Name: "n", Type: intT}}
	in := TableInput{Name: "t", Columns: cols}
	for i := range 3 {
		path := filepath.Join(dir, fmt.Sprint(i))
		info, err := d.writeFile(t.Context(), path, cols, sequence([]*block.Block{numbers(0, 7000)}), nil)
		if err != nil {
			t.Fatal(err)
		}
		in.Files = append(in.Files, File{Path: path, Rows: info.Rows})
	}
	few := TableInput{Name: "u", Columns: cols, Blocks: []*block.Block{numbers(0, 3000)}}
	for sql, tables := range map[string][]TableInput{
		"FROM t JOIN u USING (n)": {in, few},
		"FROM u JOIN t USING (n)": {in, few},
	} {
		// The second child of a join makes its hash table.
		plan := strs(mustAll(t, d, &Query{SQL: "EXPLAIN (FORMAT json) " + sql, Tables: tables}).Col(1))
		if file, table := strings.Index(plan, "READ_PARQUET"), strings.Index(plan, "SEQ_SCAN"); file < 0 || table < file {
			t.Errorf("%s hashes the files:\n%s", sql, plan)
		}
	}
}

// A row group cannot be spilled, so it must be small when rows are wide.
func TestFileOfWideRows(t *testing.T) {
	d, dir := open(t, func(o *Options) { o.MemoryLimitBytes, o.Threads = 32<<20, 1 })
	cols := []value.Column{{Name: "k", UniqueID: 1, Type: intT}, {Name: "s", UniqueID: 2, Type: stringT}}
	b := strings2(30_000, func(i int) (int64, string) { return int64(i), fmt.Sprintf("%0800d", i) })
	if _, err := d.writeFile(t.Context(), filepath.Join(dir, "a.parquet"), cols, sequence([]*block.Block{b}), nil); err != nil {
		t.Fatal(err)
	}
}
