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

// checkPositions compares the positions of a snapshot's dead rows, for a stretch of each file and
// for all of it, with the lists that the models check.
func checkPositions(ctx context.Context, fs vfs.FS, s *storage.Snapshot) error {
	files := s.Files()
	for _, rs := range s.Rowsets {
		if rs.Kind != rowset.File {
			continue
		}
		f := files[0]
		files = files[1:]
		if s.DeadCount(rs) == 0 {
			continue
		}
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
		live := b.Where(func(i int) bool { return !all.Has(i) })
		if !slices.Equal(live.Col(0).Data(), liveRows(f, b).Col(0).Data()) || int64(all.Count()) != s.DeadCount(rs) ||
			!slices.Equal(slices.Collect(some.All), slices.Collect(all.Cut(first, end-first).All)) {
			return fmt.Errorf("%s has wrong dead positions: %b, and from row %d on %b", f.Path, all, first, some)
		}
	}
	return nil
}
