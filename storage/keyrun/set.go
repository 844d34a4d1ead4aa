package keyrun

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/rowset"
)

// The keys of a set in Pebble follow its prefix.
const (
	SectionRecords = 'r' // number -> the record of a run
	SectionImages  = 's' // number -> an inline run
)

// Disk is the part of a disk.Root that a set needs.
type Disk interface {
	Unlink(path string)
	// NoteReadError is told of an I/O error, and reports whether the file has kept failing. Only that counts
	// as damage, which costs the whole index: a rebuilt one may forget deleted keys.
	NoteReadError(path string) (lasting bool)
	// AfterDurable calls a function once all batches so far are durable.
	AfterDurable(func())
}

// Set has the runs of one key index. Its methods may be called at the same time. A nil Set can be read
// and cleared, and has no runs.
type Set struct {
	DB     *pebble.DB
	Prefix []byte
	// Apply commits a batch. It need not sync, but a crash must keep the order.
	Apply func(*pebble.Batch) error
	// The files are in Dir. NewFile prepares it for another one, and sets an id that was never used.
	FS      vfs.FS
	Dir     string
	NewFile func(*rowset.ID) error
	Disk    Disk
	Cache   *Cache
	Log     *slog.Logger
	// InlineBytes is the size from which a run is a file.
	InlineBytes int
	// WantMerge asks for a call of Merge in the background, and WantRepair for a look at Damage. They must not wait.
	WantMerge  func(Lane)
	WantRepair func()

	// commitMu is held from a replacement of runs in the list until its batch is applied.
	commitMu sync.Mutex

	mu   sync.Mutex // guards what follows; it is never held during Apply
	list List
	// last is the highest number so far.
	last int64
	// resets is raised to void the merges under way.
	resets  int
	horizon horizon
	damage  error
}

// horizon says which entries a merge may drop.
type horizon struct {
	// oldest is the first version that can be read, and forget the last whose deletes keep no row out.
	oldest, forget int64
	// purge is the last version whose replaced entries are worth a merge, however few they are.
	purge int64
}

func (s *Set) key(section byte, number int64) []byte {
	return binary.BigEndian.AppendUint64(append(slices.Clip(s.Prefix), section), uint64(number))
}

// Load reads the records of a stored set, and names its files. It opens none of them.
func (s *Set) Load(file func(path string, bytes int64)) error {
	it, err := s.DB.NewIter(&pebble.IterOptions{LowerBound: s.key(SectionRecords, 0), UpperBound: s.key(SectionRecords+1, 0)})
	if err != nil {
		return err
	}
	for it.First(); it.Valid(); it.Next() {
		r := &Run{set: s, number: int64(binary.BigEndian.Uint64(it.Key()[len(it.Key())-8:]))}
		if err := r.decode(it.Value()); err != nil {
			return errors.Join(fmt.Errorf("cannot read the record of run %d of a key index: %w", r.number, err), it.Close())
		}
		r.refs.Store(1)
		s.list, s.last = append(s.list, r), r.number
		if !r.inline() {
			file(s.path(r.id), r.size)
		}
	}
	return it.Close()
}

// current is the list, without a pin.
func (s *Set) current() List {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list
}

// Len counts the runs.
func (s *Set) Len() int { return len(s.current()) }

// Complete is List.Complete.
func (s *Set) Complete() bool { return s.current().Complete() }

// Sizes are those of all runs, of those that are files, and an estimate of all without replaced entries and deletes.
type Sizes struct{ All, Files, Live int64 }

// Bytes counts an inline run as it is before Pebble compresses it, so that a merge into a file adds nothing.
func (s *Set) Bytes() (n Sizes) {
	var raw, dead int64
	for _, r := range s.current() {
		n.All += r.size
		raw += r.raw
		dead += r.replaced + r.deletes
		if !r.inline() {
			n.Files += r.size
		}
	}
	n.Live = int64(float64(n.All) * float64(max(raw-dead, 0)) / float64(raw+1))
	return n
}

// Pin keeps the present runs readable until List.Release.
func (s *Set) Pin() List {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.list.pin()
}

func (l List) pin() List {
	for _, r := range l {
		r.refs.Add(1)
	}
	return l
}

// Trimmed says that an applied batch has given up the versions below one.
func (s *Set) Trimmed(oldest int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.horizon.oldest = max(s.horizon.oldest, oldest)
	s.wantMerges()
}

// Purge asks for a merge that drops all replaced entries which can no longer be read, and for
// another once that is true of those which the versions through one have replaced.
func (s *Set) Purge(through int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.horizon.purge = max(s.horizon.purge, s.horizon.oldest, through)
	s.wantMerges()
}

// put adds a new run to a batch.
func (s *Set) put(b *pebble.Batch, r *Run) error {
	if r.inline() {
		if err := b.Set(s.key(SectionImages, r.number), r.held, nil); err != nil {
			return err
		}
	}
	return b.Set(s.key(SectionRecords, r.number), r.encode(), nil)
}

// Detach gives up all runs, whose keys commit must remove from Pebble. Readers keep what they have pinned.
// Unless Apply has no effect from then on, use Clear.
func (s *Set) Detach(commit func() error) error {
	if s == nil {
		return commit()
	}
	pinned := s.Pin()
	defer pinned.Release()
	for _, r := range pinned {
		r.hold()
	}
	if err := commit(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) > 0 {
		s.Disk.AfterDurable(s.list.Release)
	}
	s.list, s.horizon, s.damage = nil, horizon{}, nil
	s.resets++
	return nil
}

// StopMerges keeps the merges that are under way from taking effect. Clear must follow.
func (s *Set) StopMerges() {
	if s == nil {
		return
	}
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resets++
}

// Clear removes all runs. No Draft may be under way.
func (s *Set) Clear() error {
	if s == nil {
		return nil
	}
	s.commitMu.Lock()
	defer s.commitMu.Unlock()
	return s.Detach(func() error {
		b := s.DB.NewBatch()
		defer b.Close()
		if err := b.DeleteRange(s.key(SectionRecords, 0), s.key(SectionImages+1, 0), nil); err != nil {
			return err
		}
		return s.Apply(b)
	})
}

// Damage is the last ErrDamaged that was met in a run of the set, nil if none was.
func (s *Set) Damage() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.damage
}

func (s *Set) noteDamage(r *Run, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.list, r) {
		s.damage = err
		s.WantRepair()
	}
}

func (s *Set) noteFlip(r *Run) {
	known := r.corrected.Swap(true)
	if !known {
		s.Log.Error("a flipped bit in a key index was corrected: nothing is lost, but check the disk and the memory", "in", r.name())
	}
}
