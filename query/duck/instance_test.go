package duck

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// TestInstancesSpillApart: two DBs with the same TempDir have spilled rows at the same time.
func TestInstancesSpillApart(t *testing.T) {
	const n = 5_000_000
	temp := t.TempDir()
	var results []*Rows
	for i := range 2 {
		d, _ := open(t, func(o *Options) { o.TempDir, o.MemoryLimitBytes, o.Threads = temp, 16<<20, 1 })
		blocks := slices.Repeat([]*block.Block{numbers(i, 10_000)}, n/10_000)
		r, err := d.Query(t.Context(), &Query{SQL: "FROM t", Tables: []TableInput{{Name: "t", Columns: numberCols, Rows: sequence(blocks)}}})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if len(filesIn(t, d.in.tempDir)) == 0 {
			t.Fatal("nothing was spilled")
		}
		results = append(results, r)
	}
	for i, r := range results {
		row := 0
		for b, err := r.Next(t.Context()); err != io.EOF; b, err = r.Next(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			for j := range b.Rows() {
				if got, want := b.Col(0).Int64(j), int64(i+row%10_000); got != want {
					t.Fatalf("instance %d, row %d: got %d, want %d", i, row, got, want)
				}
				row++
			}
		}
		r.Close()
		r.db.Close()
	}
	if left := filesIn(t, temp); len(left) > 0 {
		t.Errorf("left after Close: %v", left)
	}
}

func TestRemoveLeftovers(t *testing.T) {
	d, _ := open(t)
	other := filepath.Join(d.opts.TempDir, "other")
	for _, dir := range []string{other, filepath.Join(d.in.tempDir, "spilled")} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	err := RemoveLeftovers(d.opts.TempDir)
	if left := filesIn(t, d.opts.TempDir); err != nil || !slices.Equal(left, []string{other}) {
		t.Errorf("left %v, %v, want only %s", left, err, other)
	}
}

func filesIn(t *testing.T, dir string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// TestASiblingOpensAtItsFirstQuery, and never once it is closed.
func TestASiblingOpensAtItsFirstQuery(t *testing.T) {
	for _, used := range []bool{false, true} {
		first, _ := open(t)
		d := first.sibling(first.opts)
		if d.in != nil {
			t.Fatal("it has an instance already")
		}
		if used {
			if b, _, err := all(t, d, &Query{SQL: "SELECT 1"}); err != nil || b.Rows() != 1 {
				t.Fatalf("the first query: %v", err)
			}
		}
		d.Close()
		if _, err := d.connect(); !doriserr.Is(err, doriserr.Stopping) || d.in != nil {
			t.Errorf("used %t, then closed: %v", used, err)
		}
	}
}
