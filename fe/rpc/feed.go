package rpc

import (
	"bytes"
	"cmp"
	"maps"
	"sync"

	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// feed is the catalog as BEs get it: objects are encoded
// outside the state's lock, and each has the log index by which it had changed. It is safe
// for concurrent use; its zero value is ready.
type feed struct {
	mu sync.Mutex
	// index is the log index that the feed has reached, changed that of the catalog's last
	// change. Of changes up to begin it knows nothing.
	index, changed, begin uint64
	objects               map[objectKey]*object
}

// objectKey names an object by its kind, and by its id or name.
type objectKey struct {
	kind objectKind
	id   int64
	name string
}

type objectKind uint8

const (
	aDatabase objectKind = iota
	aTable
	aBackend
	aUser
	aRole
	aGlobal
	aResource
)

// object is the newest that is known of an object.
type object struct {
	index uint64
	// from is the state's own object, which is replaced by each change, and nil once it is
	// gone.
	from any
	// encoded is nil for a table until a BE needs all of it.
	encoded []byte
}

// sentTables has, by id, the states of tables that one stream has sent. The next change of such a table leaves out
// the partitions that are the same.
type sentTables map[int64]*meta.Table

// maxDropped is how many dropped objects are remembered. A BE that misses more changes
// gets a snapshot.
const maxDropped = 10_000

// keep brings the feed up to the state.
func (f *feed) keep(view func(func(*meta.State))) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.follow(view)
}

// since is what changed after index, nil if nothing did. It is the whole catalog if index
// is 0 or what changed is not known any more.
func (f *feed) since(index uint64, sent sentTables, view func(func(*meta.State))) (*fepb.CatalogEvent, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.follow(view); err != nil {
		return nil, err
	}
	snapshot := index == 0 || index < f.begin
	if !snapshot && f.changed <= index {
		return nil, nil
	}
	ev := &fepb.CatalogEvent{Index: f.index, Snapshot: snapshot, Globals: map[string]string{}}
	if snapshot {
		clear(sent)
	}
	for k, o := range f.objects {
		if !snapshot && o.index <= index {
			continue
		}
		switch t, isTable := o.from.(*meta.Table); {
		case isTable:
			if err := sent.add(ev, t, o); err != nil {
				return nil, err
			}
		case o.from != nil:
			k.add(ev, o.encoded)
		case !snapshot:
			k.drop(ev)
			if k.kind == aTable {
				delete(sent, k.id)
			}
		}
	}
	return ev, nil
}

func (sent sentTables) add(ev *fepb.CatalogEvent, t *meta.Table, o *object) (err error) {
	old := sent[t.ID]
	sent[t.ID] = t
	if old != nil {
		c := t.ChangeSince(old)
		rest, err := meta.EncodeTable(c.Table)
		ev.ChangedTables = append(ev.ChangedTables, &fepb.TableChange{Table: rest, Base: c.Base, Partitions: c.Partitions, Dropped: c.Dropped})
		return err
	}
	if o.encoded == nil {
		o.encoded, err = meta.EncodeTable(t)
	}
	ev.Tables = append(ev.Tables, o.encoded)
	return err
}

func (k *objectKey) add(ev *fepb.CatalogEvent, encoded []byte) {
	switch k.kind {
	case aDatabase:
		ev.Databases = append(ev.Databases, encoded)
	case aTable: // see sentTables.add
	case aBackend:
		ev.Backends = append(ev.Backends, encoded)
	case aUser:
		ev.Users = append(ev.Users, encoded)
	case aRole:
		ev.Roles = append(ev.Roles, encoded)
	case aResource:
		ev.Resources = append(ev.Resources, encoded)
	case aGlobal:
		ev.Globals[k.name] = string(encoded)
	}
}

func (k *objectKey) drop(ev *fepb.CatalogEvent) {
	switch k.kind {
	case aDatabase:
		ev.DroppedDatabases = append(ev.DroppedDatabases, k.id)
	case aTable:
		ev.DroppedTables = append(ev.DroppedTables, k.id)
	case aBackend:
		ev.DroppedBackends = append(ev.DroppedBackends, k.id)
	case aUser:
		ev.DroppedUsers = append(ev.DroppedUsers, k.name)
	case aRole:
		ev.DroppedRoles = append(ev.DroppedRoles, k.name)
	case aResource:
		ev.DroppedResources = append(ev.DroppedResources, k.id)
	case aGlobal: // are never dropped
	}
}

// follow is keep, with f.mu held.
func (f *feed) follow(view func(func(*meta.State))) error {
	var index, changed uint64
	var dbs []*meta.Database
	var tables []*meta.Table
	var backends []*meta.Backend
	var users []*meta.User
	var roles []*meta.Role
	var resources []*meta.Resource
	// Until time_zone is set, loads take the zone that sessions start with.
	globals := map[string]string{"time_zone": session.SystemZone()}
	view(func(st *meta.State) {
		index, changed = st.Index(), st.CatalogIndex()
		if f.objects == nil || changed != f.changed {
			dbs, tables, backends, users, roles = st.Databases(), st.Tables(0), st.Backends(), st.Users(), st.Roles()
			resources = st.Resources()
			maps.Copy(globals, st.GlobalVars())
		}
	})
	if f.objects != nil && changed == f.changed {
		f.index = index
		return nil
	}
	next := map[objectKey]*object{}
	err := cmp.Or(
		gather(f, next, index, dbs, func(d *meta.Database) objectKey { return objectKey{kind: aDatabase, id: d.ID} }, meta.EncodeDatabase),
		gather(f, next, index, backends, func(b *meta.Backend) objectKey { return objectKey{kind: aBackend, id: b.ID} }, meta.EncodeBackend),
		gather(f, next, index, users, func(u *meta.User) objectKey { return objectKey{kind: aUser, name: u.Name} }, meta.EncodeUser),
		gather(f, next, index, roles, func(r *meta.Role) objectKey { return objectKey{kind: aRole, name: r.Name} }, meta.EncodeRole),
		gather(f, next, index, resources, func(r *meta.Resource) objectKey { return objectKey{kind: aResource, id: r.ID} }, meta.EncodeResource),
	)
	if err != nil {
		return err
	}
	f.gatherTables(next, index, tables)
	for name, value := range globals {
		f.note(next, objectKey{kind: aGlobal, name: name}, index, value, []byte(value))
	}
	f.markDropped(next, index)
	if f.objects == nil {
		f.begin = index
	}
	f.index, f.changed, f.objects = index, changed, next
	return nil
}

// gather puts the state's objects of a kind into next, and encodes those that the feed
// does not have.
func gather[T any](f *feed, next map[objectKey]*object, index uint64, now []*T, key func(*T) objectKey, encode func(*T) ([]byte, error)) error {
	for _, o := range now {
		k := key(o)
		if old := f.objects[k]; old != nil && old.from == any(o) {
			next[k] = old
			continue
		}
		b, err := encode(o)
		if err != nil {
			return err
		}
		f.note(next, k, index, o, b)
	}
	return nil
}

// gatherTables is gather without the encoding, which would cost as much as the whole table at each change.
func (f *feed) gatherTables(next map[objectKey]*object, index uint64, tables []*meta.Table) {
	for _, t := range tables {
		k := objectKey{kind: aTable, id: t.ID}
		old := cmp.Or(f.objects[k], &object{})
		switch was, _ := old.from.(*meta.Table); {
		case was == t:
			next[k] = old
		case was != nil && was.ModIndex == t.ModIndex && sameTable(was, t):
			next[k] = &object{index: old.index, from: t, encoded: old.encoded}
		default:
			next[k] = &object{index: index, from: t}
		}
	}
}

func sameTable(a, b *meta.Table) bool {
	x, errA := meta.EncodeTable(a)
	y, errB := meta.EncodeTable(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}

// note keeps an object. After a snapshot of the log all of them are others and most have
// not changed.
func (f *feed) note(next map[objectKey]*object, k objectKey, index uint64, from any, encoded []byte) {
	if old := f.objects[k]; old != nil && old.from != nil && bytes.Equal(old.encoded, encoded) {
		index = old.index
	}
	next[k] = &object{index: index, from: from, encoded: encoded}
}

// markDropped remembers in next which objects are gone.
func (f *feed) markDropped(next map[objectKey]*object, index uint64) {
	dropped := 0
	for k, old := range f.objects {
		if next[k] != nil {
			continue
		}
		dropped++
		if old.from != nil {
			old = &object{index: index}
		}
		next[k] = old
	}
	if dropped > maxDropped {
		maps.DeleteFunc(next, func(_ objectKey, o *object) bool { return o.from == nil })
		f.begin = index
	}
}
