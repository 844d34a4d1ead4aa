package fehttp

import (
	"net/http"

	"dorisgo/internal/s3serve"
	"dorisgo/internal/tcp"
)

// iceberg answers the paths below /iceberg/, whose handler checks the logins itself.
func (s *Server) iceberg(w http.ResponseWriter, r *http.Request) { s.optional(s.o.Iceberg, w, r) }

// s3 answers the paths below /dorisgo, whose handler checks the keys itself.
func (s *Server) s3(w http.ResponseWriter, r *http.Request) {
	if s.o.S3 == nil {
		s.notFound(w, r)
		return
	}
	s.o.S3.ServeHTTP(w, r)
}

// S3Access is what the client of a request needs to read a table's objects: a key, this frontend's
// address as the client wrote it, and the addresses of backends by the redirect policy. The caller
// has checked the login.
func (s *Server) S3Access(r *http.Request, g s3serve.Grant) (s3serve.Access, error) {
	policy := s.policyOf(r)
	if err := checkPolicy(policy); err != nil {
		return s3serve.Access{}, err
	}
	scheme, endpoints := schemeOf(r)+"://", map[int64]string{}
	if policy != policyProxy && !s3serve.TakesOneCredential(r) {
		addresses := s.directAddresses(policy, tcp.Host(r.Host))
		for _, id := range g.Backends {
			if address, ok := addresses[id]; ok {
				endpoints[id] = scheme + address.String()
			}
		}
	}
	return s3serve.NewAccess(s.o.S3.NewKey(g), g.Table, scheme+r.Host, endpoints), nil
}

// directAddresses are those of the backends that a client should read from by itself. It reads the
// objects of the others through the frontend.
func (s *Server) directAddresses(policy, host string) map[int64]Endpoint {
	routes := s.o.BackendRoutes()
	if len(routes) == 1 { // a standalone: nothing is gained, and its second port may be closed
		return nil
	}
	behind := map[Endpoint][]int64{}
	for id, to := range routes {
		if address, _, err := s.address(to, policy, host); err == nil {
			behind[address] = append(behind[address], id)
		}
	}
	addresses := map[int64]Endpoint{}
	for address, ids := range behind {
		if len(ids) == 1 { // otherwise it is a load balancer's, and backends do not relay
			addresses[ids[0]] = address
		}
	}
	return addresses
}
