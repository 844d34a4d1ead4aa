package raftfsm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/retry"
)

// store is what raft keeps its log and its votes in.
type store interface {
	raft.LogStore
	raft.StableStore
}

// ErrStore is in the error that Config.Fatal gets when the disk has failed. The process must then end before Fatal
// returns: raft would try the disk again, and panics if it cannot store its term.
var ErrStore = errors.New("raft store")

// watchedStore watches each call of the store. Raft calls it on its main loop
// while heartbeats continue beside, so a leader with a hung disk would keep the
// lead: a call that lasts silences the node, one that fails or takes longer than the
// bound ends the process. A failed fsync is never retried.
//
// A write that found no space is not such a failure: nothing was synced, and
// ending the process would not make room. Raft gives up leadership when it cannot
// append; its term and vote, without which it panics, wait for space. So do a truncation
// of the log and the append after it: raft would keep the old last index if they failed,
// and refuse the leader's entries from then on. A lack of file descriptors counts as a lack of space.
type watchedStore struct {
	store    store
	bound    time.Duration
	fail     func(error)
	ctx      context.Context //nolint:containedctx // ends with the node
	logger   *slog.Logger
	watchdog *diskWatchdog
	// needed gives the first entry before to, or to, that another member needs. It
	// stays unless that is more than keepBytes of log.
	needed func(to uint64) uint64
	size   logSize
	// The end of the log stays after a snapshot, as far as it is within both of these.
	trailingEntries uint64
	trailingBytes   int64
	// truncated says that the end of the log was removed, and nothing was appended since.
	truncated atomic.Bool
}

// do runs one call under watch.
func (w *watchedStore) do(name string, f func() error) error {
	start := time.Now()
	back := afterRunning(realTimer, w.bound, func() {
		w.fail(fmt.Errorf("%w: %s has been stuck for %s: the disk hangs", ErrStore, name, time.Since(start).Round(time.Millisecond)))
	})
	ended := w.watchdog.watch(name)
	err := f()
	ended()
	back()
	if err != nil && !absent(err) && !noSpace(err) {
		w.fail(fmt.Errorf("%w: %s: %w", ErrStore, name, err))
	}
	return err
}

// absent reports the answers that say no such entry, which are not faults.
func absent(err error) bool {
	return errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, raftboltdb.ErrKeyNotFound) || err.Error() == "not found"
}

// noSpace reports an open or a write that found no space, file descriptor or memory. bbolt has undone
// its transaction then, before any fsync.
func noSpace(err error) bool {
	e, ok := errors.AsType[*fs.PathError](err)
	return ok && (e.Op == "write" || e.Op == "open") && (fsutil.NoSpace(e) || fsutil.Starved(e))
}

// spacePause is the pause between tries of a write that needs space.
const spacePause = time.Second

// doWithSpace is do for a call that raft cannot continue without.
func (w *watchedStore) doWithSpace(name string, f func() error) error {
	for tries := 0; ; tries++ {
		err := w.do(name, f)
		if !noSpace(err) {
			return err
		}
		if tries == 0 && fsutil.Starved(err) {
			w.logger.Error("this frontend takes no part in elections until it can open and write files again", "err", err)
		} else if tries == 0 {
			w.logger.Error("the disk of meta_dir is full: this frontend takes no part in elections until there is space", "err", err)
		}
		if !retry.Sleep(w.ctx, spacePause) {
			return err
		}
	}
}

// deletePiece is how many entries are deleted in one transaction: appends wait
// for it, and one that lasts looks like a disk that hangs.
const deletePiece = 4096

// FirstIndex implements raft.LogStore.
func (w *watchedStore) FirstIndex() (i uint64, err error) {
	err = w.do("FirstIndex", func() error { i, err = w.store.FirstIndex(); return err })
	return i, err
}

// LastIndex implements raft.LogStore.
func (w *watchedStore) LastIndex() (i uint64, err error) {
	err = w.do("LastIndex", func() error { i, err = w.store.LastIndex(); return err })
	return i, err
}

// GetLog implements raft.LogStore.
func (w *watchedStore) GetLog(index uint64, l *raft.Log) error {
	return w.do("GetLog", func() error { return w.store.GetLog(index, l) })
}

// StoreLog implements raft.LogStore.
func (w *watchedStore) StoreLog(l *raft.Log) error {
	return w.StoreLogs([]*raft.Log{l})
}

// StoreLogs implements raft.LogStore.
func (w *watchedStore) StoreLogs(ls []*raft.Log) error {
	do := w.do
	if w.truncated.Load() {
		do = w.doWithSpace
	}
	err := do("StoreLogs", func() error { return w.store.StoreLogs(ls) })
	if err == nil {
		w.truncated.Store(false)
		w.size.add(ls)
	}
	return err
}

// DeleteRange implements raft.LogStore. What trails or members need of a prefix stays for now.
// It deletes in pieces: a suffix from its upper end, all else from its lower end, so
// that a crash between two of them leaves no gap in the log, with which raft would
// not start.
func (w *watchedStore) DeleteRange(lo, hi uint64) error {
	first, err := w.FirstIndex()
	if err != nil {
		return err
	}
	last, err := w.LastIndex()
	if err != nil {
		return err
	}
	suffix := lo > first
	if !suffix && hi < last {
		keep, err := w.trailing(first, last)
		if err != nil {
			return err
		}
		keep = min(keep, hi+1)
		hi = max(w.needed(keep), min(w.size.begin(), keep)) - 1
	}
	do := w.do
	if hi >= last {
		do = w.doWithSpace
		w.truncated.Store(true)
	}
	for lo <= hi {
		from, to := lo, min(hi, lo+deletePiece-1)
		if suffix {
			from, to = max(lo, hi-min(hi, deletePiece-1)), hi
		}
		if err := do("DeleteRange", func() error { return w.store.DeleteRange(from, to) }); err != nil {
			return err
		}
		if suffix {
			hi = from - 1
			continue
		}
		// There may be none for long: a snapshot was received that began after them.
		if first, err = w.FirstIndex(); err != nil {
			return err
		}
		lo = max(to+1, first)
	}
	return nil
}

// trailing is the first of the entries that stay after a snapshot. It reads them, since those
// from before the start count too.
func (w *watchedStore) trailing(first, last uint64) (uint64, error) {
	keep, room := last+1, w.trailingBytes
	for ; keep > first && last+1-keep < w.trailingEntries; keep-- {
		var entry raft.Log
		if err := w.GetLog(keep-1, &entry); errors.Is(err, raft.ErrLogNotFound) {
			break // a snapshot was received in its place
		} else if err != nil {
			return 0, err
		}
		room -= int64(len(entry.Data))
		if room < 0 {
			break
		}
	}
	return keep, nil
}

// Set implements raft.StableStore.
func (w *watchedStore) Set(key, val []byte) error {
	return w.doWithSpace("Set", func() error { return w.store.Set(key, val) })
}

// Get implements raft.StableStore.
func (w *watchedStore) Get(key []byte) (val []byte, err error) {
	err = w.do("Get", func() error { val, err = w.store.Get(key); return err })
	return val, err
}

// SetUint64 implements raft.StableStore.
func (w *watchedStore) SetUint64(key []byte, val uint64) error {
	return w.doWithSpace("SetUint64", func() error { return w.store.SetUint64(key, val) })
}

// GetUint64 implements raft.StableStore.
func (w *watchedStore) GetUint64(key []byte) (val uint64, err error) {
	err = w.do("GetUint64", func() error { val, err = w.store.GetUint64(key); return err })
	return val, err
}
