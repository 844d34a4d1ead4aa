package filestore

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"io"
	"iter"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"dorisgo/doriserr"
)

// S3 says how to reach a bucket.
type S3 struct {
	// Endpoint is a host, perhaps with a port. Plain is HTTP instead of HTTPS.
	Endpoint string
	Plain    bool
	// Region may be empty: it then follows from the endpoint, or the service is asked.
	Region, Bucket string
	// PathStyle puts the bucket into the path of requests instead of the host name.
	PathStyle bool
	// Without keys, requests are anonymous.
	AccessKey, SecretKey, SessionToken string
}

const (
	// partSize is what an upload keeps in memory. S3 wants at least 5 MiB.
	partSize = 8 << 20
	// replyWait bounds the wait for a connection, for the start of a reply, and for the
	// requests that outlive their caller's context.
	replyWait = 30 * time.Second
)

type bucket struct {
	core      *minio.Core
	name      string
	transport *http.Transport
}

// OpenS3 prepares requests to a bucket; it sends none. Redirects are never followed.
func OpenS3(c *S3) (Store, error) {
	b := &bucket{name: c.Bucket, transport: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: replyWait, Control: refuseLinkLocal}).DialContext,
		TLSHandshakeTimeout: replyWait, ResponseHeaderTimeout: replyWait, IdleConnTimeout: replyWait, DisableCompression: true,
	}}
	o := &minio.Options{
		Creds:  credentials.NewStaticV4(c.AccessKey, c.SecretKey, c.SessionToken),
		Secure: !c.Plain, Region: c.Region, Transport: b.transport, MaxRetries: 4, BucketLookup: minio.BucketLookupDNS,
	}
	if c.PathStyle || net.ParseIP((&url.URL{Host: c.Endpoint}).Hostname()) != nil {
		o.BucketLookup = minio.BucketLookupPath
	}
	var err error
	if b.core, err = minio.NewCore(c.Endpoint, o); err != nil {
		return nil, doriserr.Wrap(doriserr.BadProperty, err, "invalid S3 endpoint")
	}
	return b, nil
}

// refuseLinkLocal keeps requests away from the metadata services of clouds, which hand out
// the machine's credentials. It sees the address after the name was resolved.
func refuseLinkLocal(_, address string, _ syscall.RawConn) error {
	a, err := netip.ParseAddrPort(address)
	if err == nil && a.Addr().IsLinkLocalUnicast() {
		return errors.New("link-local addresses are not allowed")
	}
	return err
}

func (b *bucket) Close() error {
	b.transport.CloseIdleConnections()
	return nil
}

// failed words an error. A reply's message is left out: it may quote keys, or come from a
// server that the client must not read.
func (b *bucket) failed(ctx context.Context, verb, key string, err error) error {
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if e, ok := errors.AsType[minio.ErrorResponse](err); ok {
		return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %.64s (HTTP %d)", verb, b.name, key, e.Code, e.StatusCode)
	}
	return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s", verb, b.name, key, err)
}

func (b *bucket) list(ctx context.Context, prefix string, depth int) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for o := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: strings.Count(prefix, "/") < depth}) {
			if !strings.HasSuffix(o.Key, "/") && !yield(o.Key, b.failed(ctx, "list", prefix, o.Err)) {
				return
			}
		}
	}
}

func (b *bucket) Open(ctx context.Context, key string) (File, error) {
	info, err := b.core.StatObject(ctx, b.name, key, minio.StatObjectOptions{})
	if err == nil && info.Size < 0 {
		err = errors.New("the service does not report its size")
	}
	if err != nil {
		return nil, b.failed(ctx, "read", key, err)
	}
	return &object{b, key, info.ETag, info.Size}, nil
}

type object struct {
	b         *bucket
	key, etag string
	size      int64
}

func (o *object) Size() int64  { return o.size }
func (o *object) Close() error { return nil }

func (o *object) Range(ctx context.Context, offset, n int64) (io.ReadCloser, error) {
	var opts minio.GetObjectOptions
	if err := opts.SetRange(offset, offset+n-1); err != nil {
		return nil, err
	}
	body, info, _, err := o.b.core.GetObject(ctx, o.b.name, o.key, opts)
	if err == nil && info.ETag != o.etag {
		body.Close()
		err = errors.New("the object changed while it was read")
	}
	if err != nil {
		return nil, o.b.failed(ctx, "read", o.key, err)
	}
	return &exact{body, ctx, n}, nil
}

func (b *bucket) Create(key string) (Draft, error) { return &upload{b: b, key: key}, nil }

// upload is a multipart upload, which is invisible until it is completed.
type upload struct {
	b       *bucket
	key, id string
	buf     []byte
	parts   []minio.CompletePart
	// mayExist is set before the request that publishes, whose reply can be lost.
	mayExist, published bool
}

// detached is for requests whose outcome Discard has to know.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), replyWait)
}

func (u *upload) Write(ctx context.Context, p []byte) error {
	for len(p) > 0 {
		n := min(len(p), partSize-len(u.buf))
		if u.buf, p = append(u.buf, p[:n]...), p[n:]; len(u.buf) == partSize {
			if err := u.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (u *upload) flush(ctx context.Context) (err error) {
	if u.id == "" {
		begin, cancel := detached(ctx)
		defer cancel()
		if u.id, err = u.b.core.NewMultipartUpload(begin, u.b.name, u.key, minio.PutObjectOptions{}); err != nil {
			return u.b.failed(ctx, "write", u.key, err)
		}
	}
	sum, number := md5.Sum(u.buf), len(u.parts)+1
	part, err := u.b.core.PutObjectPart(ctx, u.b.name, u.key, u.id, number, bytes.NewReader(u.buf), int64(len(u.buf)),
		minio.PutObjectPartOptions{Md5Base64: base64.StdEncoding.EncodeToString(sum[:]), DisableContentSha256: true})
	// The transport may still read the old buffer.
	u.parts, u.buf = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag}), nil
	return u.b.failed(ctx, "write", u.key, err)
}

func (u *upload) Finish(ctx context.Context) error {
	if len(u.buf) == 0 {
		return nil
	}
	return u.flush(ctx)
}

func (u *upload) Publish(ctx context.Context) (err error) {
	ctx, cancel := detached(ctx)
	defer cancel()
	u.mayExist = true
	if u.id == "" {
		_, err = u.b.core.PutObject(ctx, u.b.name, u.key, bytes.NewReader(nil), 0, "", "", minio.PutObjectOptions{DisableContentSha256: true})
	} else {
		_, err = u.b.core.CompleteMultipartUpload(ctx, u.b.name, u.key, u.id, u.parts, minio.PutObjectOptions{})
	}
	u.published = err == nil
	return u.b.failed(ctx, "write", u.key, err)
}

func (u *upload) Discard(ctx context.Context) (err error) {
	ctx, cancel := detached(ctx)
	defer cancel()
	if u.id != "" && !u.published {
		if err = u.b.core.AbortMultipartUpload(ctx, u.b.name, u.key, u.id); minio.ToErrorResponse(err).Code == minio.NoSuchUpload {
			err = nil
		}
	}
	if u.mayExist {
		err = errors.Join(err, u.b.core.RemoveObject(ctx, u.b.name, u.key, minio.RemoveObjectOptions{}))
	}
	return u.b.failed(ctx, "remove", u.key, err)
}
