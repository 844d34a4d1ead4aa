package raftfsm

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/logmark"
)

// tailGeneration is the key under which the base store names the frames that count. It is 0 or absent
// while the tail is not in use.
const tailGeneration = "TailGeneration"

// baseStore has the votes, and the entries that are not in the tail.
type baseStore interface {
	store
	io.Closer
}

// diskStore is raft's store. bbolt needs two fsyncs and several scattered pages for an append, so new entries
// go to a file of their own, the tail, with one write and one fsync. They move to bbolt when the tail is full.
// It is safe for concurrent use.
type diskStore struct {
	baseStore
	fs   vfs.FS
	path string
	// allowTail is asked before the tail is put into use; nil for never.
	allowTail func() (bool, error)

	// writeMu is held during each change of the log, and guards the next five fields.
	writeMu    sync.Mutex
	file       vfs.File
	generation uint64
	end        int
	// frame is the last one that was written. The next one reuses its memory.
	frame []byte
	// mark has the index of the last entry that was stored, so that a start notices if that entry is gone.
	mark logmark.File

	// entries are those of the tail, in order. Changing them takes both locks.
	mu      sync.RWMutex
	entries []*raft.Log
}

// load reads the tail that a crash has left. It needs no disk space.
func (s *diskStore) load() error {
	generation, err := s.GetUint64([]byte(tailGeneration))
	if err != nil && !absent(err) {
		return err
	}
	if generation == 0 {
		return nil
	}
	data, err := fsutil.ReadFile(s.fs, s.path)
	if err == nil {
		s.entries, s.end, err = decodeTail(data, generation)
	}
	if err != nil {
		return fmt.Errorf("cannot read the newest entries of the log in %s: %w", s.path, err)
	}
	if s.file, err = s.fs.OpenReadWrite(s.path, vfs.WriteCategoryUnspecified); err != nil {
		return err
	}
	s.generation = generation
	return fsutil.Rewrite(s.fs, s.path, int64(s.end)) // the last frame's fsync may have failed, or never come
}

// StoreLog implements raft.LogStore.
func (s *diskStore) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (s *diskStore) StoreLogs(entries []*raft.Log) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	// On a full disk bbolt may still have free pages.
	if err := s.startTail(); err != nil && !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	last, err := s.LastIndex()
	if err != nil || len(entries) == 0 {
		return err
	}
	size := frameBytes(entries)
	toTail := s.generation != 0 && entries[0].Index > last && size <= tailBytes
	if !toTail || s.end+size > tailBytes {
		if err := s.checkpoint(); err != nil {
			return err
		}
	}
	if toTail {
		err = s.appendFrame(entries)
	} else {
		err = s.baseStore.StoreLogs(entries)
	}
	if err == nil {
		_ = s.mark.Write(logmark.Mark{Index: entries[len(entries)-1].Index}) // the earlier mark is still true
	}
	return err
}

// startTail puts the tail into use, if it may. The file is filled beforehand, so that
// the fsync of a frame need not write the file system's metadata.
func (s *diskStore) startTail() error {
	if s.generation != 0 || s.allowTail == nil {
		return nil
	}
	allowed, err := s.allowTail()
	if err != nil || !allowed {
		return err
	}
	if s.file == nil {
		if s.file, err = s.fs.OpenReadWrite(s.path, vfs.WriteCategoryUnspecified); err != nil {
			return err
		}
	}
	// After one large write, Linux would cache the file in large pieces, which are slower to sync.
	zeros := make([]byte, pageBytes)
	for at := int64(0); at < tailBytes; at += pageBytes {
		if _, err := s.file.WriteAt(zeros, at); err != nil {
			return err
		}
	}
	// Without a durable mark, a start could not tell these zeros from a tail that was wiped.
	last, err := s.LastIndex()
	if err == nil {
		err = s.mark.Lower(logmark.Mark{Index: last})
	}
	if err := errors.Join(err, s.file.Sync(), fsutil.SyncDir(s.fs, s.fs.PathDir(s.path))); err != nil {
		return err
	}
	return s.switchTo(newGeneration())
}

// newGeneration is random, so that nothing in an old entry's data can pass for a frame.
func newGeneration() uint64 { return rand.Uint64() | 1 }

func (s *diskStore) appendFrame(entries []*raft.Log) error {
	s.frame = encodeFrame(s.frame, s.generation, entries)
	n, err := s.file.WriteAt(s.frame, int64(s.end))
	if err != nil {
		return err
	}
	if err := s.file.SyncData(); err != nil {
		return fmt.Errorf("cannot fsync %s: %w", s.path, err)
	}
	s.end += n
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range entries {
		s.entries = append(s.entries, new(*e))
	}
	return nil
}

// checkpoint empties the tail. It precedes every other change of the base store's entries,
// which the tail would undo after a crash.
func (s *diskStore) checkpoint() error {
	if s.generation == 0 {
		return nil
	}
	return s.switchTo(newGeneration())
}

// switchTo moves the tail's entries to the base store, and then gives up their frames.
// A crash between the two leaves the same entries in both.
func (s *diskStore) switchTo(generation uint64) error {
	if len(s.entries) > 0 {
		if err := s.baseStore.StoreLogs(s.entries); err != nil {
			return err
		}
	}
	if err := s.SetUint64([]byte(tailGeneration), generation); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation, s.end, s.entries = generation, 0, nil
	return nil
}

// DeleteRange implements raft.LogStore.
func (s *diskStore) DeleteRange(lo, hi uint64) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	last, err := s.LastIndex()
	if err == nil && hi >= last {
		err = s.mark.Lower(logmark.Mark{Index: max(lo, 1) - 1})
	}
	if err != nil {
		return err
	}
	// Trimming old entries makes room on a full disk, where a checkpoint could fail.
	if len(s.entries) == 0 || hi >= s.entries[0].Index {
		if err := s.checkpoint(); err != nil {
			return err
		}
	}
	return s.baseStore.DeleteRange(lo, hi)
}

// tail must be called before the base store is asked, since entries move there at any time.
func (s *diskStore) tail() []*raft.Log {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.entries
}

// FirstIndex implements raft.LogStore.
func (s *diskStore) FirstIndex() (uint64, error) {
	tail := s.tail()
	first, err := s.baseStore.FirstIndex()
	if first == 0 && len(tail) > 0 {
		first = tail[0].Index
	}
	return first, err
}

// LastIndex implements raft.LogStore.
func (s *diskStore) LastIndex() (uint64, error) {
	if tail := s.tail(); len(tail) > 0 {
		return tail[len(tail)-1].Index, nil
	}
	return s.baseStore.LastIndex()
}

// GetLog implements raft.LogStore.
func (s *diskStore) GetLog(index uint64, entry *raft.Log) error {
	tail := s.tail()
	i, found := slices.BinarySearchFunc(tail, index, func(e *raft.Log, index uint64) int { return cmp.Compare(e.Index, index) })
	if !found {
		return s.baseStore.GetLog(index, entry)
	}
	*entry = *tail[i]
	return nil
}

// Close leaves the whole log in the base store, if this store may use the tail and the disk has room.
func (s *diskStore) Close() (err error) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if s.generation != 0 && s.allowTail != nil {
		err = s.switchTo(0)
	}
	if noSpace(err) {
		err = nil
	}
	if s.file != nil {
		err = errors.Join(err, s.file.Close())
	}
	s.file, s.generation, s.allowTail = nil, 0, nil
	return errors.Join(err, s.mark.Close(), s.baseStore.Close())
}
