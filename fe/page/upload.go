package page

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"dorisgo/client/bulkload"
	"dorisgo/client/sniff"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	// uploadBytes bounds a file, packed and unpacked. It is less than a chunk of bulkload, so
	// that a file is one transaction. ui/import.js knows it too.
	uploadBytes = 100 << 20
	// uploadTime bounds a request, from its first byte to its answer.
	uploadTime = 10 * time.Minute
	// uploadReaders is how many files are read at a time: that takes memory and a processor,
	// which receiving does not.
	uploadReaders = 2
	// uploadPrefix starts the name of each upload's temporary directory.
	uploadPrefix = "dorisgo-upload-"
)

var (
	errTooLarge = doriserr.New(doriserr.ExceededLimit, "The page takes files of up to %d MB, packed or unpacked. dorisgo load takes any size.", uploadBytes>>20)
	errTooSlow  = doriserr.New(doriserr.Timeout, "The file took more than %.0f minutes. dorisgo load has no such limit.", uploadTime.Minutes())
	errStopping = doriserr.New(doriserr.Stopping, "This frontend is stopping. Try again.")
)

// readingHeaders are those of Stream Load that an upload may have. The others would change
// who loads, under which label, when it is committed, or how large the file is.
var readingHeaders = []string{
	"format", "column_separator", "line_delimiter", "enclose", "escape", "skip_lines", "trim_double_quotes",
	"jsonpaths", "json_root", "strip_outer_array", "read_json_by_line",
	"columns", "partial_columns", "where", "timezone", "strict_mode", "max_filter_ratio",
}

// upload is a file on its way into a table, for as long as its request lasts.
type upload struct {
	p            *Page
	user, remote string
	db, table    string
	query        url.Values
	options      sniff.Options
	// path is that of the temporary file, which is alone in its directory: DuckDB is allowed
	// to read no other.
	path string
}

// withUpload receives a file, and answers with what use makes of it.
func (p *Page) withUpload(use func(*upload, context.Context) (any, error)) func(http.ResponseWriter, *http.Request, string) error {
	return func(w http.ResponseWriter, r *http.Request, user string) (err error) {
		defer doriserr.Catch(p.cfg.Logger, &err)
		if r.ContentLength > uploadBytes {
			return errTooLarge
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		defer context.AfterFunc(p.ended, func() { cancel(errStopping) })()
		defer time.AfterFunc(uploadTime, func() { cancel(errTooSlow) }).Stop()
		// These fail only without a connection, or when it is closed.
		conn := http.NewResponseController(w)
		_ = conn.SetReadDeadline(time.Now().Add(uploadTime + time.Second))
		defer context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Now()) })()

		body := http.MaxBytesReader(w, r.Body, uploadBytes)
		// A browser reads no answer before it has sent all.
		defer func() { _, _ = io.Copy(io.Discard, body) }()
		u, err := p.newUpload(r, user)
		if err != nil {
			return err
		}
		answer, err := u.run(ctx, body, use)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		writeJSON(w, answer)
		return nil
	}
}

// newUpload reads all of a request but its body, and checks the privilege.
func (p *Page) newUpload(r *http.Request, user string) (_ *upload, err error) {
	q := r.URL.Query()
	u := &upload{p: p, user: user, remote: r.RemoteAddr, query: q, options: sniff.Options{
		LogTimes: true,
		Headers:  map[string]string{}, Encoding: q.Get("encoding"), Decimal: q.Get("decimal"), DateOrder: q.Get("date-order"),
	}}
	if u.db, u.table, err = target(r); err != nil {
		return nil, err
	}
	who := priv.Who{User: user, Host: (&url.URL{Host: r.RemoteAddr}).Hostname()}
	p.cfg.Catalog.View(func(st *meta.State) {
		err = priv.For("FE "+r.Pattern).Check(st, who, meta.Scope{DB: u.db, Table: u.table})
	})
	if err != nil {
		return nil, err
	}
	for _, line := range q["header"] {
		name, value, ok := strings.Cut(line, ":")
		if name = strings.ToLower(strings.TrimSpace(name)); !ok || !slices.Contains(readingHeaders, name) {
			return nil, fmt.Errorf("%q is not a header that the page takes. Write name: value, with one of %s", line, strings.Join(readingHeaders, ", "))
		}
		u.options.Headers[name] = strings.Trim(value, " ")
	}
	return u, u.options.Check()
}

// unsafeInPath matches what a temporary file's name leaves out of the user's.
var unsafeInPath = regexp.MustCompile(`[^\w.-]+`)

// localName is a file's name in a form that is harmless in a path. It still tells the kind of the
// file, as syslog and app.log.1.gz do.
func localName(name string) string {
	name = unsafeInPath.ReplaceAllString(name, "~")
	name = name[max(0, len(name)-100):]
	if strings.Trim(name, ".") == "" {
		return "file"
	}
	return name
}

// run keeps the body in a temporary file while use works.
func (u *upload) run(ctx context.Context, body io.Reader, use func(*upload, context.Context) (any, error)) (_ any, err error) {
	removeLeftovers(os.TempDir(), time.Now())
	dir, err := os.MkdirTemp("", uploadPrefix)
	if err != nil {
		return nil, fmt.Errorf("the frontend cannot keep the file (TMPDIR names its directory for that): %w", err)
	}
	defer os.RemoveAll(dir)
	u.path = filepath.Join(dir, localName(u.query.Get("file")))
	if err := save(u.path, body); err != nil {
		return nil, err
	}
	select {
	case u.p.readers <- struct{}{}:
		defer func() { <-u.p.readers }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	answer, err := use(u, ctx)
	if err != nil && strings.Contains(err.Error(), u.path) {
		err = errors.New(u.named(err.Error()))
	}
	return answer, err
}

func save(path string, body io.Reader) error {
	f, err := os.Create(path)
	if err == nil {
		_, err = io.Copy(f, body)
		err = errors.Join(err, f.Close())
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return errTooLarge
	}
	if err != nil {
		return fmt.Errorf("the frontend cannot receive the file: %w", err)
	}
	return nil
}

// removeLeftovers removes the uploads of a frontend that was killed. Others may share the
// directory, so only age tells.
func removeLeftovers(tmp string, now time.Time) {
	entries, _ := os.ReadDir(tmp) // the upload meets the same error
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), uploadPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && now.Sub(info.ModTime()) > 2*uploadTime {
			_ = os.RemoveAll(filepath.Join(tmp, e.Name())) // it may be another user's
		}
	}
}

// named is a text with the user's name for the file in place of the temporary one.
func (u *upload) named(text string) string {
	return strings.ReplaceAll(text, u.path, u.query.Get("file"))
}

// open looks at the start of the file, and refuses one that unpacks to too much.
func (u *upload) open(ctx context.Context) (*bulkload.Source, *sniff.File, error) {
	sources, err := bulkload.Expand([]string{u.path}, nil, true)
	if err != nil {
		return nil, nil, err
	}
	s := sources[0]
	s.Upload = cmp.Or(u.query.Get("file"), "file")
	f, err := sniff.Open(ctx, s, u.options)
	if err != nil || s.Size >= 0 {
		return s, f, err
	}
	r, err := s.Open(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer r.Close()
	n, err := io.Copy(io.Discard, io.LimitReader(r, uploadBytes+1))
	if n > uploadBytes {
		return nil, nil, errTooLarge
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot unpack %s: %w", u.path, err)
	}
	return s, f, nil
}
