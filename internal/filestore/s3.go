package filestore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"io/fs"
	"iter"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"dorisgo/doriserr"
	"dorisgo/internal/egress"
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
	// Without keys or PodIdentity, requests are anonymous.
	AccessKey, SecretKey, SessionToken string
	PodIdentity                        bool
	// ReadPatience is how long a read that fails is repeated; 0 is a minute, as for other requests.
	ReadPatience time.Duration
}

const (
	// An upload keeps one part in memory. S3 wants at least 5 MiB in each, and takes maxParts
	// of them, up to maxObject bytes.
	minPart   = 8 << 20
	maxParts  = 10_000
	maxObject = 5 << 40
	// replyWait bounds the wait for a connection, any silence on it, and the requests that
	// outlive their caller's context.
	replyWait = 30 * time.Second
	// completeWait bounds the request that joins an upload's parts. S3 may take minutes, and sends spaces meanwhile.
	completeWait = 15 * time.Minute
)

type bucket struct {
	core      *minio.Core
	name      string
	transport *http.Transport
	// readPatience is S3.ReadPatience, or its default.
	readPatience time.Duration
	// answered is set once the service has replied to anything.
	answered atomic.Bool
}

// OpenS3 prepares requests to a bucket; it sends none. Redirects are never followed.
// identity is nil on a node that may not use its pod's identity, and dial is nil for the real network.
func OpenS3(c *S3, identity *Identity, dial DialFunc) (Store, error) {
	if dial == nil {
		dial = egress.Dialer(replyWait).DialContext
	}
	b := &bucket{name: c.Bucket, transport: newTransport(dial), readPatience: cmp.Or(c.ReadPatience, retryTime)}
	o := &minio.Options{
		Creds:  credentials.NewStaticV4(c.AccessKey, c.SecretKey, c.SessionToken),
		Secure: !c.Plain, Region: c.Region, Transport: &readTransport{Transport: b.transport}, MaxRetries: libraryAttempts, BucketLookup: minio.BucketLookupDNS,
	}
	if c.PodIdentity {
		if identity == nil {
			return nil, doriserr.New(doriserr.Analysis, "backends may not use their pod's identity: set enable_s3_pod_identity in each be.conf, or give s3.access_key and s3.secret_key")
		}
		o.Creds = credentials.New(identityProvider{identity})
	}
	address, err := netip.ParseAddr((&url.URL{Host: c.Endpoint}).Hostname())
	// The wildcard of a certificate does not cover a bucket with dots.
	if c.PathStyle || err == nil || !c.Plain && strings.Contains(c.Bucket, ".") {
		o.BucketLookup = minio.BucketLookupPath
	}
	// Behind a proxy the dialer sees only the proxy's address.
	if err = egress.Check(address); err == nil {
		b.core, err = minio.NewCore(c.Endpoint, o)
	}
	if err != nil {
		return nil, doriserr.Wrap(doriserr.BadProperty, err, "invalid S3 endpoint")
	}
	// The library prefers AWS's dual-stack hosts, which private endpoints do not cover.
	b.core.SetS3EnableDualstack(strings.Contains(c.Endpoint, ".dualstack."))
	return b, nil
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
		if e.Code == minio.NoSuchKey || e.Code == minio.NoSuchBucket {
			return missingError{doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s (HTTP %d)", verb, b.name, key, e.Code, e.StatusCode)}
		}
		if e.Code == "InvalidObjectState" {
			return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s (HTTP %d); the object is archived, so restore it in S3 first", verb, b.name, key, e.Code, e.StatusCode)
		}
		return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %.64s (HTTP %d)", verb, b.name, key, e.Code, e.StatusCode)
	}
	if errors.Is(err, errOtherSize) {
		return missingError{doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s", verb, b.name, key, err)}
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s; give the backends the authority's certificate, by SSL_CERT_DIR or the chart's extraCA", verb, b.name, key, err)
	}
	return doriserr.New(doriserr.Analysis, "cannot %s s3://%s/%s: %s", verb, b.name, key, err)
}

// missingError is fs.ErrNotExist, with the text and the kind of another error.
type missingError struct{ error }

// Unwrap has the kind.
func (e missingError) Unwrap() error { return e.error }

// Is implements errors.Is.
func (missingError) Is(target error) bool { return target == fs.ErrNotExist }

func (b *bucket) list(ctx context.Context, prefix string, depth int) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		opts := minio.ListObjectsOptions{Prefix: prefix, Recursive: strings.Count(prefix, "/") < depth}
		for r := (retries{}); ; {
			var err error
			for o := range b.core.ListObjectsIter(ctx, b.name, opts) {
				if err = o.Err; err != nil {
					break
				}
				if strings.HasSuffix(o.Key, "/") {
					continue
				}
				b.answered.Store(true)
				if opts.StartAfter, r = o.Key, (retries{}); !yield(o.Key, nil) {
					return
				}
			}
			if !b.transient(err) || !r.wait(ctx, retryTime) {
				if err != nil {
					yield("", b.failed(ctx, "list", prefix, err))
				}
				return
			}
		}
	}
}

func (b *bucket) Create(key string, size int64) (Draft, error) {
	if size > maxObject {
		return nil, doriserr.New(doriserr.ExceededLimit, "cannot write s3://%s/%s: it has %d bytes, and an object at most 5 TiB", b.name, key, size)
	}
	return &upload{b: b, key: key, partSize: int(max(minPart, (size+maxParts-1)/maxParts))}, nil
}

// upload is a multipart upload, which is invisible until it is completed.
type upload struct {
	b        *bucket
	key, id  string
	partSize int
	size     int64
	buf      []byte
	parts    []minio.CompletePart
	// mayExist is set before the request that publishes, whose reply can be lost.
	mayExist, published bool
}

// detached is for requests whose outcome Discard has to know.
func detached(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), replyWait)
}

// lingering is for a long request whose outcome Discard has to know. It ends replyWait after ctx.
func lingering(ctx context.Context) (context.Context, context.CancelFunc) {
	request, cancel := context.WithTimeout(context.WithoutCancel(ctx), completeWait)
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(replyWait, cancel) })
	return request, func() {
		stop()
		cancel()
	}
}

func (u *upload) Write(ctx context.Context, p []byte) error {
	u.size += int64(len(p))
	for len(p) > 0 {
		n := min(len(p), u.partSize-len(u.buf))
		if u.buf, p = append(u.buf, p[:n]...), p[n:]; len(u.buf) == u.partSize {
			if err := u.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// contentMD5 goes with every PUT: a bucket with Object Lock refuses one without.
func contentMD5(p []byte) string {
	sum := md5.Sum(p)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (u *upload) flush(ctx context.Context) error {
	if u.id == "" {
		err := u.b.try(ctx, func() (err error) {
			begin, cancel := detached(ctx)
			defer cancel()
			u.id, err = u.b.core.NewMultipartUpload(begin, u.b.name, u.key, minio.PutObjectOptions{})
			return err
		})
		if err != nil {
			return u.b.failed(ctx, "write", u.key, err)
		}
	}
	var part minio.ObjectPart
	number, opts := len(u.parts)+1, minio.PutObjectPartOptions{Md5Base64: contentMD5(u.buf), DisableContentSha256: true}
	err := u.b.try(ctx, func() (err error) {
		part, err = u.b.core.PutObjectPart(ctx, u.b.name, u.key, u.id, number, bytes.NewReader(u.buf), int64(len(u.buf)), opts)
		return err
	})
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

func (u *upload) Publish(ctx context.Context) error {
	u.mayExist = true
	// Only the request under way outlives ctx: a backup must not publish after its lease.
	err := u.b.try(ctx, func() (err error) {
		request, cancel := lingering(ctx)
		defer cancel()
		if u.id == "" {
			_, err = u.b.core.PutObject(request, u.b.name, u.key, bytes.NewReader(nil), 0, contentMD5(nil), "", minio.PutObjectOptions{DisableContentSha256: true})
		} else {
			_, err = u.b.core.CompleteMultipartUpload(request, u.b.name, u.key, u.id, u.parts, minio.PutObjectOptions{})
		}
		return err
	})
	// If a reply is lost, the repeated request may find that the upload is over.
	if code := minio.ToErrorResponse(err).Code; err != nil && (code == "" || code == minio.NoSuchUpload) && u.id != "" && u.arrived(ctx) {
		err = nil
	}
	u.published = err == nil
	return u.b.failed(ctx, "write", u.key, err)
}

// arrived reports whether the object exists with the upload's size. An archived object is older than the upload.
func (u *upload) arrived(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, replyWait)
	defer cancel()
	f, err := u.b.Open(ctx, u.key)
	return err == nil && f.Size() == u.size && !Archived(f)
}

func (u *upload) Discard(ctx context.Context) (err error) {
	ctx, cancel := detached(ctx)
	defer cancel()
	if u.id != "" && !u.published {
		err = u.b.try(ctx, func() error { return u.b.core.AbortMultipartUpload(ctx, u.b.name, u.key, u.id) })
		if minio.ToErrorResponse(err).Code == minio.NoSuchUpload {
			err = nil
		}
	}
	if u.mayExist {
		err = errors.Join(err, u.b.remove(ctx, u.key))
	}
	return u.b.failed(ctx, "remove", u.key, err)
}

func (b *bucket) remove(ctx context.Context, key string) error {
	return b.try(ctx, func() error { return b.core.RemoveObject(ctx, b.name, key, minio.RemoveObjectOptions{}) })
}
