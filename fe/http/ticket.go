package fehttp

import (
	"net/http"
	"net/url"
	"strings"

	"dorisgo/meta/priv"
)

// withTicket returns the login for the address of a redirect, or nil, and its path and query. Doris puts the password
// there, and clients that drop the header Authorization on the way to another host depend on it.
func (s *Server) withTicket(r *http.Request, user, uri string, p priv.Purpose) (*url.Userinfo, string) {
	c := credentials(r)
	c.User = user
	if c.Token != "" || s.o.Limits().NoTickets {
		return nil, uri
	}
	ticket := s.o.Frontend.Ticket(c, p)
	if ticket != "" && c.Password == "" {
		uri = withParameter(uri, priv.TicketParameter+"="+ticket)
	}
	if ticket == "" || refusesLoginInURL(r) {
		return nil, uri
	}
	return url.UserPassword(c.User, ticket), uri
}

// withParameter appends to the query of a request line.
func withParameter(uri, parameter string) string {
	if strings.Contains(uri, "?") {
		return uri + "&" + parameter
	}
	return uri + "?" + parameter
}

// refusesLoginInURL recognizes the clients that fail on such an address: fetch, whose standard
// forbids it, and Apache HttpClient 5.
func refusesLoginInURL(r *http.Request) bool {
	return r.Header.Get("Sec-Fetch-Mode") != "" || strings.HasPrefix(r.UserAgent(), "Apache-HttpClient/5")
}
