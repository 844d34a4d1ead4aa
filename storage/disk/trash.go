package disk

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/fsutil"
)

// unknownGrace is how long a disk that runs short keeps files that no record named. They may be
// good ones, and an operator should have the time to see the warning.
const unknownGrace = time.Hour

// trashDirectory is what a root knows of its trash. Its work needs no Pebble, and so no free space.
type trashDirectory struct {
	mu sync.Mutex // held while entries are measured or removed
	// sizes are those of the entries with a time in their name, which do not change.
	sizes map[string]int64
	bytes atomic.Int64
}

// add counts a new entry, unless pruneTrash has been faster.
func (d *trashDirectory) add(name string, bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, known := d.sizes[name]; !known {
		d.bytes.Add(bytes)
	}
}

// trashEntry is a file or directory that ToTrash has moved.
type trashEntry struct {
	name    string
	sinceMs int64
	unknown bool
}

// TrashPath is the trash, or a path in it.
func (r *Root) TrashPath(name ...string) string {
	return r.FS.PathJoin(append([]string{r.Path, dirTrash}, name...)...)
}

// ToTrash moves dir/name into the root's trash: nothing is removed because no record names it.
func (r *Root) ToTrash(dir, name, why string) error {
	target := fmt.Sprintf("%d-%s-%s", r.opts.Now().UnixMilli(), why, name)
	from := r.FS.PathJoin(dir, name)
	if err := fsutil.Rename(r.FS, from, r.TrashPath(target)); err != nil {
		return fmt.Errorf("cannot move %s to the trash: %w", from, err)
	}
	r.Log.Warn("moved to the trash", "root", r.Path, "path", from, "as", target)
	r.trash.add(target, r.treeBytes(r.TrashPath(target)))
	r.opts.Trashed()
	return nil
}

// ExpireTrash removes what came into the trash until a time, and more while the disk is short of space.
func (r *Root) ExpireTrash(cutoffMs int64) error {
	return r.pruneTrash(func(x trashEntry) bool { return x.sinceMs <= cutoffMs || r.mayGoEarly(x) && r.Short() })
}

// RemoveFromTrash removes the files of some tablets.
func (r *Root) RemoveFromTrash(tabletIDs []int64) error {
	return r.pruneTrash(func(x trashEntry) bool {
		return slices.ContainsFunc(strings.Split(x.name, "-")[1:], func(word string) bool {
			id, err := strconv.ParseInt(word, 10, 64)
			return err == nil && slices.Contains(tabletIDs, id)
		})
	})
}

// MeasureTrash counts what an earlier process left in the trash.
func (r *Root) MeasureTrash() { r.freeTrash(func(trashEntry) bool { return false }) }

// makeRoom empties a root's trash until so many bytes are free. It reports whether it removed anything.
func (r *Root) makeRoom(bytes int64) bool {
	before := r.trash.bytes.Load()
	if before == 0 {
		return false
	}
	r.freeTrash(func(x trashEntry) bool {
		free, known := r.free()
		return known && free < bytes && r.mayGoEarly(x)
	})
	return r.trash.bytes.Load() < before
}

// freeTrash is pruneTrash for callers that go on after an error.
func (r *Root) freeTrash(goes func(trashEntry) bool) {
	if err := r.pruneTrash(goes); err != nil {
		r.Log.Warn("cannot empty the trash", "root", r.Path, "err", err)
	}
}

func (r *Root) mayGoEarly(x trashEntry) bool {
	return !x.unknown || r.opts.Now().Sub(time.UnixMilli(x.sinceMs)) >= unknownGrace
}

// pruneTrash offers each entry to goes, the oldest first, and measures what is left. Entries
// without a time in their name stay: a repair or an operator has put them there.
func (r *Root) pruneTrash(goes func(trashEntry) bool) error {
	d := &r.trash
	d.mu.Lock()
	defer d.mu.Unlock()
	names, err := r.FS.List(r.TrashPath())
	if err != nil {
		return err
	}
	var entries []trashEntry
	var total int64
	for _, name := range names {
		since, why, _ := strings.Cut(name, "-")
		if ms, err := strconv.ParseInt(since, 10, 64); err == nil {
			entries = append(entries, trashEntry{name, ms, strings.HasPrefix(why, "unknown-")})
		} else {
			total += r.treeBytes(r.TrashPath(name))
		}
	}
	slices.SortFunc(entries, func(a, b trashEntry) int {
		return cmp.Or(cmp.Compare(a.sinceMs, b.sinceMs), cmp.Compare(a.name, b.name))
	})
	var errs []error
	sizes := map[string]int64{}
	for _, x := range entries {
		if goes(x) {
			err := r.FS.RemoveAll(r.TrashPath(x.name))
			if err == nil {
				r.Log.Info("removed from the trash", "root", r.Path, "name", x.name)
				continue
			}
			errs = append(errs, err)
		}
		size, known := d.sizes[x.name]
		if !known {
			size = r.treeBytes(r.TrashPath(x.name))
		}
		sizes[x.name] = size
		total += size
	}
	d.sizes = sizes
	d.bytes.Store(total)
	return errors.Join(errs...)
}

// treeBytes is the size of a file, or of the files below a directory, as far as they can be read.
func (r *Root) treeBytes(path string) (bytes int64) {
	info, err := r.FS.Stat(path)
	if err != nil {
		return 0
	}
	if !info.IsDir() {
		return info.Size()
	}
	names, err := r.FS.List(path)
	if err != nil {
		return 0
	}
	for _, name := range names {
		bytes += r.treeBytes(r.FS.PathJoin(path, name))
	}
	return bytes
}
