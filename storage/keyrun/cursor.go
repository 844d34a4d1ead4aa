package keyrun

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/s2"

	"dorisgo/storage/mend"
)

// Use says what a Reader is for, and so which pages are worth keeping.
type Use int

const (
	// Query keeps all pages.
	Query Use = iota
	// Publish keeps only the blocks of small files. In a large one, it rarely needs a block twice.
	Publish
	// Scan keeps nothing, and reads from disk a section at a time.
	Scan
)

// cursor is a place in one run. After an error it is at the end.
type cursor struct {
	// The section has all keys of the run whose heads lie strictly between low and high.
	low, high uint64
	filter    filter

	run *Run
	use Use
	err error

	// root and section are nil until they are read. sectionAt and blockAt are their children in use.
	root, section      *page
	sectionAt, blockAt int
	// visited counts the blocks of the section so far. dense says that many are expected.
	visited int
	dense   bool
	// block is nil until it is read, and rest is what follows the current item.
	block, rest []byte
	// entry is nil at the end.
	entry Entry
	head  uint64

	file vfs.File
	// window is the part of the run from windowAt on that is in memory: an image, or what was read ahead.
	window   []byte
	windowAt int64
	buffers
}

// buffers are the memory that a cursor keeps from one run to the next.
type buffers struct {
	key, stored, ahead            []byte
	ownRoot, ownSection, ownBlock page
}

func (c *cursor) close() {
	if c.file != nil {
		c.run.set.Cache.release(c.run)
	}
	c.low, c.high, c.visited, c.run, c.err, c.root, c.section, c.file = 0, 0, 0, nil, nil, nil, nil, nil
	c.filter, c.block, c.rest, c.entry, c.window, c.windowAt = nil, nil, nil, nil, nil, 0
}

// read returns bytes of the run in the memory of buf.
func (c *cursor) read(buf []byte, offset, size int64) (_ []byte, err error) {
	if offset < 0 || size <= 0 || offset > c.run.size-size {
		return nil, c.run.damaged("malformed")
	}
	if c.run.inline() && c.window == nil {
		if c.window, err = c.run.loadImage(); err != nil {
			return nil, err
		}
	}
	if from := offset - c.windowAt; from >= 0 && from+size <= int64(len(c.window)) {
		return append(buf[:0], c.window[from:from+size]...), nil
	}
	if c.file == nil {
		c.file, err = c.run.set.Cache.acquire(c.run)
	}
	if err == nil {
		buf = slices.Grow(buf[:0], int(size))[:size]
		_, err = c.file.ReadAt(buf, offset)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, syscall.EIO) && c.run.set.Disk.NoteReadError(c.run.set.path(c.run.id)) {
		err = c.run.damaged("unreadable: " + err.Error())
	}
	return buf, err
}

// readPage checks and decompresses a page.
func (c *cursor) readPage(into *page, at ref) (err error) {
	if c.stored, err = c.read(c.stored, at.offset, int64(at.size)); err != nil {
		return err
	}
	if mend.Checksum(c.stored) != at.sum {
		corrected := mend.FlipBack(c.stored, at.sum)
		if !corrected {
			return c.run.damaged("not as it was written")
		}
		c.run.set.noteFlip(c.run)
	}
	body, kind := c.stored[:at.size-1], c.stored[at.size-1]
	if kind == pagePlain {
		into.data, c.stored = body, into.data
		return nil
	}
	if into.data, err = s2.Decode(into.data[:cap(into.data)], body); err != nil {
		return c.run.damaged("malformed")
	}
	return nil
}

// fetch reads a page that its slot lacks, into one of the cursor's own or into the cache. It returns nil after an error.
func (c *cursor) fetch(s *slot, own *page, at ref) *page {
	if c.err == nil {
		c.err = c.readPage(own, at)
	}
	isRoot, isBlock, d := own == &c.ownRoot, own == &c.ownBlock, directory(own.data)
	if c.err == nil && !isBlock && (!d.valid() || !isRoot && d.len() == 0) {
		c.err = c.run.damaged("malformed")
	}
	if c.err != nil {
		return nil
	}
	cache := c.run.set.Cache
	keep := s != nil && (!isBlock || c.keepsBlocks()) && (isRoot || cache.admits())
	switch {
	case !keep:
		return own
	case isBlock:
		return cache.put(s, bytes.Clone(d), 0)
	}
	return cache.put(s, bytes.Clone(d), d.len())
}

func (c *cursor) keepsBlocks() bool {
	return c.use == Query || !c.dense && !c.run.inline() && c.run.size < c.run.set.Cache.limit/16
}

func (c *cursor) child(parent *page, i int, own *page) *page {
	if p := parent.child(i).get(); p != nil {
		return p
	}
	return c.fetch(parent.child(i), own, directory(parent.data).ref(i))
}

// noChildren stands in for a root that cannot be read.
var noChildren = make(directory, countBytes)

func (c *cursor) sections() directory {
	if c.root == nil {
		s := &c.run.root
		if c.use == Scan {
			s = nil
		}
		c.root = s.get()
		if c.root == nil {
			c.root = c.fetch(s, &c.ownRoot, c.run.rootRef)
		}
	}
	if c.root == nil {
		return noChildren
	}
	return c.root.data
}

// toSection leaves c.section nil beyond the last one, and after an error.
func (c *cursor) toSection(i int) {
	if c.section != nil && c.sectionAt == i {
		return
	}
	root := c.sections()
	c.dense, c.visited = c.use == Scan || c.use == Publish && c.visited >= denseBlocks, 0
	c.sectionAt, c.section, c.block, c.filter, c.low, c.high = i, nil, nil, nil, 0, math.MaxUint64
	if i > 0 {
		c.low = root.head(i - 1)
	}
	if i == root.len() {
		return
	}
	c.high, c.section = root.head(i), c.child(c.root, i, &c.ownSection)
	if c.section == nil {
		return
	}
	c.filter = directory(c.section.data).filter()
}

// denseBlocks of a section take as long to read one by one as all of it at once.
const denseBlocks = 10

// readAhead reads the section from a block on.
func (c *cursor) readAhead(block int) {
	c.window, c.windowAt = nil, directory(c.section.data).ref(block).offset
	c.ahead, c.err = c.read(c.ahead, c.windowAt, c.sections().ref(c.sectionAt).offset-c.windowAt)
	if c.err == nil {
		c.window = c.ahead
	}
}

// toBlock goes to the start of a block of the section, and leaves c.rest empty after an error.
func (c *cursor) toBlock(i int) {
	if c.block == nil || c.blockAt != i {
		if c.visited == 0 && c.dense && c.section.child(i).get() == nil && c.err == nil && !c.run.inline() {
			c.readAhead(i)
		}
		c.blockAt, c.block, c.visited = i, nil, c.visited+1
		p := c.child(c.section, i, &c.ownBlock)
		if p != nil {
			c.block = p.data
		}
	}
	c.rest = c.block
}

// toSectionOf goes to the section that has a key's newest entry if any does.
func (c *cursor) toSectionOf(key []byte, head uint64) {
	if head <= c.low || head >= c.high {
		c.searchSection(key, head)
	}
}

func (c *cursor) searchSection(key []byte, head uint64) {
	root, i := c.sections(), c.sectionAt
	// Keys with a long common prefix have one head.
	same := c.section != nil && (head == c.low || head == c.high) &&
		bytes.Compare(key, root.key(i)) <= 0 && (i == 0 || bytes.Compare(key, root.key(i-1)) > 0)
	if !same {
		c.toSection(root.search(key))
	}
}

// toBlockOf goes to the first block whose last key is not below a key. Without one, c.section is nil.
func (c *cursor) toBlockOf(key []byte) {
	c.toSectionOf(key, head(key))
	c.rest = nil
	if c.section != nil {
		d := directory(c.section.data)
		c.toBlock(min(d.search(key), d.len()-1))
	}
}

// seek goes to the newest entry of the first key that is not below a key.
func (c *cursor) seek(key []byte) {
	c.toBlockOf(key)
	c.rest, c.key = skipBelow(c.rest, key), append(c.key[:0], key...)
	c.next()
}

func (c *cursor) next() {
	c.entry = nil
	if len(c.rest) == 0 && c.section != nil && c.err == nil {
		c.nextBlock()
	}
	if len(c.rest) == 0 || c.err != nil {
		return
	}
	shared, from, to, end := splitItem(c.rest)
	if end == 0 || shared > len(c.key) {
		c.rest, c.err = nil, c.run.damaged("malformed")
		return
	}
	c.key = append(c.key[:shared], c.rest[from:to]...)
	c.head, c.entry, c.rest = head(c.key), c.rest[to:end], c.rest[end:]
}

func (c *cursor) nextBlock() {
	i := c.blockAt + 1
	if i == directory(c.section.data).len() {
		c.toSection(c.sectionAt + 1)
		i = 0
	}
	if c.section != nil {
		c.toBlock(i)
	}
}

func (c *cursor) at(key []byte) bool { return c.entry != nil && bytes.Equal(c.key, key) }

// skip passes the entries of a key. A hot one may have blocks of them.
func (c *cursor) skip(key []byte) {
	for steps := 0; c.at(key); steps++ {
		if steps == 8 {
			c.seek(append(slices.Clip(key), 0))
			return
		}
		c.next()
	}
}

// seekBelow goes to the newest entry of the last key that is below a key. It uses and returns the memory of below.
func (c *cursor) seekBelow(key, below []byte) []byte {
	c.toBlockOf(key)
	switch below = below[:0]; {
	case c.section != nil && c.blockAt > 0:
		below = append(below, directory(c.section.data).key(c.blockAt-1)...)
	case c.sectionAt > 0:
		below = append(below, c.sections().key(c.sectionAt-1)...)
	}
	for c.next(); c.entry != nil && bytes.Compare(c.key, key) < 0; c.next() {
		below = append(below[:0], c.key...)
	}
	c.entry = nil
	if len(below) > 0 {
		c.seek(below)
	}
	return below
}
