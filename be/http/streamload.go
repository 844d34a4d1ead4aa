package behttp

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/textproto"
	"strings"

	"dorisgo/be/streamload"
	"dorisgo/doriserr"
	"dorisgo/internal/buffer"
	"dorisgo/internal/route"
)

type cacheKey struct{}

// ConnContext is for the field of that name of an http.Server that serves a Server. It lets each
// connection keep the setup of its loads.
func ConnContext(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, cacheKey{}, &streamload.Cache{})
}

// streamLoad answers PUT and POST /api/{db}/{table}/_stream_load.
func (s *Server) streamLoad(w http.ResponseWriter, r *http.Request) {
	cache, _ := r.Context().Value(cacheKey{}).(*streamload.Cache)
	s.serveLoad(w, r, streamload.Request{DB: r.PathValue("db"), Table: r.PathValue("table"), Posted: r.Method == http.MethodPost, Cache: cache})
}

// httpStream answers PUT /api/_http_stream.
func (s *Server) httpStream(w http.ResponseWriter, r *http.Request) {
	s.serveLoad(w, r, streamload.Request{Kind: streamload.HTTPStream})
}

// serveLoad completes d from the request, runs the load and answers it. A bad header is
// reported before a bad login.
func (s *Server) serveLoad(w http.ResponseWriter, r *http.Request, d streamload.Request) {
	d.Header, d.Length, d.ClientAddr, d.Host = textproto.MIMEHeader(r.Header), r.ContentLength, r.RemoteAddr, r.Host
	if len(r.TransferEncoding) > 0 {
		d.Length = -1
	}
	body, status := &upload{w: w, r: r, length: d.Length}, http.StatusOK
	if r.URL.RawQuery != "" {
		d.Query = r.URL.Query()
	}
	var unfit error
	if d.Posted {
		unfit = completePost(r.Header)
	}
	load, err := streamload.Open(s.o.Pipeline, d)
	err = cmp.Or(unfit, err)
	if err == nil && route.Unframed(r) {
		w.Header().Set("Connection", "close") // what follows is not a request
		err = invalid("%s, please set content_length or transfer-encoding=chunked", route.NoLength)
	}
	user, loginErr := s.authenticateLoad(r, load)
	body.loggedIn = loginErr == nil
	refused := err != nil && body.loggedIn
	if err == nil && body.loggedIn {
		err = load.Run(r.Context(), user, body)
	} else if err == nil && doriserr.Is(loginErr, doriserr.AccessDenied) {
		status = challenge(w, loginErr)
	}
	result := load.Finish(cmp.Or(err, loginErr))
	if d.Posted && !result.Stored() {
		status = statusOfPost(w, result.Err)
	}
	if refused { // the pipeline reports only the loads whose user it knows
		line := result.Audited()
		line.User = user.Name
		s.o.Audit.Load(line)
	}
	if rest, ok := strings.CutPrefix(result.ErrorURL, "http://"); ok && (r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https") {
		result.ErrorURL = "https://" + rest // the log has rows
	}
	reply := buffer.Get(replyBytes)
	defer reply.Release()
	s.answer(body, status, AppendAnswer(reply.B, result))
}

func invalid(format string, args ...any) error {
	return doriserr.New(doriserr.BadProperty, format, args...)
}
