package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Catalog is the copy. It is safe for concurrent use.
type Catalog struct {
	// NoteMark is given the mark of each event that Follow receives. Set it before Follow; it may be nil.
	NoteMark func(*fepb.LogMark)

	mu        sync.RWMutex
	index     uint64
	loaded    bool
	changed   chan struct{}
	dbs       map[int64]*meta.Database
	dbNames   map[string]*meta.Database
	tables    map[int64]*meta.Table
	names     map[tableName]*meta.Table
	backends  map[int64]*meta.Backend
	users     map[string]*meta.User
	roles     map[string]*meta.Role
	globals   map[string]string
	resources map[int64]*meta.Resource
	// tablesIndex is the result of TablesIndex.
	tablesIndex uint64
	// oldLease covers the time that the copy takes to reach the index of newLease.
	oldLease, newLease lease
}

type tableName struct {
	db   int64
	name string
}

// New returns an empty catalog that waits for its snapshot.
func New() *Catalog {
	c := &Catalog{changed: make(chan struct{})}
	c.clear()
	return c
}

func (c *Catalog) clear() {
	c.dbs, c.dbNames = map[int64]*meta.Database{}, map[string]*meta.Database{}
	c.tables, c.names = map[int64]*meta.Table{}, map[tableName]*meta.Table{}
	c.backends, c.globals = map[int64]*meta.Backend{}, map[string]string{}
	c.users, c.roles = map[string]*meta.User{}, map[string]*meta.Role{}
	c.resources = map[int64]*meta.Resource{}
	c.tablesIndex = 0
}

// Apply takes one event of the stream. An event that cannot be read changes
// nothing.
func (c *Catalog) Apply(ev *fepb.CatalogEvent) error {
	dbs, errDBs := decodeAll("a database of the catalog", ev.Databases, meta.DecodeDatabase)
	tables, errTables := decodeAll("a table of the catalog", ev.Tables, meta.DecodeTable)
	backends, errBackends := decodeAll("a backend of the catalog", ev.Backends, meta.DecodeBackend)
	users, errUsers := decodeAll("a user of the catalog", ev.Users, meta.DecodeUser)
	roles, errRoles := decodeAll("a role of the catalog", ev.Roles, meta.DecodeRole)
	resources, errResources := decodeAll("a resource of the catalog", ev.Resources, meta.DecodeResource)
	changed, errChanged := decodeAll("a change of a table", ev.ChangedTables, c.changedTable)
	if err := cmp.Or(errDBs, errTables, errBackends, errUsers, errRoles, errResources, errChanged); err != nil {
		return err
	}
	for _, t := range tables {
		c.sharePartitions(t)
	}
	tables = append(tables, changed...)
	c.mu.Lock()
	defer c.mu.Unlock()
	if ev.Snapshot {
		// The FE that sends it may be behind the one that was followed before.
		c.clear()
		c.loaded, c.index = true, 0
	}
	for _, id := range ev.DroppedTables {
		c.dropTable(id)
	}
	for _, id := range ev.DroppedDatabases {
		c.dropDatabase(id)
	}
	for _, id := range ev.DroppedBackends {
		delete(c.backends, id)
	}
	for _, name := range ev.DroppedUsers {
		delete(c.users, name)
	}
	for _, name := range ev.DroppedRoles {
		delete(c.roles, name)
	}
	for _, d := range dbs {
		c.dropDatabase(d.ID)
		c.dbs[d.ID], c.dbNames[d.Name] = d, d
	}
	for _, t := range tables {
		c.tablesIndex = max(c.tablesIndex, t.ModIndex)
		c.dropTable(t.ID)
		c.tables[t.ID], c.names[tableName{t.DBID, t.Name}] = t, t
	}
	for _, b := range backends {
		c.backends[b.ID] = b
	}
	for _, u := range users {
		c.users[u.Name] = u
	}
	for _, r := range roles {
		c.roles[r.Name] = r
	}
	for _, id := range ev.DroppedResources {
		delete(c.resources, id)
	}
	for _, r := range resources {
		c.resources[r.ID] = r
	}
	maps.Copy(c.globals, ev.Globals)
	c.index = max(c.index, ev.Index)
	close(c.changed)
	c.changed = make(chan struct{})
	return nil
}

// sharePartitions gives a table that was just decoded those partitions of its last state that are the same.
// Loads and connections keep older states, each of which would otherwise hold a copy of all partitions.
func (c *Catalog) sharePartitions(t *meta.Table) {
	old, ok := c.TableByID(t.ID)
	for i := 0; ok && i < len(t.Partitions); i++ {
		at, found := slices.BinarySearchFunc(old.Partitions, t.Partitions[i], meta.ByBounds)
		if found && reflect.DeepEqual(old.Partitions[at], t.Partitions[i]) {
			t.Partitions[i] = old.Partitions[at]
		}
	}
}

func (c *Catalog) changedTable(change *fepb.TableChange) (*meta.Table, error) {
	rest, err := meta.DecodeTable(change.Table)
	if err != nil {
		return nil, err
	}
	old, _ := c.TableByID(rest.ID)
	return meta.TableChange{Table: rest, Base: change.Base, Partitions: change.Partitions, Dropped: change.Dropped}.On(old)
}

func decodeAll[R, T any](what string, raw []R, decode func(R) (T, error)) ([]T, error) {
	out := make([]T, 0, len(raw))
	for _, p := range raw {
		v, err := decode(p)
		if err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", what, err)
		}
		out = append(out, v)
	}
	return out, nil
}

func (c *Catalog) dropDatabase(id int64) {
	if d := c.dbs[id]; d != nil {
		delete(c.dbs, id)
		if c.dbNames[d.Name] == d {
			delete(c.dbNames, d.Name)
		}
	}
}

func (c *Catalog) dropTable(id int64) {
	if t := c.tables[id]; t != nil {
		delete(c.tables, id)
		key := tableName{t.DBID, t.Name}
		if c.names[key] == t {
			delete(c.names, key)
		}
	}
}

// Index is the FE log index that the copy has reached; loaded is false before
// the first snapshot.
func (c *Catalog) Index() (index uint64, loaded bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.index, c.loaded
}

// Changed is a channel that is closed at the next change. Take it before looking
// at the copy, so that nothing is missed.
func (c *Catalog) Changed() <-chan struct{} {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.changed
}

// Wait returns when the copy has reached index.
func (c *Catalog) Wait(ctx context.Context, index uint64) error {
	return c.Until(ctx, func() bool {
		got, loaded := c.Index()
		return loaded && got >= index
	})
}

// placedWait bounds the wait of Placed.
const placedWait = 5 * time.Second

// Placed is t with the partitions and replicas that it has at a log index or later. If the
// copy stays behind, they may be older: commits check them.
func (c *Catalog) Placed(ctx context.Context, t *meta.Table, index uint64) *meta.Table {
	if t.ModIndex < index {
		wait, cancel := context.WithTimeout(ctx, placedWait)
		defer cancel()
		_ = c.Wait(wait, index)
	}
	if now, ok := c.TableByID(t.ID); ok && now.ModIndex >= t.ModIndex {
		return t.PlacedAs(now)
	}
	return t
}

// Until returns when ok is true; it asks after each change.
func (c *Catalog) Until(ctx context.Context, ok func() bool) error {
	for {
		changed := c.Changed()
		if ok() {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the catalog copy is not up to date yet: %w", ctx.Err())
		case <-changed:
		}
	}
}

// OnChange calls f now and after each change, until ctx ends.
func (c *Catalog) OnChange(ctx context.Context, f func()) {
	_ = c.Until(ctx, func() bool { // fails when ctx ends
		f()
		return false
	})
}

// lookUp reads one of the maps of c. It takes a pointer, since a snapshot replaces them.
func lookUp[K comparable, V any](c *Catalog, m *map[K]V, key K) (V, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	v, ok := (*m)[key]
	return v, ok
}

// Database finds a database by name.
func (c *Catalog) Database(name string) (*meta.Database, bool) {
	return lookUp(c, &c.dbNames, name)
}

// Databases are all of them, in no order.
func (c *Catalog) Databases() []*meta.Database {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Collect(maps.Values(c.dbs))
}

// DatabaseByID finds a database.
func (c *Catalog) DatabaseByID(id int64) (*meta.Database, bool) {
	return lookUp(c, &c.dbs, id)
}

// Table finds a table by name in a database.
func (c *Catalog) Table(db int64, name string) (*meta.Table, bool) {
	return lookUp(c, &c.names, tableName{db, name})
}

// TableByID finds a table.
func (c *Catalog) TableByID(id int64) (*meta.Table, bool) {
	return lookUp(c, &c.tables, id)
}

// Resource finds a resource by its location, and is nil if there is none.
func (c *Catalog) Resource(location string) *meta.Resource {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, r := range c.resources {
		if r.Location == location {
			return r
		}
	}
	return nil
}

// Backend finds a BE.
func (c *Catalog) Backend(id int64) (*meta.Backend, bool) {
	return lookUp(c, &c.backends, id)
}

// Backends are all BEs, in the order of their ids.
func (c *Catalog) Backends() []*meta.Backend {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.SortedFunc(maps.Values(c.backends), func(a, b *meta.Backend) int { return cmp.Compare(a.ID, b.ID) })
}

// Decommissioned reports whether a BE is leaving the cluster.
func (c *Catalog) Decommissioned(id int64) bool {
	b, ok := c.Backend(id)
	return ok && b.Decommissioned
}

// Serves reports whether a backend takes HTTP at an address.
func (c *Catalog) Serves(host string, port int) bool {
	return c.count(func(b *meta.Backend) bool { return b.Host == host && b.HTTPPort == port }) > 0
}

// Dead reports whether a BE is known, and counts as dead.
func (c *Catalog) Dead(id int64) bool {
	b, ok := c.Backend(id)
	return ok && !b.Alive
}

// Live counts the backends that are alive.
func (c *Catalog) Live() int { return c.count(func(b *meta.Backend) bool { return b.Alive }) }

// Leaving counts the backends that are being decommissioned.
func (c *Catalog) Leaving() int {
	return c.count(func(b *meta.Backend) bool { return b.Decommissioned })
}

func (c *Catalog) count(which func(*meta.Backend) bool) (n int) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, b := range c.backends {
		if which(b) {
			n++
		}
	}
	return n
}

// User implements priv.Accounts.
func (c *Catalog) User(name string) *meta.User {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.users[name]
}

// Role implements priv.Accounts.
func (c *Catalog) Role(name string) *meta.Role {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.roles[name]
}

// Global is a global variable that was set; its default is the reader's.
func (c *Catalog) Global(name string) (string, bool) {
	return lookUp(c, &c.globals, name)
}

// Tables are all tables, in the order of their ids.
func (c *Catalog) Tables() []*meta.Table {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.SortedFunc(maps.Values(c.tables), func(a, b *meta.Table) int { return cmp.Compare(a.ID, b.ID) })
}

// EachTable visits the tables in no order. visit must not call the catalog.
func (c *Catalog) EachTable(visit func(*meta.Table)) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, t := range c.tables {
		visit(t)
	}
}

// TablesIndex is the highest ModIndex that a table has had since the last snapshot.
func (c *Catalog) TablesIndex() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.tablesIndex
}
