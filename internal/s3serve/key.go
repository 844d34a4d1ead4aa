package s3serve

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"dorisgo/internal/signer"
	"dorisgo/meta"
)

// sessionToken is that of every key. The id would suffice, but engines take credentials without a
// token for permanent ones, or refuse them.
const sessionToken = "dorisgo"

// Key lets one user read the objects of one table for a while. Nothing is stored: the id says
// what the key is for, and the secret follows from it, the cluster's secret and the hashes of the
// user's password. It proves the login and grants no privilege.
type Key struct {
	ID, Secret, Token string
	// Until is when it expires, in whole seconds.
	Until time.Time
}

// NewKey makes a key with the first of peer.Self.TicketKeys.
func NewKey(clusterSecret []byte, u *meta.User, table int64, until time.Time) Key {
	c := claim{user: u.Name, table: table, until: until.Unix()}
	return Key{ID: c.id(), Secret: c.secret(clusterSecret, u), Token: sessionToken, Until: time.Unix(c.until, 0)}
}

// claim is what the id of a key says.
type claim struct {
	user         string
	table, until int64
}

// id has no character that a header or a query would have to escape.
func (c claim) id() string {
	return fmt.Sprintf("DG.%d.%d.%s", c.table, c.until, base64.RawURLEncoding.EncodeToString([]byte(c.user)))
}

func parseClaim(id string) (c claim, ok bool) {
	parts := strings.SplitN(id, ".", 4)
	if len(parts) != 4 {
		return claim{}, false
	}
	table, isTable := parseID(parts[1])
	until, isTime := parseID(parts[2])
	user, err := base64.RawURLEncoding.DecodeString(parts[3])
	c = claim{user: string(user), table: table, until: until}
	return c, isTable && isTime && err == nil && c.id() == id
}

func (c claim) secret(clusterSecret []byte, u *meta.User) string {
	return hex.EncodeToString(signer.Sign(clusterSecret, "s3 %s %s", c.id(), u.Stamp())[:20])
}
