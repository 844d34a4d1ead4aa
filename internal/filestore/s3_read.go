package filestore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// stallTime is how long the body of an object may be silent before the rest is asked for anew.
	stallTime = 10 * time.Second
	// minProgress is how many bytes a body that stalls must have brought to count as a success.
	minProgress = 1 << 20
)

var errStalled = fmt.Errorf("the service sent nothing for %s", stallTime)

func (b *bucket) Open(ctx context.Context, key string) (File, error) {
	var info minio.ObjectInfo
	err := b.tryRead(ctx, func(attempt context.Context) (err error) {
		attempt, cancel := context.WithCancel(attempt)
		defer cancel()
		info, err = b.core.StatObject(attempt, b.name, key, minio.StatObjectOptions{})
		return err
	})
	if err == nil && info.Size < 0 {
		err = errors.New("the service does not report its size")
	}
	if err != nil {
		return nil, b.failed(ctx, "read", key, err)
	}
	class := info.Headers.Get("X-Amz-Storage-Class")
	archived := class == "GLACIER" || class == "DEEP_ARCHIVE" || info.Headers.Get("X-Amz-Archive-Status") != ""
	return &object{b: b, key: key, etag: info.ETag, size: info.Size, archived: archived}, nil
}

// OpenSized is Store.Open for a file that never changes, and so needs no request. If the file has another size, reads fail with fs.ErrNotExist.
func OpenSized(ctx context.Context, s Store, name string, size int64) (File, error) {
	if b, ok := s.(*bucket); ok {
		return &object{b: b, key: name, size: size, assumed: true}, nil
	}
	return s.Open(ctx, name)
}

var errOtherSize = errors.New("the object has another size than it was written with")

// Archived reports whether a file is in an archive tier of S3, where it can be read only for some days after a restore.
func Archived(f File) bool {
	o, ok := f.(*object)
	return ok && o.archived
}

type object struct {
	b         *bucket
	key, etag string
	size      int64
	archived  bool
	// assumed is true if the caller supplied the size. No HEAD request was made, so the ETag is unknown.
	assumed bool
}

func (o *object) Size() int64  { return o.size }
func (o *object) Close() error { return nil }

func (o *object) Range(ctx context.Context, offset, n int64) (io.ReadCloser, error) {
	d := &download{object: o, ctx: ctx, at: offset, end: offset + n}
	if err := d.request(); err != nil {
		return nil, o.b.failed(ctx, "read", o.key, err)
	}
	return &exact{d, ctx, n}, nil
}

// download reads a range of an object. When a reply breaks off or stalls, it asks for the rest.
type download struct {
	*object
	ctx context.Context
	// The present reply began at the offset from, and has come as far as at.
	from, at, end int64
	body          io.ReadCloser
	cancel        context.CancelFunc
	retries       retries
	// err ends the download for good.
	err error
}

// request asks for what is missing.
func (d *download) request() error {
	var opts minio.GetObjectOptions
	if err := opts.SetRange(d.at, d.end-1); err != nil {
		return err
	}
	return d.b.tryRead(d.ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		body, info, header, err := d.b.core.GetObject(ctx, d.b.name, d.key, opts)
		if err != nil {
			cancel()
			if d.assumed && minio.ToErrorResponse(err).Code == "InvalidRange" {
				return errOtherSize
			}
			return err
		}
		d.from, d.body, d.cancel = d.at, body, cancel
		switch _, total, _ := strings.Cut(header.Get("Content-Range"), "/"); {
		case d.assumed && total != "" && total != strconv.FormatInt(d.size, 10):
			err = errOtherSize
		case !d.assumed && info.ETag != d.etag:
			err = errors.New("the object changed while it was read")
		case d.at > 0 && !strings.HasPrefix(header.Get("Content-Range"), fmt.Sprintf("bytes %d-", d.at)):
			err = errors.New("the service does not send the range of bytes that it is asked for")
		}
		if err != nil {
			d.Close()
		}
		return err
	})
}

func (d *download) Read(p []byte) (n int, _ error) {
	for n == 0 && len(p) > 0 && d.err == nil {
		// Only the time within Read counts: the caller may take as long as it likes.
		watch := time.AfterFunc(stallTime, d.cancel)
		var err error
		n, err = d.body.Read(p)
		if !watch.Stop() {
			err = errStalled
		}
		if d.at += int64(n); err != nil {
			d.err = d.resume(err)
		}
	}
	return n, d.err
}

// resume continues after a reply has ended with err, and returns io.EOF if nothing is missing.
func (d *download) resume(err error) error {
	if d.at >= d.end {
		return io.EOF
	}
	d.Close()
	if got := d.at - d.from; got >= minProgress || got > 0 && !errors.Is(err, errStalled) {
		d.retries = retries{}
	}
	if !d.retries.wait(d.ctx, d.b.readPatience) {
		return d.b.failed(d.ctx, "read", d.key, fmt.Errorf("it breaks off again and again, last at byte %d: %w", d.at, err))
	}
	return d.b.failed(d.ctx, "read", d.key, d.request())
}

func (d *download) Close() error {
	defer d.cancel()
	return d.body.Close()
}
