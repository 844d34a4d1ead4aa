package storage

import (
	"errors"
	"fmt"
	"slices"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
)

// files compares the files on disk with those that records name: missing ones
// damage their rowset, unknown ones go to the trash.
func (rec *recovery) files() error {
	r := rec.r
	data := r.DataDir()
	if err := r.FS.MkdirAll(data, 0o755); err != nil {
		return err
	}
	if err := r.FS.MkdirAll(r.TrashPath(), 0o755); err != nil {
		return err
	}
	if err := errors.Join(fsutil.SyncDir(r.FS, r.Path), fsutil.SyncDir(r.FS, data)); err != nil {
		return err
	}
	names, err := r.FS.List(data)
	if err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		if err := rec.tabletFiles(data, name); err != nil {
			return err
		}
	}
	for id, files := range rec.named {
		for name, f := range files {
			*f.damaged = true
			r.Log.Error("rowset file is missing", "root", r.Path, "tablet_id", id, "file", name)
		}
	}
	r.MeasureTrash()
	return rec.holes()
}

// holes takes tablets out of service from their first damaged rowset on.
func (rec *recovery) holes() error {
	b := rec.r.DB.NewBatch()
	defer b.Close()
	for _, t := range rec.e.tablets {
		if t.root != rec.r || t.DroppedMs != 0 {
			continue
		}
		for rs := range t.graph.Live() {
			if !rs.Damaged || t.Hole != 0 && t.Hole <= rs.Start {
				continue
			}
			t.damageFrom(rs.Start, rec.e.partition(t.PartitionID).throughOn(rec.r))
			if err := b.Set(record.Key(record.KeyTablet, t.id), t.Encode(), nil); err != nil {
				return err
			}
			rec.r.Log.Error("tablet is out of service on this backend: a rowset is damaged",
				"tablet_id", t.id, "rowset", rs.ID.String(), "version", rs.Start, "root", rec.r.Path)
		}
	}
	if b.Empty() || rec.r.ReadOnly { // the next start finds them again
		return nil
	}
	return rec.r.ApplySync(b)
}

// tabletFiles looks at one entry of the data directory and takes the files that
// are there out of named.
func (rec *recovery) tabletFiles(data, name string) error {
	r := rec.r
	id, ok := tabletOfDir(name)
	t := rec.e.tablets[id]
	if !ok || t == nil || t.root != r {
		return rec.quarantine(data, name, "unknown")
	}
	if t.DroppedMs != 0 {
		return nil // Trash moves it as a whole
	}
	r.dirs[id] = struct{}{}
	dir := r.FS.PathJoin(data, name)
	files, err := r.FS.List(dir)
	if err != nil {
		return err
	}
	slices.Sort(files)
	for _, f := range files {
		if n, ok := rec.named[id][f]; ok {
			delete(rec.named[id], f)
			if err := rec.checkLength(r.FS.PathJoin(dir, f), n); err != nil {
				return err
			}
		} else if err := rec.quarantine(dir, f, "unknown-"+name); err != nil {
			return err
		}
	}
	return nil
}

func (rec *recovery) checkLength(path string, f namedFile) error {
	info, err := rec.r.FS.Stat(path)
	if err != nil {
		return err
	}
	if info.Size() != f.bytes {
		*f.damaged = true
		rec.r.Log.Error("rowset file has the wrong length", "root", rec.r.Path, "file", path, "bytes", info.Size(), "want", f.bytes)
	}
	return nil
}

// checkInline notes that an inline rowset has lost its rows in a gap.
func (rec *recovery) checkInline(r *rowset.Record, damaged *bool) error {
	k := record.DataKey(r.TabletID, r.TxnID, r.ID)
	if r.Kind != rowset.Inline || !rec.damage.Gaps.Touch(k) {
		return nil
	}
	data, err := rec.r.Get(k)
	*damaged = data == nil
	return err
}

// quarantine moves a file or directory out of the way that no record names. After a repair it may
// have the only copy of rows, and does not expire.
func (rec *recovery) quarantine(dir, name, why string) error {
	r := rec.r
	if rec.damage.Kept == "" {
		return r.ToTrash(dir, name, why)
	}
	kept := r.TrashPath(rec.damage.Kept)
	from, to := r.FS.PathJoin(dir, name), r.FS.PathJoin(kept, why+"-"+name)
	if err := r.FS.MkdirAll(kept, 0o755); err != nil {
		return err
	}
	if err := fsutil.Rename(r.FS, from, to); err != nil {
		return fmt.Errorf("cannot quarantine %s: %w", from, err)
	}
	r.Log.Warn("quarantined: its record is lost", "root", r.Path, "path", from, "as", to)
	return nil
}
