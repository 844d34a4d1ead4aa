package route

import (
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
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
	(&httputil.ReverseProxy{
		Transport: backends,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetXForwarded()
			p.Out.Host, p.Out.URL = "", to
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) { fail(err) },
	}).ServeHTTP(w, r)
}
