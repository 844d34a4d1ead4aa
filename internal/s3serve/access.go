package s3serve

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"dorisgo/meta"
)

// region is what clients are told to sign for. Any other is as good.
const region = "us-east-1"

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
func NewAccess(k Key, table int64, frontend string, backends map[int64]string) Access {
	a := Access{Config: k.properties(frontend), Credentials: []Credential{{Location(table), k.properties(frontend)}}}
	for _, id := range slices.Sorted(maps.Keys(backends)) {
		a.Credentials = append(a.Credentials, Credential{Path{Table: table, Node: BackendNode(id)}.String(), k.properties(backends[id])})
	}
	return a
}

func (k Key) properties(endpoint string) map[string]string {
	return map[string]string{
		"s3.endpoint":                    endpoint,
		"s3.path-style-access":           "true",
		"s3.region":                      region,
		"client.region":                  region,
		"s3.access-key-id":               k.ID,
		"s3.secret-access-key":           k.Secret,
		"s3.session-token":               k.Token,
		"s3.session-token-expires-at-ms": strconv.FormatInt(k.Until.UnixMilli(), 10),
	}
}
