package pk_test

import (
	"slices"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/storagetest"
)

func trim(t *testing.T, x pk.Index, version int64) {
	b := x.DB.NewBatch()
	defer b.Close()
	must(t, x.Trim(b, version))
	must(t, x.Apply(b))
}

// checkView reads all keys at a version, which may be gone only if it is below oldest.
func checkView(t *testing.T, x pk.Index, u storagetest.Upserts, oldest int64, values map[pk.Row]int64) {
	t.Helper()
	v, err := x.View(x.DB, u.Number)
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
