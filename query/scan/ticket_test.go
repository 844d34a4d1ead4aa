package scan

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

var (
	oldKey, newKey = []byte("old"), []byte("new")
	epoch          = time.Unix(1_700_000_000, 0)
)

func sealed(t testing.TB) []byte {
	expires := Expires(epoch, epoch.Add(24*time.Hour))
	handle, err := Seal([][]byte{oldKey}, &bepb.ScanTicket{Table: "t", ExpiresMs: expires.UnixMilli()}, &meta.User{Name: "ann"})
	if err != nil {
		t.Fatal(err)
	}
	return handle
}

func TestOpen(t *testing.T) {
	handle := sealed(t)
	for name, c := range map[string]struct {
		keys   [][]byte
		handle []byte
		age    time.Duration
		want   string
	}{
		"at its end":        {[][]byte{oldKey}, handle, maxLifetime - time.Millisecond, ""},
		"during a rotation": {[][]byte{newKey, oldKey}, handle, 0, ""},
		"expired":           {[][]byte{oldKey}, handle, maxLifetime, "has expired"},
		"another cluster's": {[][]byte{newKey}, handle, 0, "not issued by this cluster"},
		"cut":               {[][]byte{oldKey}, handle[:len(handle)-1], 0, "not issued by this cluster"},
		"empty":             {[][]byte{oldKey}, nil, 0, "not issued by this cluster"},
	} {
		got, err := Open(c.keys, c.handle, epoch.Add(c.age))
		if c.want == "" && (err != nil || got.Table != "t") || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func FuzzOpen(f *testing.F) {
	handle := sealed(f)
	for i := range handle {
		changed := slices.Clone(handle)
		changed[i] ^= 1
		f.Add(changed)
	}
	f.Fuzz(func(t *testing.T, other []byte) {
		if _, err := Open([][]byte{oldKey}, other, epoch); err == nil && !slices.Equal(other, handle) {
			t.Errorf("%q passes", other)
		}
	})
}
