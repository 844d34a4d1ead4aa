// Package scan has the tickets by which clients of Arrow Flight SQL read their parts of a plain
// scan, from any backend or frontend. Without a cluster token only the frontend that made a
// ticket takes it.
//
// A ticket is the request for a backend, with tablets at fixed versions, and a signature. Nothing
// is stored and nothing pinned until it is read: a version that was merged away by then is an
// error, never other rows. Whoever has a ticket may read it, as in Doris, since backends do not
// know the sessions of frontends. It is void once its user has another password or has lost
// SELECT on the table.
package scan

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/signer"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
)

const (
	// prefix tells a ticket from the other handles of a frontend. The signature follows it.
	prefix = "scan1"
	// maxLifetime bounds how long a ticket lets a read begin, whatever query_timeout says.
	maxLifetime = time.Hour
)

// Ticket is a part of a scan.
type Ticket struct {
	*bepb.ScanTicket
	key []byte
}

// Catalog is what a ticket is checked against.
type Catalog interface {
	priv.Accounts
	// Table is nil if there is none of that name.
	Table(db, name string) *meta.Table
}

// Expires is the latest time at which a read may begin with a ticket that is made now.
func Expires(now, deadline time.Time) time.Time {
	return now.Add(min(deadline.Sub(now), maxLifetime))
}

// Seal signs a ticket for its user, with the first of peer.Self.ScanKeys.
func Seal(keys [][]byte, t *bepb.ScanTicket, u *meta.User) ([]byte, error) {
	t.Login = login(keys[0], u)
	payload, err := proto.Marshal(t)
	if err != nil {
		return nil, fmt.Errorf("cannot make a ticket: %w", err)
	}
	return slices.Concat([]byte(prefix), sign(keys[0], payload), payload), nil
}

func sign(key, payload []byte) []byte { return signer.Sign(key, "scan ticket %s", payload) }

func login(key []byte, u *meta.User) []byte {
	return signer.Sign(key, "scan login %q %s", u.Name, u.Stamp())[:16]
}

// IsTicket reports whether a handle claims to be one that Seal made.
func IsTicket(handle []byte) bool { return bytes.HasPrefix(handle, []byte(prefix)) }

// Open reads a ticket that one of the keys has signed and that has not expired. The caller
// goes on with Check.
func Open(keys [][]byte, handle []byte, now time.Time) (*Ticket, error) {
	t := &Ticket{ScanTicket: &bepb.ScanTicket{}}
	if rest, ok := bytes.CutPrefix(handle, []byte(prefix)); ok && len(rest) > signer.Size {
		signature, payload := rest[:signer.Size], rest[signer.Size:]
		key := signer.Issuer(keys, signature, func(key []byte) []byte { return sign(key, payload) })
		if key != nil && proto.Unmarshal(payload, t.ScanTicket) == nil {
			t.key = key
		}
	}
	switch {
	case t.key == nil:
		return nil, doriserr.New(doriserr.NoPrivilege, "Access denied: the ticket was not issued by this cluster or, without a cluster_token, by this frontend since its start")
	case now.UnixMilli() >= t.ExpiresMs:
		return nil, doriserr.New(doriserr.NoPrivilege, "Access denied: the ticket has expired. Run the query again, with a larger query_timeout if its parts are read late")
	}
	return t, nil
}

// Check refuses a ticket whose user or table is no longer what it was.
func (t *Ticket) Check(c Catalog, remoteHost string) error {
	u := c.User(t.Query.User)
	if u == nil || !signer.Equal(t.Login, login(t.key, u)) {
		return doriserr.New(doriserr.NoPrivilege, "Access denied for user '%s': the user was dropped or its password changed after the query", t.Query.User)
	}
	if err := priv.CheckAccount(u); err != nil {
		return doriserr.New(doriserr.NoPrivilege, "%s", err)
	}
	if err := priv.For("SELECT").Check(c, priv.Who{User: u.Name, Host: remoteHost}, meta.Scope{DB: t.Db, Table: t.Table}); err != nil {
		return err
	}
	in, table := t.Query.Tables[0], c.Table(t.Db, t.Table)
	if table == nil || table.ID != in.TableId {
		return doriserr.New(doriserr.SchemaChanged, "table %s was dropped, renamed or replaced after the query: run it again", t.Table)
	}
	partitions := map[int64]bool{}
	for _, p := range table.AllPartitions() {
		partitions[p.ID] = true
	}
	if slices.ContainsFunc(in.Tablets, func(tablet *bepb.ScanTablet) bool { return !partitions[tablet.PartitionId] }) {
		return doriserr.New(doriserr.SchemaChanged, "a partition of table %s was dropped or replaced after the query: run it again", t.Table)
	}
	// Merges leave out a column that was dropped, which would then be read as its default.
	for _, column := range schema.FromPB(slices.Concat(in.Columns, in.Keys)) {
		if err := table.CheckReadable(column); err != nil {
			return err
		}
	}
	return nil
}
