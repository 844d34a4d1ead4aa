// Package fsutil changes files and directories durably: what a function has done when it returns
// without an error survives a power failure.
package fsutil

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Starved reports whether the process or its machine had no file descriptor or kernel memory left for a call.
// That says nothing about the file or its disk, and passes.
func Starved(err error) bool {
	errno, _ := errors.AsType[syscall.Errno](err)
	return errno == syscall.EMFILE || errno == syscall.ENFILE || errno == syscall.ENOMEM || errno == syscall.ENOBUFS
}

// DiskFailed reports whether an error is that of a disk that fails, or that the kernel has made read-only.
// It goes by the text, since some libraries do not wrap their errors.
func DiskFailed(err error) bool {
	return err != nil && (strings.Contains(err.Error(), syscall.EIO.Error()) || strings.Contains(err.Error(), syscall.EROFS.Error()))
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

// Keep gives a file that is about to be replaced or removed a second name, unless that name exists. It makes
// the directory if needed. Where the file system has hard links, the file need not be readable.
func Keep(fs vfs.FS, path, as string) error {
	err := fs.MkdirAll(fs.PathDir(as), 0o755)
	if err == nil {
		err = fs.Link(path, as)
	}
	if err != nil && !errors.Is(err, os.ErrExist) {
		// A copy that fails halfway must not pass for the file.
		if err = vfs.Copy(fs, path, as+".tmp"); err == nil {
			err = fs.Rename(as+".tmp", as)
		}
	}
	if err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("cannot keep %s as %s: %w", path, as, err)
	}
	return SyncDir(fs, fs.PathDir(as))
}

// KeepDamaged is Keep under a name that ends in the time and ".damaged".
func KeepDamaged(fs vfs.FS, path string) error {
	return Keep(fs, path, fmt.Sprintf("%s.%d.damaged", path, time.Now().Unix()))
}

// Rewrite makes the first bytes of a file durable as they now read. An fsync alone would not: after one has failed,
// Linux keeps its pages in the cache but marks them as written. A disk without room for that gets only the fsync.
func Rewrite(fs vfs.FS, path string, bytes int64) error {
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	// Larger writes would be cached in larger pieces, which are slower to sync later.
	page := make([]byte, 4<<10)
	for at := int64(0); at < bytes && err == nil; at += int64(len(page)) {
		var n int
		if n, err = f.ReadAt(page, at); n > 0 && (err == nil || errors.Is(err, io.EOF)) {
			_, err = f.WriteAt(page[:n], at)
		}
	}
	if err == nil || errors.Is(err, io.EOF) || NoSpace(err) {
		err = f.SyncData()
	}
	return errors.Join(err, f.Close())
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
