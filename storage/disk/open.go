package disk

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/mend"
	"dorisgo/storage/record"
)

// The entries of a root's directory.
const (
	fileLock   = "LOCK"
	dirWAL     = "wal" // of group commit; nothing here touches it
	dirMeta    = "meta"
	dirData    = "data"
	dirTrash   = "trash"
	dirDerived = "derived"
)

// pebbleFormat is the newest on-disk format of Pebble that this build writes.
const pebbleFormat = pebble.FormatTableFormatV6

// Open locks a root, checks that it is what it was, and opens its Pebble.
// An empty directory is formatted; nothing else ever is.
func Open(ctx context.Context, path string, o Options) (r *Root, err error) {
	r = &Root{Path: path, FS: o.FS, Log: o.Logger, opts: o}
	r.dur.wake = make(chan struct{}, 1)
	r.stall.turn, r.stall.wake = make(chan struct{}, 1), make(chan struct{}, 1)
	r.shared = r.newSharedWrites()
	r.patientFS = waitingFS{r.FS, r.awaitRoom}
	r.options = r.pebbleOptions()
	// Pebble does not watch a file system that it is given. One in memory needs no watching.
	if r.watchedFS = r.FS; vfs.Root(r.FS) == vfs.Default {
		r.watchedFS, r.watcher = vfs.WithDiskHealthChecks(r.FS, slowDisk, nil, r.options.EventListener.DiskSlow)
	}
	defer func() {
		if err != nil {
			err = cmp.Or(r.Err(), err)
			err = fmt.Errorf("cannot open storage root %s: %w", path, r.ExplainIOError(err))
			if cerr := r.Close(); cerr != nil {
				r.Log.Warn("cannot close storage root", "root", path, "err", cerr)
			}
		}
	}()
	if err := r.FS.MkdirAll(path, 0o755); err != nil {
		return r, err
	}
	if err := fsutil.SyncDir(r.FS, r.FS.PathDir(path)); err != nil {
		return r, err
	}
	if r.lock, err = r.FS.Lock(r.FS.PathJoin(path, fileLock)); err != nil {
		return r, fmt.Errorf("another process uses it: %w", err)
	}
	r.id, err = readIdentity(r.FS, path)
	if isNotExist(err) || errors.Is(err, errContent) {
		err = r.restoreIdentity(err)
	}
	if err == nil {
		r.UUID = r.id.uuid
		r.clearDerived()
		err = r.openBallast()
	}
	if err == nil && !r.id.ready {
		err = r.format()
	} else if err == nil {
		err = r.openStored()
	}
	if err == nil {
		err = r.checkTables(ctx)
	}
	if err == nil {
		err = o.Repair(ctx, r)
	}
	if err != nil {
		return r, err
	}
	if err := r.checkPebble(); err != nil {
		return r, err
	}
	r.repaired.Store(r.Damage().Kept != "")
	r.KeepBallast()
	return r, nil
}

// begin gives an empty directory its identity. A WAL directory may be there first.
func (r *Root) begin() error {
	names, err := r.FS.List(r.Path)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.Contains([]string{fileLock, identityTmp, dirWAL, "lost+found"}, name) {
			return fmt.Errorf("it has no %s file and is not empty (it contains %q): give an empty directory, "+
				"or mount the disk that belongs here", identityFile, name)
		}
	}
	id, err := uuid.NewRandomFromReader(r.opts.Rand)
	if err != nil {
		return err
	}
	r.id = identity{uuid: id}
	return writeIdentity(r.FS, r.Path, r.id)
}

// format fills a root whose identity says that nothing was stored in it yet: a
// formatting that was cut off starts again.
func (r *Root) format() error {
	if err := r.startOver(dirData, dirTrash); err != nil {
		return err
	}
	if err := r.storeIdentity(); err != nil {
		return err
	}
	r.id.ready = true
	r.Log.Info("storage root is formatted", "root", r.Path, "uuid", r.UUID.String())
	return writeIdentity(r.FS, r.Path, r.id)
}

func (r *Root) storeIdentity() error {
	return r.SetSync(record.Key(record.KeyIdentity), record.Root{Format: FormatVersion, UUID: r.UUID}.Encode())
}

// startOver gives a root an empty Pebble, and empties some of its other directories too.
func (r *Root) startOver(others ...string) error {
	for _, dir := range append([]string{dirMeta}, others...) {
		p := r.FS.PathJoin(r.Path, dir)
		if err := r.FS.RemoveAll(p); err != nil && !isNotExist(err) {
			return err
		}
		if err := r.FS.MkdirAll(p, 0o755); err != nil {
			return err
		}
	}
	if err := fsutil.SyncDir(r.FS, r.Path); err != nil {
		return err
	}
	return r.openPebble(true)
}

func (r *Root) pebbleOptions() *pebble.Options {
	o := &pebble.Options{
		FS:                 r.pebbleFS(r.FS),
		Cache:              r.opts.Cache,
		MemTableSize:       r.opts.MemTableBytes,
		FormatMajorVersion: pebbleFormat,
		MaxOpenFiles:       256,
		Logger:             pebbleLogger{r.Log.With("root", r.Path), func(msg string) { _ = r.Fail(msg) }},
		EventListener:      pebbleEvents(r),
	}
	o.L0StopWritesThreshold = math.MaxInt32 // see stall
	o.MaxManifestFileSize = manifestBytes
	// A lookup by key then reads one level, not each. The other levels inherit it.
	o.Levels[0].FilterPolicy = bloom.FilterPolicy(10)
	// Inline rows are large, and their keys rise. A table that ends with them overlaps fewer
	// newer ones, so compactions rewrite them less often.
	inline := pebble.KeyRange{End: []byte{record.KeyData + 1}}
	o.Experimental.SpanPolicyFunc = pebble.MakeStaticSpanPolicyFunc(bytes.Compare, inline, pebble.SpanPolicy{})
	return o
}

func (r *Root) pebbleFS(base vfs.FS) vfs.FS {
	return bufferedTables{paddedLogs{waitingFS{base, r.awaitRoom}, &r.freshLogs}}
}

// slowDisk is how long a write or an fsync of Pebble may take before it is logged.
const slowDisk = 5 * time.Second

func (r *Root) openPebble(create bool) error {
	o := r.options.Clone()
	fenced := &fencedFS{FS: mend.Strict(r.pebbleFS(r.watchedFS)), root: r}
	o.FS = fenced
	o.ErrorIfNotExists, o.ErrorIfExists, o.ReadOnly = !create, create, r.ReadOnly
	db, err := pebble.Open(r.MetaDir(), o)
	if err != nil {
		return fmt.Errorf("cannot open its Pebble: %w", err)
	}
	r.DB = db
	fenced.endOpen()
	return r.Err()
}

// checkPebble compares Pebble's identity with the directory's: with an empty or foreign Pebble
// every file would look unknown.
func (r *Root) checkPebble() error {
	v, err := r.Get(record.Key(record.KeyIdentity))
	if err != nil {
		return err
	}
	if v == nil && r.Damage().Behind { // the lost writes go back to the very first
		return r.storeIdentity()
	}
	if v == nil {
		return corrupt("its Pebble is new although the root has an identity: %s", r.setPebbleAside())
	}
	rec, err := record.DecodeRoot(v)
	if err != nil {
		return err
	}
	if rec.Format > FormatVersion {
		return doriserr.New(doriserr.Unsupported, "its Pebble has storage format %d, this build reads formats up to %d",
			rec.Format, FormatVersion)
	}
	if rec.UUID != r.UUID {
		return corrupt("its Pebble belongs to root %s, the directory to root %s: %s", rec.UUID, r.UUID, r.setPebbleAside())
	}
	return nil
}

// setPebbleAside says what to do about a Pebble that is not this root's.
func (r *Root) setPebbleAside() string {
	return fmt.Sprintf("put the right one back, or set this one aside and start again: mv %s %s", r.MetaDir(), r.TrashPath(r.KeptName()))
}

// clearDerived removes what an earlier process left.
func (r *Root) clearDerived() {
	dir := r.DerivedDir()
	if _, err := r.FS.Stat(dir); isNotExist(err) {
		return
	}
	if err := r.FS.RemoveAll(dir); err != nil {
		r.Log.Warn("cannot remove derived files", "path", dir, "err", err)
	}
}
