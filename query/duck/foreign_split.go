package duck

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
)

// readable is a file in which the engine can read some columns: f, or else a copy, which the caller removes.
func (f *ForeignFile) readable(ctx context.Context, columns []int) (*ForeignFile, error) {
	leaves, fixed := f.leaves(columns)
	if !fixed {
		return f, nil
	}
	split := false
	err := f.eachChunk(func(c columnChunk) { split = split || c.fixedSplit && slices.Contains(leaves, c.leaf) })
	if err != nil || !split {
		return f, err
	}
	from, err := os.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer from.Close()
	to, err := os.CreateTemp(cmp.Or(f.Scratch, filepath.Dir(f.path)), filepath.Base(f.path)+".*")
	if err != nil {
		return nil, err
	}
	plain := *f
	plain.path, plain.copied = to.Name(), true
	if err := errors.Join(parquet.Unsplit(ctx, to, from, leaves), to.Close()); err != nil {
		plain.removeCopy()
		return nil, doriserr.Wrap(doriserr.KindOf(err), err, "cannot read %s as Parquet", f.what)
	}
	return &plain, nil
}

// leaves are the numbers of the values that some columns consist of. fixed says that one is a FIXED_LEN_BYTE_ARRAY.
func (f *ForeignFile) leaves(columns []int) (leaves []int, fixed bool) {
	n := 0
	for i, c := range f.cols {
		for _, e := range c.elements {
			if e.children > 0 {
				continue
			}
			if slices.Contains(columns, i) {
				leaves, fixed = append(leaves, n), fixed || e.physical == "FIXED_LEN_BYTE_ARRAY"
			}
			n++
		}
	}
	return leaves, fixed
}

func (f *ForeignFile) removeCopy() {
	if f.copied {
		_ = os.Remove(f.path) // or else it goes with the temporary files beside it
	}
}
