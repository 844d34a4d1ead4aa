package duck

import (
	"bytes"
	"unicode"
)

// url_part(url, part) is Doris' parse_url, for a part in capitals.
// It takes a URL as it is written: net/url would refuse many that logs have.
func urlPart(a [][]byte) (_ []byte, found bool) {
	url, part := a[0], a[1]
	url = bytes.TrimFunc(url, func(c rune) bool { return c == ' ' || c > unicode.MaxASCII && unicode.Is(unicode.Zs, c) })
	protocol := bytes.TrimSuffix(upTo(url, "/?#"), []byte(":"))
	rest, found := bytes.CutPrefix(url[len(protocol):], []byte("://"))
	if !found {
		return nil, false
	}
	authority := upTo(rest, "/?#")
	afterUser := bytes.LastIndexByte(authority, '@') + 1
	switch string(part) {
	case "PROTOCOL":
		return protocol, true
	case "AUTHORITY":
		return authority, true
	case "USERINFO":
		return authority[:max(afterUser-1, 0)], afterUser > 0
	case "HOST":
		if host := rest[afterUser:]; bytes.HasPrefix(host, []byte("[")) && bytes.IndexByte(host, ']') > 0 {
			return host[:bytes.IndexByte(host, ']')+1], true
		}
		return upTo(authority[afterUser:], ":"), true
	case "PORT":
		host := bytes.TrimRight(authority, "0123456789")
		return authority[len(host):], bytes.HasSuffix(host, []byte(":"))
	case "PATH":
		return upTo(rest[len(authority):], "?#"), true
	case "FILE":
		return upTo(rest[len(authority):], "#"), true
	case "QUERY":
		_, query, found := bytes.Cut(upTo(rest, "#"), []byte("?"))
		return query, found
	}
	_, ref, found := bytes.Cut(rest, []byte("#"))
	return upTo(ref, "\n"), found
}

// upTo is a text up to the first of some bytes.
func upTo(text []byte, ends string) []byte {
	for i := range len(ends) {
		if at := bytes.IndexByte(text, ends[i]); at >= 0 {
			text = text[:at]
		}
	}
	return text
}
