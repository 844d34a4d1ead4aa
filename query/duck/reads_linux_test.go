package duck

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"dorisgo/block"
	"dorisgo/internal/filesum"
	"dorisgo/test/effort"
)

var errDamaged = errors.New("damaged")

// checkedFile writes a file of several blocks, whose reads are checked.
func checkedFile(t testing.TB, d *DB, dir string, rows int) (File, []byte) {
	t.Helper()
	rng, path := rand.New(rand.NewPCG(1, 0)), filepath.Join(dir, "checked.parquet")
	b := strings2(rows, func(i int) (int64, string) { return int64(i), fmt.Sprint(rng.Uint64()) })
	if _, err := d.writeFile(t.Context(), path, keyed, sequence([]*block.Block{b}), nil); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var sums filesum.Sums
	_, _ = sums.Write(data)
	return File{Path: path, Source: &filesum.Source{
		Open:    func(path string) (filesum.File, error) { return os.Open(path) },
		Sums:    func(context.Context) (filesum.Sums, error) { return sums, nil },
		Damaged: func(string) error { return errDamaged },
	}}, data
}

func hashOf(t testing.TB, d *DB, f File, columns string) (sum int64, err error) {
	in := TableInput{Name: "t", Columns: keyed, Files: []File{f}}
	for b, err := range d.Blocks(t.Context(), &Query{SQL: "SELECT sum(hash(" + columns + ") % 1000003)::BIGINT FROM t", Tables: []TableInput{in}}) {
		if err != nil {
			return 0, err
		}
		sum = b.Col(0).Int64(0)
	}
	return sum, nil
}

// No flipped bit gives a wrong answer or an error that does not blame the file, however often the
// file was read before. A query that needs other columns does not notice.
func TestFlippedBits(t *testing.T) {
	d, dir := open(t)
	f, data := checkedFile(t, d, dir, 8000)
	key, all := keyed[0].Name, keyed[0].Name+", "+keyed[1].Name
	want, err := hashOf(t, d, f, all)
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(f.Path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	put := func(at int, b byte) {
		if _, err := file.WriteAt([]byte{b}, int64(at)); err != nil {
			t.Fatal(err)
		}
	}
	rng := rand.New(rand.NewPCG(2, 0))
	for range effort.Pick(20, 60, 300) {
		at := rng.IntN(len(data))
		put(at, data[at]^1<<rng.IntN(8))
		if got, err := hashOf(t, d, f, all); !errors.Is(err, errDamaged) && (err != nil || got != want) {
			t.Fatalf("byte %d of %d: got %d, %v, want %d", at, len(data), got, err, want)
		}
		put(at, data[at])
	}
	if got, err := hashOf(t, d, f, all); err != nil || got != want {
		t.Errorf("the sound file: %d, %v", got, err)
	}
	put(len(data)/2, ^data[len(data)/2])
	if _, err := hashOf(t, d, f, key); err != nil {
		t.Errorf("another column: %v", err)
	}
	for _, size := range []int{len(data) + 8, len(data) - 1, 2 * filesum.BlockBytes, 0} {
		if err := file.Truncate(int64(size)); err != nil {
			t.Fatal(err)
		}
		if _, err := hashOf(t, d, f, key); !errors.Is(err, errDamaged) {
			t.Errorf("%d bytes of %d: %v", size, len(data), err)
		}
	}
}

// BenchmarkCheckedReads is what the checks cost a scan.
func BenchmarkCheckedReads(b *testing.B) {
	d, dir := open(b, func(o *Options) { o.Threads = 1 })
	f, _ := checkedFile(b, d, dir, 2_000_000)
	for _, column := range []string{keyed[0].Name, keyed[1].Name} {
		for _, f := range []File{f, {Path: f.Path}} {
			b.Run(fmt.Sprintf("%s/checked=%t", column, f.Source != nil), func(b *testing.B) {
				for b.Loop() {
					if _, err := hashOf(b, d, f, column); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
