package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"
)

// direct uses no proxy, leaves no connection for a server to wait for when it stops, and asks for no compression, which
// would be the server's CPU time.
var direct = &http.Transport{DisableKeepAlives: true, DisableCompression: true}

// page is the answer to a request outside the measured time.
type page struct {
	status int
	header http.Header
	body   []byte
}

// ask sends one request to l.Addr, with the login if l has a user. It follows no redirect.
func (l Login) ask(ctx context.Context, within time.Duration, method, path, body string) (page, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+l.Addr+path, strings.NewReader(body))
	if err != nil {
		return page{}, err
	}
	if l.User != "" {
		req.SetBasicAuth(l.User, l.Password)
	}
	if method == http.MethodPut {
		req.Header.Set("Expect", "100-continue") // a frontend of Doris demands it of a load
	}
	resp, err := direct.RoundTrip(req)
	if err != nil {
		return page{}, fmt.Errorf("no answer from %s: %w", l.Addr, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 64<<20))
	return page{resp.StatusCode, resp.Header, text}, err
}

// Fetch gets a short text, or posts body for it.
func Fetch(ctx context.Context, addr, path, body string) (string, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	p, err := Login{Addr: addr}.ask(ctx, setupTimeout, method, path, body)
	if err == nil && p.status != http.StatusOK {
		err = fmt.Errorf("%s %s: HTTP %d: %.300s", path, body, p.status, p.body)
	}
	return strings.TrimSpace(string(p.body)), err
}

// Answers tells Serve that a server is ready once Fetch succeeds.
func Answers(addr, path, body string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := Fetch(ctx, addr, path, body)
		return err
	}
}

// find is the first group of a pattern in a page.
func find(ctx context.Context, addr, path, pattern string) (string, error) {
	text, err := Fetch(ctx, addr, path, "")
	if err != nil {
		return "", err
	}
	if m := regexp.MustCompile(pattern).FindStringSubmatch(text); m != nil {
		return m[1], nil
	}
	return "", fmt.Errorf("%s gives %.300s", path, text)
}

// web is the target's login at its HTTP port.
func (t *Target) web() Login { return Login{t.HTTP, t.Login.User, t.Login.Password} }

// SaveProfile writes a CPU profile of the next d of the node at t.HTTP to file. The user needs the ADMIN privilege.
func (t *Target) SaveProfile(ctx context.Context, file string, d time.Duration) error {
	p, err := t.web().ask(ctx, d+setupTimeout, http.MethodGet, fmt.Sprint("/debug/pprof/profile?seconds=", max(1, int(d.Seconds()))), "")
	if err != nil {
		return err
	}
	if p.status != http.StatusOK || p.header.Get("Content-Type") != "application/octet-stream" {
		return errors.New("the server offers no /debug/pprof/profile")
	}
	return os.WriteFile(file, p.body, 0o644)
}

// backendOf returns the address that takes the loads of a path: t.HTTP itself, or
// the one that it redirects to. Loads then go there directly, as a client does
// that keeps its connection; the redirect is not measured.
func (t *Target) backendOf(ctx context.Context, path string) (string, error) {
	// Without a body nothing is loaded, whatever the answer.
	p, err := t.web().ask(ctx, setupTimeout, http.MethodPut, path, "")
	switch {
	case err != nil || p.status == http.StatusOK:
		return t.HTTP, err
	case p.status != http.StatusTemporaryRedirect:
		return "", fmt.Errorf("%s answers HTTP %d: %.300s", t.HTTP, p.status, p.body)
	}
	to, err := url.Parse(p.header.Get("Location"))
	if err != nil || to.Host == "" {
		return "", fmt.Errorf("%s redirects to %q", t.HTTP, p.header.Get("Location"))
	}
	return to.Host, nil
}
