package export

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowset"
)

// checkFiles comes before all other work of a job. It reads each file through once, since an
// outside reader that meets damage cannot turn to another replica.
func (j *job) checkFiles(ctx context.Context) error {
	// Only damage makes the cache give up a file that it still has.
	if slices.ContainsFunc(j.derived, func(f *derivedFile) bool { return f.pruned.Load() }) {
		j.pieces, j.folds = nil, nil
	}
	// The new files of a tablet that is being read must not wait for the first pass over a large table.
	kind := work{"its files are being compared with their checksums", j.used.IsZero()}
	for _, rs := range j.Rowsets {
		if rs.Kind != rowset.File || j.VerifiedSums(rs).Blocks != nil {
			continue
		}
		if err := j.spend(ctx, rs.FileBytes, kind); err != nil {
			return err
		}
		if err := j.Verify(ctx, rs); err != nil {
			return err
		}
	}
	return nil
}

// source is for the readers of a derived file. If it is damaged, the next job makes another one.
func (f *derivedFile) source() *filesum.Source {
	return &filesum.Source{
		Open: func(path string) (filesum.File, error) { return f.dir.root.FS.Open(path) },
		Sums: func(context.Context) (filesum.Sums, error) { return f.sums, nil },
		Damaged: func(how string) error {
			f.pruned.Store(true)
			return corrupt("derived file %s is %s", f.path, how)
		},
	}
}

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, format, args...)
}
