package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/google/uuid"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/mend"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// The entries of a root's directory.
const (
	fileLock   = "LOCK"
	dirWAL     = "wal" // of group commit; nothing here touches it
	dirMeta    = "meta"
	dirData    = "data"
	dirTrash   = "trash"
	dirDerived = "derived"
	fileSuffix = ".parquet"
	tmpSuffix  = ".tmp"
)

// pebbleFormat is the newest on-disk format of Pebble that this build writes.
const pebbleFormat = pebble.FormatTableFormatV6

// openRoot locks a root, checks that it is what it was, and opens its Pebble.
// An empty directory is formatted; nothing else ever is.
func (e *Engine) openRoot(ctx context.Context, index int, path string) (r *root, err error) {
	r = &root{
		index: index, path: path, fs: e.fs, log: e.opts.Logger, failed: e.rootFailed, wake: e.wakeRoots,
		cols: map[rowset.ColumnsID][]value.Column{}, dirs: map[int64]struct{}{},
	}
	r.dur.wake = make(chan struct{}, 1)
	r.last = waitingFS{r.fs, func(retry func() bool) { e.awaitRoom(r, retry) }}
	r.options = e.pebbleOptions(r)
	defer func() {
		if err != nil {
			if failure := r.err(); errors.Is(failure, ErrDamaged) {
				err = failure
			}
			err = fmt.Errorf("cannot open storage root %s: %w", path, err)
			if cerr := r.close(); cerr != nil {
				e.opts.Logger.Warn("cannot close storage root", "root", path, "err", cerr)
			}
		}
	}()
	if err := r.fs.MkdirAll(path, 0o755); err != nil {
		return r, err
	}
	if err := fsutil.SyncDir(r.fs, r.fs.PathDir(path)); err != nil {
		return r, err
	}
	if r.lock, err = r.fs.Lock(r.fs.PathJoin(path, fileLock)); err != nil {
		return r, fmt.Errorf("another process uses it: %w", err)
	}
	r.id, err = readIdentity(r.fs, path)
	if isNotExist(err) {
		err = e.begin(r)
	}
	if err == nil {
		r.clearDerived()
		err = e.openBallast(r)
	}
	if err == nil && !r.id.ready {
		err = e.format(r)
	} else if err == nil {
		err = e.openStored(r)
	}
	if err == nil {
		err = r.checkTables(ctx, startCheckBytes)
	}
	if err == nil {
		err = r.closeGaps(ctx)
	}
	if err != nil {
		return r, err
	}
	if err := r.checkPebble(); err != nil {
		return r, err
	}
	e.keepBallast(r)
	return r, nil
}

// begin gives an empty directory its identity. A WAL directory may be there first.
func (e *Engine) begin(r *root) error {
	names, err := r.fs.List(r.path)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.Contains([]string{fileLock, identityTmp, dirWAL, "lost+found"}, name) {
			return fmt.Errorf("it has no %s file and is not empty (it contains %q): give an empty directory, "+
				"or mount the disk that belongs here", identityFile, name)
		}
	}
	id, err := uuid.NewRandomFromReader(e.opts.Rand)
	if err != nil {
		return err
	}
	r.id = identity{uuid: id}
	return writeIdentity(r.fs, r.path, r.id)
}

// format fills a root whose identity says that nothing was stored in it yet: a
// formatting that was cut off starts again.
func (e *Engine) format(r *root) error {
	for _, dir := range []string{dirMeta, dirData, dirTrash} {
		p := r.fs.PathJoin(r.path, dir)
		if err := r.fs.RemoveAll(p); err != nil && !isNotExist(err) {
			return err
		}
		if err := r.fs.MkdirAll(p, 0o755); err != nil {
			return err
		}
	}
	if err := fsutil.SyncDir(r.fs, r.path); err != nil {
		return err
	}
	if err := e.openPebble(r, true); err != nil {
		return err
	}
	if err := r.setSync(key(keyIdentity), rootRecord{FormatVersion, r.id.uuid}.encode()); err != nil {
		return err
	}
	r.id.ready = true
	e.opts.Logger.Info("storage root is formatted", "root", r.path, "uuid", r.id.uuid.String())
	return writeIdentity(r.fs, r.path, r.id)
}

func (e *Engine) pebbleOptions(r *root) *pebble.Options {
	o := &pebble.Options{
		FS:                 mend.Strict(bufferedTables{r.last}),
		Cache:              e.cache,
		MemTableSize:       e.opts.MemTableBytes,
		FormatMajorVersion: pebbleFormat,
		MaxOpenFiles:       256,
		Logger:             pebbleLogger{e.opts.Logger.With("root", r.path), func(msg string) { _ = r.fail(msg) }},
		EventListener:      pebbleEvents(r),
	}
	// A lookup by key then reads one level, not each. The other levels inherit it.
	o.Levels[0].FilterPolicy = bloom.FilterPolicy(10)
	return o
}

func (e *Engine) openPebble(r *root, create bool) error {
	o := r.options.Clone()
	o.ErrorIfNotExists, o.ErrorIfExists, o.ReadOnly = !create, create, r.readOnly
	db, err := pebble.Open(r.metaDir(), o)
	if err != nil {
		return fmt.Errorf("cannot open its Pebble: %w", err)
	}
	r.db = db
	return nil
}

// checkPebble compares Pebble's identity with the directory's: with an empty or foreign Pebble
// every file would look unknown.
func (r *root) checkPebble() error {
	v, err := r.get(key(keyIdentity))
	if err != nil {
		return err
	}
	if v == nil {
		return corrupt("its Pebble is new although the root has an identity: files may have been lost, nothing is changed")
	}
	rec, err := decodeRoot(v)
	if err != nil {
		return err
	}
	if rec.format > FormatVersion {
		return doriserr.New(doriserr.Unsupported, "its Pebble has storage format %d, this build reads formats up to %d",
			rec.format, FormatVersion)
	}
	if rec.uuid != r.id.uuid {
		return corrupt("its Pebble belongs to root %s, the directory to root %s", rec.uuid, r.id.uuid)
	}
	return nil
}
