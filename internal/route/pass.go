package route

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
)

// DialFunc opens a connection to the backend whose clients use an address.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// NewTransport returns how a node reaches backends: never by the proxy that HTTP_PROXY names.
func NewTransport(dial DialFunc) *http.Transport {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.Proxy, t.MaxIdleConnsPerHost = nil, 100
	t.DialContext = dial
	return t
}

// Unframed says that a body may follow whose end no one knows: there is neither a length nor
// chunks. What comes next on the connection is not a request, and a proxy would pass on none.
func Unframed(r *http.Request) bool {
	return r.ContentLength == 0 && r.Header.Get("Content-Length") == "" && len(r.TransferEncoding) == 0
}

// NoLength is Doris' text for a load that is Unframed.
const NoLength = "content_length is empty and transfer-encoding!=chunked"

// Pass passes a request on to another node, and its answer back. A node that cannot be
// reached leaves the answer to fail. The caller has checked who asks and where to.
func Pass(backends *http.Transport, w http.ResponseWriter, r *http.Request, to *url.URL, fail func(error)) {
	if r.ContentLength != 0 {
		r = r.WithContext(r.Context()) // a copy, since the server looks at the body that it made
		r.Body = &lentBody{body: r.Body}
	}
	(&httputil.ReverseProxy{
		Transport: backends,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetXForwarded()
			p.Out.Host, p.Out.URL = "", to
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) { fail(err) },
	}).ServeHTTP(w, r)
}

// lentBody keeps the proxy from closing a request's body. Of a closed body, nobody can tell where it ends
// and the next request begins, so the client's connection would have to end after each load.
type lentBody struct {
	mu   sync.Mutex // Close waits for a Read, which must not outlive the handler
	body io.Reader
}

func (b *lentBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.body == nil {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.body.Read(p)
}

func (b *lentBody) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.body = nil
	return nil
}
