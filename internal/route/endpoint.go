package route

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// ParseEndpoint reads the HTTP address of a frontend: host:port or a URL.
func ParseEndpoint(text string) (*url.URL, error) {
	s := strings.TrimSpace(text)
	if !strings.Contains(s, "://") {
		s = "http://" + s
	}
	if strings.Contains(s, "@") { // checked first, since the other error quotes the URL
		return nil, errors.New("a URL contains a login: use the flags for user and password instead")
	}
	u, err := url.Parse(s)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" || strings.Trim(u.Path, "/") != "" {
		return nil, fmt.Errorf("the URL %q is not of the form http://host:port", text)
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}
