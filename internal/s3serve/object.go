package s3serve

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
)

const (
	// maxDownloads is how many objects a node sends at the same time, each through a buffer of
	// pieceBytes. One that is beyond its user's share of them waits for slotWait.
	maxDownloads = 1024
	pieceBytes   = 256 << 10
	slotWait     = 5 * time.Second
	// maxStall is how long a client may take for a piece. Engines leave a response open while they
	// work on a row group, and not all ask again if it is cut.
	maxStall = 5 * time.Minute
	// maxDownloadTime bounds a whole response.
	maxDownloadTime = 6 * time.Hour
)

// modified is the time of all objects. They never change, and clients compare what different
// nodes say of one.
var modified = time.Date(2025, time.January, 1, 0, 0, 0, 0, time.UTC)

var pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// etag ends like that of an upload in parts, so that no client takes it for the MD5 of the bytes.
func etag(p Path) string {
	sum := sha256.Sum256([]byte(p.Key()))
	return fmt.Sprintf(`"%x-1"`, sum[:16])
}

func (s *Server) serveObject(w http.ResponseWriter, r *http.Request, user string, p Path) (cut bool, no *refusal) {
	ctx, cancel := context.WithTimeout(r.Context(), maxDownloadTime)
	defer cancel()
	defer context.AfterFunc(s.stopped, cancel)()
	wait, stop := context.WithTimeout(ctx, slotWait)
	defer stop()
	leave, err := s.downloads.EnterAs(wait, user)
	if err != nil {
		if ctx.Err() != nil {
			return false, s.failure(ctx, p, ctx.Err())
		}
		return false, slowDown.because("User %q has no share left of the %d downloads that this node serves at a time. Try again, or read with fewer tasks.", user, maxDownloads)
	}
	defer leave()
	o, err := s.o.Store.Open(ctx, p)
	if err != nil {
		return false, s.failure(ctx, p, err)
	}
	defer o.Close()
	d := download{Server: s, w: w, path: p, object: o, etag: etag(p)}
	if no := d.plan(r); no != nil {
		return false, no
	}
	if r.Method == http.MethodHead || d.from == d.to {
		d.begin()
		return false, nil
	}
	return d.send(ctx)
}

// failure is the answer to an error of the store, whose text may name files and so is only logged.
func (s *Server) failure(ctx context.Context, p Path, err error) *refusal {
	if errors.Is(err, fs.ErrNotExist) || doriserr.Is(err, doriserr.VersionGone) {
		return noSuchKey.because("%s is not here: its snapshot has expired, its node has restarted, or this is another backend. Load the table again.", p)
	}
	if ctx.Err() == nil {
		s.o.Logger.Warn("cannot read an object for an Iceberg reader", "object", p.String(), "err", err)
	}
	return unavailable.because("%s cannot be read now: node %s is unreachable or has failed. Try again, or load the table again to read from other nodes.", p, p.Node)
}

// download is the response with an object.
type download struct {
	*Server
	w      http.ResponseWriter
	path   Path
	object Object
	etag   string
	status int
	// from and to are the offsets of the first byte to send, and of the first not to send.
	from, to int64
}

// plan chooses the status and the bytes by the conditions and the range of a request (RFC 9110, 13.2.2).
func (d *download) plan(r *http.Request) *refusal {
	match, noneMatch := r.Header.Get("If-Match"), r.Header.Get("If-None-Match")
	unmodified, err := http.ParseTime(r.Header.Get("If-Unmodified-Since"))
	if match != "" && !d.isAmong(match) || match == "" && err == nil && modified.After(unmodified) {
		return preconditionFailed.because("The object does not meet If-Match or If-Unmodified-Since.")
	}
	since, err := http.ParseTime(r.Header.Get("If-Modified-Since"))
	if d.isAmong(noneMatch) || noneMatch == "" && err == nil && !modified.After(since) {
		d.status = http.StatusNotModified
		return nil
	}
	size := d.object.Size()
	from, to, ok := parseRange(r.Header.Get("Range"), size)
	ifRange := r.Header.Get("If-Range")
	switch {
	case !ok || ifRange != "" && ifRange != d.etag && ifRange != modified.Format(http.TimeFormat):
		d.status, d.to = http.StatusOK, size
	case from >= to:
		d.w.Header().Set("Content-Range", fmt.Sprintf("bytes */%d", size))
		return invalidRange.because("The range is outside of the object, which has %d bytes.", size)
	default:
		d.status, d.from, d.to = http.StatusPartialContent, from, to
	}
	return nil
}

// isAmong reports whether a list of ETags has the object's. S3 takes them without quotes, too.
func (d *download) isAmong(list string) bool {
	for tag := range strings.SplitSeq(list, ",") {
		if tag = strings.TrimSpace(tag); tag == "*" || tag == d.etag || `"`+tag+`"` == d.etag {
			return true
		}
	}
	return false
}

// parseRange gives the part of an object that a Range header asks for, which is empty if the range
// is outside of it. Like S3, it ignores a header that is not one well-formed range of bytes.
func parseRange(header string, size int64) (from, to int64, ok bool) {
	spec, inBytes := strings.CutPrefix(header, "bytes=")
	before, after, isRange := strings.Cut(spec, "-")
	first, hasFirst := parseOffset(before)
	last, hasLast := parseOffset(after)
	switch {
	case !inBytes || !isRange:
		return 0, 0, false
	case before == "" && hasLast:
		return max(size-last, 0), size, true
	case hasFirst && after == "":
		return min(first, size), size, true
	case hasFirst && hasLast && first <= last:
		return min(first, size), min(last, size-1) + 1, true
	}
	return 0, 0, false
}

// parseOffset clamps a number that is too large.
func parseOffset(digits string) (_ int64, ok bool) {
	n, _ := strconv.ParseInt(digits, 10, 64) // the largest number if it is out of range
	return n, digits != "" && strings.Trim(digits, "0123456789") == ""
}

func (d *download) begin() {
	h := d.w.Header()
	h["ETag"] = []string{d.etag} // as S3 spells it, for clients that mind the case
	h.Set("Last-Modified", modified.Format(http.TimeFormat))
	h.Set("Accept-Ranges", "bytes")
	h.Set("Cache-Control", "private")
	h.Set("Content-Type", "application/octet-stream")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Length", strconv.FormatInt(d.to-d.from, 10))
	if d.status == http.StatusPartialContent {
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", d.from, d.to-1, d.object.Size()))
	}
	d.w.WriteHeader(d.status)
}

// send begins the response once it has the first piece, so that most failures can still be reported.
// After a later one, package http ends the connection because bytes are missing.
func (d *download) send(ctx context.Context) (cut bool, no *refusal) {
	buf := pieces.Get().(*[pieceBytes]byte)
	defer pieces.Put(buf)
	for at := d.from; at < d.to; {
		piece := buf[:min(d.to-at, pieceBytes)]
		if err := readFull(d.object, piece, at); err != nil {
			if no := d.failure(ctx, d.path, err); at == d.from {
				return false, no
			}
			return true, nil
		}
		if at == d.from {
			d.begin()
		}
		if ctx.Err() != nil || !d.write(ctx, piece) {
			return true, nil
		}
		d.sentBytes.WithLabelValues().Add(float64(len(piece)))
		at += int64(len(piece))
	}
	return false, nil
}

// write reports whether the client took a piece within maxStall, and before ctx ended.
func (d *download) write(ctx context.Context, piece []byte) bool {
	rc := http.NewResponseController(d.w)
	_ = rc.SetWriteDeadline(time.Now().Add(maxStall)) // without a connection nothing blocks
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(interrupted)
		_ = rc.SetWriteDeadline(time.Now()) // likewise
	})
	_, err := d.w.Write(piece)
	if err == nil {
		err = rc.Flush()
	}
	if !stop() {
		<-interrupted // the writer must not be used after its handler has returned
	}
	return err == nil
}

// readFull fills b, or fails.
func readFull(r io.ReaderAt, b []byte, at int64) error {
	if n, err := r.ReadAt(b, at); n < len(b) {
		return fmt.Errorf("got %d of %d bytes at offset %d: %w", n, len(b), at, err)
	}
	return nil
}
