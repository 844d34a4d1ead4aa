// Package capacity refuses the metadata that the nodes' memory cannot hold. The leader asks Guard.Reserve
// before it proposes a command, so the rules of the log know nothing of the limit, and a cluster that is
// above the limit still starts. weight.go estimates what objects and commands take.
package capacity

import (
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Beyond the limit, each database may still grow by 1/databaseReserve of the limit, and all
// together by 1/wholeReserve. So the user who has filled the cluster does not stop the others.
const databaseReserve, wholeReserve = 32, 4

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
	// daily is what tables have added beyond the limit since dayStart.
	daily    map[int64]int64
	dayStart time.Time
}

// Usage is the estimated memory of the metadata on a node, in bytes.
type Usage struct {
	// Limit is 0 if there is none.
	Used, Limit int64
	// LargestDB is the id of the database that takes the most, which may be in the recycle bin.
	LargestDB int64
}

// Usage includes the recycle bin.
func (g *Guard) Usage() Usage {
	g.mu.Lock()
	defer g.mu.Unlock()
	limit, bytes := g.measure()
	u := Usage{Used: bytes(sum(g.byDB)), Limit: limit}
	for db, w := range g.byDB {
		if bytes(w) > bytes(g.byDB[u.LargestDB]) {
			u.LargestDB = db
		}
	}
	return u
}

// Reserve refuses a command that would exceed the limit. Otherwise it reserves the memory until the caller
// calls done, once the command is decided.
func (g *Guard) Reserve(c meta.Command) (done func(), err error) {
	estimate := growthOf(c)
	if estimate == nil {
		return func() {}, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var more growth
	g.View(func(st *meta.State) { more = estimate(st) })
	if err := g.check(more); err != nil {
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

func (g *Guard) check(more growth) error {
	limit, bytes := g.measure()
	all, ofDB := sum(g.byDB), g.byDB[more.db]
	for p := range g.proposed {
		all = all.plus(p.weight)
		if p.db == more.db {
			ofDB = ofDB.plus(p.weight)
		}
	}
	used, need := bytes(all), bytes(more.weight)
	if limit == 0 || used < limit-limit/databaseReserve {
		g.whenFull = nil
	}
	if limit == 0 || need <= 0 || used+need <= limit {
		return nil
	}
	if t := more.table; t != nil {
		if time.Since(g.dayStart) >= 24*time.Hour {
			g.daily, g.dayStart = map[int64]int64{}, time.Now()
		}
		if g.daily[t.ID]+need <= bytes(dailyPartitions(t)) {
			g.daily[t.ID] += need
			return nil
		}
	}
	if need <= limit/databaseReserve {
		if g.whenFull == nil {
			g.whenFull = g.byDB
		}
		if bytes(ofDB.minus(g.whenFull[more.db]))+need <= limit/databaseReserve && used+need <= max(limit, bytes(sum(g.whenFull)))+limit/wholeReserve {
			return nil
		}
	}
	return doriserr.New(doriserr.OverQuota, "this needs about %.1f MB of memory on each node, and tablets and other metadata already take %.1f of %.1f MB (metadata_memory_limit): "+
		"use fewer buckets or partitions, drop tables with FORCE, or give the nodes more memory", float64(need)/(1<<20), float64(used)/(1<<20), float64(limit)/(1<<20))
}

// measure brings byDB up to date. It returns the limit, and a function that gives the memory of a weight.
func (g *Guard) measure() (limit int64, bytes func(weight) int64) {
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
	perReplica := replicaBytes / max(g.backends, 1)
	if backend > memory { // the frontend's memory sets the limit, and replicas take a smaller share of a backend's
		perReplica = perReplica * memory / backend
	} else if backend > 0 {
		memory = backend
	}
	return g.Limit(memory), func(w weight) int64 { return w.size*copies + w.replicas*perReplica }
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
