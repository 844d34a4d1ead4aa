package fehttp

import (
	"cmp"
	"net"
	"net/http"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
)

// The policies that choose which of a backend's addresses a load is redirected to,
// by header redirect-policy or key streamload_redirect_policy.
const (
	// policyAuto: the public address if the client came by it, else the private
	// one if there is one, else the backend's own.
	policyAuto = ""
	// policyDirect: the backend's own address.
	policyDirect = "direct"
	// policyRandom: any backend's own address, also for loads that would go where
	// others of their table go.
	policyRandom = "random-be"
	// policyPublic, policyPrivate: that address, or the load is refused.
	policyPublic  = "public"
	policyPrivate = "private"
	// policyEither: private for clients that came by a private IP address, public
	// for other IP addresses and for names that say so, private for other names.
	policyEither = "public-private"
	// policySameHost: the host by which the client reached the frontend, with the
	// backend's port. A client that used the frontend's own name is where the backend's
	// is known, too.
	policySameHost = "same-host"
	// policyProxy: none. The frontend passes the load on to the backend itself.
	policyProxy = "proxy"
)

// policyOf is the one that holds for a request, in lower case.
func (s *Server) policyOf(r *http.Request) string {
	return strings.ToLower(cmp.Or(r.Header.Get("redirect-policy"), s.o.Limits().RedirectPolicy))
}

// choose finds the backend of a load and the address for its client. It is that of be
// itself, or one that operators gave, behind which there may be others.
func (s *Server) choose(r *http.Request, q RouteRequest) (address, be Endpoint, err error) {
	policy := s.policyOf(r)
	if policy == policyRandom {
		q.Mode = meta.OffMode
	}
	if err := checkPolicy(policy); err != nil {
		return address, be, err
	}
	to, err := s.o.Frontend.RouteLoad(r.Context(), q)
	if err != nil {
		return address, be, err
	}
	if policy == policyProxy {
		return to.Endpoint, to.Endpoint, nil
	}
	return s.address(to, policy, tcp.Host(r.Host))
}

func checkPolicy(policy string) error {
	switch policy {
	case policyAuto, policyDirect, policyRandom, policyPublic, policyPrivate, policyEither, policySameHost, policyProxy:
		return nil
	}
	return doriserr.New(doriserr.BadProperty, "Invalid redirect-policy: %s, must be direct, random-be, public, private, public-private, same-host or proxy", policy)
}

// address is choose for a given backend, and a client that named the frontend host.
func (s *Server) address(to Route, policy, host string) (address, be Endpoint, err error) {
	be = to.Endpoint
	address, err = to.by(policy, host)
	if policy == policySameHost && host != s.o.Host {
		address.Host = host
		be = address
	}
	// A standalone that listens on all addresses, as in a container, does not know
	// its clients' one, nor does a backend whose cluster is on one machine; they
	// know it.
	own := address == be
	if ip := net.ParseIP(address.Host); ip != nil && (ip.IsUnspecified() || ip.IsLoopback() && !tcp.IsLoopback(host)) {
		address.Host = host
	}
	if own {
		be = address
	}
	return address, be, err
}

// by is the address for a client that named the frontend host.
func (t Route) by(policy, host string) (Endpoint, error) {
	public, private := t.Public != Endpoint{}, t.Private != Endpoint{}
	ip := net.ParseIP(host)
	switch policy {
	case policyDirect, policyRandom, policySameHost:
		return t.Endpoint, nil
	case policyPublic:
		if !public {
			return Endpoint{}, doriserr.New(doriserr.Analysis, "public endpoint is null, please check be public endpoint config")
		}
		return t.Public, nil
	case policyPrivate:
		if !private {
			return Endpoint{}, doriserr.New(doriserr.Analysis, "private endpoint is null, please check be private endpoint config")
		}
		return t.Private, nil
	case policyEither:
		switch {
		case ip == nil && public && strings.Contains(strings.ToLower(host), "public"):
			return t.Public, nil
		case ip == nil && private, ip.IsPrivate() && private:
			return t.Private, nil
		case ip != nil && public:
			return t.Public, nil
		}
		return Endpoint{}, doriserr.New(doriserr.Analysis, "Invalid header host: %s", host)
	}
	switch {
	case public && ip != nil && strings.EqualFold(host, t.Public.Host):
		return t.Public, nil
	case private:
		return t.Private, nil
	}
	return t.Endpoint, nil
}
