package filestore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"dorisgo/internal/egress"
)

const (
	// keysWait bounds a request for keys, and keysPause is the least time between two.
	keysWait  = 10 * time.Second
	keysPause = 2 * time.Second
	// earlyWait replaces keysWait while the old keys last for more than keysMargin, since all requests to S3 wait meanwhile.
	earlyWait  = time.Second
	keysMargin = 10 * time.Minute
)

// Identity gets temporary keys for the pod's identity, which the environment describes in the
// variables of the AWS SDKs. All buckets of a node share one Identity. It is safe for concurrent use.
type Identity struct {
	mu   sync.Mutex
	keys credentials.Value
	// err is the outcome of the last request for keys. The next request is due at renewAt.
	err     error
	renewAt time.Time
	dial    DialFunc
}

// NewIdentity sends no request.
func NewIdentity() *Identity {
	return &Identity{dial: egress.DialerWith(keysWait, checkIssuer).DialContext}
}

// podIdentityAgents are the addresses of the EKS Pod Identity agent, which gives a pod only that pod's keys.
var podIdentityAgents = []netip.Addr{netip.MustParseAddr("169.254.170.23"), netip.MustParseAddr("fd00:ec2::23")}

// checkIssuer refuses the metadata services, which hand out the machine's keys.
func checkIssuer(a netip.Addr) error {
	if slices.Contains(podIdentityAgents, a) {
		return nil
	}
	return egress.Check(a)
}

// identityError explains why the pod's identity gave no S3 credentials.
type identityError struct {
	// code is set if the issuer has answered.
	reason, code string
	transient    bool
}

func (e identityError) Error() string { return "the pod's identity gives no keys: " + e.reason }

// current renews the keys when half of their remaining time has passed, so they outlast an outage of the issuer.
func (i *Identity) current() (credentials.Value, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !time.Now().Before(i.renewAt) {
		i.err = i.renew()
		i.renewAt = time.Now().Add(max(time.Until(i.keys.Expiration)/2, keysPause))
	}
	if i.err != nil && time.Now().After(i.keys.Expiration) {
		return credentials.Value{}, i.err
	}
	return i.keys, nil
}

func (i *Identity) renew() error {
	transport := newTransport(i.dial)
	defer transport.CloseIdleConnections()
	iam := &credentials.IAM{Client: &http.Client{Transport: issuerTransport{transport}, Timeout: keysWait}}
	if time.Until(i.keys.Expiration) > keysMargin {
		iam.Client.Timeout = earlyWait
	}
	switch agent := os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"); {
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		iam.Endpoint = cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), os.Getenv("AWS_ENDPOINT_URL"))
	case agent != "":
		iam.Endpoint, transport.Proxy = agent, nil // a proxy cannot reach this machine's agent
	default: // the library would turn to the instance metadata service
		return identityError{reason: "the backend's environment has neither AWS_WEB_IDENTITY_TOKEN_FILE nor AWS_CONTAINER_CREDENTIALS_FULL_URI"}
	}
	keys, err := iam.RetrieveWithCredContext(nil)
	if refusal, ok := errors.AsType[identityError](err); ok {
		// STS also calls a token invalid while the token's signer cannot be asked.
		refusal.transient = refusal.transient || refusal.code == "InvalidIdentityToken" && i.keys.AccessKeyID != ""
		return refusal
	}
	if err != nil {
		// An issuer that has never answered is more likely misspelled than restarting.
		_, network := errors.AsType[net.Error](err)
		return identityError{reason: err.Error(), transient: network && i.keys.AccessKeyID != ""}
	}
	if keys.AccessKeyID == "" || keys.SecretAccessKey == "" || time.Now().After(keys.Expiration) {
		return identityError{reason: "the issuer's reply has no keys, or expired ones"}
	}
	i.keys = keys
	return nil
}

// issuerTransport turns a refusal or redirect into an error without the reply's message, which may quote the token.
type issuerTransport struct{ http.RoundTripper }

var errorCode = regexp.MustCompile(`<Code>(\w{1,64})</Code>`)

// RoundTrip implements http.RoundTripper.
func (t issuerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	// Behind a proxy the dialer sees only the proxy's address. A name gives the zero address, which passes.
	address, _ := netip.ParseAddr(r.URL.Hostname())
	if err := checkIssuer(address); err != nil {
		return nil, identityError{reason: err.Error()}
	}
	reply, err := t.RoundTripper.RoundTrip(r)
	if err != nil || reply.StatusCode == http.StatusOK {
		return reply, err
	}
	defer reply.Body.Close()
	code := http.StatusText(reply.StatusCode)
	body, _ := io.ReadAll(io.LimitReader(reply.Body, 4096)) // the status says enough without a body
	if m := errorCode.FindSubmatch(body); m != nil {
		code = string(m[1])
	}
	transient := slices.Contains(busyStatuses, reply.StatusCode) || code == "Throttling" || code == "IDPCommunicationError"
	return nil, identityError{fmt.Sprintf("%s answers %s (HTTP %d)", r.URL.Host, code, reply.StatusCode), code, transient}
}

// identityProvider has the library ask the Identity before each request.
type identityProvider struct{ *Identity }

// IsExpired implements credentials.Provider.
func (identityProvider) IsExpired() bool { return true }

// Retrieve implements credentials.Provider.
func (p identityProvider) Retrieve() (credentials.Value, error) { return p.current() }

// RetrieveWithCredContext implements credentials.Provider.
func (p identityProvider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return p.current()
}
