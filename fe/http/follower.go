package fehttp

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"net/http"

	"dorisgo/internal/origin"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// noLightChange refuses group commit where a follower would have to do without.
const noLightChange = "table light_schema_change is false, can't do stream load with group commit mode"

// delegated marks requests that another frontend got, which are handed on to nobody.
type delegated struct{}

// IsDelegated recognizes the context of a request that Redirect answers.
func IsDelegated(ctx context.Context) bool { return ctx.Value(delegated{}) != nil }

// asksForGroup reports whether a load's header, or its table without one, asks for
// group commit, possible or not.
func asksForGroup(header string, p *meta.Properties) bool {
	mode, _ := meta.ParseCommitMode(cmp.Or(header, p.GroupCommitMode))
	return mode != meta.OffMode
}

// delegate has a follower answer a group commit load, and reports whether one has.
func (s *Server) delegate(w http.ResponseWriter, r *http.Request, db, table string) bool {
	if IsDelegated(r.Context()) || !s.o.Limits().ToFollowers || s.policyOf(r) == policyProxy {
		return false
	}
	// The follower does not check where the client comes from, so it gets none that this could refuse.
	var defaults origin.Rules
	if c, from := credentials(r), origin.From(r.Context()); !defaults.AllowTransport(from) || c.Token == "" && c.Password == "" && !from.Trusted() {
		return false
	}
	t := TableState{}
	header := r.Header.Get("group_commit")
	if header == "" {
		var err error
		if t, err = s.o.Frontend.Table(r.Context(), db, table); err != nil {
			return false
		}
	}
	if !asksForGroup(header, &t.Props) {
		return false
	}
	reply, ok := s.o.Frontend.Redirect(r.Context(), Delegated(r))
	if !ok {
		return false
	}
	for _, h := range reply.Headers {
		w.Header().Add(h.Name, h.Value)
	}
	w.WriteHeader(int(reply.Status))
	_, _ = w.Write(reply.Body) // the client may have gone
	return true
}

// Delegated is a request, without its body, as another frontend takes it.
func Delegated(r *http.Request) *fepb.RedirectRequest {
	q := &fepb.RedirectRequest{Method: r.Method, Uri: r.RequestURI, Host: r.Host, RemoteAddr: r.RemoteAddr, Tls: r.TLS != nil}
	for name, values := range r.Header {
		for _, v := range values {
			q.Headers = append(q.Headers, &fepb.Header{Name: name, Value: v})
		}
	}
	return q
}

// Redirect answers a request that another frontend got.
func Redirect(ctx context.Context, h http.Handler, q *fepb.RedirectRequest) (*fepb.RedirectReply, error) {
	ctx = origin.With(context.WithValue(ctx, delegated{}, true), origin.Relayed(q.RemoteAddr))
	r, err := http.NewRequestWithContext(ctx, q.Method, target(q.Uri), bytes.NewReader(q.Body))
	if err != nil {
		return nil, err
	}
	r.RequestURI, r.Host, r.RemoteAddr = q.Uri, q.Host, q.RemoteAddr
	if q.Tls {
		r.TLS = &tls.ConnectionState{}
	}
	for _, h := range q.Headers {
		r.Header.Add(h.Name, h.Value)
	}
	w := responseBuffer{header: http.Header{}, status: http.StatusOK}
	h.ServeHTTP(&w, r)
	w.header.Del("Connection") // is between the client and the other frontend
	reply := &fepb.RedirectReply{Status: int32(w.status), Body: w.body.Bytes()}
	for name, values := range w.header {
		for _, v := range values {
			reply.Headers = append(reply.Headers, &fepb.Header{Name: name, Value: v})
		}
	}
	return reply, nil
}

// responseBuffer keeps a small answer.
type responseBuffer struct {
	header http.Header
	status int
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (a *responseBuffer) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter.
func (a *responseBuffer) WriteHeader(status int) { a.status = status }

// Write implements http.ResponseWriter.
func (a *responseBuffer) Write(b []byte) (int, error) { return a.body.Write(b) }
