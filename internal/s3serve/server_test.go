package s3serve

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

const (
	reader = "zoë/o'neil, jr."
	small  = "7/be1/small.parquet"
	large  = "7/be1/dir/large.parquet"
)

// content is that of large: several pieces and a part of one.
var content = func() []byte {
	b := make([]byte, 3*pieceBytes+17)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}()

type storeFunc func(context.Context, Path) (Object, error)

func (f storeFunc) Open(ctx context.Context, p Path) (Object, error) { return f(ctx, p) }

func openSample(_ context.Context, p Path) (Object, error) {
	b, ok := map[string][]byte{small: []byte("0123456789"), large: content, "7/be1/empty": {}, "77/be1/other": []byte("secret")}[p.Key()]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return Bytes(b), nil
}

// rig is a server and its catalog. The reader may read table 7, db.t.
type rig struct {
	*Server
	key     Key
	store   storeFunc
	secrets [][]byte
	users   map[string]*meta.User
	roles   map[string]*meta.Role
	tables  map[int64]meta.Scope
	// news is what CatchUp brings.
	news func()
}

func (r *rig) User(name string) *meta.User { return r.users[name] }
func (r *rig) Role(name string) *meta.Role { return r.roles[name] }

func (r *rig) TableName(id int64) (meta.Scope, bool) {
	name, ok := r.tables[id]
	return name, ok
}

func (r *rig) CatchUp(context.Context) error {
	r.news()
	return nil
}

func newRig() *rig {
	t := meta.Scope{DB: "db", Table: "t"}
	u := &meta.User{Name: reader, Roles: []string{"analyst"}}
	u.NativeHash, u.SHA2Hash = priv.HashesOf("one")
	r := &rig{
		store: openSample, secrets: [][]byte{[]byte("a")}, news: func() {},
		users:  map[string]*meta.User{reader: u, "root": {Name: "root"}},
		roles:  map[string]*meta.Role{"analyst": {Grants: []meta.Grant{{Scope: t, Privileges: []string{string(priv.Select)}}}}},
		tables: map[int64]meta.Scope{7: t, 77: {DB: "db", Table: "other"}},
	}
	r.Server = New(Options{
		Store:   storeFunc(func(ctx context.Context, p Path) (Object, error) { return r.store(ctx, p) }),
		Catalog: r, Secrets: func() [][]byte { return r.secrets }, Logger: slog.New(slog.DiscardHandler),
	})
	r.key = r.NewKey(Grant{User: u, Table: 7, Until: time.Now().Add(time.Hour)})
	return r
}

// request is signed by minio-go. The headers are names and values.
func (r *rig) request(method, key string, headers ...string) *http.Request {
	req, _ := http.NewRequest(method, "http://fe1:8030/dorisgo/"+key, nil)
	req.Header.Set("X-Amz-Content-Sha256", noPayload)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	return signer.SignV4(*req, r.key.ID, r.key.Secret, r.key.Token, "eu-north-1")
}

// answer gives the response, and the code of its error.
func (r *rig) answer(req *http.Request) (*httptest.ResponseRecorder, string) {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, req)
	var e struct{ Code string }
	xml.Unmarshal(w.Body.Bytes(), &e)
	return w, e.Code
}

// pipeListener accepts ends of net.Pipe. Those of bufconn will not do: their deadlines may fire
// after they were lifted.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l pipeListener) Addr() net.Addr { return &net.UnixAddr{} }
func (l pipeListener) Close() error   { close(l.closed); return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// listen serves on a pipe, so that it works within synctest.
func (r *rig) listen(t *testing.T) (*http.Server, *http.Transport) {
	l, server := pipeListener{make(chan net.Conn), make(chan struct{})}, &http.Server{Handler: r}
	go server.Serve(l)
	transport := &http.Transport{DialContext: l.dial}
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		server.Close()
	})
	return server, transport
}

func TestRangesAndConditions(t *testing.T) {
	tag, before, after := etag(Path{7, "be1", "small.parquet"}), modified.Add(-time.Hour).Format(http.TimeFormat), modified.Format(http.TimeFormat)
	const all = "0123456789"
	for _, tt := range []struct {
		key          string
		headers      []string
		status       int
		want, within string // want is the body, or the code of an error
	}{
		{small, nil, 200, all, ""},
		{small + "?x-id=GetObject", []string{"X-Amz-Checksum-Mode", "ENABLED", "X-Amz-Te", "append-md5", "Amz-Sdk-Request", "attempt=1;   max=3"}, 200, all, ""},
		{small, []string{"Range", "bytes=2-4"}, 206, "234", "bytes 2-4/10"},
		{small, []string{"Range", "bytes=0-"}, 206, all, "bytes 0-9/10"},
		{small, []string{"Range", "bytes=9-"}, 206, "9", "bytes 9-9/10"},
		{small, []string{"Range", "bytes=-3"}, 206, "789", "bytes 7-9/10"},
		{small, []string{"Range", "bytes=-30"}, 206, all, "bytes 0-9/10"},
		{small, []string{"Range", "bytes=8-99999999999999999999"}, 206, "89", "bytes 8-9/10"},
		{small, []string{"Range", "bytes=10-"}, 416, "InvalidRange", "bytes */10"},
		{small, []string{"Range", "bytes=10-20"}, 416, "InvalidRange", "bytes */10"},
		{small, []string{"Range", "bytes=-0"}, 416, "InvalidRange", "bytes */10"},
		{small, []string{"Range", "bytes=4-2"}, 200, all, ""},
		{small, []string{"Range", "bytes=0-1,4-5"}, 200, all, ""},
		{small, []string{"Range", "bytes=1-1", "If-Range", tag}, 206, "1", "bytes 1-1/10"},
		{small, []string{"Range", "bytes=1-1", "If-Range", `"x"`}, 200, all, ""},
		{small, []string{"If-Match", `"x", ` + tag, "If-Unmodified-Since", before}, 200, all, ""},
		{small, []string{"If-Match", strings.Trim(tag, `"`)}, 200, all, ""},
		{small, []string{"If-Match", `"x"`}, 412, "PreconditionFailed", ""},
		{small, []string{"If-Unmodified-Since", before}, 412, "PreconditionFailed", ""},
		{small, []string{"If-Unmodified-Since", after}, 200, all, ""},
		{small, []string{"If-None-Match", tag}, 304, "", ""},
		{small, []string{"If-Modified-Since", after}, 304, "", ""},
		{small, []string{"If-None-Match", `"x"`, "If-Modified-Since", after}, 200, all, ""},
		{"7/be1/empty", nil, 200, "", ""},
		{"7/be1/empty", []string{"Range", "bytes=0-"}, 416, "InvalidRange", "bytes */0"},
		{small + "?acl", nil, 501, "NotImplemented", ""},
		{"7/be1/missing", nil, 404, "NoSuchKey", ""},
		{"7/be1/a%20b+%C3%A9~", nil, 404, "NoSuchKey", ""},
		{"?list-type=2&max-keys=1&prefix=7%2F", nil, 403, "AccessDenied", ""},
		{"?list-type=2&prefix=77%2Fbe1%2Fother%2F", nil, 403, "AccessDenied", ""},
	} {
		r := newRig()
		w, code := r.answer(r.request("GET", tt.key, tt.headers...))
		if got := cmp.Or(code, w.Body.String()); w.Code != tt.status || got != tt.want || w.Header().Get("Content-Range") != tt.within {
			t.Errorf("GET %s %q: %d %q %v", tt.key, tt.headers, w.Code, w.Body, w.Header())
		}
		if strings.HasPrefix(tt.key, "?") {
			continue
		}
		head, _ := r.answer(r.request("HEAD", tt.key, tt.headers...))
		if head.Code != w.Code || head.Header().Get("Content-Length") != w.Header().Get("Content-Length") || code == "" && head.Body.Len() > 0 {
			t.Errorf("HEAD %s %q: %d %v", tt.key, tt.headers, head.Code, head.Header())
		}
	}
}

func TestWhoGetsNothing(t *testing.T) {
	presigned := func(r *rig, seconds int64) *http.Request {
		req, _ := http.NewRequest("GET", "http://fe1:8030/dorisgo/"+small, nil)
		return signer.PreSignV4(*req, r.key.ID, r.key.Secret, r.key.Token, "us-east-1", seconds)
	}
	claims := func(r *rig, change func(*claim)) {
		c, _ := parseClaim(r.key.ID)
		change(&c)
		r.key.ID = c.id()
	}
	// A case changes the rig, and may set another request than a fresh one for the small object.
	var req *http.Request
	for _, tt := range []struct {
		name, want string
		change     func(*rig)
	}{
		{"the key's last second", "", func(*rig) { time.Sleep(time.Hour - time.Second) }},
		{"an expired key", "ExpiredToken", func(*rig) { time.Sleep(time.Hour) }},
		{"another table", "AccessDenied", func(r *rig) { req = r.request("GET", "77/be1/other") }},
		{"another table, by dots", "NoSuchKey", func(r *rig) { req = r.request("GET", "7/be1/../../77/be1/other") }},
		{"an id with another table", "SignatureDoesNotMatch", func(r *rig) { claims(r, func(c *claim) { c.table = 77 }) }},
		{"an id with a later end", "SignatureDoesNotMatch", func(r *rig) { claims(r, func(c *claim) { c.until++ }) }},
		{"an id with another user", "SignatureDoesNotMatch", func(r *rig) { claims(r, func(c *claim) { c.user = "root" }) }},
		{"a key of another service", "InvalidAccessKeyId", func(r *rig) { r.key.ID = "minioadmin" }},
		{"no session token", "", func(r *rig) { r.key.Token = "" }},
		{"no signature", "AccessDenied", func(r *rig) { r.key = Key{} }},
		{"a wrong secret for a dropped table", "SignatureDoesNotMatch", func(r *rig) { r.key.Secret += "x"; clear(r.tables) }},
		{"a dropped user", "SignatureDoesNotMatch", func(r *rig) { clear(r.users) }},
		{"a new password", "SignatureDoesNotMatch", func(r *rig) { u := r.users[reader]; u.NativeHash, u.SHA2Hash = priv.HashesOf("two") }},
		{"a locked user", "AccessDenied", func(r *rig) { r.users[reader].Locked = true }},
		{"an expired password", "AccessDenied", func(r *rig) { r.users[reader].ExpiresMs = 1 }},
		{"a revoked privilege", "AccessDenied", func(r *rig) { r.roles["analyst"].Grants[0].Privileges = []string{string(priv.Load)} }},
		{"a dropped table", "NoSuchKey", func(r *rig) { delete(r.tables, 7) }},
		{"swapped tables", "AccessDenied", func(r *rig) { r.tables[7], r.tables[77] = r.tables[77], r.tables[7] }},
		{"a node that is behind", "", func(r *rig) { users := r.users; r.users, r.news = nil, func() { r.users = users } }},
		{"a new cluster token", "", func(r *rig) { r.secrets = [][]byte{[]byte("b"), []byte("a")} }},
		{"a removed cluster token", "SignatureDoesNotMatch", func(r *rig) { r.secrets = [][]byte{[]byte("b")} }},
		{"a write", "AccessDenied", func(r *rig) { req = r.request("PUT", small) }},
		{"a delete", "AccessDenied", func(r *rig) { req = r.request("DELETE", small) }},
		{"a changed host", "SignatureDoesNotMatch", func(r *rig) { req = r.request("GET", small); req.Host = "fe1" }},
		{"a changed path", "SignatureDoesNotMatch", func(r *rig) { req = r.request("GET", large); req.URL.Path = "/dorisgo/" + small }},
		{"a header from a proxy", "", func(r *rig) { req = r.request("GET", small); req.Header.Set("X-Forwarded-For", "fe2") }},
		{"a slow clock", "", func(r *rig) { req = r.request("GET", small); time.Sleep(maxSkew) }},
		{"a slower clock", "RequestTimeTooSkewed", func(r *rig) { req = r.request("GET", small); time.Sleep(maxSkew + time.Second) }},
		{"a fast clock", "RequestTimeTooSkewed", func(r *rig) {
			req = r.request("GET", small)
			req.Header.Set("X-Amz-Date", time.Now().Add(maxSkew+time.Second).UTC().Format(timeLayout))
		}},
		{"signature V2", "InvalidRequest", func(r *rig) { req = signer.SignV2(*r.request("GET", small), r.key.ID, r.key.Secret, false) }},
		{"half a header", "AuthorizationHeaderMalformed", func(r *rig) { req = r.request("GET", small); req.Header.Set("Authorization", algorithm) }},
		{"a presigned URL", "", func(r *rig) { req = presigned(r, 1800); time.Sleep(1800 * time.Second) }},
		{"an expired URL", "AccessDenied", func(r *rig) { req = presigned(r, 1800); time.Sleep(1801 * time.Second) }},
		{"a URL that outlasts its key", "ExpiredToken", func(r *rig) { req = presigned(r, 7200); time.Sleep(time.Hour) }},
		{"a URL for a year", "AuthorizationQueryParametersError", func(r *rig) { req = presigned(r, 365*86400) }},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig()
			req = nil
			opened := false
			r.store = func(ctx context.Context, p Path) (Object, error) { opened = true; return openSample(ctx, p) }
			tt.change(r)
			w, code := r.answer(cmp.Or(req, r.request("GET", small)))
			if code != tt.want || opened != (code == "") || (w.Code == 200) != (code == "") {
				t.Errorf("%s: %d %s, want %q; opened: %v", tt.name, w.Code, w.Body, tt.want, opened)
			}
		})
	}
}

func TestMinioReads(t *testing.T) {
	r, ctx := newRig(), t.Context()
	_, transport := r.listen(t)
	// Without a region it asks for the bucket's.
	c, err := minio.New("fe1:8030", &minio.Options{Creds: credentials.NewStaticV4(r.key.ID, r.key.Secret, r.key.Token), Transport: transport, BucketLookup: minio.BucketLookupPath})
	if err != nil {
		t.Fatal(err)
	}
	if ok, err := c.BucketExists(ctx, Bucket); !ok {
		t.Errorf("no bucket: %v", err)
	}
	o, _ := c.GetObject(ctx, Bucket, large, minio.GetObjectOptions{})
	defer o.Close()
	if info, err := o.Stat(); err != nil || info.Size != int64(len(content)) || !info.LastModified.Equal(modified) {
		t.Errorf("%+v, %v", info, err)
	}
	if got, err := io.ReadAll(o); err != nil || !bytes.Equal(got, content) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	part := make([]byte, pieceBytes+9)
	if _, err := o.ReadAt(part, 5); err != nil || !bytes.Equal(part, content[5:5+len(part)]) {
		t.Errorf("wrong bytes of a range, %v", err)
	}
	if _, err := c.StatObject(ctx, Bucket, "7/be1/gone", minio.StatObjectOptions{}); minio.ToErrorResponse(err).Code != "NoSuchKey" {
		t.Errorf("a missing object: %v", err)
	}
	for o := range c.ListObjects(ctx, Bucket, minio.ListObjectsOptions{Prefix: "7/be1/gone/", MaxKeys: 1}) {
		t.Errorf("a missing object as a directory: %+v", o)
	}
	if _, err := c.PutObject(ctx, Bucket, small, strings.NewReader("x"), 1, minio.PutObjectOptions{}); minio.ToErrorResponse(err).Code != "AccessDenied" {
		t.Errorf("a write: %v", err)
	}
	u, _ := c.PresignedGetObject(ctx, Bucket, small, time.Minute, url.Values{"response-content-disposition": {`inline; filename="a b+é*"`}})
	res, err := (&http.Client{Transport: transport}).Get(u.String())
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := io.ReadAll(res.Body); string(got) != "0123456789" {
		t.Errorf("a presigned URL: %s", got)
	}
}

// failing is an object whose bytes from an offset on cannot be read.
type failing struct {
	Object
	from int64
}

func (f failing) ReadAt(b []byte, at int64) (int, error) {
	if at+int64(len(b)) > f.from {
		return 0, errors.New("/var/lib/dorisgo/1.parquet: input/output error")
	}
	return f.Object.ReadAt(b, at)
}

func TestAFailingStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.store = func(context.Context, Path) (Object, error) { return failing{Bytes(content), pieceBytes}, nil }
		if w, code := r.answer(r.request("GET", large, "Range", "bytes=-8")); w.Code != 503 || code != "ServiceUnavailable" || strings.Contains(w.Body.String(), "/var") {
			t.Errorf("at once: %d %s", w.Code, w.Body)
		}
		_, transport := r.listen(t)
		res, err := transport.RoundTrip(r.request("GET", large))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(res.Body); len(got) != pieceBytes || err != io.ErrUnexpectedEOF {
			t.Errorf("midway: %d bytes, %v", len(got), err)
		}
		synctest.Wait()
		reg := prometheus.NewPedanticRegistry()
		reg.MustRegister(r.Server)
		families, _ := reg.Gather()
		var counts []float64
		for _, f := range families {
			for _, m := range f.Metric {
				counts = append(counts, m.Counter.GetValue())
			}
		}
		if want := [4]float64{1, 0, 1, pieceBytes}; [4]float64(counts) != want {
			t.Errorf("Cut, OK, ServiceUnavailable and bytes are %v, want %v", counts, want)
		}
	})
}

func TestSlowReaders(t *testing.T) {
	// run begins the only download that the server has room for.
	run := func(name string, f func(*testing.T, *rig, *http.Server, io.Reader)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				r.downloads = share.NewLimit(1)
				server, transport := r.listen(t)
				res, err := transport.RoundTrip(r.request("GET", large))
				if err != nil {
					t.Fatal(err)
				}
				defer res.Body.Close()
				f(t, r, server, res.Body)
			})
		})
	}
	run("go on while they read", func(t *testing.T, _ *rig, _ *http.Server, body io.Reader) {
		var got bytes.Buffer
		for err := error(nil); err == nil; _, err = io.CopyN(&got, body, pieceBytes) {
			time.Sleep(maxStall - time.Second)
		}
		if !bytes.Equal(got.Bytes(), content) {
			t.Errorf("%d of %d bytes", got.Len(), len(content))
		}
	})
	run("lose their place when they stall", func(t *testing.T, r *rig, _ *http.Server, _ io.Reader) {
		if w, code := r.answer(r.request("GET", small)); w.Code != 503 || code != "SlowDown" {
			t.Errorf("one too many: %d %s", w.Code, w.Body)
		}
		time.Sleep(maxStall)
		if w, _ := r.answer(r.request("GET", small)); w.Code != 200 {
			t.Errorf("later: %d %s", w.Code, w.Body)
		}
	})
	run("hold up no stop", func(t *testing.T, r *rig, server *http.Server, _ io.Reader) {
		ctx, cancel := context.WithTimeout(t.Context(), stopGrace+2*time.Second)
		defer cancel()
		r.Stop()
		if err := server.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
}

func TestOneUserLeavesRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.users["ann"] = &meta.User{Name: "ann", Roles: []string{"analyst"}}
		r.store = func(ctx context.Context, p Path) (Object, error) {
			if p.Key() == large {
				<-t.Context().Done()
			}
			return openSample(ctx, p)
		}
		for range maxDownloads {
			go r.answer(r.request("HEAD", large))
		}
		synctest.Wait()
		if w, code := r.answer(r.request("GET", small)); code != "SlowDown" || w.Header().Get("Retry-After") == "" {
			t.Errorf("the same user: %d %s", w.Code, w.Body)
		}
		r.key = r.NewKey(Grant{User: r.users["ann"], Table: 7, Until: time.Now().Add(time.Hour)})
		if w, _ := r.answer(r.request("GET", small)); w.Code != 200 {
			t.Errorf("another user: %d %s", w.Code, w.Body)
		}
	})
}
