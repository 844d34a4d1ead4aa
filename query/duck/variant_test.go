package duck

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/block/parquet"
	"dorisgo/storage/rowfile"
	"dorisgo/value"
)

// TestPathsOfFiles reads paths from files that store some of them, or lack the whole column, beside
// hot rows. The answer must be that of the documents.
func TestPathsOfFiles(t *testing.T) {
	d, dir := open(t)
	cols := blocktest.Columns(bigT, value.Type{Kind: value.Variant}, value.Type{Kind: value.DateTime})
	cols[1].Default = new(`{"a":{"b":1},"b":"old"}`)
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 0))
		in := TableInput{Name: "t", Columns: cols[:1+r.IntN(3)]}
		in.Columns = append([]value.Column(nil), in.Columns...)
		for paths := map[value.Path]bool{}; len(paths) < 6; {
			c := cols[1]
			for range 1 + r.IntN(2) {
				c.Path = c.Path.Child(blocktest.DocumentKeys[r.IntN(len(blocktest.DocumentKeys))])
			}
			if c.Name = fmt.Sprint("p", len(paths)); !paths[c.Path] {
				paths[c.Path], in.Columns = true, append(in.Columns, c)
			}
		}
		want, n := block.New(value.Types(in.Columns)), int64(0)
		for part := range 5 {
			stored, next := cols[:1+min(r.IntN(6), 2)], blocktest.Documents(r)
			b := block.New(value.Types(stored))
			for range 100 {
				n++
				doc := next()
				if len(stored) > 1 && b.Col(1).AppendText(doc, &block.ConvertOptions{}) != nil {
					t.Fatal("not a document")
				}
				if len(stored) > 2 {
					b.Col(2).AppendInt64(n * 1e6)
				}
				b.Col(0).AppendInt64(n)
				b.EndRow()
			}
			rows, err := b.Project(stored, in.Columns)
			if err != nil {
				t.Fatal(err)
			}
			if part == 0 {
				in.Blocks = append(in.Blocks, rows)
				want.AppendBlock(rows)
				continue
			}
			f := File{Path: filepath.Join(dir, fmt.Sprint(seed, "-", part))}
			if _, err := d.codec().Write(t.Context(), f.Path, &rowfile.Spec{Columns: stored, Blocks: rowfile.One(b, nil)}); err != nil {
				t.Fatal(err)
			}
			switch r.IntN(3) {
			case 0:
				f.Dead, rows = deadRows(100, 0), rows.Slice(1, 100)
			case 1:
				f.Without = []block.Predicate{{{Column: cols[1], Op: block.IsNull, Values: block.New(value.Types(cols[1:2]))}}}
			}
			in.Files = append(in.Files, f)
			want.AppendBlock(rows)
		}
		equal(t, fmt.Sprint("seed ", seed), mustAll(t, d, &Query{SQL: "FROM t ORDER BY c0", Tables: []TableInput{in}, Types: want.Types()}), want)
	}
}

// TestStoredPathIsRead gives a file a path column that differs from its documents.
func TestStoredPathIsRead(t *testing.T) {
	d, dir := open(t)
	doc := value.Column{UniqueID: 1, Name: "v", Type: value.Type{Kind: value.Variant}, Aggregation: value.Replace}
	cols := []value.Column{doc, parquet.PathColumn(1, `"a"`)}
	cols[1].Aggregation = value.Replace // so that the writer adds no paths
	b := block.New(value.Types(cols))
	b.Col(0).AppendBytes([]byte(`{"a":1}`))
	b.Col(1).AppendBytes([]byte(`2`))
	b.EndRow()
	path := filepath.Join(dir, "f")
	if _, err := d.writeFile(t.Context(), path, cols, sequence([]*block.Block{b}), nil); err != nil {
		t.Fatal(err)
	}
	doc.Path = `"a"`
	in := TableInput{Name: "t", Columns: []value.Column{doc}, Files: []File{{Path: path}}}
	if got := single(t, d, &Query{SQL: "SELECT CAST(v AS BIGINT) FROM t", Tables: []TableInput{in}}); got != 2 {
		t.Errorf("got %d: the document was read", got)
	}
}
