// Package extsort sorts any number of rows in memory of a fixed size. DuckDB's sort cannot do
// that: it hands on 2,048 rows at a time, however wide they are.
//
// What does not fit goes to a file, as sorted runs that are merged at the end. A run is a series
// of pages: two lengths, the key of the first row, and the rows in the block codec.
package extsort

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/value"
)

// Options bound a sort.
type Options struct {
	// Dir takes the file. If it is empty, all rows stay in memory. FS is the real disk if it is nil.
	FS  vfs.FS
	Dir string
	// RunBytes is how much is sorted in memory, and PieceBytes how much is returned at a time.
	RunBytes, PieceBytes int
}

// FilePrefix begins the name of a sort's file. The name is removed at once, so only a crash leaves one.
const FilePrefix = "dorisgo-engine-"

const (
	// pageBytes is how much of each run is in memory during the merge. A wider row is a
	// page of its own, of which only the key is read until its turn comes.
	pageBytes = 64 << 10
	pieceRows = 2048
	// sortRowBytes is what sorting needs for each row.
	sortRowBytes = 20
)

// Sorter holds sorted rows until it is closed.
type Sorter struct {
	opts  Options
	types []value.Type
	keys  []int

	held      []*block.Block
	heldBytes int
	// joined is where held blocks are sorted; its memory serves all runs.
	joined *block.Block
	file   vfs.File
	// ends are the offsets in file at which the runs end.
	ends []int64
}

// Source returns the next rows, which are valid until the next call, and nil at the end.
type Source func() (*block.Block, error)

// Sort reads blocks to their end, and keeps them: they must not change afterwards. keys are indexes
// of columns. NULL comes first, and rows with equal keys, or without any, keep their order.
func Sort(ctx context.Context, o Options, types []value.Type, blocks iter.Seq2[*block.Block, error], keys []int) (_ *Sorter, err error) {
	if len(keys) == 0 {
		o.RunBytes = o.PieceBytes
	}
	s := &Sorter{opts: o, types: types, keys: keys}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	for b, err := range blocks {
		if err := cmp.Or(err, context.Cause(ctx)); err != nil {
			return nil, err
		}
		if err := s.add(b); err != nil {
			return nil, err
		}
	}
	if s.file != nil {
		err = s.spill()
		s.joined = nil
	}
	return s, err
}

// Close gives up the file.
func (s *Sorter) Close() {
	if s.file != nil {
		_ = s.file.Close() // nobody needs what it had
	}
}

// InMemory returns all rows and their order, which spares a copy. It returns nil if they did not fit.
func (s *Sorter) InMemory() (rows *block.Block, order []int32) {
	if s.file != nil {
		return nil, nil
	}
	rows = s.join()
	return rows, rows.SortPermutation(s.keys)
}

// Rows starts reading all rows in order.
func (s *Sorter) Rows() (Source, error) {
	if s.file != nil {
		return s.mergeRuns()
	}
	return s.pieces(s.opts.PieceBytes), nil
}

func (s *Sorter) add(b *block.Block) error {
	if s.heldBytes >= s.opts.RunBytes && s.opts.Dir != "" {
		if err := s.spill(); err != nil {
			return err
		}
	}
	if b.Rows() > 0 {
		s.held = append(s.held, b)
		s.heldBytes += b.Bytes() + sortRowBytes*b.Rows()
	}
	return nil
}

// join makes one block of those that are held.
func (s *Sorter) join() *block.Block {
	if len(s.held) == 1 {
		return s.held[0]
	}
	if s.joined == nil {
		s.joined = withRoomFor(s.types, s.held)
	}
	s.joined.Reset()
	for i, b := range s.held {
		s.joined.AppendBlock(b)
		s.held[i] = nil
	}
	s.held = append(s.held[:0], s.joined)
	return s.joined
}

// withRoomFor returns a block with the memory for parts. Growing step by step would cost more than the sort.
func withRoomFor(types []value.Type, parts []*block.Block) *block.Block {
	b := block.New(types)
	for i, t := range types {
		var rows, bytes int
		for _, p := range parts {
			rows += p.Rows()
			if t.IsVar() {
				bytes += len(p.Col(i).Data())
			}
		}
		b.Col(i).Allot(rows, bytes, nil)
	}
	return b
}

// pieces yields the held rows in order, at most so many bytes or one row at a time.
func (s *Sorter) pieces(most int) Source {
	b := s.join()
	order, width := b.SortPermutation(s.keys), RowWidths(b)
	return func() (*block.Block, error) {
		n := Fitting(min(len(order), pieceRows), most, func(i int) int { return width(int(order[i])) })
		if n == 0 {
			return nil, nil
		}
		piece := b.Gather(order[:n])
		order = order[n:]
		return piece, nil
	}
}

// spill writes the held rows as a run.
func (s *Sorter) spill() (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot keep rows in %s (spill_storage_root_path): %w", s.opts.Dir, err)
		}
	}()
	var end int64
	if s.file != nil {
		end = s.ends[len(s.ends)-1]
	} else {
		fs := cmp.Or(s.opts.FS, vfs.Default)
		if s.file, err = CreateUnnamed(fs, fs.PathJoin(s.opts.Dir, FilePrefix+rand.Text())); err != nil {
			return err
		}
	}
	w, next := bufio.NewWriterSize(s.file, 4*pageBytes), s.pieces(pageBytes)
	var page []byte
	for b, _ := next(); b != nil; b, _ = next() {
		page = b.AppendKey(append(page[:0], make([]byte, 8)...), s.keys, 0)
		data := len(page)
		page = block.AppendEncoded(page, b)
		binary.LittleEndian.PutUint32(page, uint32(data-8))
		binary.LittleEndian.PutUint32(page[4:], uint32(len(page)-data))
		if _, err := w.Write(page); err != nil {
			return err
		}
		end += int64(len(page))
	}
	if len(s.keys) == 0 {
		s.ends = nil // one run continues
	}
	s.ends, s.held, s.heldBytes = append(s.ends, end), nil, 0
	return w.Flush()
}

// CreateUnnamed creates a file for writing and reading, whose space is free again when it is closed.
func CreateUnnamed(fs vfs.FS, path string) (vfs.File, error) {
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	if err := fs.Remove(path); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
