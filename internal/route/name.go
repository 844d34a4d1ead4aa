package route

import (
	"net"
	"net/http"
	"net/url"
	"strings"
)

// ForeignName is the text for a login that is Rebound.
const ForeignName = "Access denied: to log in from a browser without a password, open this node by its IP address or as localhost."

// Rebound reports whether a login must be refused because a web site may have sent it. Any site can
// point its own name at a visitor's 127.0.0.1 or network (DNS rebinding), where root often has no
// password. Everything that takes a password over HTTP asks this first. own is the name that the
// node advertises.
//
// HTTPS is no exception, since a node makes a certificate for any name. Programs are let in under any name: a node cannot know those of its proxies and services.
func Rebound(r *http.Request, password, own string) bool {
	if password != "" || !fromBrowser(r) {
		return false
	}
	host := (&url.URL{Host: r.Host}).Hostname()
	return net.ParseIP(host) == nil && !strings.EqualFold(host, "localhost") && !strings.EqualFold(host, own)
}

// fromBrowser needs several signs, since a GET has no Origin and Firefox lets a script replace
// User-Agent. A script can change Accept-Language but not remove it.
func fromBrowser(r *http.Request) bool {
	_, language := r.Header["Accept-Language"]
	agent := r.UserAgent()
	switch {
	case r.Header.Get("Origin") != "":
		return true
	case r.Header.Get("Sec-Fetch-Mode") != "":
		// Node's fetch sends this. A browser does so only to HTTPS and localhost, and no script can.
		return false
	}
	return language || strings.HasPrefix(agent, "Mozilla/") && !strings.Contains(agent, "PowerShell/")
}
