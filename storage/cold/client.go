// Package cold moves rowsets' files to S3 and reads them there (docs/internals/protocol/cold.md). The file
// becomes an object, which never changes. Each replica keeps a stub in its place: a small file with the
// object's footer, word filters and checksums, by which scans rule out rows without a request.
//
// No error of this package blames a replica, since all replicas share the object.
//
// Start at Client.Upload, and at Client.Open.
package cold

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
)

const (
	// outageTime is how long no fetch from a bucket must have succeeded for a failure to count as an outage.
	outageTime = 15 * time.Second
	// maxRequests is how many pieces a backend fetches from a bucket at a time.
	maxRequests = 64
)

// Part is one of the two objects of a cold rowset, as the end of its name.
type Part string

// The parts. The copy of the stub replaces a damaged one.
const (
	Rows Part = ".parquet"
	Stub Part = ".stub"
)

// Bucket is a cluster's folder in a resource. It is safe for concurrent use.
type Bucket struct {
	Store  filestore.Store
	Folder string

	requests chan struct{}
	// served counts the fetches that S3 has answered, and outage is the error of the last outage.
	served atomic.Int64
	outage atomic.Pointer[error]
}

// NewBucket sends no request.
func NewBucket(store filestore.Store, folder string) *Bucket {
	return &Bucket{Store: store, Folder: folder, requests: make(chan struct{}, maxRequests)}
}

// FolderOf has all objects of a partition.
func (b *Bucket) FolderOf(partitionID int64) string {
	return path.Join(b.Folder, strconv.FormatInt(partitionID, 10))
}

func (b *Bucket) name(rec *rowset.Record, part Part) string {
	return path.Join(b.FolderOf(rec.PartitionID), rec.Object.ID.String()+string(part))
}

// Client is a backend's way to all objects. It is safe for concurrent use.
type Client struct {
	// Find returns the bucket of a resource by its location. Without it, no resource exists.
	Find func(location string) (*Bucket, error)
	// CacheBytes bounds the pieces of objects in memory; 0 means 64 MiB.
	CacheBytes int64
	// Read counts all reads, Uploaded the bytes written, and Errors the failures of both.
	Read             Traffic
	Uploaded, Errors atomic.Int64

	pieces  pieceCache
	fetches sync.WaitGroup
	mu      sync.Mutex
	losses  map[rowset.ID]Loss
}

// Traffic counts the requests that read objects, and the bytes that they ask for.
type Traffic struct{ Requests, Bytes atomic.Int64 }

type trafficKey struct{}

// Counting has the reads under a context added to t.
func Counting(ctx context.Context, t *Traffic) context.Context {
	return context.WithValue(ctx, trafficKey{}, t)
}

func (c *Client) count(ctx context.Context, bytes int64) {
	own, _ := ctx.Value(trafficKey{}).(*Traffic)
	for _, t := range []*Traffic{&c.Read, own} {
		if t != nil {
			t.Requests.Add(1)
			t.Bytes.Add(bytes)
		}
	}
}

// Wait returns when the reads ahead have ended, which they do with their contexts or when the store gives up.
func (c *Client) Wait() { c.fetches.Wait() }

func (c *Client) bucket(rec *rowset.Record) (*Bucket, error) {
	if c.Find == nil {
		return nil, ErrNoResource
	}
	return c.Find(rec.Object.Location)
}

// ErrNoResource is for Client.Find.
var ErrNoResource = errors.New("no resource has this bucket and s3.root.path: create one with CREATE RESOURCE")

// inTurn runs a fetch as one of maxRequests. The fetches that are queued during an outage share its error,
// or a scan would wait for one round of timeouts after another.
func (b *Bucket) inTurn(ctx context.Context, fetch func() error) error {
	earlier := b.outage.Load()
	select {
	case b.requests <- struct{}{}:
		defer func() { <-b.requests }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if outage := b.outage.Load(); outage != earlier {
		return *outage
	}
	begun, served := time.Now(), b.served.Load()
	err := fetch()
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		b.served.Add(1)
	} else if ctx.Err() == nil && b.served.Load() == served && time.Since(begun) >= outageTime {
		b.outage.Store(new(err))
	}
	return err
}

// get asks for n bytes of an object of some size. The store repeats requests, and bounds their time.
func (c *Client) get(ctx context.Context, b *Bucket, name string, size, at, n int64) (io.ReadCloser, error) {
	c.count(ctx, n)
	f, err := filestore.OpenSized(ctx, b.Store, name, size)
	if err != nil {
		return nil, err
	}
	return f.Range(ctx, at, n)
}

// Download streams a part of a cold rowset. The caller compares it with the record's checksum.
func (c *Client) Download(ctx context.Context, rec *rowset.Record, part Part) (io.ReadCloser, error) {
	b, err := c.bucket(rec)
	var body io.ReadCloser
	if size := sizeOf(rec, part); err == nil {
		body, err = c.get(ctx, b, b.name(rec, part), size, 0, size)
	}
	return body, c.failed(ctx, rec, err)
}

// Damaged is the error for rows from Download that do not match their checksum.
func (c *Client) Damaged(ctx context.Context, rec *rowset.Record) error {
	return c.failed(ctx, rec, damagedError(path.Join(strconv.FormatInt(rec.PartitionID, 10), rec.Object.ID.String()+string(Rows))))
}

func sizeOf(rec *rowset.Record, part Part) int64 {
	if part == Stub {
		return rec.FileBytes
	}
	return rec.Object.Bytes
}

// Copy is the content of the first bytes of a file.
func Copy(file io.ReaderAt, size int64) filestore.Content {
	return func(ctx context.Context, out io.Writer) error {
		n, err := rowfile.Copy(ctx, out, io.NewSectionReader(file, 0, size))
		if err == nil && n < size {
			return io.ErrUnexpectedEOF
		}
		return err
	}
}

// Upload writes a part of a cold rowset, and reads it back. It returns the checksums of what S3 then holds.
func (c *Client) Upload(ctx context.Context, rec *rowset.Record, part Part, content filestore.Content) (sums filesum.Sums, whole uint32, err error) {
	defer func() {
		if err != nil && ctx.Err() == nil {
			c.Errors.Add(1)
		}
	}()
	b, err := c.bucket(rec)
	if err != nil {
		return sums, 0, err
	}
	name, hash := b.name(rec, part), rowset.NewHash()
	err = filestore.Put(ctx, b.Store, name, max(rec.Bytes, rec.FileBytes), func(ctx context.Context, out io.Writer) error {
		return content(ctx, io.MultiWriter(&sums, hash, out))
	})
	if err != nil {
		return sums, 0, err
	}
	c.Uploaded.Add(sums.Size)
	body, err := c.get(ctx, b, name, sums.Size, 0, sums.Size)
	if err != nil {
		return sums, 0, err
	}
	defer body.Close()
	var back filesum.Sums
	if _, err := rowfile.Copy(ctx, &back, body); err != nil {
		return sums, 0, err
	}
	if back.Size != sums.Size || !slices.Equal(back.Blocks, sums.Blocks) {
		return sums, 0, fmt.Errorf("S3 returns other bytes for %s than it was given", name)
	}
	return sums, hash.Sum32(), nil
}

// Check makes sure that a rowset's object exists and has its size. It reads no rows.
func (c *Client) Check(ctx context.Context, rec *rowset.Record) error {
	return c.noted(ctx, rec, c.stat(ctx, rec), func(ctx context.Context) error { return c.stat(ctx, rec) })
}

func (c *Client) stat(ctx context.Context, rec *rowset.Record) error {
	b, err := c.bucket(rec)
	if err != nil {
		return err
	}
	c.count(ctx, 0)
	f, err := b.Store.Open(ctx, b.name(rec, Rows))
	if err != nil {
		return err
	}
	if f.Size() != rec.Object.Bytes {
		err = damagedError(b.name(rec, Rows))
	}
	return errors.Join(err, f.Close())
}

// damagedError has the name of an object that differs from what was uploaded.
type damagedError string

// Error implements error.
func (e damagedError) Error() string { return "object " + string(e) + " is damaged" }

// Is makes a damaged object count as lost, like a missing one.
func (damagedError) Is(target error) bool { return target == fs.ErrNotExist }

type lostError struct{ error }

// Unwrap is an error of kind doriserr.SourceUnavailable.
func (e lostError) Unwrap() error { return e.error }

// IsLost reports whether an error says that an object is missing or damaged, so that waiting for S3 is of no use.
func IsLost(err error) bool { return errors.As(err, new(lostError)) }

// failed words the error of a read. It hides the cause from errors.Is, by which a missing object would pass for a missing file.
func (c *Client) failed(ctx context.Context, rec *rowset.Record, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.Errors.Add(1)
	if errors.Is(err, fs.ErrNotExist) {
		return lostError{doriserr.New(doriserr.SourceUnavailable, "cold rows in %s are lost: %v. Put the object back, "+
			"or drop the partition that SHOW TABLET %d names and RESTORE it from a backup", rec.Object.Location, err, rec.TabletID)}
	}
	return doriserr.New(doriserr.SourceUnavailable, "cannot read cold rows in %s: %v", rec.Object.Location, err)
}

// Loss is an object that could not be read.
type Loss struct {
	PartitionID, TabletID int64
	Err                   error

	object rowset.ID
	// again repeats the request that failed, and confirmed says that it has failed again.
	again     func(context.Context) error
	confirmed bool
}

// Lost reports whether the object is missing or damaged. Otherwise the Loss stands for all objects that an outage keeps from being read.
func (l Loss) Lost() bool { return IsLost(l.Err) }

// noted is failed, and keeps the error for Losses.
func (c *Client) noted(ctx context.Context, rec *rowset.Record, err error, again func(context.Context) error) error {
	err = c.failed(ctx, rec, err)
	if err == nil || ctx.Err() != nil {
		return err
	}
	var key rowset.ID
	if IsLost(err) {
		key = rec.Object.ID
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.losses == nil {
		c.losses = map[rowset.ID]Loss{}
	}
	c.losses[key] = Loss{rec.PartitionID, rec.TabletID, err, rec.Object.ID, again, IsLost(err) || c.losses[key].confirmed}
	return err
}

// Losses are sorted by tablet. An outage is among them once it has lasted until a Review.
func (c *Client) Losses() []Loss {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.SortedFunc(maps.Values(c.losses), func(a, b Loss) int { return cmp.Compare(a.TabletID, b.TabletID) })
	return slices.DeleteFunc(all, func(l Loss) bool { return !l.confirmed })
}

// Review forgets the losses of objects that are back or no longer needed, and frees the pieces that are idle.
func (c *Client) Review(ctx context.Context, needed func(tabletID int64, object rowset.ID) bool) {
	c.pieces.sweep()
	c.mu.Lock()
	losses := maps.Clone(c.losses)
	c.mu.Unlock()
	for key, l := range losses {
		l.confirmed = needed(l.TabletID, l.object) && l.again(ctx) != nil
		c.mu.Lock()
		c.losses[key] = l
		if !l.confirmed {
			delete(c.losses, key)
		}
		c.mu.Unlock()
	}
}
