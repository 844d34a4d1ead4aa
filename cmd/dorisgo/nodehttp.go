package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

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

// fetch reads the first pageBytes of a good answer, within a time.
func (h *nodeHTTP) fetch(ctx context.Context, method string, n bundleNode, path string, within time.Duration) (text []byte, _ error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	err := h.read(ctx, method, n, path, func(body io.Reader) (err error) {
		text, err = io.ReadAll(io.LimitReader(body, pageBytes))
		return err
	})
	return text, err
}

// read passes on the body of a good answer, however long it is.
func (h *nodeHTTP) read(ctx context.Context, method string, n bundleNode, path string, use func(io.Reader) error) error {
	r, err := http.NewRequestWithContext(ctx, method, n.scheme+"://"+net.JoinHostPort(n.host, n.port)+path, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Client{Transport: h}).Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, err := io.ReadAll(io.LimitReader(answer.Body, refusalBytes))
		return errors.Join(fmt.Errorf("%s: %s", answer.Status, bytes.TrimSpace(text)), err)
	}
	return use(answer.Body)
}

// refusalBytes is how much of a node's refusal an error quotes.
const refusalBytes = 300
