package storagetest

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"maps"
	"sync"
	"sync/atomic"

	"dorisgo/internal/filestore"
	"dorisgo/storage/cold"
)

// Location is that of a Bucket.
const Location = "s3://test/cold"

// Bucket is a store for cold files in memory. The zero value is empty, and ready for concurrent use.
type Bucket struct {
	filestore.Store // nil: cold files need none of its other methods
	// Before, if it is set, may delay or fail a request. The verb is "open", "get" or "put".
	Before atomic.Pointer[func(ctx context.Context, verb, name string) error]
	// Gets counts the requests for bytes.
	Gets atomic.Int64

	mu      sync.Mutex
	objects map[string][]byte
}

// Client returns a new client of the bucket.
func (b *Bucket) Client() *cold.Client {
	bucket := cold.NewBucket(b, "cold")
	return &cold.Client{Find: func(string) (*cold.Bucket, error) { return bucket, nil }}
}

// Objects returns a copy of the map of all objects.
func (b *Bucket) Objects() map[string][]byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.objects)
}

// Clone has the objects that the bucket has now.
func (b *Bucket) Clone() *Bucket { return &Bucket{objects: b.Objects()} }

// Set replaces an object. Nil data remove it.
func (b *Bucket) Set(name string, data []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.objects == nil {
		b.objects = map[string][]byte{}
	}
	b.objects[name] = data
	if data == nil {
		delete(b.objects, name)
	}
}

func (b *Bucket) before(ctx context.Context, verb, name string) error {
	if f := b.Before.Load(); f != nil {
		return (*f)(ctx, verb, name)
	}
	return nil
}

// Open implements filestore.Store.
func (b *Bucket) Open(ctx context.Context, name string) (filestore.File, error) {
	if err := b.before(ctx, "open", name); err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.objects[name] == nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return object{bytes.NewReader(b.objects[name]), b, name}, nil
}

type object struct {
	*bytes.Reader
	bucket *Bucket
	name   string
}

// Range implements filestore.File.
func (o object) Range(ctx context.Context, offset, n int64) (io.ReadCloser, error) {
	o.bucket.Gets.Add(1)
	return io.NopCloser(io.NewSectionReader(o, offset, n)), o.bucket.before(ctx, "get", o.name)
}

// Close implements filestore.File.
func (object) Close() error { return nil }

// Create implements filestore.Store.
func (b *Bucket) Create(name string, _ int64) (filestore.Draft, error) {
	return &draft{bucket: b, name: name}, nil
}

type draft struct {
	bucket *Bucket
	name   string
	data   []byte
}

// Write implements filestore.Draft.
func (d *draft) Write(_ context.Context, p []byte) error {
	d.data = append(d.data, p...)
	return nil
}

// Finish implements filestore.Draft.
func (d *draft) Finish(ctx context.Context) error { return d.bucket.before(ctx, "put", d.name) }

// Publish implements filestore.Draft.
func (d *draft) Publish(context.Context) error {
	d.bucket.Set(d.name, d.data)
	return nil
}

// Discard implements filestore.Draft.
func (*draft) Discard(context.Context) error { return nil }
