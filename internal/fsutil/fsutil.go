// Package fsutil changes files and directories durably: what a function has done when it returns
// without an error survives a power failure.
package fsutil

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Starved reports whether the process or its machine had no file descriptor or kernel memory left for a call.
// That says nothing about the file or its disk, and passes.
func Starved(err error) bool {
	errno, _ := errors.AsType[syscall.Errno](err)
	return errno == syscall.EMFILE || errno == syscall.ENFILE || errno == syscall.ENOMEM || errno == syscall.ENOBUFS
}

// NoSpace reports whether an error is that of a full disk, or of a quota that is used up.
func NoSpace(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// ReadFile is os.ReadFile on fs.
func ReadFile(fs vfs.FS, path string) ([]byte, error) {
	f, err := fs.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(f)
	return data, errors.Join(err, f.Close())
}

// WriteFile replaces a file atomically: a crash leaves the old content or the new. Like
// vfs.File.Write, it may modify data.
func WriteFile(fs vfs.FS, path string, data []byte) error {
	return writeFileVia(fs, path, path+".tmp", data)
}

// writeFileVia is WriteFile with a given name for the temporary file. That file may be left
// behind after an error or a crash; the next call overwrites it.
func writeFileVia(fs vfs.FS, path, tmp string, data []byte) error {
	f, err := fs.Create(tmp, vfs.WriteCategoryUnspecified)
	if err == nil {
		if _, err = f.Write(data); err == nil {
			err = f.Sync()
		}
		err = errors.Join(err, f.Close())
	}
	if err == nil {
		err = Rename(fs, tmp, path)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// sectorBytes is what a disk writes whole or not at all.
const sectorBytes = 512

// WriteSector is WriteFile, through the temporary file tmp, for a file of less than a sector that must
// change on a full disk too. There it overwrites the file, unless that would have to shrink.
func WriteSector(fs vfs.FS, path, tmp string, data []byte) error {
	err := writeFileVia(fs, path, tmp, slices.Clone(data))
	if !NoSpace(err) || len(data) > sectorBytes {
		return err
	}
	if old, unknown := fs.Stat(path); unknown != nil || old.Size() > int64(len(data)) {
		return err
	}
	if err := Overwrite(fs, path, 0, data); err != nil {
		return fmt.Errorf("cannot overwrite %s: %w", path, err)
	}
	return nil
}

// Overwrite changes a file in place, from an offset on. No crash can leave that half done if the
// bytes lie within one sector.
func Overwrite(fs vfs.FS, path string, at int64, data []byte) error {
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(data, at); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// Rename moves a file or directory. The new directory is synced before the old one, so that a
// crash between the two leaves both names rather than none.
// Both are opened first, so that a lack of file descriptors leaves nothing half done.
func Rename(fs vfs.FS, from, to string) (err error) {
	paths := slices.Compact([]string{fs.PathDir(to), fs.PathDir(from)})
	var dirs []vfs.File
	defer func() {
		for _, d := range dirs {
			err = errors.Join(err, d.Close())
		}
	}()
	for _, path := range paths {
		d, err := fs.OpenDir(path)
		if err != nil {
			return err
		}
		dirs = append(dirs, d)
	}
	if err := fs.Rename(from, to); err != nil {
		return err
	}
	for i, d := range dirs {
		if err := d.Sync(); err != nil {
			return fmt.Errorf("cannot fsync directory %s: %w", paths[i], err)
		}
	}
	return nil
}

// SyncDir makes the entries of a directory durable.
func SyncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot fsync directory %s: %w", dir, err)
	}
	return nil
}
