package be

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/internal/fulltext"
	"dorisgo/storage"
)

// fileMerge is the merge of one compaction.
type fileMerge struct {
	fileCodec
	spec *storage.FileSpec
	// path is that of the output.
	path string
	// fields are those of its word filters.
	fields []fulltext.Field
	// files are the open inputs.
	files map[*parquet.Reader]io.Closer
}

// mergeGroups is how many row groups of the largest size a merge may hold.
const mergeGroups = 16

func (m *fileMerge) close() {
	for r := range m.files {
		m.release(r)
	}
}

// release closes an input, which gives the space of a temporary one back.
func (m *fileMerge) release(r *parquet.Reader) {
	_ = m.files[r].Close() // it was only read, or nobody needs what it has
	delete(m.files, r)
}

func (m *fileMerge) write(ctx context.Context, out io.Writer) (_ parquet.Info, err error) {
	m.files = map[*parquet.Reader]io.Closer{}
	inputs := make([]parquet.Input, len(m.spec.Files))
	for i, f := range m.spec.Files {
		if inputs[i], err = m.input(ctx, f); err != nil {
			return parquet.Info{}, err
		}
	}
	return m.merge(ctx, out, inputs)
}

// input opens a file. One from an older release, or with other key columns, is rewritten first.
func (m *fileMerge) input(ctx context.Context, f storage.MergedFile) (parquet.Input, error) {
	file, r, err := openParquet(ctx, f.File)
	if err == nil {
		if m.files[r] = file; r.SortedBy(m.spec.Columns) {
			return parquet.Input{Reader: r, Keep: f.Keep}, nil
		}
		m.release(r)
	} else if !errors.Is(err, parquet.ErrForeign) {
		return parquet.Input{}, err
	}
	return m.temporary(func(out io.Writer) (parquet.Info, error) {
		return m.db.WriteParquet(ctx, out, m.spec.Columns, f.Kept(ctx, m.fileCodec), m.spec.SortKey, m.fields...)
	})
}

// merge takes several passes if too many of the inputs' row groups overlap for the memory.
func (m *fileMerge) merge(ctx context.Context, out io.Writer, inputs []parquet.Input) (_ parquet.Info, err error) {
	w := parquet.NewWriter(out, m.spec.Columns, m.db.GroupBytes())
	w.FilterWords(m.fields)
	if len(inputs) > 2 && w.MergeMemory(inputs) > mergeGroups*m.db.GroupBytes() {
		halves := make([]parquet.Input, 2)
		for i, half := range [][]parquet.Input{inputs[:len(inputs)/2], inputs[len(inputs)/2:]} {
			if halves[i] = half[0]; len(half) == 1 {
				continue
			}
			if halves[i], err = m.temporary(func(out io.Writer) (parquet.Info, error) { return m.merge(ctx, out, half) }); err != nil {
				return parquet.Info{}, err
			}
		}
		inputs = halves
	}
	if err := w.Merge(ctx, inputs); err != nil {
		return parquet.Info{}, err
	}
	for _, in := range inputs {
		m.release(in.Reader)
	}
	return w.Close()
}

// temporary returns what write writes, in a file beside the output that has no name. If a crash
// leaves the name, the storage removes it as it would the output.
func (m *fileMerge) temporary(write func(io.Writer) (parquet.Info, error)) (parquet.Input, error) {
	file, err := os.CreateTemp(filepath.Dir(m.path), "*"+filepath.Ext(m.path))
	if err != nil {
		return parquet.Input{}, err
	}
	var r *parquet.Reader
	var sums filesum.Sums
	if err = os.Remove(file.Name()); err == nil {
		_, err = write(io.MultiWriter(file, &sums))
	}
	if err == nil {
		source := &filesum.Source{Damaged: func(how string) error { return fmt.Errorf("temporary file %s is %s", file.Name(), how) }}
		r, err = parquet.Open(filesum.Check(file, source, sums), sums.Size, m.spec.Columns)
	}
	if err != nil {
		return parquet.Input{}, errors.Join(err, file.Close())
	}
	m.files[r] = file
	return parquet.Input{Reader: r}, nil
}
