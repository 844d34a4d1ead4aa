package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"dorisgo/client"
	"dorisgo/internal/trust"
)

// nodeHTTP asks the HTTP ports of a cluster's nodes as a user. With a login that demands
// encryption it never sends the password in the clear.
type nodeHTTP struct {
	login client.Address
	next  *http.Transport
}

func newNodeHTTP(login client.Address) *nodeHTTP {
	if login.TLS == nil {
		return &nodeHTTP{login, &http.Transport{DialContext: trust.Prefer(new(net.Dialer).DialContext)}}
	}
	return &nodeHTTP{login, &http.Transport{TLSClientConfig: login.TLS}}
}

// RoundTrip implements http.RoundTripper.
func (h *nodeHTTP) RoundTrip(r *http.Request) (*http.Response, error) {
	if h.login.TLS == nil || r.URL.Scheme == "https" {
		r = r.Clone(r.Context())
		r.SetBasicAuth(h.login.User, h.login.Password)
	}
	return h.next.RoundTrip(r)
}

// get reads the first limit bytes of a page.
func (h *nodeHTTP) get(ctx context.Context, n bundleNode, path string, limit int64) ([]byte, error) {
	answer, err := h.send(ctx, http.MethodGet, n, path)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, limit))
	if err == nil && answer.StatusCode != http.StatusOK {
		err = refusedBy(answer, text)
	}
	return text, err
}

// read passes on the body of a good answer, however long it is.
func (h *nodeHTTP) read(ctx context.Context, method string, n bundleNode, path string, use func(io.Reader) error) error {
	answer, err := h.send(ctx, method, n, path)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, err := io.ReadAll(io.LimitReader(answer.Body, refusalBytes))
		return errors.Join(refusedBy(answer, text), err)
	}
	return use(answer.Body)
}

func (h *nodeHTTP) send(ctx context.Context, method string, n bundleNode, path string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, n.scheme+"://"+net.JoinHostPort(n.host, n.port)+path, nil)
	if err != nil {
		return nil, err
	}
	return (&http.Client{Transport: h}).Do(r)
}

// refusalBytes is how much of a node's refusal an error quotes.
const refusalBytes = 300

func refusedBy(answer *http.Response, text []byte) error {
	return fmt.Errorf("%s: %s", answer.Status, strings.TrimSpace(string(text[:min(len(text), refusalBytes)])))
}
