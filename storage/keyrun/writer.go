package keyrun

import (
	"bytes"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/s2"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/mend"
	"dorisgo/storage/rowset"
)

const (
	// A block ends at either limit. It is what a lookup reads from disk and searches item by item.
	blockItems, blockBytes = 48, 4 << 10
	// A section ends at either limit. It is what a merge reads at a time.
	sectionBlocks, sectionBytes = 48, 256 << 10
	// wideItemBytes is the average size from which items are worth compressing, as those of a row store are.
	wideItemBytes = 64
	// syncBytes spreads the writes of a large file, so that its fsync holds up no other one.
	syncBytes = 4 << 20
)

// writer makes one run. It keeps its first error until the end.
type writer struct {
	run  *Run
	file vfs.File
	err  error
	// out has the pages that are not in the file yet.
	out []byte
	// flushBytes is the size at which they are written. If the file cannot be created, it rises to maxInline.
	flushBytes, maxInline int

	last, block, packed []byte
	items               int
	section, root       children
	keys                []fingerprint
	sectionStart        int64
}

func (s *Set) newWriter() *writer { return &writer{run: &Run{set: s}, flushBytes: s.InlineBytes} }

// add appends the next entry in a run's order. replaced is the length of the entry that it takes the place
// of, in this run or in an earlier one, and 0 for a new key.
func (w *writer) add(key []byte, e Entry, replaced int) {
	r, size := w.run, int64(len(key)+len(e))
	r.raw, r.newest = r.raw+size, max(r.newest, e.Version())
	if replaced > 0 {
		r.replaced += int64(len(key) + replaced)
	}
	if e.deleted() {
		r.deletes += size
	}
	shared := 0
	if w.items > 0 {
		shared = commonPrefix(w.last, key)
	}
	if shared < len(key) {
		w.keys = append(w.keys, fingerprintOf(key))
	}
	w.block, w.last = appendItem(w.block, shared, key[shared:], e), append(w.last[:0], key...)
	w.items++
	if w.items == blockItems || len(w.block) >= blockBytes {
		w.endBlock()
	}
}

func (w *writer) endBlock() {
	page, kind := w.block, byte(pagePlain)
	if len(page) >= wideItemBytes*w.items {
		w.packed = s2.EncodeSnappy(w.packed[:cap(w.packed)], page)
		if len(w.packed) < len(page)/8*7 {
			page, kind = w.packed, pageSnappy
		}
	}
	w.section.add(w.last, w.put(page, kind))
	w.block, w.items = w.block[:0], 0
	if w.section.len() == sectionBlocks || w.run.size-w.sectionStart >= sectionBytes {
		w.endSection()
	}
}

func (w *writer) endSection() {
	w.packed = appendFilter(w.section.moveTo(w.packed[:0]), w.keys)
	w.root.add(w.last, w.put(w.packed, pagePlain))
	w.keys, w.sectionStart = w.keys[:0], w.run.size
}

func (w *writer) put(page []byte, kind byte) ref {
	start := len(w.out)
	w.out = append(append(w.out, page...), kind)
	r := ref{w.run.size, uint32(len(page) + 1), mend.Checksum(w.out[start:])}
	w.run.size += int64(r.size)
	if len(w.out) >= w.flushBytes {
		w.flush()
	}
	return r
}

func (w *writer) flush() {
	if w.file == nil && w.err == nil {
		id, file, err := w.run.set.create()
		switch {
		case err == nil:
			w.run.id, w.file = id, vfs.NewSyncingFile(file, vfs.SyncingFileOptions{BytesPerSync: syncBytes, NoSyncOnClose: true})
		case len(w.out) < w.maxInline:
			w.flushBytes = w.maxInline
			return
		default:
			w.err = err
		}
	}
	if w.err == nil {
		_, w.err = w.file.Write(w.out)
	}
	w.out = w.out[:0]
}

func (s *Set) create() (id rowset.ID, file vfs.File, err error) {
	if err = s.NewFile(&id); err == nil {
		file, err = s.FS.Create(s.path(id), vfs.WriteCategoryUnspecified)
	}
	return id, file, err
}

// finish returns the run, whose file is durable. After an error nothing is left of it.
func (w *writer) finish() (*Run, error) {
	if w.items > 0 {
		w.endBlock()
	}
	if w.section.len() > 0 {
		w.endSection()
	}
	r := w.run
	r.rootRef = w.put(w.root.moveTo(w.packed[:0]), pagePlain)
	r.refs.Store(1)
	if w.file == nil {
		r.held = bytes.Clone(w.out)
		return r, w.err
	}
	w.flush()
	if w.err == nil {
		w.err = w.file.Sync()
	}
	if err := errors.Join(w.err, w.file.Close(), fsutil.SyncDir(r.set.FS, r.set.Dir)); err != nil {
		r.remove()
		return nil, err
	}
	return r, nil
}

// abandon takes the place of finish.
func (w *writer) abandon() {
	if w.file != nil {
		_ = w.file.Close() // nobody needs what it has
		w.run.remove()
	}
}
