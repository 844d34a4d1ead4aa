package storage

import (
	"context"
	"slices"

	"dorisgo/internal/filesum"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// checkFiles comes before all other work of a job. It reads each file through once, since an
// outside reader that meets damage cannot turn to another replica.
func (j *plainJob) checkFiles(ctx context.Context) error {
	// Only damage makes the cache give up a file that it still has.
	if slices.ContainsFunc(j.derived, func(f *derivedFile) bool { return f.pruned.Load() }) {
		j.pieces, j.folds = nil, nil
	}
	// The new files of a tablet that is being read must not wait for the first pass over a large table.
	work := plainWork{"its files are being compared with their checksums", j.used.IsZero()}
	for _, rs := range j.rowsets {
		if rs.Kind != rowset.File || j.comparedSums(rs).Blocks != nil {
			continue
		}
		if err := j.spend(ctx, rs.FileBytes, work); err != nil {
			return err
		}
		sums, err := j.state.checkFile(ctx, rs)
		if err != nil {
			return err
		}
		j.state.mu.Lock()
		rs.BlockSums = sums.Blocks
		j.state.mu.Unlock()
	}
	return nil
}

// comparedSums are those that checkFiles found. A handle keeps them, since it outlasts its rowset.
func (j *plainJob) comparedSums(rs *tablet.Rowset) filesum.Sums {
	j.state.mu.Lock()
	defer j.state.mu.Unlock()
	return filesum.Sums{Size: rs.FileBytes, Blocks: rs.BlockSums}
}

// source is for the readers of a derived file. If it is damaged, the next job makes another one.
func (f *derivedFile) source() *filesum.Source {
	return &filesum.Source{
		Open: f.root.open,
		Sums: func(context.Context) (filesum.Sums, error) { return f.sums, nil },
		Damaged: func(how string) error {
			f.pruned.Store(true)
			return corrupt("derived file %s is %s", f.path, how)
		},
	}
}
