package duck

import (
	"bufio"
	"bytes"
	"container/heap"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// sorter takes any number of rows and returns them in the order of their keys, in memory of a
// fixed size. DuckDB's sort cannot do that: it hands on 2,048 rows at a time, however wide.
//
// What exceeds runBytes goes to a file, as sorted runs that are merged at the end. A run is a
// series of pages: two lengths, the key of the first row, and the rows in the block codec.
type sorter struct {
	types []value.Type
	// keys are indexes of columns. Rows with equal keys, or without any, keep their order.
	keys []int
	// dir takes the file; if it is empty, all rows stay in memory.
	dir                  string
	runBytes, pieceBytes int

	rows      int64
	held      []*block.Block
	heldBytes int
	// joined is where held blocks are sorted; its memory serves all runs.
	joined *block.Block
	file   *os.File
	// ends are the offsets in file at which the runs end.
	ends []int64
}

const (
	// pageBytes is how much of each run is in memory during the merge. A wider row is a
	// page of its own, of which only the key is read until its turn comes.
	pageBytes = 64 << 10
	// sortRowBytes is what sorting needs for each row.
	sortRowBytes = 20
)

// source returns the next rows, which are valid until the next call, and nil at the end.
type source func() (*block.Block, error)

// sort reads blocks to their end, and keeps them. It takes no slot, so blocks may come from a
// query of the same DB. The caller closes the sorter.
func (d *DB) sort(ctx context.Context, cols []value.Column, blocks iter.Seq2[*block.Block, error], keys []int) (_ *sorter, err error) {
	ctx, cancel := d.bound(ctx)
	defer cancel()
	s := &sorter{types: value.Types(cols), keys: keys, dir: d.opts.TempDir, runBytes: d.opts.runBytes(), pieceBytes: d.opts.pieceBytes()}
	if len(keys) == 0 {
		s.runBytes = s.pieceBytes
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	for b, err := range blocks {
		if err == nil {
			err = ended(ctx)
		}
		if err == nil {
			err = checkBlock("rows", b, cols)
		}
		if err == nil {
			err = s.add(b)
		}
		if err != nil {
			return nil, err
		}
	}
	if s.file != nil {
		err = s.spill()
	}
	s.joined = nil
	return s, err
}

func (s *sorter) close() {
	if s.file != nil {
		_ = s.file.Close() // nobody needs what it had
	}
}

func (s *sorter) add(b *block.Block) error {
	if s.heldBytes >= s.runBytes && s.dir != "" {
		if err := s.spill(); err != nil {
			return err
		}
	}
	if b.Rows() > 0 {
		s.held, s.heldBytes, s.rows = append(s.held, b), s.heldBytes+b.Bytes()+sortRowBytes*b.Rows(), s.rows+int64(b.Rows())
	}
	return nil
}

// join makes one block of those that are held.
func (s *sorter) join() *block.Block {
	if len(s.held) == 1 {
		return s.held[0]
	}
	if s.joined == nil {
		s.joined = block.New(s.types)
	}
	s.joined.Reset()
	for i, b := range s.held {
		s.joined.AppendBlock(b)
		s.held[i] = nil
	}
	s.held = append(s.held[:0], s.joined)
	return s.joined
}

// pieces yields the held rows in order, at most so many bytes or one row at a time.
func (s *sorter) pieces(most int) source {
	b := s.join()
	order, width := b.SortPermutation(s.keys), widthOf(b)
	return func() (*block.Block, error) {
		n := fitting(len(order), most, func(i int) int { return width(int(order[i])) })
		if n == 0 {
			return nil, nil
		}
		piece := b.Gather(order[:n])
		order = order[n:]
		return piece, nil
	}
}

// spill writes the held rows as a run.
func (s *sorter) spill() (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("cannot keep rows in %s (spill_storage_root_path): %w", s.dir, err)
		}
	}()
	if s.file == nil {
		// The name is gone at once, or else with RemoveLeftovers.
		if s.file, err = os.CreateTemp(s.dir, tempDirPrefix+"*"); err != nil {
			return err
		}
		if err := os.Remove(s.file.Name()); err != nil {
			return err
		}
	}
	w, next := bufio.NewWriterSize(s.file, 4*pageBytes), s.pieces(pageBytes)
	var page []byte
	for b, _ := next(); b != nil; b, _ = next() {
		page = s.appendKey(append(page[:0], make([]byte, 8)...), b, 0)
		data := len(page)
		page = block.AppendEncoded(page, b)
		binary.LittleEndian.PutUint32(page, uint32(data-8))
		binary.LittleEndian.PutUint32(page[4:], uint32(len(page)-data))
		if _, err := w.Write(page); err != nil {
			return err
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	end, err := s.file.Seek(0, io.SeekCurrent)
	if len(s.keys) == 0 {
		s.ends = nil // one run continues
	}
	s.ends, s.held, s.heldBytes = append(s.ends, end), nil, 0
	return err
}

func (s *sorter) appendKey(dst []byte, b *block.Block, row int) []byte {
	for _, k := range s.keys {
		dst = b.Col(k).AppendKey(dst, row)
	}
	return dst
}

// sorted starts reading all rows in order.
func (s *sorter) sorted() (source, error) {
	if s.file == nil && len(s.keys) > 0 {
		return s.pieces(s.pieceBytes), nil
	}
	if s.file == nil {
		held := s.held
		return func() (b *block.Block, _ error) {
			if len(held) > 0 {
				b, held = held[0], held[1:]
			}
			return b, nil
		}, nil
	}
	m, start := &merge{sorter: s, out: block.New(s.types)}, int64(0)
	for _, end := range s.ends {
		if start < end {
			c := &cursor{at: start, end: end}
			if err := m.peek(c); err != nil {
				return nil, err
			}
			heap.Push(&m.runs, c)
		}
		start = end
	}
	return m.next, nil
}

// cursor is the place of a merge in one run.
type cursor struct {
	// at is the offset of the current page's rows, which take size bytes.
	at, size, end int64
	// page is nil until its first row is taken. key is that of its next row.
	page  *block.Block
	width func(int) int
	row   int
	key   []byte
}

// cursors is a heap with the run of the next row on top: of equal keys, the earliest.
type cursors []*cursor

func (h cursors) Len() int      { return len(h) }
func (h cursors) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *cursors) Push(c any)   { *h = append(*h, c.(*cursor)) }

func (h cursors) Less(i, j int) bool {
	order := bytes.Compare(h[i].key, h[j].key)
	return order < 0 || order == 0 && h[i].end < h[j].end
}

func (h *cursors) Pop() any {
	c := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return c
}

type merge struct {
	*sorter
	runs cursors
	out  *block.Block
	buf  []byte
}

func (m *merge) next() (*block.Block, error) {
	m.out.Reset()
	for size := 0; len(m.runs) > 0 && size < m.pieceBytes && m.out.Rows() < vectorSize; {
		c := m.runs[0]
		if c.page == nil {
			if err := m.load(c); err != nil {
				return nil, err
			}
		}
		size += m.take(c)
		if c.row < c.page.Rows() {
			c.key = m.appendKey(c.key[:0], c.page, c.row)
		} else if c.page, c.width, c.at = nil, nil, c.at+c.size; c.at == c.end {
			heap.Pop(&m.runs)
			continue
		} else if err := m.peek(c); err != nil {
			return nil, err
		}
		heap.Fix(&m.runs, 0)
	}
	if m.out.Rows() == 0 {
		return nil, nil
	}
	return m.out, nil
}

// take moves the next row to the output and returns its size. Where keys grow with time, runs
// hardly overlap, and it moves a whole page.
func (m *merge) take(c *cursor) int {
	if c.row == 0 {
		c.key = m.appendKey(c.key[:0], c.page, c.page.Rows()-1)
		if n := len(m.runs); (n < 2 || m.runs.Less(0, 1)) && (n < 3 || m.runs.Less(0, 2)) {
			m.out.AppendBlock(c.page)
			c.row = c.page.Rows()
			return c.page.Bytes()
		}
	}
	m.out.AppendRow(c.page, c.row)
	c.row++
	return c.width(c.row - 1)
}

// peek reads a page up to its rows.
func (m *merge) peek(c *cursor) error {
	var head [8]byte
	if err := m.read(head[:], c.at); err != nil {
		return err
	}
	n := int(binary.LittleEndian.Uint32(head[:]))
	c.key = slices.Grow(c.key[:0], n)[:n]
	c.at, c.size, c.row = c.at+int64(len(head)+n), int64(binary.LittleEndian.Uint32(head[4:])), 0
	return m.read(c.key, c.at-int64(n))
}

func (m *merge) load(c *cursor) error {
	m.buf = slices.Grow(m.buf[:0], int(c.size))[:c.size]
	if err := m.read(m.buf, c.at); err != nil {
		return err
	}
	c.page = block.New(m.types)
	c.width = widthOf(c.page)
	_, err := block.DecodeAppend(c.page, m.buf)
	return err
}

func (m *merge) read(p []byte, at int64) error {
	if _, err := m.file.ReadAt(p, at); err != nil {
		return fmt.Errorf("cannot read rows back from %s: %w", m.dir, err)
	}
	return nil
}
