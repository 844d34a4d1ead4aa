package fehttp

import (
	"net/http"
	"net/url"
	"strings"

	"dorisgo/meta/priv"
)

// ticket is the login for the address of a redirect, or nil. Doris puts the password there, and
// clients that drop the header Authorization on the way to another host depend on it.
func (s *Server) ticket(r *http.Request, user string, p priv.Purpose) *url.Userinfo {
	c := credentials(r)
	c.User = user
	if c.Token != "" || s.o.Limits().NoTickets || refusesLoginInURL(r) {
		return nil
	}
	if ticket := s.o.Frontend.Ticket(c, p); ticket != "" {
		return url.UserPassword(c.User, ticket)
	}
	return nil
}

// refusesLoginInURL recognizes the clients that fail on such an address: fetch, whose standard
// forbids it, and Apache HttpClient 5.
func refusesLoginInURL(r *http.Request) bool {
	return r.Header.Get("Sec-Fetch-Mode") != "" || strings.HasPrefix(r.UserAgent(), "Apache-HttpClient/5")
}
