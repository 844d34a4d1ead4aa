package repair

import (
	"errors"
	"fmt"
	"slices"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/disk"
)

// Inventory has the paths that a root's records name, to be compared with its data directory.
type Inventory struct {
	// Dirs are those of its tablets. The files of one that is false are not looked at.
	Dirs  map[string]bool
	Files map[string]File
}

// File is a file that a record names.
type File struct {
	Bytes    int64
	Checksum uint32
	// Damaged is set if the file is missing or has another length.
	Damaged *bool
}

// NextPath is where a new form of a file waits to take its place. It is due once the record has its checksum.
func NextPath(path string, checksum uint32) string { return fmt.Sprintf("%s.%08x", path, checksum) }

// Check marks the files that are damaged, and moves unknown ones to the trash. It uses up the inventory.
func (inv Inventory) Check(r *disk.Root) error {
	data := r.DataDir()
	if err := errors.Join(r.FS.MkdirAll(data, 0o755), r.FS.MkdirAll(r.TrashPath(), 0o755)); err != nil {
		return err
	}
	if err := errors.Join(fsutil.SyncDir(r.FS, r.Path), fsutil.SyncDir(r.FS, data)); err != nil {
		return err
	}
	if err := inv.checkDir(r, data, "unknown"); err != nil {
		return err
	}
	for path, f := range inv.Files {
		*f.Damaged = true
		r.Log.Error("rowset file is missing", "root", r.Path, "tablet_id", r.FS.PathBase(r.FS.PathDir(path)), "file", r.FS.PathBase(path))
	}
	r.MeasureTrash()
	return nil
}

func (inv Inventory) checkDir(r *disk.Root, dir, why string) error {
	names, err := r.FS.List(dir)
	slices.Sort(names)
	for i := 0; i < len(names) && err == nil; i++ {
		path := r.FS.PathJoin(dir, names[i])
		look, isDir := inv.Dirs[path]
		switch f, isFile := inv.Files[path]; {
		case isFile:
			delete(inv.Files, path)
			if next, due := slices.BinarySearch(names, NextPath(names[i], f.Checksum)); due {
				if err := fsutil.Rename(r.FS, NextPath(path, f.Checksum), path); err != nil {
					return err
				}
				names = slices.Delete(names, next, next+1)
			}
			err = checkLength(r, path, f)
		case look:
			err = inv.checkDir(r, path, why+"-"+names[i])
		case !isDir:
			err = quarantine(r, dir, names[i], why)
		}
	}
	return err
}

func checkLength(r *disk.Root, path string, f File) error {
	info, err := r.FS.Stat(path)
	if err != nil {
		return err
	}
	if info.Size() != f.Bytes {
		*f.Damaged = true
		r.Log.Error("rowset file has the wrong length", "root", r.Path, "file", path, "bytes", info.Size(), "want", f.Bytes)
	}
	return nil
}

// quarantine moves a file or directory out of the way that no record names. After a repair it may
// have the only copy of rows, and does not expire.
func quarantine(r *disk.Root, dir, name, why string) error {
	if r.Damage().Kept == "" {
		return r.ToTrash(dir, name, why)
	}
	kept := r.TrashPath(r.Damage().Kept)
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
