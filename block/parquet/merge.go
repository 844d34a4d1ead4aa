package parquet

import (
	"bytes"
	"context"

	"dorisgo/block"
	"dorisgo/value"
)

// Merge appends the rows of files. Each row group that it writes is sorted, with equal keys in the
// order of the inputs. Large groups that hardly overlap others are copied as they are, so the
// groups of the output may overlap too. It reads a group when its first key is due.
func (w *Writer) Merge(ctx context.Context, inputs []Input) error {
	w.inheritPaths(inputs)
	parts, _ := w.plan(inputs)
	m := w.newMerge()
	for i := 0; i < len(parts) && w.err == nil; i++ {
		w.fail(context.Cause(ctx))
		p := parts[i]
		m.takeUntil(&cursor{key: []byte(p.Low), head: head([]byte(p.Low)), number: p.number})
		if !p.copied {
			m.open(p)
			continue
		}
		if len(m.heap) == 0 {
			// A group that spans those that are copied would overlap them all.
			m.flush()
			w.endGroup()
		}
		m.copy(p)
	}
	m.takeUntil(nil)
	m.flush()
	return w.err
}

type merge struct {
	w *Writer
	// heap has the row groups that are being read, the one with the next row on top.
	heap []*cursor
	// picks are the next rows of the output, in blocks. done are the cursors that only they keep.
	picks  []block.Pick
	blocks []*block.Block
	done   []*cursor
	out    *block.Block
	// pickedBytes estimates the size of picks.
	pickedBytes int
	// spare are blocks to read row groups into.
	spare map[*Input][]*block.Block
}

// cursor is the place of a merge in a row group.
type cursor struct {
	// key is that of row, the next one.
	key    []byte
	head   uint64
	number int
	row    int

	in *Input
	// read is the group as it is stored, rows what the output takes of it.
	read, rows *block.Block
	// slot is the place of rows in merge.blocks, and width their mean size.
	slot, width int
}

func (c *cursor) before(other *cursor) bool {
	if c.head != other.head {
		return c.head < other.head
	}
	order := bytes.Compare(c.key, other.key)
	return order < 0 || order == 0 && c.number < other.number
}

// read returns nil after an error.
func (m *merge) read(p *part) *cursor {
	c := &cursor{in: p.in, number: p.number}
	if spare := m.spare[p.in]; len(spare) > 0 {
		c.read, m.spare[p.in] = spare[len(spare)-1], spare[:len(spare)-1]
	} else {
		clear(m.spare) // those of files that are through must not add up
		c.read = block.New(value.Types(p.in.cols))
	}
	err := p.in.ReadGroup(c.read, p.group, p.in.cols)
	if c.rows = c.read; err == nil && p.in.Keep != nil {
		c.rows, err = p.in.Keep(c.read, p.position)
	}
	if m.w.fail(err); m.w.err != nil || m.w.check(c.rows) != nil {
		return nil
	}
	return c
}

func (m *merge) release(c *cursor) { m.spare[c.in] = append(m.spare[c.in], c.read) }

func (m *merge) open(p *part) {
	if len(m.done) > 0 {
		m.flush() // for their memory
	}
	c := m.read(p)
	if c == nil || c.rows.Rows() == 0 {
		return
	}
	for c.slot < len(m.blocks) && m.blocks[c.slot] != nil {
		c.slot++
	}
	if c.slot == len(m.blocks) {
		m.blocks = append(m.blocks, nil)
	}
	m.blocks[c.slot], c.width = c.rows, c.rows.Bytes()/c.rows.Rows()
	c.key = c.rows.AppendKey(nil, m.w.keys, 0)
	c.head = head(c.key)
	m.heap = append(m.heap, c)
	for i := len(m.heap) - 1; i > 0 && c.before(m.heap[(i-1)/2]); i = (i - 1) / 2 {
		m.heap[i], m.heap[(i-1)/2] = m.heap[(i-1)/2], c
	}
}

// pickBytes is how much is gathered at a time: little enough to stay in the processor's cache.
const pickBytes = 256 << 10

// takeUntil moves the rows that come before limit to the output; nil is after all.
func (m *merge) takeUntil(limit *cursor) {
	for len(m.heap) > 0 && m.w.err == nil && (limit == nil || m.heap[0].before(limit)) {
		c := m.heap[0]
		m.picks = append(m.picks, block.Pick{Block: int32(c.slot), Row: int32(c.row)})
		if c.row++; c.row < c.rows.Rows() {
			c.key = c.rows.AppendKey(c.key[:0], m.w.keys, c.row)
			c.head = head(c.key)
		} else {
			last := len(m.heap) - 1
			m.heap[0], m.heap[last] = m.heap[last], nil
			m.heap, m.done = m.heap[:last], append(m.done, c)
		}
		m.sink()
		if m.pickedBytes += c.width; m.pickedBytes >= pickBytes {
			m.flush()
		}
	}
}

// sink moves the top of the heap to its place.
func (m *merge) sink() {
	h := m.heap
	for i, child := 0, 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].before(h[child]) {
			child++
		}
		if !h[child].before(h[i]) {
			return
		}
		h[i], h[child] = h[child], h[i]
	}
}

// flush hands the picked rows to the writer.
func (m *merge) flush() {
	m.out.Reset()
	m.out.AppendPicked(m.blocks, m.picks)
	m.w.fail(m.w.Write(m.out))
	for _, c := range m.done {
		m.blocks[c.slot] = nil
		m.release(c)
	}
	clear(m.done)
	m.picks, m.done, m.pickedBytes = m.picks[:0], m.done[:0], 0
}

// copy writes a row group as one of the output. It is decoded only if rows may have to go, or
// paths are missing.
func (m *merge) copy(p *part) {
	w := m.w
	if p.in.Keep == nil && w.hasPaths(p) {
		chunks := make([]chunk, len(w.cols))
		for i := range chunks {
			chunks[i] = w.copyChunk(p, w.copyable(p, i), i)
		}
		chunks = append(chunks, w.writePaths(nil, nil, p)...)
		w.writeFilters(nil, p)
		w.addGroup(p.Group, chunks)
		return
	}
	c := m.read(p)
	if c == nil {
		return
	}
	defer m.release(c)
	if c.rows.Rows() < p.Rows {
		p = nil
	}
	if c.rows.Rows() > 0 {
		w.writeGroup(c.rows, c.rows.SortPermutation(nil), p)
	}
}

// copyChunk writes a chunk of a part, with its Bloom filter, as one of a column.
func (w *Writer) copyChunk(p *part, from, column int) chunk {
	if from < 0 {
		w.fail(corrupt("it lacks column %q", w.cols[column].Name))
		return chunk{}
	}
	c := p.in.footer.Groups[p.group].Chunks[from]
	start, size := c.Meta.moveTo(w.at)
	c.Meta.Path = w.paths[column]
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	d.stored = resize(d.stored, int(size))
	w.fail(readAt(p.in.file, d.stored, start))
	w.write(d.stored)
	return c
}

// moveTo gives a chunk and its Bloom filter a new offset, and returns where their bytes were.
func (m *chunkMeta) moveTo(offset int64) (start, size int64) {
	start = m.start()
	for _, at := range []*int64{&m.WordsAt, &m.DataAt, &m.BloomAt} {
		if *at != 0 {
			*at += offset - start
		}
	}
	return start, m.Size + int64(m.BloomLength)
}
