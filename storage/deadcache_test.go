package storage_test

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage/rowio"
)

// TestDeadCacheSparesReads follows a merged file through later writes.
func TestDeadCacheSparesReads(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 0, 12)
	r.o.InlineLimitBytes = 1 << 20
	r.start()
	defer r.stop()
	r.load(2, 6)
	flush(t, r.Engine, uniqueTablet)
	r.load(7, 12)
	// searches reports whether a query at a version has to read the file's addresses.
	searches := func(c *rowio.DeadCache, version int64) bool {
		v, err := r.View(t.Context(), part, uniqueTablet, version)
		noError(t, err)
		defer v.Close()
		s, err := c.Live(&v.Reader)
		noError(t, err)
		_, searched := s.DeadIn(t.Context(), s.Rowsets[0], 0, 1, func() (*block.Block, error) { return nil, errors.ErrUnsupported })
		_, err = s.DeadPositions(t.Context(), s.Rowsets[0])
		noError(t, err)
		return searched != nil
	}
	ample, tiny := &rowio.DeadCache{Limit: 1 << 20}, &rowio.DeadCache{Limit: 100}
	for _, step := range []struct {
		name    string
		version int64
		ages    int
		want    bool
	}{
		{"the first query", 7, 0, true},
		{"the same version", 7, 1, false},
		{"new dead rows", 9, 0, true},
		{"a late query", 7, 0, false},
		{"the index is made", 11, 0, false},
		{"the index is kept", 12, 0, false},
		{"after a long rest", 12, 100, true},
	} {
		for range step.ages {
			ample.Age()
		}
		if got := [2]bool{searches(ample, step.version), searches(tiny, step.version)}; got != [2]bool{step.want, true} {
			t.Errorf("%s: searches with and without memory: %v", step.name, got)
		}
	}
}
