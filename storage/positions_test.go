package storage_test

import (
	"context"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
)

// checkPositions compares the positions of a snapshot's dead rows in a stretch of each file
// with those in all of it, which the models check.
func checkPositions(ctx context.Context, fs vfs.FS, s *storage.Snapshot) error {
	for _, rs := range s.Rowsets {
		if rs.Kind != rowset.File || s.DeadCount(rs) == 0 {
			continue
		}
		f := s.File(rs)
		b, err := storagetest.ReadFile(fs, f)
		if err != nil {
			return err
		}
		first, end := b.Rows()/3, b.Rows()*3/4
		some, err := s.DeadIn(ctx, rs, first, end-first, func() (*block.Block, error) { return b.Slice(first, end), nil })
		if err != nil {
			return err
		}
		all, err := s.DeadPositions(ctx, rs)
		if err != nil {
			return err
		}
		if int64(all.Count()) != s.DeadCount(rs) || !slices.Equal(slices.Collect(some.All), slices.Collect(all.Cut(first, end-first).All)) {
			return fmt.Errorf("%s has wrong dead positions: %b, and from row %d on %b", f.Path, all, first, some)
		}
	}
	return nil
}
