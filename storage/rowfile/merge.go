package rowfile

import (
	"context"
	"errors"
	"fmt"
	"io"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
)

// Input is a file to be merged.
type Input struct {
	File
	// Keep is nil if all rows stay as they are.
	Keep Filter
}

// Filter makes rows of the output from rows with File.Columns, which begin at a position in
// the file. It changes no value of a column that both have.
type Filter = func(b *block.Block, position int) (*block.Block, error)

// Filtered passes all rows of a file through keep, unless that is nil.
func Filtered(blocks Blocks, keep Filter) Blocks {
	return func(yield func(*block.Block, error) bool) {
		position := 0
		for b, err := range blocks {
			if err == nil && keep != nil {
				position += b.Rows()
				b, err = keep(b, position-b.Rows())
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// merger merges the inputs of one Spec.
type merger struct {
	Codec
	spec *Spec
	// path is that of the output.
	path string
	// open are the files that are being read.
	open map[*parquet.Reader]io.Closer
}

// mergeGroups is how many row groups of the largest size a merge may hold.
const mergeGroups = 16

func (m *merger) write(ctx context.Context, out io.Writer) (_ parquet.Info, err error) {
	m.open = map[*parquet.Reader]io.Closer{}
	defer func() {
		for r := range m.open {
			m.release(r)
		}
	}()
	inputs := make([]parquet.Input, len(m.spec.Inputs))
	for i, in := range m.spec.Inputs {
		if inputs[i], err = m.input(ctx, in); err != nil {
			return parquet.Info{}, err
		}
	}
	if !m.regroups() {
		return m.merge(ctx, out, inputs)
	}
	w := m.newWriter(out, m.spec)
	if err := w.Regroup(ctx, inputs, m.spec.Series); err != nil {
		return parquet.Info{}, err
	}
	return w.Close()
}

func (m *merger) regroups() bool { return m.spec.Series.Fits(m.spec.Columns) }

// release closes a file, which gives the space of a temporary one back.
func (m *merger) release(r *parquet.Reader) {
	_ = m.open[r].Close() // it was only read, or nobody needs what it has
	delete(m.open, r)
}

// input opens a file. One in another order than the merge needs is rewritten first.
func (m *merger) input(ctx context.Context, in Input) (parquet.Input, error) {
	file, r, err := Open(ctx, in.File)
	if err != nil {
		return parquet.Input{}, err
	}
	m.open[r] = file
	if r.SortedBy(m.spec.Columns) || m.regroups() {
		return parquet.Input{Reader: r, Keep: in.Keep}, nil
	}
	m.release(r)
	return m.temporary(func(out io.Writer) (parquet.Info, error) {
		return m.writeRows(ctx, out, m.spec, Filtered(m.Read(ctx, in.File, in.Columns), in.Keep))
	})
}

// merge takes several passes if too many of the inputs' row groups overlap for the memory.
func (m *merger) merge(ctx context.Context, out io.Writer, inputs []parquet.Input) (parquet.Info, error) {
	w := m.newWriter(out, m.spec)
	if len(inputs) > 2 && w.MergeMemory(inputs) > mergeGroups*m.GroupBytes {
		first, err := m.asOne(ctx, inputs[:len(inputs)/2])
		if err != nil {
			return parquet.Info{}, err
		}
		second, err := m.asOne(ctx, inputs[len(inputs)/2:])
		if err != nil {
			return parquet.Info{}, err
		}
		inputs = []parquet.Input{first, second}
	}
	if err := w.Merge(ctx, inputs); err != nil {
		return parquet.Info{}, err
	}
	for _, in := range inputs {
		m.release(in.Reader)
	}
	return w.Close()
}

func (m *merger) asOne(ctx context.Context, inputs []parquet.Input) (parquet.Input, error) {
	if len(inputs) == 1 {
		return inputs[0], nil
	}
	return m.temporary(func(out io.Writer) (parquet.Info, error) { return m.merge(ctx, out, inputs) })
}

// temporary returns what write writes, in a file beside the output that has no name. If a crash
// leaves the name, the storage removes it as it would the output.
func (m *merger) temporary(write func(io.Writer) (parquet.Info, error)) (parquet.Input, error) {
	path := m.path + ".pass"
	file, err := extsort.CreateUnnamed(m.FS, path)
	if err != nil {
		return parquet.Input{}, err
	}
	// A vfs.File may change what it is given to write, so the sums come first.
	var sums filesum.Sums
	if _, err := write(io.MultiWriter(&sums, file)); err != nil {
		return parquet.Input{}, errors.Join(err, file.Close())
	}
	source := &filesum.Source{Damaged: func(how string) error { return fmt.Errorf("temporary file %s is %s", path, how) }}
	r, err := parquet.Open(filesum.Check(file, source, sums), sums.Size, m.spec.Columns)
	if err != nil {
		return parquet.Input{}, errors.Join(err, file.Close())
	}
	m.open[r] = file
	return parquet.Input{Reader: r}, nil
}
