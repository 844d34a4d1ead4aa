package wal

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/batch"
	"dorisgo/internal/buffer"
)

const (
	// The file's length is a multiple of padMin bytes: any other says that somebody
	// cut it. When a frame of at most padFrame bytes reaches the file's end, it is
	// lengthened with zeros to a multiple of more, up to padMax, when it is that long
	// itself. Frames that are then written over zeros leave the
	// file's length and blocks as they are, so that their fsync need not write
	// the file's metadata: one write to the disk instead of two, and no commit of
	// the file system's journal. Larger frames would pay more for zeros than
	// they gain.
	padMin   = 4 << 10
	padMax   = 64 << 10
	padFrame = 8 << 10
	// mostUsual bounds the room that a frame gets before it needs it.
	mostUsual = 1 << 20
	// enoughRecords make the share of each in an fsync small.
	enoughRecords = 32
)

// Writer appends the records of one group to its file. Any number of goroutines
// may call Enqueue. Frames are written one after the other, by a goroutine of the
// Writer's own, which ends some time after Seal.
type Writer struct {
	m      *Manager
	header *Header
	dir    *dir
	path   string
	file   *openFile
	f      vfs.File
	seed   uint32
	// length is the length file, or nil.
	length    vfs.File
	lengthBuf [12]byte
	// before is the checksum that the next frame names, off where it goes, end
	// the length of the file; they belong to who writes.
	before   uint32
	off, end int64
	// padding are the bytes between off and end.
	padding atomic.Int64
	hooks

	mu     sync.Mutex
	next   *Pending // what the next frame will hold; nil if nothing waits
	last   *Pending // what was handed out last
	usual  int      // the length of the last frame, which the next one gets room for
	sealed bool
	err    error // why the file is dead

	wake     chan struct{}
	finished chan struct{}
	gatherer batch.Gatherer
}

// hooks are called by the goroutine that writes. Each may be nil.
type hooks struct {
	// onDead runs once, when the file died and before anybody who waits hears of it.
	onDead func(error)
	mirror Mirror
	// stored makes the file a Copy.
	stored func(error)
}

func (h *hooks) isCopy() bool { return h.stored != nil }

func newWriter(m *Manager, d *dir, h *Header, file *openFile, f vfs.File, off, end int64, seed uint32, hooks hooks) *Writer {
	w := &Writer{
		m: m, header: h, dir: d, path: file.info.Path, file: file, f: f, seed: seed, before: seed, off: off, end: end, hooks: hooks,
		wake: make(chan struct{}, 1), finished: make(chan struct{}), gatherer: batch.Gatherer{Enough: enoughRecords},
	}
	w.padding.Store(end - off)
	if hooks.mirror == nil && !hooks.isCopy() {
		w.length = m.createLength(w.path)
	}
	go w.run()
	return w
}

// Header is what the file begins with; it is not to be changed.
func (w *Writer) Header() *Header { return w.header }

// Path is the file's path.
func (w *Writer) Path() string { return w.path }

// Bytes is the length of header and frames, those under way included, without
// padding.
func (w *Writer) Bytes() int64 { return w.file.size.Load() - w.padding.Load() }

// Enqueue gives the record its place in the file; the order of calls is the
// order in the file. The record's bytes are copied. It is durable when the
// Pending is done without error. An error of Enqueue itself means that the
// record is surely not in the file: ErrClosed, ErrDead, ErrNoSpace.
func (w *Writer) Enqueue(id [16]byte, rows int, encoded []byte) (*Pending, error) {
	return w.EnqueueAll(Record{id, rows, encoded})
}

// EnqueueAll is Enqueue for the records of one load. They share a frame, so all of them become durable or none.
func (w *Writer) EnqueueAll(records ...Record) (*Pending, error) {
	var size int64
	for _, r := range records {
		size += recordBound(len(r.Encoded))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.admit(size); err != nil {
		return nil, err
	}
	p := w.next
	var before int
	if p == nil {
		p = w.newPending(max(w.usual, frameHeader+int(size)))
		p.buf.B = p.buf.B[:frameHeader]
		w.next, w.last = p, p
	} else {
		before = len(p.buf.B)
		p.buf.Grow(int(size))
	}
	for _, r := range records {
		p.buf.B = appendRecord(p.buf.B, r.RequestID, r.Rows, r.Encoded)
	}
	p.n++
	w.gatherer.Arrive()
	w.file.grow(w.dir, int64(len(p.buf.B)-before))
	return p, nil
}

// admit says why the next frame cannot take size more bytes. w.mu is held.
func (w *Writer) admit(size int64) error {
	switch {
	case w.err != nil:
		return fmt.Errorf("%w: %w", ErrDead, w.err)
	case w.sealed:
		return ErrClosed
	case w.next != nil && int64(len(w.next.buf.B))+size > maxFrame, size > maxFrame:
		return fmt.Errorf("%w in one frame for %d bytes", ErrNoSpace, size)
	case !w.dir.admits(size+frameHeader, w.isCopy()):
		return fmt.Errorf("%w in %s for %d bytes", ErrNoSpace, w.dir.path, size)
	}
	return nil
}

func (w *Writer) newPending(room int) *Pending {
	return &Pending{w: w, done: make(chan struct{}), buf: buffer.Get(room)}
}

// signal wakes the file's own goroutine.
func (w *Writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Last is the Pending that Enqueue returned last, nil before the first. When it
// is done without error, so is every one before it.
func (w *Writer) Last() *Pending {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// Seal ends the file: no record joins any more; those that wait are still
// written. Finished tells when that is done.
func (w *Writer) Seal() {
	w.mu.Lock()
	w.sealed = true
	w.mu.Unlock()
	w.signal()
}

// Finished is closed when the writer's goroutine is gone and the file closed.
func (w *Writer) Finished() <-chan struct{} { return w.finished }

// Err is why the file is dead, nil while it is well.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

func (w *Writer) run() {
	defer close(w.finished)
	for {
		p, more := w.takeWaiting()
		if p != nil {
			w.write(p)
			continue
		}
		if !more {
			break
		}
		<-w.wake
	}
	if w.length != nil {
		_ = w.length.Close() // it promises no durability
	}
	if err := w.f.Close(); err != nil && w.Err() == nil {
		// Everything was fsynced before: nothing is lost by this.
		w.m.log.Warn("cannot close wal file", "path", w.path, "err", err)
	}
}

// takeWaiting returns what can be written now, and whether there will be more.
func (w *Writer) takeWaiting() (p *Pending, more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil {
		return nil, false
	}
	if w.next != nil && (w.sealed || w.next.wanted) {
		// The fsync of a large frame costs little beside its bytes.
		if !w.sealed && !w.isCopy() && w.usual <= padFrame {
			w.mu.Unlock()
			w.gatherer.Await()
			w.mu.Lock()
		}
		p, w.next = w.next, nil
		w.usual = min(len(p.buf.B), mostUsual)
	}
	return p, !w.sealed
}

// write writes a frame and wakes those who wait for it.
func (w *Writer) write(p *Pending) {
	n := int64(len(p.buf.B))
	if err := w.writeFrame(p.buf); err != nil {
		w.die(p, err)
		return
	}
	w.noteLength()
	if w.dir.failure.Load() != nil {
		w.dir.failure.Store(nil)
	}
	if !w.isCopy() {
		w.gatherer.Done(int(p.n))
		w.m.counters.Frames.Add(1)
		w.m.counters.Records.Add(p.n)
		w.m.counters.Bytes.Add(n)
	}
	w.finish(p)
}

func (w *Writer) finish(p *Pending) {
	p.buf.Release()
	p.buf = nil
	close(p.done)
	if w.isCopy() {
		w.stored(p.err)
	}
}

func (w *Writer) writeFrame(buf *buffer.Buffer) error {
	if w.isCopy() {
		if err := w.checkFrame(buf.B); err != nil {
			return err
		}
		return w.store(buf)
	}
	w.before = sealFrame(buf.B, w.seed, w.before)
	if w.mirror == nil {
		return w.store(buf)
	}
	w.mirror.Send(buf.B)
	err := w.store(buf)
	if mirrored := w.mirror.Wait(); mirrored != nil && err == nil {
		return fmt.Errorf("%w: %w", ErrMirror, mirrored)
	}
	return err
}

// store brings a sealed frame to the disk.
func (w *Writer) store(buf *buffer.Buffer) error {
	n := int64(len(buf.B))
	if _, err := w.f.WriteAt(w.padded(buf), w.off); err != nil {
		return fmt.Errorf("cannot write %s: %w", w.path, err)
	}
	w.off += n
	if w.m.opts.NoSync {
		return nil
	}
	if err := w.f.SyncData(); err != nil {
		return fmt.Errorf("cannot fsync %s: %w", w.path, err)
	}
	return nil
}

// blocks rounds a length up to whole blocks.
func blocks(n int64) int64 { return (n + padMin - 1) / padMin * padMin }

// padded returns what is written for a frame: if it goes beyond the file's end,
// with zeros behind it up to a whole block, or more if it is small and the
// directory has room.
func (w *Writer) padded(buf *buffer.Buffer) []byte {
	n := int64(len(buf.B))
	left := w.end - w.off - n
	if left < 0 {
		left = blocks(w.off+n) - w.off - n
		if n <= padFrame {
			step := int64(padMin)
			for step < padMax && 2*step <= w.off+n {
				step *= 2
			}
			if more := step - (w.off+n)%step; w.dir.admits(more, w.isCopy()) {
				left = more
			}
		}
		w.end = w.off + n + left
		buf.Grow(int(left))
		buf.B = buf.B[:n+left]
		clear(buf.B[n:])
	}
	w.file.grow(w.dir, left-w.padding.Swap(left))
	return buf.B
}

// die answers everybody who waits; their records may or may not be in the file.
func (w *Writer) die(p *Pending, err error) {
	if !errors.Is(err, ErrMirror) {
		w.m.counters.Failures.Add(1)
	}
	if !errors.Is(err, ErrMirror) && !errors.Is(err, ErrDamaged) { // those are another backend's faults
		w.dir.fail(err)
	}
	w.mu.Lock()
	w.err = err
	waiting := w.next
	w.next = nil
	w.mu.Unlock()
	if w.onDead != nil {
		w.onDead(err)
	}
	for _, q := range []*Pending{p, waiting} {
		if q != nil {
			q.err = fmt.Errorf("%w: %w", ErrDead, err)
			w.finish(q)
		}
	}
}
