package pk_test

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

func trim(t *testing.T, x pk.Index, version int64) {
	b := x.DB.NewBatch()
	defer b.Close()
	must(t, x.Trim(b, version))
	must(t, x.Apply(b))
	if x.Runs != nil {
		x.Runs.Trimmed(version)
	}
}

// checkView reads all keys at a version, which may be gone only if it is below oldest.
func checkView(t *testing.T, x pk.Index, u storagetest.Upserts, oldest int64, values map[pk.Row]int64) {
	t.Helper()
	v, err := x.ViewNow(u.Number)
	must(t, err)
	defer v.Close()
	gone := func(err error) bool { return u.Number < oldest && doriserr.Is(err, doriserr.VersionGone) }
	var got, want []int64
	for k := range int64(storagetest.Keys) {
		hit, live, err := v.Find(storagetest.Key(k))
		value, ok := u.ByKey[k]
		if !gone(err) && (err != nil || live != ok || live && values[hit.Row] != value) {
			t.Fatalf("key %d at version %d: got %d, %t, %v, want %d", k, u.Number, values[hit.Row], live, err, value)
		}
		if ok {
			want = append(want, value)
		}
	}
	err = v.Walk(pk.Range{}, func() bool { return true }, func(hit pk.Hit) error {
		got = append(got, values[hit.Row])
		return nil
	})
	if !gone(err) && (err != nil || !slices.Equal(got, want)) {
		t.Fatalf("version %d: got %v, %v, want %v", u.Number, got, err, want)
	}
}

// TestLargeRows: one block is cut into batches by the size of its rows and of those they replace.
func TestLargeRows(t *testing.T) {
	x, largest := newIndex(t), 0
	x.Apply = func(b *pebble.Batch) error {
		largest = max(largest, b.Len())
		return b.Commit(pebble.NoSync)
	}
	cols := storagetest.UniqueColumns(false)
	cols[0].Type, cols[0].RowStore = value.Type{Kind: value.String}, true
	for i, size := range []int{1 << 20, 1} {
		b, version := block.New(value.Types(cols)), int64(2+i)
		for k := range int64(6) {
			b.Col(0).AppendBytes(make([]byte, size))
			b.Col(1).AppendInt64(k)
			b.Col(2).AppendNull()
			b.Col(3).AppendNull()
			b.EndRow()
		}
		p, err := x.Publish(pk.Version{Number: version})
		must(t, err)
		must(t, p.Add(cols, b, 0))
		p.EndPart()
		finish(t, x, p)
	}
	if largest > 5<<20 {
		t.Errorf("a batch of %d bytes", largest)
	}
	u, values := storagetest.Upserts{Version: pk.Version{Number: 2}, ByKey: map[int64]int64{}}, map[pk.Row]int64{}
	for k := range int64(6) {
		u.ByKey[k], values[pk.At(2, 0, int(k))] = k+1, k+1
	}
	checkView(t, x, u, 0, values)
}
