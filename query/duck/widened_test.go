package duck

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// columnOf is a block of one column.
func columnOf(t *testing.T, typ value.Type, texts ...string) *block.Block {
	t.Helper()
	b := block.New([]value.Type{typ})
	for _, text := range texts {
		if err := b.Col(0).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		b.EndRow()
	}
	return b
}

// DuckDB's reader converts a widened column, and must not round the constants of filters and top-N to the file's type.
func TestWidenedColumns(t *testing.T) {
	d, dir := open(t, func(o *Options) { o.Threads = 1 })
	decimal := func(precision, scale uint8) value.Type {
		return value.Type{Kind: value.Decimal, Precision: precision, Scale: scale}
	}
	keyOf := func(typ value.Type) []value.Column {
		return []value.Column{{UniqueID: 1, Name: "p", Type: typ, Key: true}}
	}
	for n, c := range []struct {
		was, now value.Type
		// The values ascend. An old file has the first and the third, a new one the others.
		values [4]string
	}{
		{intT, bigT, [4]string{"1", "2", "2000000000", "4294967297"}},
		{bigT, value.Type{Kind: value.LargeInt}, [4]string{"9", "10", "11", "18446744073709551625"}},
		{decimal(4, 2), decimal(30, 2), [4]string{"10", "10.01", "99.99", "100000000"}},
		{decimal(9, 2), decimal(12, 4), [4]string{"10", "10.0049", "10.01", "9999999.995"}},
		{value.Type{Kind: value.Date}, value.Type{Kind: value.DateTime}, [4]string{"2024-03-09", "2024-03-09 12:00:00", "2024-03-10", "2024-03-10 00:00:01"}},
	} {
		file := func(name string, typ value.Type, texts ...string) File {
			f := File{Path: filepath.Join(dir, fmt.Sprint(name, n)), Rows: 1000}
			if _, err := d.writeFile(t.Context(), f.Path, keyOf(typ), sequence([]*block.Block{columnOf(t, typ, texts...)}), nil); err != nil {
				t.Fatal(err)
			}
			return f
		}
		older, newer := file("old", c.was, c.values[0], c.values[2]), file("new", c.now, c.values[1], c.values[3])
		cols, second := keyOf(c.now), fmt.Sprintf("CAST('%s' AS %s)", c.values[1], c.now.EngineName())
		other := TableInput{Name: "u", Columns: cols, Blocks: []*block.Block{columnOf(t, c.now, c.values[:]...)}}
		for _, in := range []TableInput{
			{Name: "t", Columns: cols, Files: []File{newer, older}},
			{Name: "t", Columns: cols, Keys: cols, Runs: []Run{{File: newer}, {File: older}}},
		} {
			for rest, want := range map[string][]string{
				"WHERE p = " + second:                             c.values[1:2],
				"WHERE p < " + second:                             c.values[:1],
				"WHERE p >= " + second + " ORDER BY p":            c.values[1:],
				"WHERE p > " + second + " ORDER BY p LIMIT 1":     c.values[2:3],
				"ORDER BY p LIMIT 1":                              c.values[:1],
				"JOIN u USING (p) WHERE u.rowid <> 0 ORDER BY 1":  c.values[1:],
				"WHERE p IN (FROM u WHERE rowid <> 0) ORDER BY 1": c.values[1:],
			} {
				for _, hinted := range []bool{true, false} {
					q := &Query{SQL: "SELECT p FROM t " + rest, Tables: []TableInput{in}, Types: value.Types(cols)}
					q.Unjoined = hinted
					if strings.Contains(rest, " u ") {
						q.Tables, q.Unjoined = append(q.Tables, other), false
					}
					equal(t, fmt.Sprintf("%s to %s: %s", c.was, c.now, q.SQL), mustAll(t, d, q), columnOf(t, c.now, want...))
				}
			}
		}
	}
}

// A join makes a Bloom filter only from a filtered side that has too many keys for an IN list.
func TestJoinOfAWidenedColumn(t *testing.T) {
	d, dir := open(t)
	f := File{Path: filepath.Join(dir, "f"), Rows: 20_000}
	if _, err := d.writeFile(t.Context(), f.Path, numberCols, sequence([]*block.Block{numbers(0, 20_000)}), nil); err != nil {
		t.Fatal(err)
	}
	keys := []string{"2000000000"} // a narrow range would be joined through an array
	for n := range 200 {
		keys = append(keys, fmt.Sprint(7*n))
	}
	cols := []value.Column{{UniqueID: 1, Name: "n", Type: bigT}}
	in := []TableInput{{Name: "t", Columns: cols, Files: []File{f}}, {Name: "u", Columns: cols, Blocks: []*block.Block{columnOf(t, bigT, keys...)}}}
	if n := single(t, d, &Query{SQL: `SELECT count(*) FROM "t" JOIN u USING (n) WHERE u.rowid <> 1`, Tables: in}); n != 199 {
		t.Errorf("%d rows were joined", n)
	}
}

// The pages of the first row group are destroyed, so the engine fails if it reads them.
func TestLookupOfAWidenedKeySkipsGroups(t *testing.T) {
	d, dir := open(t)
	var buf bytes.Buffer
	w := parquet.NewWriter(&buf, numberCols, 1<<20)
	for _, b := range []*block.Block{numbers(0, 3000), numbers(3000, 3000)} {
		w.WriteRows(b, b.SortPermutation(nil))
	}
	if _, err := w.Close(); err != nil {
		t.Fatal(err)
	}
	copy(buf.Bytes()[len("PAR1"):], bytes.Repeat([]byte{0xff}, 16))
	f := File{Path: filepath.Join(dir, "f")}
	if err := os.WriteFile(f.Path, buf.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	in := []TableInput{{Name: "t", Columns: []value.Column{{UniqueID: 1, Name: "n", Type: bigT}}, Files: []File{f}}}
	if n := single(t, d, &Query{SQL: `SELECT n FROM "t" WHERE n = 4000`, Tables: in, Unjoined: true}); n != 4000 {
		t.Errorf("found %d", n)
	}
	if _, _, err := all(t, d, &Query{SQL: `SELECT n FROM "t" WHERE n = 4`, Tables: in, Unjoined: true}); err == nil {
		t.Error("the destroyed row group was read")
	}
}
