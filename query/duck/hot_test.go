package duck

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
	"dorisgo/value/valuetest"
)

// besideLargeFile is a relation with rows both hot and in a file that claims to be large.
func besideLargeFile(t *testing.T, d *DB, path string, cols []value.Column, rows *block.Block) TableInput {
	t.Helper()
	in := TableInput{Name: "t", Columns: cols, Blocks: []*block.Block{rows}, Files: []File{{Path: path, Rows: hotFileMinRows}}}
	if _, err := d.writeFile(t.Context(), path, cols, sequence(in.Blocks), nil); err != nil {
		t.Fatal(err)
	}
	return in
}

func TestHotFile(t *testing.T) {
	d, dir := open(t)
	large := besideLargeFile(t, d, filepath.Join(dir, "a.parquet"), numberCols, numbers(0, 10))
	small, busy, other := large, large, large
	small.Files = []File{{Path: large.Files[0].Path, Rows: 10}}
	busy.Blocks = []*block.Block{numbers(0, 20_000)}
	other.Name = "u"
	for _, tc := range []struct {
		name, from string
		tables     []TableInput
		count      int64
		files      int
	}{
		{"scan", "t", []TableInput{large}, 20, 1},
		{"join", "t, u WHERE t.n = u.n", []TableInput{large, other}, 40, 2},
		{"look-up", "t WHERE n = 3", []TableInput{large}, 2, 0},
		{"small files", "t", []TableInput{small}, 20, 0},
		{"many hot rows", "t", []TableInput{busy}, 20_010, 0},
	} {
		r, err := d.Query(t.Context(), &Query{SQL: "SELECT count(*) FROM " + tc.from, Tables: tc.tables, Filtered: strings.Contains(tc.from, "WHERE")})
		if err != nil {
			t.Fatal(err)
		}
		files := filesIn(t, d.in.tempDir)
		b, err := r.Next(t.Context())
		r.Close()
		if err != nil {
			t.Fatal(err)
		}
		if got := b.Col(0).Int64(0); got != tc.count || len(files) != tc.files {
			t.Errorf("%s: %d rows and %d files, want %d and %d", tc.name, got, len(files), tc.count, tc.files)
		}
	}
	if _, _, err := all(t, d, &Query{SQL: "SELECT missing FROM t", Tables: []TableInput{large}}); err == nil {
		t.Error("an unknown column was accepted")
	}
	if err := os.Remove(d.in.tempDir); err != nil {
		t.Fatalf("the queries left files: %v", err)
	}
	if err := os.WriteFile(d.in.tempDir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := single(t, d, &Query{SQL: "SELECT count(*) FROM t", Tables: []TableInput{large}}); got != 20 {
		t.Errorf("when no file can be written: %d rows, want 20", got)
	}
}

func TestHotFileKeepsValues(t *testing.T) {
	d, dir := open(t)
	for _, typ := range valuetest.Types() {
		cols := []value.Column{{UniqueID: 7, Name: "v", Type: typ, Nullable: true}}
		rows := block.New(value.Types(cols))
		rows.Col(0).AppendNull()
		rows.EndRow()
		for _, c := range valuetest.Limits() {
			if c.Type != typ {
				continue
			}
			if err := rows.Col(0).AppendText([]byte(c.Text), &block.ConvertOptions{}); err != nil {
				t.Fatal(err)
			}
			rows.EndRow()
		}
		in := []TableInput{besideLargeFile(t, d, filepath.Join(dir, typ.String()), cols, rows)}
		equal(t, typ.String(), mustAll(t, d, &Query{SQL: "FROM t", Tables: in}), mustAll(t, d, &Query{SQL: "FROM t WHERE true", Tables: in, Filtered: true}))
	}
}
