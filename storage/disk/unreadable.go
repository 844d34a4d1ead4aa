package disk

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/mend"
)

// A read error may be a bad sector, or a volume that is away for a moment. So it is reported, but costs nothing
// until the operator accepts the loss, or until it has lasted and other backends have all of the root's tablets.

const (
	// badSectorAfter is how long a file must stay unreadable before the root may give up that part.
	badSectorAfter = time.Minute
	// readErrorLasts is how long a read error is reported after it was last seen.
	readErrorLasts = 10 * time.Minute
)

// readError is the last failed read of a file.
type readError struct {
	path        string
	err         error
	since, last time.Time
}

// NoteReadError has Info report that the read of a file has failed with EIO. A table of Pebble takes precedence over other files.
// It reports whether the file has failed again and again for so long that it must have a bad sector.
func (r *Root) NoteReadError(path string) (lasting bool) {
	now, old := r.opts.Now(), r.unreadable.Load()
	next := &readError{path, fmt.Errorf("cannot read %s: %w", path, syscall.EIO), now, now}
	switch {
	case old != nil && old.path == path && now.Sub(old.last) < badSectorAfter/2:
		next.since = old.since
	case old != nil && old.path != path && isTable(old.path):
		return false
	default:
		r.Log.Error("a file cannot be read: check the disk", "root", r.Path, "err", next.err)
	}
	r.unreadable.Store(next)
	return now.Sub(next.since) >= badSectorAfter
}

// NoteRead takes back NoteReadError for a file that has been read whole.
func (r *Root) NoteRead(path string) {
	if e := r.unreadable.Load(); e != nil && e.path == path {
		r.unreadable.CompareAndSwap(e, nil)
	}
}

func (r *Root) lastReadError() error {
	if e := r.unreadable.Load(); e != nil && r.opts.Now().Sub(e.last) < readErrorLasts {
		return e.err
	}
	return nil
}

// RecheckUnreadable reads the table again that could not be read, if there is one. Once that has failed for long,
// and replaceable says that other backends have all tablets, the root waits for the next Open to repair it.
func (r *Root) RecheckUnreadable(replaceable func() bool) error {
	e := r.unreadable.Load()
	if e == nil || !isTable(e.path) {
		return nil
	}
	err := r.scrubTable(e.path)
	if !mend.IOError(err) || !r.NoteReadError(e.path) || !replaceable() {
		return err
	}
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	return r.awaitRepair(err, Damage{BadSectors: r.FS.PathBase(e.path)})
}

// lossAccepted reports whether the operator has allowed this start to give up what it cannot read.
func (r *Root) lossAccepted() bool {
	return slices.Contains(r.opts.AcceptLoss, r.UUID) && !r.opts.Started()
}

// mendOptions are those for checking a file of Pebble. They make its read errors count as damage, if that is allowed.
func (r *Root) mendOptions(path string) *pebble.Options {
	if r.lossAccepted() || r.damage != nil && r.damage.BadSectors == r.FS.PathBase(path) && !r.opts.Started() {
		return mend.AcceptBadSectors(r.options)
	}
	return r.options
}

// ExplainIOError adds what to do to an I/O error that has stopped a start.
func (r *Root) ExplainIOError(err error) error {
	if !mend.IOError(err) {
		return err
	}
	if r.UUID == (UUID{}) {
		return fmt.Errorf("%w: start again once the disk works", err)
	}
	return fmt.Errorf("%w: start again once the disk works. If a file stays unreadable, give up the replicas that need it with --accept-loss=%s", err, r.UUID)
}
