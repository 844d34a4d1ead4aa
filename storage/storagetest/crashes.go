package storagetest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Crashes remembers what crashes have left. Most file operations do not change that, so a test that
// crashes before each one need check only some of the disks. The zero value is ready for use.
type Crashes struct {
	seen map[string]bool
}

// IsNew reports whether no earlier crash left the same directories, files and bytes after the same
// promises. percent is how much of the unsynced data the disk has kept. A disk that kept only a part
// stands for no later one, because tests excuse some of its failures.
func (c *Crashes) IsNew(fs *vfs.MemFS, percent int, promises string) (bool, error) {
	h := sha256.New()
	if err := describe(h, fs, "/"); err != nil {
		return false, err
	}
	key := string(h.Sum(nil)) + promises
	if c.seen[key] {
		return false, nil
	}
	if c.seen == nil {
		c.seen = map[string]bool{}
	}
	c.seen[key] = percent%100 == 0
	return true, nil
}

// describe writes the names and contents of all that is at or below path.
func describe(w io.Writer, fs *vfs.MemFS, path string) error {
	info, err := fs.Stat(path)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%q %t %d\n", path, info.IsDir(), info.Size())
	if !info.IsDir() {
		f, err := fs.Open(path)
		if err != nil {
			return err
		}
		_, err = io.CopyN(w, f, info.Size())
		return errors.Join(err, f.Close())
	}
	names, err := fs.List(path)
	slices.Sort(names)
	for _, name := range names {
		err = errors.Join(err, describe(w, fs, fs.PathJoin(path, name)))
	}
	return err
}
