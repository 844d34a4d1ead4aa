package storage

import "testing"

func TestMemTableFollowsCacheAndFloor(t *testing.T) {
	for _, c := range []struct {
		cache, floor int64
		roots        int
		want         uint64
	}{
		{32 << 20, 1 << 30, 1, 8 << 20},
		{128 << 20, 1 << 30, 1, 16 << 20},
		{8 << 30, 8 << 30, 1, 32 << 20},
		{256 << 20, 1 << 30, 2, 16 << 20},
		{8 << 30, 64 << 20, 1, 8 << 20},
		{8 << 30, -1, 1, 8 << 20},
	} {
		if got := (Options{CacheBytes: c.cache, MinFreeBytes: c.floor, Roots: make([]Root, c.roots)}).memTableBytes(); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
