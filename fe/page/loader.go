package page

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"

	"dorisgo/client/streamload"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// loader is the client of `dorisgo load`, without a network of its own: the page has no
// password to send. One goroutine loads at a time.
type loader struct {
	*streamload.Client
	// errorURL is the first that a backend has named.
	errorURL string
}

func (u *upload) newLoader() (*loader, error) {
	c, err := streamload.New(streamload.Options{Endpoints: []string{"frontend"}, DB: u.db, Table: u.table, Transport: transport{u}})
	return &loader{Client: c}, err
}

// Load implements bulkload.Server.
func (l *loader) Load(ctx context.Context, label string, headers map[string]string, body streamload.Body) (*streamload.Reply, error) {
	reply, err := l.Client.Load(ctx, label, headers, body)
	if refusal, ok := errors.AsType[*doriserr.Error](err); ok && !doriserr.Is(refusal, doriserr.Unknown) {
		// No backend has had the whole body, as when a frontend refuses a load.
		return &streamload.Reply{Status: "FAILED", Message: refusal.Error(), Retryable: refusal.Kind == doriserr.NoBackend}, nil
	}
	if err == nil {
		l.errorURL = cmp.Or(l.errorURL, reply.ErrorURL)
	}
	return reply, err
}

// transport puts a loader's questions to this frontend, and passes its loads to a backend
// over the cluster's own connections. Both check the privileges of the upload's user.
type transport struct{ *upload }

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		defer r.Body.Close()
	}
	if r.Method != http.MethodPut {
		question := r.Clone(r.Context())
		question.RemoteAddr = t.remote
		return t.p.cfg.API.AnswerFor(t.user, question), nil
	}
	head := &bepb.LoadDataHead{Db: t.db, Table: t.table, User: t.user, Client: t.remote, Headers: map[string][]byte{}}
	for name := range r.Header {
		head.Headers[name] = []byte(r.Header.Get(name))
	}
	answer, err := t.p.cfg.Dispatch.StreamLoad(r.Context(), head, r.Body)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(answer)), Request: r}, nil
}
