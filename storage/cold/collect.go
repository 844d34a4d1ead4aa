package cold

import (
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"time"

	"dorisgo/internal/filestore"
)

const (
	// Grace is how long an object stays after it was found unused.
	Grace = 24 * time.Hour
	// A mark is an empty object. Its name is an object's id, and the time at which that was found unused.
	markLayout = ".unused-20060102T150405Z"
)

// ownName matches the names that dorisgo gives to the objects in a partition's folder.
var ownName = regexp.MustCompile(`^([0-9a-f]{32})(\.parquet|\.stub|\.unused-\w+)$`)

// Census has the ids of the objects that the replicas of a partition need.
type Census struct {
	// At is a time before any replica was asked.
	At time.Time
	// Live objects have the replicas' rows. A reader or an upload may still need the Held ones.
	Live, Held []string
}

// listed is what a folder has under one id.
type listed struct {
	hasRows      bool
	parts, marks []string
	// markedAt is the time of the newest mark.
	markedAt time.Time
}

// Collect marks the objects of a partition that are not live, and deletes those that were marked over Grace ago and are not held.
// It returns the time at which the next one is due, or zero if none waits.
func (b *Bucket) Collect(ctx context.Context, partitionID int64, census Census) (next time.Time, _ error) {
	folder := b.FolderOf(partitionID)
	found, err := b.listByID(ctx, folder)
	if err != nil {
		return next, err
	}
	var parts, marks []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(census.Live))) {
		if !found[id].hasRows {
			return next, fmt.Errorf("the object %s%s is missing, and an unused one may be the last copy of its rows", path.Join(folder, id), Rows)
		}
		marks = append(marks, found[id].marks...)
		delete(found, id)
	}
	for id, o := range found {
		if o.marks == nil {
			o.markedAt = census.At
			if err := b.putEmpty(ctx, path.Join(folder, id+census.At.UTC().Format(markLayout))); err != nil {
				return next, err
			}
		}
		switch due := o.markedAt.Add(Grace); {
		case !due.After(census.At) && !slices.Contains(census.Held, id):
			parts, marks = append(parts, o.parts...), append(marks, o.marks...)
		case next.IsZero() || due.Before(next):
			next = due
		}
	}
	if err := b.Store.Remove(ctx, parts...); err != nil { // the marks stay, so the next attempt need not wait again
		return next, err
	}
	return next, b.Store.Remove(ctx, marks...)
}

// HasUnused reports whether a partition's folder has a mark, or an object besides the live ones.
func (b *Bucket) HasUnused(ctx context.Context, partitionID int64, live []string) (bool, error) {
	found, err := b.listByID(ctx, b.FolderOf(partitionID))
	maps.DeleteFunc(found, func(id string, o listed) bool { return o.marks == nil && slices.Contains(live, id) })
	return len(found) > 0, err
}

func (b *Bucket) listByID(ctx context.Context, folder string) (map[string]listed, error) {
	names, err := filestore.List(ctx, b.Store, folder)
	found := map[string]listed{}
	for _, name := range names {
		match := ownName.FindStringSubmatch(name)
		if match == nil {
			continue
		}
		o, suffix := found[match[1]], match[2]
		if at, notMark := time.Parse(markLayout, suffix); notMark == nil {
			o.marks, o.markedAt = append(o.marks, path.Join(folder, name)), at // the names are sorted
		} else {
			o.parts, o.hasRows = append(o.parts, path.Join(folder, name)), o.hasRows || suffix == string(Rows)
		}
		found[match[1]] = o
	}
	return found, err
}

func (b *Bucket) putEmpty(ctx context.Context, name string) error {
	return filestore.Put(ctx, b.Store, name, 0, filestore.Bytes(nil))
}
