// Package capacity refuses the metadata that the nodes' memory cannot hold. The leader asks Guard.Reserve
// before it proposes a command, so the rules of the log know nothing of the limit, and a cluster that is
// above the limit still starts. weight.go estimates what objects and commands take. quotas.go bounds the data of each database.
package capacity

import (
	"context"
	"maps"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// Beyond the limit, each user may still add 1/userReserve of the limit, and all together 1/wholeReserve. So the user who
// has filled the cluster does not stop the others. The partitions that loads add have no user: those of each database count
// as one user's, and all of them get half of the whole reserve.
const userReserve, wholeReserve = 32, 4

// Guard is safe for concurrent use.
type Guard struct {
	View func(func(*meta.State))
	// Limit returns metadata_memory_limit for a node with that much memory; 0 means no limit.
	Limit func(memory int64) int64
	// Memory returns the memory of this frontend, and that of the smallest backend or 0 if no backend has reported it.
	Memory func() (frontend, backend int64)

	mu sync.Mutex
	// weights has the objects of the catalog at index. An object never changes, so it is weighed once.
	index    uint64
	weights  map[any]weight
	byDB     map[int64]weight
	backends int64
	// proposed are admitted, and may not be in the catalog yet.
	proposed map[*growth]bool
	// whenFull is what each database took when the limit was reached, and nil while there is room.
	whenFull map[int64]weight
	// granted is what each user has been allowed to add to each database since then, in bytes.
	granted map[string]map[int64]int64
	// daily is what tables have added beyond the limit since dayStart.
	daily    map[int64]int64
	dayStart time.Time
}

// Usage is the estimated memory of the metadata on a node, in bytes.
type Usage struct {
	// Limit is 0 if there is none. Filled is what Used may become once all replicas have files.
	Used, Filled, Limit int64
	// LargestDB is the id of the database that takes the most, which may be in the recycle bin.
	LargestDB int64
}

// Usage includes the recycle bin.
func (g *Guard) Usage() Usage {
	g.mu.Lock()
	defer g.mu.Unlock()
	limit, p := g.measure()
	u := Usage{Used: p.now(sum(g.byDB), g.withRows()), Filled: p.filled(sum(g.byDB)), Limit: limit}
	for db, w := range g.byDB {
		if p.filled(w) > p.filled(g.byDB[u.LargestDB]) {
			u.LargestDB = db
		}
	}
	return u
}

// Reserve refuses a command that would exceed the limit. Otherwise it reserves the memory until the caller
// calls done, once the command is decided.
func (g *Guard) Reserve(ctx context.Context, c meta.Command) (done func(), err error) {
	estimate := growthOf(c)
	if estimate == nil {
		return func() {}, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var more growth
	if weighsTable(c) {
		more = estimate(meta.CopyOf(viewer(g.View)))
	} else {
		g.View(func(st *meta.State) { more = estimate(st) })
	}
	if err := g.check(more, share.User(ctx)); err != nil {
		return nil, err
	}
	if g.proposed == nil {
		g.proposed = map[*growth]bool{}
	}
	g.proposed[&more] = true
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.proposed, &more)
	}, nil
}

// weighsTable reports whether the estimate of a command visits all tablets of a table, for which no commit should wait.
func weighsTable(c meta.Command) bool {
	switch c := c.(type) {
	case *meta.Statement:
		return weighsTable(c.Command)
	case *meta.AlterTable, *meta.AlterTableProps, *meta.CommitRestore:
		return true
	}
	return false
}

type viewer func(func(*meta.State))

func (v viewer) View(f func(*meta.State)) { v(f) }

func (g *Guard) check(more growth, user string) error {
	limit, p := g.measure()
	byDB := maps.Clone(g.byDB)
	for other := range g.proposed {
		byDB[other.db] = byDB[other.db].plus(other.weight)
	}
	all := sum(byDB)
	used, need := p.now(all, all.replicas), p.now(more.weight, more.replicas)
	if limit == 0 || used+need < limit-limit/userReserve { // most clusters need no count of the partitions with rows
		g.whenFull = nil
		return nil
	}
	// No load into a partition is refused, so only an administrator gets more replicas than could be filled.
	if g.isAdmin(user) {
		used, need = p.now(all, g.withRows()), p.now(more.weight, 0)
	}
	if need <= 0 || used+need <= limit {
		return nil
	}
	if t := more.table; t != nil {
		if time.Since(g.dayStart) >= 24*time.Hour {
			g.daily, g.dayStart = map[int64]int64{}, time.Now()
		}
		if empty := p.now(more.weight, 0); g.daily[t.ID]+empty <= p.now(dailyPartitions(t), 0) {
			g.daily[t.ID] += empty
			return nil
		}
	}
	if need <= limit/userReserve && g.whenFull == nil {
		g.whenFull, g.granted = g.byDB, map[string]map[int64]int64{}
	}
	if granted := g.whenFull != nil && g.grant(more, user, byDB, limit, p); granted {
		return nil
	}
	return doriserr.New(doriserr.OverQuota, "this needs about %.1f MB of memory on each node, and tablets and other metadata already take %.1f of %.1f MB (metadata_memory_limit): "+
		"use fewer buckets or partitions, drop tables with FORCE, or give the nodes more memory", float64(need)/(1<<20), float64(used)/(1<<20), float64(limit)/(1<<20))
}

func (g *Guard) isAdmin(user string) (is bool) {
	g.View(func(st *meta.State) { is = priv.Of(st, user).Allow(priv.Admin, meta.Scope{}) })
	return is
}

// grant takes a growth out of the reserve, if that has room. It prices every replica as one with rows, so that no load can use up the reserve.
func (g *Guard) grant(more growth, user string, byDB map[int64]weight, limit int64, p prices) bool {
	bytes := func(w weight) int64 { return p.now(w, w.replicas) }
	grown := func(db int64) int64 { return max(0, bytes(byDB[db].minus(g.whenFull[db]))) }
	need, own, whole := bytes(more.weight), int64(0), limit/wholeReserve
	if user == "" {
		own, whole = grown(more.db), whole/2
	}
	for db, granted := range g.granted[user] {
		if db != 0 { // what was dropped since is free again
			granted = min(granted, grown(db))
		}
		own += granted
	}
	if own+need > limit/userReserve || bytes(sum(byDB).minus(sum(g.whenFull)))+need > whole {
		return false
	}
	if user != "" {
		if g.granted[user] == nil {
			g.granted[user] = map[int64]int64{}
		}
		g.granted[user][more.db] += need
	}
	return true
}

// withRows counts the replicas of the partitions that have had rows. Loads change that number, but not the catalog.
func (g *Guard) withRows() (replicas int64) {
	for object := range g.weights {
		t, ok := object.(*meta.Table)
		if !ok {
			continue
		}
		g.View(func(st *meta.State) {
			for _, p := range t.AllPartitions() {
				if v, _ := st.PartitionVersion(p.ID); v.Committed > txn.FirstVersion {
					replicas += int64(len(p.Tablets)) * int64(t.Props.ReplicationNum)
				}
			}
		})
	}
	return replicas
}

// prices turn weights into bytes of a node's memory. share is the part of a replica's cost that counts on that node.
type prices struct{ share float64 }

// now is the memory of a weight of whose replicas some have rows.
func (p prices) now(w weight, withRows int64) int64 {
	return w.size*copies + int64(float64(withRows*replicaBytes)*p.share)
}

// filled is the memory of a weight once all its replicas have files.
func (p prices) filled(w weight) int64 {
	return w.size*copies + int64(float64(w.replicas*filledReplicaBytes)*p.share)
}

// measure brings byDB up to date, and returns the limit.
func (g *Guard) measure() (limit int64, _ prices) {
	var objects map[any]int64
	g.View(func(st *meta.State) {
		if g.weights == nil || g.index != st.CatalogIndex() {
			g.index, g.backends, objects = st.CatalogIndex(), int64(len(st.Backends())), objectsOf(st)
		}
	})
	if objects != nil {
		weights, byDB := make(map[any]weight, len(objects)), map[int64]weight{}
		for o, db := range objects {
			w, known := g.weights[o]
			if !known {
				w = weigh(o)
			}
			weights[o], byDB[db] = w, byDB[db].plus(w)
		}
		g.weights, g.byDB = weights, byDB
	}
	memory, backend := g.Memory()
	p := prices{share: 1 / float64(max(g.backends, 1))}
	if backend > memory { // the frontend's memory sets the limit, and replicas take a smaller share of a backend's
		p.share *= float64(memory) / float64(backend)
	} else if backend > 0 {
		memory = backend
	}
	return g.Limit(memory), p
}

// objectsOf returns the objects that users can make, each with the id of its database.
func objectsOf(st *meta.State) map[any]int64 {
	objects := map[any]int64{}
	for _, db := range st.Databases() {
		objects[db] = db.ID
	}
	for _, db := range st.RecycledDatabases() {
		objects[db] = db.ID
	}
	for _, t := range st.Relations(0) {
		if t.Base == nil { // a materialized view is a part of its table
			objects[t] = t.DBID
		}
	}
	for _, r := range st.RecycledTables() {
		if !r.Erased {
			objects[r.Table] = r.Table.DBID
		}
	}
	for _, j := range st.RoutineLoads() {
		objects[j] = 0
		if t := st.Table(j.TableID); t != nil {
			objects[j] = t.DBID
		}
	}
	return objects
}

func sum(byDB map[int64]weight) (all weight) {
	for _, w := range byDB {
		all = all.plus(w)
	}
	return all
}
