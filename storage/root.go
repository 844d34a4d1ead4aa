package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// root is one storage root: a directory with an identity, a lock, one Pebble
// and the Parquet files of its tablets. A tablet lives in one root.
type root struct {
	index int
	path  string
	fs    vfs.FS
	// last is fs for what must not fail for lack of space: it takes the ballast, and then waits.
	last vfs.FS
	log  *slog.Logger
	// failed is told once that the root went out of service.
	failed func(r *root, msg string)
	lock   io.Closer
	db     *pebble.DB
	dur    durability
	// options are those of db.
	options *pebble.Options
	// wake has the engine look at the roots.
	wake func()

	mendMu sync.Mutex // guards damage and the file, and is held to check a table
	// damage is the note that Open found or wrote, until the loss is reported.
	damage *damageNote
	// repaired says that damage names a loss.
	repaired atomic.Bool

	idMu sync.Mutex // guards id and the file
	id   identity

	failure atomic.Pointer[error]
	ballast ballast
	trash   trashDirectory
	// readOnly says that the disk lacked the openBytes that it takes to open Pebble for writes.
	// Neither changes after Open.
	readOnly  bool
	openBytes int64
	// waiting counts the writes that wait for room.
	waiting atomic.Int64
	// refusal is the last write of new rows that was refused for lack of space, nil before.
	refusal atomic.Pointer[refusal]
	// abandoned says that the engine continues without the root.
	abandoned atomic.Bool

	colMu sync.RWMutex
	// cols are the column lists in Pebble, durably.
	cols map[rowset.ColumnsID][]value.Column

	tablets atomic.Int64
	// derivedBytes is the space of its derived files, with those that are being written.
	derivedBytes atomic.Int64

	dirMu sync.Mutex
	// dirs are the tablets whose directories are durable.
	dirs map[int64]struct{}
}

// err is why the root is out of service, nil while it is not.
func (r *root) err() error {
	if p := r.failure.Load(); p != nil {
		return *p
	}
	return nil
}

// fail takes the root out of service for good.
func (r *root) fail(msg string) error {
	err := error(doriserr.New(doriserr.Internal, "storage root %s is out of service: %s", r.path, msg))
	if r.failure.CompareAndSwap(nil, &err) {
		r.log.Error("storage root is out of service", "root", r.path, "err", msg)
		r.failed(r, msg)
	}
	return r.err()
}

// apply commits a batch without an fsync; r.dur.after tells when it is durable.
func (r *root) apply(b *pebble.Batch) error { return r.commit(b, pebble.NoSync) }

// applySync commits a batch and returns when it and all before it are durable.
func (r *root) applySync(b *pebble.Batch) error {
	mark := r.dur.mark()
	if err := r.commit(b, pebble.Sync); err != nil {
		return err
	}
	r.dur.reached(mark)
	return nil
}

// write is apply for the batch that fill makes, unless fill fails.
func (r *root) write(fill func(*pebble.Batch) error) error { return r.withBatch(fill, r.apply) }

// writeSync is write with applySync.
func (r *root) writeSync(fill func(*pebble.Batch) error) error { return r.withBatch(fill, r.applySync) }

func (r *root) withBatch(fill, apply func(*pebble.Batch) error) error {
	b := r.db.NewBatch()
	defer b.Close()
	if err := fill(b); err != nil {
		return err
	}
	return apply(b)
}

func (r *root) setSync(k, v []byte) error {
	return r.writeSync(func(b *pebble.Batch) error { return b.Set(k, v, nil) })
}

func (r *root) commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	if err := r.err(); err != nil {
		return err
	}
	if r.readOnly {
		return r.errFull()
	}
	if err := r.db.Apply(b, o); err != nil {
		return r.fail(err.Error())
	}
	// Pebble reports success after a fatal error whose handler returned.
	return r.err()
}

// sync makes every commit that returned durable.
func (r *root) sync() error {
	if !r.dur.waiting() {
		return r.err()
	}
	return r.writeSync(func(b *pebble.Batch) error { return b.LogData([]byte{0}, nil) })
}

// get copies a value out of Pebble; nil if there is none.
func (r *root) get(k []byte) ([]byte, error) {
	v, closer, err := r.db.Get(k)
	if pebble.IsCorruptionError(err) {
		v, closer, err = r.db.Get(k) // see checkTable
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read root %s: %w", r.path, err)
	}
	v = append([]byte{}, v...)
	return v, closer.Close()
}

// scan walks the keys of a letter. k and v are valid during the call of f.
func (r *root) scan(ctx context.Context, letter byte, f func(k, v []byte) error) error {
	it, err := r.db.NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: []byte{letter}, UpperBound: []byte{letter + 1}})
	if err != nil {
		return fmt.Errorf("cannot read root %s: %w", r.path, err)
	}
	for it.First(); it.Valid() && err == nil; it.Next() {
		if len(it.Key()) != keyLengths[letter] {
			err = corrupt("storage root %s has a key %x of a wrong length", r.path, it.Key())
			break
		}
		var v []byte
		if v, err = it.ValueAndErr(); err == nil {
			err = f(it.Key(), v)
		}
	}
	return errors.Join(err, it.Close())
}

// columns is the list that a record names.
func (r *root) columns(id rowset.ColumnsID) ([]value.Column, bool) {
	r.colMu.RLock()
	defer r.colMu.RUnlock()
	cols, ok := r.cols[id]
	return cols, ok
}

// addColumns notes a list as durable.
func (r *root) addColumns(id rowset.ColumnsID, cols []value.Column) {
	r.colMu.Lock()
	r.cols[id] = cols
	r.colMu.Unlock()
}

func (r *root) metaDir() string { return r.fs.PathJoin(r.path, dirMeta) }

func (r *root) tabletDir(tabletID int64) string {
	return r.fs.PathJoin(r.path, dirData, fmt.Sprint(tabletID))
}

// file is the path of a rowset's Parquet file.
func (r *root) file(tabletID int64, id rowset.ID) string {
	return r.fs.PathJoin(r.tabletDir(tabletID), UUID(id).String()+fileSuffix)
}

// unlink removes a file that a durable decision gave up. An error leaves an
// unknown file, which the next start moves to the trash.
func (r *root) unlink(path string) {
	if err := r.fs.Remove(path); err != nil && !isNotExist(err) {
		r.log.Warn("cannot remove file", "path", path, "err", err)
	}
}

// close releases what openRoot took.
func (r *root) close() error {
	var err error
	if r.db != nil {
		err = r.db.Close()
	}
	if r.lock != nil {
		err = errors.Join(err, r.lock.Close())
	}
	return err
}
