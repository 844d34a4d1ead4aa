package extsort

import (
	"bytes"
	"container/heap"
	"encoding/binary"
	"fmt"
	"slices"

	"dorisgo/block"
)

// mergeRuns starts reading the runs of the file as one.
func (s *Sorter) mergeRuns() (Source, error) {
	m, start := &merge{Sorter: s, out: block.New(s.types)}, int64(0)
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
	*Sorter
	runs cursors
	out  *block.Block
	buf  []byte
}

func (m *merge) next() (*block.Block, error) {
	m.out.Reset()
	for size := 0; len(m.runs) > 0 && size < m.opts.PieceBytes && m.out.Rows() < pieceRows; {
		c := m.runs[0]
		if c.page == nil {
			if err := m.load(c); err != nil {
				return nil, err
			}
		}
		size += m.take(c)
		if err := m.advance(c); err != nil {
			return nil, err
		}
	}
	if m.out.Rows() == 0 {
		return nil, nil
	}
	return m.out, nil
}

// advance puts the cursor on top of the heap into its place, after rows were taken from it.
func (m *merge) advance(c *cursor) error {
	if c.row < c.page.Rows() {
		c.key = c.page.AppendKey(c.key[:0], m.keys, c.row)
		heap.Fix(&m.runs, 0)
		return nil
	}
	c.page, c.width, c.at = nil, nil, c.at+c.size
	if c.at == c.end {
		heap.Pop(&m.runs)
		return nil
	}
	if err := m.peek(c); err != nil {
		return err
	}
	heap.Fix(&m.runs, 0)
	return nil
}

// take moves the next row to the output and returns its size. Where keys grow with time, runs
// hardly overlap, and it moves a whole page.
func (m *merge) take(c *cursor) int {
	if c.row == 0 {
		c.key = c.page.AppendKey(c.key[:0], m.keys, c.page.Rows()-1)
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
	c.width = RowWidths(c.page)
	_, err := block.DecodeAppend(c.page, m.buf)
	return err
}

func (m *merge) read(p []byte, at int64) error {
	if _, err := m.file.ReadAt(p, at); err != nil {
		return fmt.Errorf("cannot read rows back from %s: %w", m.opts.Dir, err)
	}
	return nil
}
