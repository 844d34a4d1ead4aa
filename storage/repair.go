package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/mend"
)

// ErrDamaged ends Run when a root's Pebble has damage that cannot be mended while it is open.
// The next Open repairs it, at the cost of the replicas that it touches.
var ErrDamaged = errors.New("its key-value store is damaged, and is repaired when the backend has started again")

const damageFile = "DAMAGE"

// damageNote is a root's DAMAGE file. It is there from when damage is found until the frontends
// know what it has cost, and says so before any file is changed.
type damageNote struct {
	// Kept is the directory in the trash that has the Pebble as it was found, and the files
	// that lost their records. It is empty while nothing is known to be lost.
	Kept string `json:"kept,omitempty"`
	// Behind says that the last writes were lost.
	Behind bool `json:"behind,omitempty"`
	// Gaps are the keys that were lost.
	Gaps mend.Gaps `json:"gaps,omitempty"`
}

func readDamageNote(r *root) (*damageNote, error) {
	path := r.fs.PathJoin(r.path, damageFile)
	b, err := fsutil.ReadFile(r.fs, path)
	if isNotExist(err) {
		return nil, nil
	}
	note := &damageNote{}
	if err == nil {
		err = json.Unmarshal(b, note)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return note, nil
}

func (r *root) writeDamageNote(note damageNote) error {
	b, err := json.Marshal(note)
	if err != nil {
		return err
	}
	return fsutil.WriteFile(r.last, r.fs.PathJoin(r.path, damageFile), append(b, '\n'))
}

// checkTable reads a table of the open Pebble. Flipped bits are put back; any other damage
// takes the root out of service until the next Open. Pebble calls it from the read that met the
// damage, which fails in any case, and can be repeated.
func (r *root) checkTable(path string, live func() bool) error {
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	if err := r.err(); err != nil {
		return err
	}
	flips, err := mend.Check(r.options, path)
	r.noteFlips(path, flips)
	if !errors.Is(err, mend.ErrDamaged) {
		return err
	}
	if !live() {
		return nil
	}
	if r.damage == nil {
		if err := r.writeDamageNote(damageNote{}); err != nil {
			return r.fail(err.Error())
		}
	}
	if r.failure.CompareAndSwap(nil, new(fmt.Errorf("storage root %s is out of service: %w", r.path, ErrDamaged))) {
		r.log.Error("a file of the key-value store is damaged", "root", r.path, "err", err)
		r.wake()
	}
	return r.err()
}

func (r *root) noteFlips(path string, flips int) {
	if flips > 0 {
		r.log.Error("flipped bits in the key-value store were corrected: nothing is lost, but check the disk and the memory",
			"root", r.path, "path", path, "bits", flips)
	}
}

// damageErr is ErrDamaged if a root waits for its repair.
func (e *Engine) damageErr() error {
	for _, r := range e.roots {
		if err := r.err(); errors.Is(err, ErrDamaged) {
			return err
		}
	}
	return nil
}

// openStored opens the Pebble of a root that was formatted, after a repair if it needs one.
func (e *Engine) openStored(r *root) (err error) {
	desc, err := pebble.Peek(r.metaDir(), r.fs)
	if err != nil && !isNotExist(err) {
		return err
	}
	exists := err == nil && desc.Exists
	if r.damage, err = readDamageNote(r); err != nil {
		return err
	}
	switch {
	case !exists && r.damage != nil && r.damage.Gaps.Touch(key(keyIdentity)):
		return e.startOver(r) // it was cut off
	case !exists:
		return corrupt("its Pebble (%s) is missing although the root has an identity: files may have been lost, "+
			"nothing is changed", r.metaDir())
	case desc.FormatMajorVersion > pebbleFormat:
		return e.openPebble(r, false) // only Pebble can judge it
	}
	err = e.repairLogs(r, desc.ManifestFilename)
	if err == nil && r.damage == nil {
		if err := e.chooseReadOnly(r); err != nil {
			return err
		}
		// Pebble refuses to open if a table is missing or has another size.
		if err = e.openPebble(r, false); err == nil || r.err() != nil || noSpace(err) {
			return err
		}
		r.readOnly = false
		r.log.Warn("the key-value store does not open: checking its files", "root", r.path, "err", err)
		err = nil
	}
	if err == nil {
		err = e.repairTables(r)
	}
	if errors.Is(err, mend.ErrDamaged) {
		if err := e.noteLoss(r, err.Error(), mend.Everything); err != nil {
			return err
		}
		return e.startOver(r)
	}
	if err != nil {
		return err
	}
	return e.openPebble(r, false)
}

// repairLogs takes a Pebble back to where its logs can be read.
func (e *Engine) repairLogs(r *root, manifest string) error {
	logs, err := mend.CheckLogs(r.options, r.metaDir(), manifest)
	r.noteFlips(r.metaDir(), logs.Flips)
	if err != nil || logs.Lost == "" {
		return err
	}
	if err := e.noteLoss(r, logs.Lost); err != nil || logs.Cut == "" {
		return err
	}
	for _, path := range logs.Later {
		if err := r.fs.Remove(path); err != nil {
			return err
		}
	}
	if err := fsutil.SyncDir(r.fs, r.metaDir()); err != nil {
		return err
	}
	return fsutil.WriteFile(r.last, logs.Cut, logs.Keep)
}

// repairTables reads all tables of a closed Pebble, and replaces the damaged ones by what is
// left of them. mend.ErrDamaged says that it is not known which tables there are.
func (e *Engine) repairTables(r *root) error {
	if err := r.dropBadOptions(); err != nil {
		return err
	}
	tables, err := mend.ListedTables(r.options, r.metaDir())
	if err != nil {
		return fmt.Errorf("cannot open its Pebble: %w", err)
	}
	for _, t := range tables {
		flips, bad := mend.Check(r.options, t.Path)
		r.noteFlips(t.Path, flips)
		if bad == nil {
			continue
		}
		if !errors.Is(bad, mend.ErrDamaged) {
			return bad
		}
		file, gaps, err := mend.Salvage(r.options, t)
		if err == nil && len(gaps) > 0 {
			err = e.noteLoss(r, bad.Error(), gaps...)
		} else if err == nil {
			r.log.Error("a damaged file of the key-value store is written again: nothing is lost, but check the disk", "root", r.path, "err", bad)
		}
		if err == nil {
			err = fsutil.WriteFile(r.last, t.Path, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropBadOptions removes a damaged OPTIONS file. Pebble only compares it, and writes a new one.
func (r *root) dropBadOptions() error {
	names, err := r.fs.List(r.metaDir())
	if err != nil {
		return err
	}
	o := r.options.Clone()
	o.EnsureDefaults()
	for _, name := range names {
		if !strings.HasPrefix(name, "OPTIONS-") {
			continue
		}
		path := r.fs.PathJoin(r.metaDir(), name)
		b, err := fsutil.ReadFile(r.fs, path)
		if err == nil && o.CheckCompatibility(r.metaDir(), string(b)) != nil {
			err = r.fs.Remove(path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// noteLoss makes it durable that the root has lost gaps, or without any its last writes. It
// first keeps the Pebble as it is.
func (e *Engine) noteLoss(r *root, why string, gaps ...mend.Gap) error {
	if r.damage == nil {
		r.damage = &damageNote{}
	}
	if r.damage.Kept == "" {
		// Nothing expires under a name that does not begin with a time.
		r.damage.Kept = e.keptName()
		if err := r.keepPebble(); err != nil {
			return fmt.Errorf("cannot keep its damaged Pebble: %w", err)
		}
	}
	r.damage.Gaps, r.damage.Behind = append(r.damage.Gaps, gaps...), r.damage.Behind || len(gaps) == 0
	r.log.Error("a part of the key-value store is lost: the replicas that it touches are copied or rebuilt",
		"root", r.path, "err", why, "kept", r.keptDir())
	return r.writeDamageNote(*r.damage)
}

func (r *root) keptDir() string { return r.fs.PathJoin(r.path, dirTrash, r.damage.Kept) }

// keepPebble links the tables, which takes no space, and copies what Pebble writes over.
func (r *root) keepPebble() error {
	to := r.fs.PathJoin(r.keptDir(), dirMeta)
	if err := r.fs.MkdirAll(to, 0o755); err != nil {
		return err
	}
	names, err := r.fs.List(r.metaDir())
	if err != nil {
		return err
	}
	for _, name := range names {
		keep := vfs.Copy
		if isTable(name) {
			keep = vfs.LinkOrCopy
		}
		// The repair needs none of them, and some cannot be read.
		if err := keep(r.fs, r.fs.PathJoin(r.metaDir(), name), r.fs.PathJoin(to, name)); err != nil {
			r.log.Warn("cannot keep a file of the damaged key-value store", "root", r.path, "file", name, "err", err)
		}
	}
	return errors.Join(fsutil.SyncDir(r.fs, to), fsutil.SyncDir(r.fs, r.keptDir()), fsutil.SyncDir(r.fs, r.fs.PathDir(r.keptDir())))
}

// startOver gives a root an empty Pebble.
func (e *Engine) startOver(r *root) error {
	if err := r.fs.RemoveAll(r.metaDir()); err != nil && !isNotExist(err) {
		return err
	}
	if err := r.fs.MkdirAll(r.metaDir(), 0o755); err != nil {
		return err
	}
	if err := fsutil.SyncDir(r.fs, r.path); err != nil {
		return err
	}
	return e.openPebble(r, true)
}

// LossReported says that the frontends know what the roots have now (RootInfo.Repaired).
func (e *Engine) LossReported() error {
	for _, r := range e.roots {
		if err := r.dropDamageNote(); err != nil {
			return fmt.Errorf("cannot end the repair of storage root %s: %w", r.path, err)
		}
	}
	return nil
}

func (r *root) dropDamageNote() error {
	r.mendMu.Lock()
	defer r.mendMu.Unlock()
	if inService := r.err() == nil; r.damage == nil || !inService {
		return nil
	}
	if err := r.fs.Remove(r.fs.PathJoin(r.path, damageFile)); err != nil {
		return err
	}
	r.damage = nil
	r.repaired.Store(false)
	return fsutil.SyncDir(r.fs, r.path)
}
