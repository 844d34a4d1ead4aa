package filestore

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/filestore/s3test"
)

// pod has an identity and a bucket, whose services run in the test's bubble.
type pod struct {
	Store
	tokenFile string
	// asked counts the requests for keys. fault, if not nil, answers them.
	asked atomic.Int64
	fault atomic.Pointer[http.HandlerFunc]
	// signed is the session token of the last request to the bucket.
	signed atomic.Value
}

func startPod(t *testing.T, kind string) *pod {
	p := &pod{tokenFile: s3test.SetIdentity(t, kind, "http://127.0.0.1:1")}
	identity := &Identity{dial: serve(t, func(w http.ResponseWriter, r *http.Request) {
		p.asked.Add(1)
		if fault := p.fault.Load(); fault != nil {
			check(t, r.ParseForm())
			(*fault)(w, r)
			return
		}
		s3test.IssueKeys(w, r)
	})}
	var err error
	p.Store, err = OpenS3(&S3{Endpoint: "s3.test", Plain: true, Bucket: "lake", Region: "here", PodIdentity: true}, identity, serve(t, func(w http.ResponseWriter, r *http.Request) {
		p.signed.Store(r.Header.Get("X-Amz-Security-Token"))
		w.WriteHeader(http.StatusNoContent)
	}))
	check(t, err)
	t.Cleanup(func() { p.Close() })
	return p
}

// use returns the token that signs a request, or the error.
func (p *pod) use(t *testing.T) string {
	if err := p.Remove(t.Context(), "f"); err != nil {
		return err.Error()
	}
	return p.signed.Load().(string)
}

func refuse(status int, body string) *http.HandlerFunc {
	return new(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
}

var hang http.HandlerFunc = func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestKeysAreRenewed(t *testing.T) {
	for _, kind := range []string{s3test.WebIdentity, s3test.Container} {
		synctest.Test(t, func(t *testing.T) {
			p, busy := startPod(t, kind), refuse(http.StatusServiceUnavailable, "")
			// Keys last for an hour.
			for i, step := range []struct {
				after       time.Duration
				token, want string
				fault       *http.HandlerFunc
				asked       int64
			}{
				{0, "one", "for-one", nil, 1},
				{29 * time.Minute, "two", "for-one", nil, 0},
				{2 * time.Minute, "two", "for-two", nil, 1},
				{40 * time.Minute, "three", "for-two", busy, 1},
				{time.Minute, "three", "for-two", busy, 0},
				{time.Hour, "three", "Forbidden (HTTP 403)", refuse(http.StatusForbidden, ""), 1},
				{keysPause, "three", "for-three", nil, 1},
			} {
				time.Sleep(step.after)
				check(t, os.WriteFile(p.tokenFile, []byte(step.token), 0o600))
				p.fault.Store(step.fault)
				if got, asked := p.use(t), p.asked.Swap(0); !strings.HasSuffix(got, step.want) || asked != step.asked {
					t.Errorf("%s, step %d: %s, after %d requests for keys", kind, i, got, asked)
				}
			}
			for _, fault := range []*http.HandlerFunc{busy, refuse(http.StatusBadRequest, "<Code>InvalidIdentityToken</Code>")} {
				time.Sleep(2 * time.Hour)
				p.fault.Store(fault)
				time.AfterFunc(30*time.Second, func() { p.fault.Store(nil) })
				if got := p.use(t); got != "for-three" {
					t.Errorf("%s, while the issuer restarts: %s", kind, got)
				}
			}
			time.Sleep(40 * time.Minute)
			p.fault.Store(&hang)
			if begun := time.Now(); p.use(t) != "for-three" || time.Since(begun) > earlyWait {
				t.Errorf("%s: a request with valid keys fails, or waits %s for an issuer that hangs", kind, time.Since(begun))
			}
		})
	}
}

func TestIdentityFailures(t *testing.T) {
	for _, tt := range []struct {
		kind  string
		fault *http.HandlerFunc
		want  string
	}{
		{s3test.WebIdentity, refuse(400, "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>hush</Message></Error></ErrorResponse>"), "answers InvalidIdentityToken (HTTP 400)"},
		{s3test.WebIdentity, refuse(307, "hush"), "HTTP 307"},
		{s3test.Container, refuse(500, "hush"), "HTTP 500"},
		{s3test.Container, refuse(200, "{}"), "has no keys"},
		{s3test.Container, refuse(200, `{"AccessKeyId": "hush", "SecretAccessKey": "hush", "Expiration": "1999-01-01T00:00:00Z"}`), "expired"},
		{s3test.Container, &hang, "exceeded"},
		{s3test.WebIdentity, nil, "no such file"},
		{"", nil, "neither AWS_WEB_IDENTITY_TOKEN_FILE nor"},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, begun := startPod(t, tt.kind), time.Now()
			p.fault.Store(tt.fault)
			if tt.fault == nil {
				check(t, os.RemoveAll(filepath.Dir(p.tokenFile)))
			}
			got := p.use(t)
			if !strings.Contains(got, tt.want) || strings.Contains(got, "hush") || time.Since(begun) > 65*time.Second || p.signed.Load() != nil || tt.fault == nil && p.asked.Load() > 0 {
				t.Errorf("want %q: %s, after %s and %d requests for keys", tt.want, got, time.Since(begun), p.asked.Load())
			}
		})
	}
}

// TestIssuers compares addresses, and dials none.
func TestIssuers(t *testing.T) {
	for address, allowed := range map[string]bool{"169.254.170.23": true, "fd00:ec2::23": true, "127.0.0.1": true, "169.254.169.254": false, "fd00:ec2::254": false} {
		if err := checkIssuer(netip.MustParseAddr(address)); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}
