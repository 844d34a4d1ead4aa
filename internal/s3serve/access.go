package s3serve

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/meta"
)

// region is what clients are told to sign for. Any other is as good.
const region = "us-east-1"

// ExpiryProperty tells a client when its key expires, in milliseconds since 1970.
const ExpiryProperty = "s3.session-token-expires-at-ms"

// Grant asks for what a client needs to read a table.
type Grant struct {
	// User is the account as it was when its login was checked: a password that has changed since
	// makes the key void.
	User  *meta.User
	Table int64
	// Until is when the key expires.
	Until time.Time
	// Backends are those that have the table's files.
	Backends []int64
}

// Access is what an Iceberg REST catalog tells a client about the storage of a table.
type Access struct {
	// Config are entries for "config".
	Config map[string]string
	// Credentials are "storage-credentials".
	Credentials []Credential
}

// Credential is a StorageCredential of Iceberg's REST specification.
type Credential struct {
	Prefix string            `json:"prefix"`
	Config map[string]string `json:"config"`
}

// NewAccess describes a key for a table. The frontend's endpoint serves all objects; backends has
// the endpoints of those that the client can reach by itself. Endpoints are URLs without a path.
//
// Without backends there is one credential. The answer to a refresh must have only one: Iceberg
// Java and Trino refuse more there.
func NewAccess(k Key, table int64, frontend string, backends map[int64]string) Access {
	// DuckDB takes each of several credentials for the table's location too. The slash makes this
	// one the longest match for all objects that have no other.
	whole := Location(table)
	if len(backends) > 0 {
		whole += "/"
	}
	a := Access{Config: k.properties(frontend), Credentials: []Credential{{whole, k.properties(frontend)}}}
	for _, id := range slices.Sorted(maps.Keys(backends)) {
		a.Credentials = append(a.Credentials, Credential{Path{Table: table, Node: BackendNode(id)}.String(), k.properties(backends[id])})
	}
	return a
}

// TakesOneCredential recognizes Iceberg Java 1.9, which fails to load a table that has several.
// Releases before it ignore them, and later ones choose by prefix. 1.9.0 was built without its version.
func TakesOneCredential(r *http.Request) bool { return isJava(r, "1.9.") || isJava(r, "unspecified") }

// CannotRefresh recognizes Iceberg Java 1.7 and 1.8. If they are told where to refresh a key, they
// ask there without their login, most of them before the first file, and fail.
func CannotRefresh(r *http.Request) bool { return isJava(r, "1.7.") || isJava(r, "1.8.") }

// ReadsVectorized recognizes Iceberg Java from 1.12 on, whose vectorized reader takes all pages of our
// files. 1.11 has their encodings, but fails on a page of NULLs.
func ReadsVectorized(r *http.Request) bool {
	var major, minor int
	_, err := fmt.Sscanf(r.Header.Get("X-Client-Version"), "Apache Iceberg %d.%d", &major, &minor)
	return err == nil && (major > 1 || major == 1 && minor >= 12)
}

func isJava(r *http.Request, version string) bool {
	return strings.HasPrefix(r.Header.Get("X-Client-Version"), "Apache Iceberg "+version)
}

func (k Key) properties(endpoint string) map[string]string {
	return map[string]string{
		"s3.endpoint":          endpoint,
		"s3.path-style-access": "true",
		"s3.region":            region,
		"client.region":        region,
		"s3.access-key-id":     k.ID,
		"s3.secret-access-key": k.Secret,
		"s3.session-token":     k.Token,
		ExpiryProperty:         strconv.FormatInt(k.Until.UnixMilli(), 10),
	}
}
