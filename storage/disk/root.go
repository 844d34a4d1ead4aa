// Package disk keeps one storage root: a directory with an identity, a lock, a Pebble, a trash and
// a ballast file. It knows whether writes are durable, whether there is room for more, and whether
// the disk has failed. Of tablets it knows only their number and column lists.
// docs/internals/format/storage.md has the layout.
//
// Start at Open.
package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/internal/batch"
	"dorisgo/storage/record"
)

// Options configure a Root. All must be set; storage.Options explains the sizes.
type Options struct {
	FS     vfs.FS
	Logger *slog.Logger
	Rand   io.Reader
	Now    func() time.Time

	Cache                      *pebble.Cache
	MemTableBytes              uint64
	MinFreeBytes, BallastBytes int64
	FullPercent                int
	SyncAtOnce                 bool
	AcceptLoss                 []UUID

	// Failed is told once that the root went out of service, unless that is for damage that the
	// next Open repairs: then Damaged is. Trashed is told of each new entry of the trash.
	Failed           func(msg string)
	Damaged, Trashed func()
	// Stopping ends the waits of writes for room. Before the owner has Started, that fails the root.
	Started, Stopping func() bool
	// Repair is called by Open, and makes the records agree again if Damage says that some are lost.
	Repair func(context.Context, *Root) error
}

// Root is an open storage root. Its methods may be called at the same time.
type Root struct {
	Path string
	FS   vfs.FS
	Log  *slog.Logger
	// DB is for reads. Writes go through Apply and its kin, which notice a failed disk.
	DB   *pebble.DB
	UUID UUID
	// ReadOnly says that the disk lacked the openBytes that it takes to open Pebble for writes.
	// Neither changes after Open.
	ReadOnly  bool
	openBytes int64
	// Index is its place in its Set.
	Index int
	// Tablets counts those that live here. Abandoned says that the backend continues without the root.
	Tablets   atomic.Int64
	Abandoned atomic.Bool
	// columns has the column lists in Pebble, by rowset.ColumnsID.
	columns sync.Map

	opts Options
	// patientFS is FS for what must not fail for lack of space: it takes the ballast, and then waits.
	patientFS vfs.FS
	// watchedFS is FS for DB. It logs slow calls until watcher, which may be nil, is closed.
	watchedFS vfs.FS
	watcher   io.Closer
	lock      io.Closer
	dur       durability
	shared    *batch.Batcher[struct{}, sharedWrite]
	// options are those of DB.
	options *pebble.Options

	mendMu sync.Mutex // guards damage and the file, and is held to check a table
	// damage is the note that Open found or wrote, until the loss is reported.
	damage *Damage
	// repaired says that damage names a loss.
	repaired atomic.Bool

	idMu sync.Mutex // guards id and the file
	id   identity

	failure atomic.Pointer[error]
	// unreadable is nil while the disk reads all files.
	unreadable atomic.Pointer[readError]

	ballast ballast
	trash   trashDirectory
	// waiting counts the writes that wait for room.
	waiting atomic.Int64
	// waitsFor is the last error of such a write.
	waitsFor atomic.Pointer[error]
	// Flushes counts the memtables that Pebble has written to its files.
	Flushes atomic.Int64
	stall   stall
	// refusal is the last write of new rows that was refused for lack of space, nil before.
	refusal atomic.Pointer[refusal]

	// freshLogs is paddedLogs.fresh.
	freshLogs atomic.Int32
	// These are the numbers of the MANIFESTs that Pebble has last started, and last removed.
	newManifest, removedManifest atomic.Uint64
}

// Err is why the root is out of service, nil while it is not.
func (r *Root) Err() error {
	if p := r.failure.Load(); p != nil {
		return *p
	}
	return nil
}

// Fail takes the root out of service for good.
func (r *Root) Fail(msg string) error {
	err := doriserr.New(doriserr.Internal, "storage root %s is out of service: %s", r.Path, msg)
	if r.leaveService(err) {
		r.Log.Error("storage root is out of service", "root", r.Path, "err", msg)
		r.opts.Failed(msg)
	}
	return r.Err()
}

// leaveService reports whether err is the root's first failure.
func (r *Root) leaveService(err error) bool {
	defer r.stall.notify()
	return r.failure.CompareAndSwap(nil, &err)
}

// Apply commits a batch without an fsync; AfterDurable tells when it is durable.
func (r *Root) Apply(b *pebble.Batch) error { return r.commit(b, pebble.NoSync) }

func (r *Root) applySync(b *pebble.Batch) error {
	mark := r.dur.mark()
	if err := r.commit(b, pebble.Sync); err != nil {
		return err
	}
	r.dur.reached(mark)
	return nil
}

// Write is Apply for the batch that fill makes, unless that has an error. Afterwards it runs the
// functions of record.Batch.Then.
func (r *Root) Write(fill func(*record.Batch)) error { return r.WriteSized(0, fill) }

// WriteSized is Write for a batch of about so many bytes.
func (r *Root) WriteSized(bytes int, fill func(*record.Batch)) error {
	return write(r.DB.NewBatchWithSize(bytes), fill, r.Apply)
}

// WriteSync is Write, and returns when the batch and all before it are durable.
func (r *Root) WriteSync(fill func(*record.Batch)) error {
	return write(r.DB.NewBatch(), fill, r.applySync)
}

func write(empty *pebble.Batch, fill func(*record.Batch), apply func(*pebble.Batch) error) error {
	b := &record.Batch{Batch: empty}
	defer b.Close()
	fill(b)
	if b.Err == nil {
		b.Err = apply(b.Batch)
	}
	return b.RunThen()
}

// SetSync stores one key durably.
func (r *Root) SetSync(k, v []byte) error {
	return r.WriteSync(func(b *record.Batch) { b.Put(k, v) })
}

func (r *Root) commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	if r.ReadOnly {
		return cmp.Or(r.Err(), r.ErrFull())
	}
	r.awaitCompactions()
	if err := r.Err(); err != nil {
		return err
	}
	if err := r.DB.Apply(b, o); err != nil {
		return r.Fail(err.Error())
	}
	// Pebble does not hear of a failed write: see fencedFS.
	return r.Err()
}

// Sync makes every commit that returned durable.
func (r *Root) Sync() error {
	if !r.dur.waiting() {
		return r.Err()
	}
	return r.WriteSync(func(b *record.Batch) { b.Check(b.LogData([]byte{0}, nil)) })
}

// Get copies a value out of Pebble; nil if there is none.
func (r *Root) Get(k []byte) ([]byte, error) {
	v, closer, err := r.DB.Get(k)
	if pebble.IsCorruptionError(err) {
		v, closer, err = r.DB.Get(k) // see checkTable
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read root %s: %w", r.Path, err)
	}
	v = append([]byte{}, v...)
	return v, closer.Close()
}

// Scan walks the keys of a letter. k and v are valid during the call of f.
func (r *Root) Scan(ctx context.Context, letter byte, f func(k, v []byte) error) error {
	it, err := r.DB.NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: []byte{letter}, UpperBound: []byte{letter + 1}})
	if err != nil {
		return fmt.Errorf("cannot read root %s: %w", r.Path, err)
	}
	for it.First(); it.Valid() && err == nil; it.Next() {
		if len(it.Key()) != record.KeyLengths[letter] {
			err = corrupt("storage root %s has a key %x of a wrong length", r.Path, it.Key())
			break
		}
		var v []byte
		if v, err = it.ValueAndErr(); err == nil {
			err = f(it.Key(), v)
		}
	}
	return errors.Join(err, it.Close())
}

// DataDir has a directory for each tablet.
func (r *Root) DataDir() string { return r.FS.PathJoin(r.Path, dirData) }

// DerivedDir is for files that no record names, and that are removed at each start.
func (r *Root) DerivedDir() string { return r.FS.PathJoin(r.Path, dirDerived) }

// MetaDir has Pebble's files.
func (r *Root) MetaDir() string { return r.FS.PathJoin(r.Path, dirMeta) }

// Unlink removes a file that a durable decision gave up. An error leaves an
// unknown file, which the next start moves to the trash.
func (r *Root) Unlink(path string) {
	if err := r.FS.Remove(path); err != nil && !isNotExist(err) {
		r.Log.Warn("cannot remove file", "path", path, "err", err)
	}
}

// Close releases what Open took.
func (r *Root) Close() error {
	var err error
	if r.DB != nil {
		err = r.DB.Close()
	}
	if r.watcher != nil {
		err = errors.Join(err, r.watcher.Close())
	}
	if r.lock != nil {
		err = errors.Join(err, r.lock.Close())
	}
	return err
}

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, format, args...)
}
