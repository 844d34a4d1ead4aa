package keyrun

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/google/uuid"

	"dorisgo/doriserr"
	"dorisgo/internal/bin"
	"dorisgo/storage/rowset"
)

// Run is one sorted list of entries.
type Run struct {
	set *Set
	// number orders the runs of a set. A merge keeps that of its first input.
	number int64
	// id names its file; it is zero if the run is inline in Pebble.
	id      rowset.ID
	size    int64
	rootRef ref
	// newest is the highest version in it.
	newest int64
	// These are bytes of keys and entries: of all that it has, of those that they have replaced in this run
	// or in earlier ones, and of its deletes.
	raw, replaced, deletes int64
	// forgot is a version through which it has no deletes. It is not stored.
	forgot int64

	// refs counts its readers, and its record until the removal of that is durable.
	refs atomic.Int64
	// merging is guarded by Set.mu.
	merging   bool
	corrected atomic.Bool
	// image is all of an inline run.
	root, image slot

	mu sync.Mutex
	// held is the image while Pebble may not have it: before the run's batch, and once it is replaced.
	held []byte
}

func (r *Run) inline() bool { return r.id == rowset.ID{} }

func (r *Run) encode() []byte {
	b := append(make([]byte, 0, 64), r.id[:]...)
	for _, n := range [...]int64{r.size, int64(r.rootRef.size), int64(r.rootRef.sum), r.newest, r.raw, r.replaced, r.deletes} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func (r *Run) decode(b []byte) error {
	in := bin.NewReader(b)
	copy(r.id[:], in.Bytes(len(r.id)))
	r.size = in.Int64()
	rootSize := in.Int64()
	r.rootRef = ref{r.size - rootSize, uint32(rootSize), uint32(in.Uvarint())}
	r.newest, r.raw, r.replaced, r.deletes = in.Int64(), in.Int64(), in.Int64(), in.Int64()
	return in.Done()
}

func (r *Run) release() {
	left := r.refs.Add(-1)
	if left > 0 {
		return
	}
	r.set.Cache.forget(r)
	if !r.inline() {
		r.set.Cache.discard(r)
	}
}

// loadImage returns all of an inline run.
func (r *Run) loadImage() ([]byte, error) {
	if p := r.image.get(); p != nil {
		return p.data, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held != nil {
		return r.held, nil
	}
	key := r.set.key(SectionImages, r.number)
	image, closer, err := r.set.DB.Get(key)
	if pebble.IsCorruptionError(err) {
		image, closer, err = r.set.DB.Get(key) // the block is mended by now, if it can be
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, r.damaged("missing")
	}
	if err != nil {
		return nil, err
	}
	return r.set.Cache.put(&r.image, bytes.Clone(image), 0).data, closer.Close()
}

// hold lets the readers of a run continue after its keys in Pebble are gone.
func (r *Run) hold() {
	if !r.inline() {
		return
	}
	image, _ := r.loadImage() // a reader that needs it gets an error of its own
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held = image
}

// committed says that Pebble has the run.
func (r *Run) committed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held != nil {
		r.set.Cache.put(&r.image, r.held, 0)
		r.held = nil
	}
}

// ErrDamaged says that a run is missing, or does not match its checksums.
var ErrDamaged = doriserr.New(doriserr.Corrupt, "the key index is damaged")

func (r *Run) name() string {
	if r.inline() {
		return fmt.Sprintf("run %d", r.number)
	}
	return "file " + fileName(r.id)
}

func fileName(id rowset.ID) string { return uuid.UUID(id).String() + ".keys" }

func (s *Set) path(id rowset.ID) string { return s.FS.PathJoin(s.Dir, fileName(id)) }

func (r *Run) remove() { r.set.Disk.Unlink(r.set.path(r.id)) }

func (r *Run) damaged(how string) error {
	err := fmt.Errorf("%w: %s is %s", ErrDamaged, r.name(), how)
	r.set.noteDamage(r, err)
	return err
}
