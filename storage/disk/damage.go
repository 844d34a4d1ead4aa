package disk

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/mend"
	"dorisgo/storage/record"
)

// ErrDamaged says that a root's Pebble has damage that cannot be mended while it is open.
// The next Open repairs it, at the cost of the replicas that it touches.
var ErrDamaged = errors.New("its key-value store is damaged, and is repaired when the backend has started again")

const damageFile = "DAMAGE"

// Damage is a root's DAMAGE file. It is there from when damage is found until the frontends
// know what it has cost, and says so before any file is changed.
type Damage struct {
	// Kept is the directory in the trash that has the Pebble as it was found, and the files
	// that lost their records. It is empty while nothing is known to be lost.
	Kept string `json:"kept,omitempty"`
	// Behind says that the last writes were lost.
	Behind bool `json:"behind,omitempty"`
	// Gaps are the keys that were lost.
	Gaps mend.Gaps `json:"gaps,omitempty"`
	// BadSectors names a table whose unreadable parts may be given up.
	BadSectors string `json:"bad_sectors,omitempty"`
}

// Damage describes the repairs since LossReported. It is zero if there were none.
func (r *Root) Damage() Damage {
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	if r.damage == nil {
		return Damage{}
	}
	return *r.damage
}

// Repaired reports whether Damage names a loss, as an older copy of the root would have. It does not wait for the check of a table.
func (r *Root) Repaired() bool { return r.repaired.Load() }

func readDamageNote(r *Root) (*Damage, error) {
	path := r.FS.PathJoin(r.Path, damageFile)
	b, err := fsutil.ReadFile(r.FS, path)
	if isNotExist(err) {
		return nil, nil
	}
	note := &Damage{}
	if err == nil && json.Unmarshal(b, note) != nil {
		err = errContent
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return note, nil
}

// NoteDamage has the next Open find damage.
func (r *Root) NoteDamage(note Damage) error {
	b, err := json.Marshal(note)
	if err != nil {
		return err
	}
	return fsutil.WriteFile(r.patientFS, r.FS.PathJoin(r.Path, damageFile), append(b, '\n'))
}

// checkTable reads a table of the open Pebble. Flipped bits are put back; any other damage
// takes the root out of service until the next Open. Pebble calls it from the read that met the
// damage, which fails in any case, and can be repeated.
func (r *Root) checkTable(path string, live func() bool) error {
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	if err := r.Err(); err != nil {
		return err
	}
	flips, err := mend.Check(r.mendOptions(path), path)
	r.noteFlips(path, flips)
	switch {
	case err == nil || !live():
		r.NoteRead(path)
		return nil
	case errors.Is(err, mend.ErrDamaged):
		return r.awaitRepair(err, Damage{})
	case mend.IOError(err):
		r.NoteReadError(path)
	}
	return err
}

// awaitRepair takes the root out of service, and has the next Open find a note. mendMu is held.
func (r *Root) awaitRepair(cause error, note Damage) error {
	if r.damage == nil {
		if err := r.NoteDamage(note); err != nil {
			return r.Fail(err.Error())
		}
	}
	if r.leaveService(fmt.Errorf("storage root %s is out of service: %w", r.Path, ErrDamaged)) {
		r.Log.Error("a file of the key-value store is damaged", "root", r.Path, "err", cause)
		r.opts.Damaged()
	}
	return r.Err()
}

func (r *Root) noteFlips(path string, flips int) {
	if flips > 0 {
		r.Log.Error("flipped bits in the key-value store were corrected: nothing is lost, but check the disk and the memory",
			"root", r.Path, "path", path, "bits", flips)
	}
}

// openStored opens the Pebble of a root that was formatted, after a repair if it needs one.
func (r *Root) openStored() (err error) {
	r.damage, err = readDamageNote(r)
	if errors.Is(err, errContent) || mend.IOError(err) && r.lossAccepted() {
		return r.giveUpStore(err)
	}
	startingOver := r.damage != nil && r.damage.Gaps.Touch(record.Key(record.KeyIdentity))
	if err == nil && !startingOver {
		err = r.restoreMarkers()
	}
	if err != nil {
		return err
	}
	desc, err := pebble.Peek(r.MetaDir(), r.FS)
	if err != nil && !isNotExist(err) {
		return err
	}
	switch exists := err == nil && desc.Exists; {
	case !exists && startingOver:
		return r.startOver() // it was cut off
	case !exists:
		return r.giveUpStore(fmt.Errorf("its Pebble (%s) is missing although the root has an identity", r.MetaDir()))
	case desc.FormatMajorVersion > pebbleFormat:
		return r.openPebble(false) // only Pebble can judge it
	}
	err = r.repairLogs(desc.ManifestFilename)
	if errors.Is(err, mend.ErrNoManifest) {
		return r.giveUpStore(err)
	}
	if err == nil {
		err = r.rewrite(desc.ManifestFilename)
	}
	if err == nil && r.damage == nil {
		if err := r.chooseReadOnly(); err != nil {
			return err
		}
		// Pebble refuses to open if a table is missing or has another size.
		if err = r.openPebble(false); err == nil || r.Err() != nil || Passing(err) {
			return err
		}
		r.ReadOnly = false
		r.Log.Warn("the key-value store does not open: checking its files", "root", r.Path, "err", err)
		err = nil
	}
	if err == nil {
		err = r.repairTables()
	}
	if errors.Is(err, mend.ErrDamaged) {
		if err := r.noteLoss(err.Error(), mend.Everything); err != nil {
			return err
		}
		return r.startOver()
	}
	if err != nil {
		return err
	}
	return r.openPebble(false)
}

// rewrite makes a file of Pebble as durable as it seems to be. Pebble deletes what its MANIFEST calls obsolete,
// although the fsync of that change may have failed.
func (r *Root) rewrite(path string) error { return fsutil.Rewrite(r.FS, path, math.MaxInt64) }

// repairLogs takes a Pebble back to where its logs can be read.
func (r *Root) repairLogs(manifest string) error {
	logs, err := mend.CheckLogs(r.mendOptions(manifest), r.MetaDir(), manifest)
	r.noteFlips(r.MetaDir(), logs.Flips)
	if err != nil || logs.Lost == "" {
		return err
	}
	if err := r.noteLoss(logs.Lost); err != nil || logs.Cut == "" {
		return err
	}
	for _, path := range logs.Later {
		if err := r.FS.Remove(path); err != nil {
			return err
		}
	}
	if err := fsutil.SyncDir(r.FS, r.MetaDir()); err != nil {
		return err
	}
	return fsutil.WriteFile(r.patientFS, logs.Cut, logs.Keep)
}

// repairTables reads all tables of a closed Pebble, and replaces the damaged ones by what is
// left of them. mend.ErrDamaged says that it is not known which tables there are.
func (r *Root) repairTables() error {
	if err := r.dropBadOptions(); err != nil {
		return err
	}
	tables, err := mend.ListedTables(r.options, r.MetaDir())
	if err != nil {
		return fmt.Errorf("cannot open its Pebble: %w", err)
	}
	for _, t := range tables {
		o := r.mendOptions(t.Path)
		flips, bad := mend.Check(o, t.Path)
		r.noteFlips(t.Path, flips)
		if bad == nil || mend.IOError(bad) { // Open reports the latter
			continue
		}
		if !errors.Is(bad, mend.ErrDamaged) {
			return bad
		}
		file, gaps, err := mend.Salvage(o, t)
		if err == nil && len(gaps) > 0 {
			err = r.noteLoss(bad.Error(), gaps...)
		} else if err == nil {
			r.Log.Error("a damaged file of the key-value store is written again: nothing is lost, but check the disk", "root", r.Path, "err", bad)
			err = r.keepReplaced(t.Path)
		}
		if err == nil {
			err = fsutil.WriteFile(r.patientFS, t.Path, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropBadOptions sets aside an OPTIONS file that is damaged or cannot be read. Pebble only compares it, and writes a new one.
func (r *Root) dropBadOptions() error {
	names, err := r.FS.List(r.MetaDir())
	if err != nil {
		return err
	}
	o := r.options.Clone()
	o.EnsureDefaults()
	for _, name := range names {
		if !strings.HasPrefix(name, "OPTIONS-") {
			continue
		}
		path := r.FS.PathJoin(r.MetaDir(), name)
		b, err := fsutil.ReadFile(r.FS, path)
		if mend.IOError(err) || err == nil && o.CheckCompatibility(r.MetaDir(), string(b)) != nil {
			if err = r.keepReplaced(path); err == nil {
				err = r.FS.Remove(path)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// noteLoss makes it durable that the root has lost gaps, or without any its last writes. It
// first keeps the Pebble as it is.
func (r *Root) noteLoss(why string, gaps ...mend.Gap) error {
	if r.damage == nil {
		r.damage = &Damage{}
	}
	if r.damage.Kept == "" {
		// Nothing expires under a name that does not begin with a time.
		r.damage.Kept = r.KeptName()
	}
	if err := r.keepPebble(); err != nil {
		return fmt.Errorf("cannot keep its damaged Pebble: %w", err)
	}
	r.damage.Gaps, r.damage.Behind = append(r.damage.Gaps, gaps...), r.damage.Behind || len(gaps) == 0
	r.Log.Error("a part of the key-value store is lost: the replicas that it touches are copied or rebuilt",
		"root", r.Path, "err", why, "kept", r.keptDir())
	return r.NoteDamage(*r.damage)
}

// KeptName is that of a new directory in the trash that does not expire.
func (r *Root) KeptName() string { return fmt.Sprintf("damaged-%d", r.opts.Now().UnixMilli()) }

func (r *Root) keptDir() string { return r.TrashPath(r.damage.Kept) }

// keepPebble links all files, which takes neither space nor a read. Pebble changes none that it finds at a start.
func (r *Root) keepPebble() error {
	to := r.FS.PathJoin(r.keptDir(), dirMeta)
	if err := r.FS.MkdirAll(to, 0o755); err != nil {
		return err
	}
	names, err := r.FS.List(r.MetaDir())
	if err != nil && !isNotExist(err) {
		return err
	}
	for _, name := range names {
		if err := fsutil.Keep(r.FS, r.FS.PathJoin(r.MetaDir(), name), r.FS.PathJoin(to, name)); err != nil {
			return err
		}
	}
	return errors.Join(fsutil.SyncDir(r.FS, r.keptDir()), fsutil.SyncDir(r.FS, r.TrashPath()))
}

// keepReplaced links a file into the trash before a repair that loses nothing replaces it.
func (r *Root) keepReplaced(path string) error {
	return fsutil.Keep(r.FS, path, r.TrashPath(fmt.Sprintf("%d-replaced-%s", r.opts.Now().UnixMilli(), r.FS.PathBase(path))))
}

// LossReported ends a repair, once the frontends know what it has cost.
func (r *Root) LossReported() error {
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	if inService := r.Err() == nil; r.damage == nil || !inService {
		return nil
	}
	if err := r.FS.Remove(r.FS.PathJoin(r.Path, damageFile)); err != nil {
		return err
	}
	r.damage = nil
	r.repaired.Store(false)
	return fsutil.SyncDir(r.FS, r.Path)
}
