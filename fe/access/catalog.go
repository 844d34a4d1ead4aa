package access

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/partition"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	View(f func(*meta.State))
	AppliedIndex() uint64
	WaitApplied(ctx context.Context, index uint64) error
	// CatchUp waits until the state shows all that was acknowledged before the call, on
	// whatever FE; strong relies on no clock. TryCatchUp works without a leader.
	CatchUp(ctx context.Context, strong bool) error
	TryCatchUp(ctx context.Context) error
	// ConfirmCatalog is TryCatchUp for writes, which must not miss a change of tables or users.
	// CatalogUnconfirmed reports whether TryCatchUp may have just missed one.
	ConfirmCatalog(ctx context.Context, limit time.Duration) error
	CatalogUnconfirmed() bool
	Leader() string
	IsLeader() bool
	// HandOverTo has another frontend lead, if this one does.
	HandOverTo(ctx context.Context, serverID string) error
}

// Catalog is this frontend's copy of the metadata, regardless of privileges. It is safe for
// concurrent use.
type Catalog struct {
	Node
	// Leased reports whether this frontend has a catalog lease. It may be nil.
	Leased func() bool
	// SchemaTable finds a table of information_schema, or returns nil.
	SchemaTable func(db, name string) *meta.Table
	// Variables are the values of read-only variables that the configuration decides.
	Variables map[string]string
	Logger    *slog.Logger

	cached atomic.Pointer[Snapshot]
}

// RefreshDefinitions is TryCatchUp for accounts, settings and the definitions of tables. Versions and transactions may still lag.
func (c *Catalog) RefreshDefinitions(ctx context.Context) error {
	if c.HasLease() {
		return nil
	}
	return c.TryCatchUp(ctx)
}

// HasLease reports whether accounts, settings and the definitions of tables are current by a catalog lease.
func (c *Catalog) HasLease() bool { return c.Leased != nil && c.Leased() }

// Globals are the current global variables.
func (c *Catalog) Globals() *session.Globals { return c.Snapshot().globals() }

func (c *Catalog) parseGlobals(vars map[string]string) *session.Globals {
	values, err := session.NewGlobals(vars, c.Variables)
	if err != nil {
		c.Logger.Warn("ignoring global variables that this version does not know", "err", err)
	}
	return values
}

// Version is the global variable version: the MySQL that clients take the server for.
func (c *Catalog) Version() string {
	v, _ := c.Globals().Get("version") // the variable exists
	return v.Str
}

// Zone is the global time zone.
func (c *Catalog) Zone() (*time.Location, error) {
	name, errName := c.Globals().Get("time_zone")
	zone, _, errZone := session.LoadLocation(name.Str)
	return zone, cmp.Or(errName, errZone)
}

// Past is partition.Past in the zone that rows have their times in. In the leader's own, today's partition might seem past.
func (c *Catalog) Past(t *meta.Table, now time.Time) ([]*meta.Partition, error) {
	zone, err := c.Zone()
	if err != nil {
		return nil, err
	}
	return partition.Past(t, now.In(zone))
}

// Snapshot is what every INSERT needs of the catalog, without its lock: backends, accounts and global variables.
// It is replaced when the catalog changes, and never modified.
type Snapshot struct {
	// Index is the catalog's; applied is a log index whose state was seen to have it.
	Index, applied uint64
	// Routes are the backends in order, as the router takes them.
	Routes   []*meta.Backend
	Backends map[int64]*meta.Backend
	Users    map[string]*meta.User
	roles    map[string]*meta.Role
	// Zones has those of the frontends, by server id.
	Zones map[string]string
	// globals parses them at its first call, outside the lock.
	globals func() *session.Globals
}

// User implements priv.Accounts.
func (n *Snapshot) User(name string) *meta.User { return n.Users[name] }

// Role implements priv.Accounts.
func (n *Snapshot) Role(name string) *meta.Role { return n.roles[name] }

// Snapshot returns the current backends and accounts.
func (c *Catalog) Snapshot() *Snapshot {
	old, applied := c.cached.Load(), c.AppliedIndex()
	if old != nil && old.applied == applied {
		return old
	}
	var set *Snapshot
	c.View(func(st *meta.State) {
		if old != nil && old.Index == st.CatalogIndex() {
			same := *old
			same.applied = applied
			set = &same
			return
		}
		set = &Snapshot{applied: applied, Index: st.CatalogIndex(), Backends: map[int64]*meta.Backend{}, Users: map[string]*meta.User{}, roles: map[string]*meta.Role{}}
		vars := st.GlobalVars()
		set.globals = sync.OnceValue(func() *session.Globals { return c.parseGlobals(vars) })
		set.Zones = map[string]string{}
		for _, f := range st.Frontends() {
			set.Zones[f.ID] = f.Site.Zone
		}
		for _, u := range st.Users() {
			set.Users[u.Name] = u
		}
		for _, r := range st.Roles() {
			set.roles[r.Name] = r
		}
		for _, b := range st.Backends() {
			set.Routes = append(set.Routes, b)
			set.Backends[b.ID] = b
		}
	})
	c.cached.Store(set)
	return set
}

// Database finds a database by name. A virtual one is nil without an error.
func (c *Catalog) Database(name string) (*meta.Database, error) {
	if name == "" {
		return nil, errNoDatabase
	}
	var db *meta.Database
	c.View(func(st *meta.State) { db = st.DatabaseByName(name) })
	if db == nil && !IsVirtual(name) {
		return nil, doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", name)
	}
	return db, nil
}

// Relation finds a stored table or view, and its database. Each is nil if it does not exist.
func (c *Catalog) Relation(dbName, name string) (db *meta.Database, t *meta.Table) {
	c.View(func(st *meta.State) {
		if db = st.DatabaseByName(dbName); db != nil {
			t = st.Relation(db.ID, name)
		}
	})
	return db, t
}

// BaseTable finds a table that stores rows: no view, and none of information_schema.
func (c *Catalog) BaseTable(dbName, name string) (*meta.Database, *meta.Table, error) {
	if dbName == "" {
		return nil, nil, errNoDatabase
	}
	db, t := c.Relation(dbName, name)
	switch {
	case t != nil && t.View != nil:
		return nil, nil, meta.NotTable(dbName, t)
	case t != nil:
		return db, t, nil
	case c.SchemaTable(dbName, name) != nil:
		return nil, nil, ErrSchemaTable
	case db == nil && !IsVirtual(dbName):
		return nil, nil, doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", dbName)
	}
	return nil, nil, doriserr.New(doriserr.UnknownTable, "Unknown table '%s' in database '%s'", name, dbName)
}

var errNoDatabase = doriserr.New(doriserr.NoDatabase, "No database selected")

// ErrSchemaTable refuses statements that change a table of information_schema.
var ErrSchemaTable = doriserr.New(doriserr.NoDatabasePrivilege, "The tables of %s can only be read", meta.InformationSchema)

// Table finds a table or view of any kind. It implements translate.Catalog.
func (c *Catalog) Table(db, name string) (t *meta.Table, database bool) {
	if own := c.SchemaTable(db, name); own != nil {
		return own, true
	}
	d, t := c.Relation(db, name)
	// mysqldump asks performance_schema for what newer servers have, and expects an unknown table.
	return t, d != nil || IsVirtual(db) || strings.EqualFold(db, "performance_schema")
}

// TableByID finds a table by its id.
func (c *Catalog) TableByID(id int64) (t *meta.Table, _ error) {
	if c.View(func(st *meta.State) { t = st.Table(id) }); t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "table %d does not exist", id)
	}
	return t, nil
}

// Tables returns those of a database, or of all databases if dbID is 0.
func (c *Catalog) Tables(dbID int64) (tables []*meta.Table) {
	c.View(func(st *meta.State) { tables = st.Tables(dbID) })
	return tables
}

// LiveBackends returns the backends that do not count as dead.
func (c *Catalog) LiveBackends() []*meta.Backend {
	return meta.Read(c, (*meta.State).LiveBackends)
}

// LoadState is the state of the newest transaction with a label. A client that gets
// UNKNOWN loads again.
func (c *Catalog) LoadState(ctx context.Context, db, label string) (state string, err error) {
	if err := c.CatchUp(ctx, true); err != nil {
		return "", err
	}
	c.View(func(st *meta.State) {
		d := st.DatabaseByName(db)
		if d == nil {
			err = doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", db)
			return
		}
		state = "UNKNOWN"
		if t := st.TxnByLabel(d.ID, label); t != nil {
			state = t.Status()
		}
	})
	return state, err
}

// IsVirtual reports whether a database is one of those that exist without a catalog entry.
// Clients write them in any case.
func IsVirtual(name string) bool {
	return IsSchema(name) || strings.EqualFold(name, priv.MySQLDatabase)
}

// IsSchema reports whether a database is information_schema, whose tables no backend stores.
func IsSchema(name string) bool { return strings.EqualFold(name, meta.InformationSchema) }
