package filestore

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// List returns the sorted base names of the files in a folder, those of local drafts included.
func List(ctx context.Context, s Store, folder string) (names []string, err error) {
	for name, err := range s.list(ctx, folder+"/", 0) {
		if err != nil {
			return nil, err
		}
		names = append(names, path.Base(name))
	}
	slices.Sort(names)
	return names, context.Cause(ctx) // the list may be incomplete
}

// Folders returns the base names of the folders in a folder of a bucket.
func Folders(ctx context.Context, s Store, folder string) (names []string, _ error) {
	b, ok := s.(*bucket)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	err := b.tryFor(ctx, b.readPatience, func() error {
		names = nil
		for o := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: folder + "/"}) {
			if o.Err != nil {
				return o.Err
			}
			if strings.HasSuffix(o.Key, "/") && o.Key != folder+"/" {
				names = append(names, path.Base(o.Key))
			}
		}
		return ctx.Err() // the list may be incomplete
	})
	return names, b.failed(ctx, "list", folder, err)
}

func (d directory) MakeFolder(name string) error {
	err := d.root.MkdirAll(name, 0o750)
	for at := name; err == nil && at != "."; at = path.Dir(at) {
		err = d.syncParent(at)
	}
	return localError("create", name, err)
}

func (d directory) Remove(ctx context.Context, names ...string) error {
	for i, name := range names {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		err := d.root.Remove(name)
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		if err == nil && (i+1 == len(names) || path.Dir(names[i+1]) != path.Dir(name)) {
			err = d.syncParent(name)
		}
		if err != nil {
			return localError("remove", name, err)
		}
	}
	return nil
}

func (d directory) syncParent(name string) error {
	dir, err := d.root.Open(path.Dir(name))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (*bucket) MakeFolder(string) error { return nil }

// maxDeletes is how many keys one DeleteObjects request takes.
const maxDeletes = 1000

func (b *bucket) Remove(ctx context.Context, keys ...string) error {
	for batch := range slices.Chunk(keys, maxDeletes) {
		removed := map[string]bool{}
		if len(batch) > 1 {
			err := b.try(ctx, func() error { return b.removeBatch(ctx, batch, removed) })
			if b.transient(err) {
				return b.failed(ctx, "remove", batch[0], err)
			}
		}
		// Some services lack DeleteObjects. With the others, this finds the key that is refused.
		for _, key := range batch {
			if removed[key] {
				continue
			}
			if err := b.remove(ctx, key); err != nil {
				return b.failed(ctx, "remove", key, err)
			}
		}
	}
	return nil
}

// removeBatch notes in removed the keys whose removal the service confirms.
func (b *bucket) removeBatch(ctx context.Context, keys []string, removed map[string]bool) error {
	objects := make([]minio.ObjectInfo, len(keys))
	for i, key := range keys {
		objects[i].Key = key
	}
	results, err := b.core.RemoveObjectsWithIter(ctx, b.name, slices.Values(objects), minio.RemoveObjectsOptions{})
	if err != nil {
		return err
	}
	for r := range results {
		if r.Err != nil {
			err = r.Err
		} else {
			removed[r.ObjectName] = true
		}
	}
	return err
}
