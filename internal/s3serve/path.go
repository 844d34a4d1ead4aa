package s3serve

import (
	"strconv"
	"strings"
)

// Bucket is the only bucket, and so the first word of the paths on HTTP ports.
const Bucket = "dorisgo"

const (
	bucketURL = "s3://" + Bucket + "/"
	// maxKey is S3's limit on the bytes of an object's key.
	maxKey = 1024
)

// Path names an object: s3://dorisgo/<table id>/<node>/<name>. A path always has the same bytes.
type Path struct {
	Table int64
	// Node has the object. BackendNode and FrontendNode make it.
	Node string
	// Name is made of ASCII letters, digits and "-_.", with slashes between its parts, of which
	// none is empty or begins with a dot. Engines disagree on how to escape anything else.
	Name string
}

// BackendNode is the Node of a backend's objects.
func BackendNode(id int64) string { return "be" + strconv.FormatInt(id, 10) }

// FrontendNode is the Node of a frontend's objects, by the id that raft knows it by.
func FrontendNode(id string) string { return "fe" + id }

// Backend is the id of the backend that has the object, if it is a backend's.
func (p Path) Backend() (id int64, ok bool) {
	digits, ok := strings.CutPrefix(p.Node, "be")
	if !ok {
		return 0, false
	}
	return parseID(digits)
}

// Frontend is the id of the frontend that has the object, if it is a frontend's.
func (p Path) Frontend() (id string, ok bool) {
	id, ok = strings.CutPrefix(p.Node, "fe")
	return id, ok && id != ""
}

// Key is the path within the bucket.
func (p Path) Key() string { return strconv.FormatInt(p.Table, 10) + "/" + p.Node + "/" + p.Name }

// String is the s3:// URL. Without a Name it is the prefix of the node's objects.
func (p Path) String() string { return bucketURL + p.Key() }

// Location is the URL below which a table's objects are, without a slash at its end.
func Location(table int64) string { return bucketURL + strconv.FormatInt(table, 10) }

// ParseURL is the opposite of Path.String.
func ParseURL(url string) (p Path, ok bool) {
	key, ok := strings.CutPrefix(url, bucketURL)
	if !ok {
		return Path{}, false
	}
	return parseKey(key)
}

// parseKey is the opposite of Path.Key.
func parseKey(key string) (p Path, ok bool) {
	parts := strings.Split(key, "/")
	if len(key) > maxKey || len(parts) < 3 {
		return Path{}, false
	}
	for _, part := range parts {
		if part == "" || part[0] == '.' || strings.ContainsFunc(part, func(c rune) bool { return !plain(c) }) {
			return Path{}, false
		}
	}
	p = Path{Node: parts[1], Name: strings.Join(parts[2:], "/")}
	p.Table, ok = parseID(parts[0])
	_, backend := p.Backend()
	_, frontend := p.Frontend()
	if !ok || !backend && !frontend {
		return Path{}, false
	}
	return p, true
}

func plain(c rune) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' || c == '_' || c == '.'
}

// parseID takes one spelling of each number, so that an object has one path.
func parseID(digits string) (id int64, ok bool) {
	id, err := strconv.ParseInt(digits, 10, 64)
	return id, err == nil && id >= 0 && strconv.FormatInt(id, 10) == digits
}
