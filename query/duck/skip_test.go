package duck

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// The pages of the row groups that are to be skipped are destroyed, so the engine fails if it reads them.
func TestSkippedGroupsAreNotRead(t *testing.T) {
	d, dir := open(t)
	cols := []value.Column{{UniqueID: 1, Name: "s", Type: value.Type{Kind: value.String}}}
	const groups, rows = 8, 3000
	var buf bytes.Buffer
	w := parquet.NewWriter(&buf, cols, 1<<20)
	for g := range groups {
		b := block.New(value.Types(cols))
		for i := range rows {
			b.Col(0).AppendBytes(fmt.Appendf(nil, "group %d row %d", g, i))
			b.EndRow()
		}
		w.WriteRows(b, b.SortPermutation(nil))
	}
	if _, err := w.Close(); err != nil {
		t.Fatal(err)
	}
	const zstdMagic = "\x28\xb5\x2f\xfd"
	pages := bytes.Split(buf.Bytes(), []byte(zstdMagic))
	if len(pages) != groups+1 {
		t.Fatalf("%d compressed pages", len(pages)-1)
	}
	for n, kept := range [][]int{{0}, {3}, {7}, {1, 2, 5}, {0, 2, 4, 7}} {
		f, data := File{Path: filepath.Join(dir, fmt.Sprint(n)), Rows: groups * rows}, slices.Clone(pages[0])
		var ranges []parquet.RowRange
		for g, page := range pages[1:] {
			magic := zstdMagic
			if !slices.Contains(kept, g) {
				magic, ranges = "lost", append(ranges, parquet.RowRange{From: int64(g * rows), To: int64(g*rows + rows)})
			}
			data = append(append(data, magic...), page...)
		}
		if err := os.WriteFile(f.Path, data, 0o644); err != nil {
			t.Fatal(err)
		}
		f.Skip(ranges)
		for _, dead := range [][]int{nil, {kept[0] * rows}} {
			f.Dead = deadRows(groups*rows, dead...)
			q := &Query{SQL: "SELECT count(*) FROM t WHERE text_match(s, 'row', 'MATCH_ANY', 'parser=english')", Tables: []TableInput{{Name: "t", Columns: cols, Files: []File{f}}}}
			if b, _, err := all(t, d, q); err != nil || b.Col(0).Int64(0) != int64(len(kept)*rows-len(dead)) {
				t.Errorf("groups %v without rows %v: %v", kept, dead, err)
			}
		}
	}
}
