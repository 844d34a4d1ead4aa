package admin

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
)

// setQuota runs on the leader, which knows at once whether the database is above its new quota.
func (s *request) setQuota(ctx context.Context, st *ddl.SetQuota) error {
	db, err := s.Catalog.Database(st.Name)
	if err != nil {
		return err
	}
	if db == nil {
		return access.ErrSchemaTable
	}
	c := &meta.SetQuota{Name: st.Name, Replicas: st.Replicas, Limit: st.Limit}
	size, replicas := s.Cluster.Charged(db.ID)
	if st.Limit > 0 && st.Replicas && replicas >= st.Limit {
		s.user.Warn("database " + st.Name + " is at its quota already, and gets no new tables or partitions")
	}
	if c.Full = st.Limit > 0 && !st.Replicas && size.AllReplicas >= st.Limit; c.Full {
		s.user.Warn("database " + st.Name + " is at its quota already, and takes no new rows")
	}
	if st.Replicas && db.ReplicaQuota > 0 {
		if err := s.addAwaited(ctx, db, st.Limit); err != nil {
			return err
		}
	}
	return s.changeForLoads(ctx, c)
}

// addAwaited adds the dynamic partitions that a new quota of replicas allows. Meanwhile the database keeps a quota
// even if limit is 0, since backends would otherwise filter the rows that wait for those partitions.
func (s *request) addAwaited(ctx context.Context, db *meta.Database, limit int64) error {
	if err := s.change(ctx, &meta.SetQuota{Name: db.Name, Replicas: true, Limit: cmp.Or(limit, ddl.NoReplicaQuota)}); err != nil {
		return err
	}
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(db.ID) })
	for _, t := range tables {
		if partition.HeldBack(db, t) == nil {
			continue
		}
		if err := s.addDue(ctx, t.ID, time.Now()); err != nil {
			s.user.Warn("table " + t.Name + " still lacks partitions: " + err.Error())
		}
	}
	return nil
}

// checkDropOfQuota keeps the users of a database from shedding its quotas by creating it again.
func (s *request) checkDropOfQuota(name string) error {
	if db, _ := s.Catalog.Database(name); db != nil && db.HasQuota() {
		return s.user.Check("DROP DATABASE WITH QUOTA", meta.Scope{})
	}
	return nil
}

// KeepQuotas marks the databases that have reached their quota of data, or have got below it again. A new leader
// lacks sizes at first, so it lifts a mark on incomplete reports only if it has waited for them.
func (s *Server) KeepQuotas(ctx context.Context, waited bool) {
	var dbs []*meta.Database
	s.Catalog.View(func(st *meta.State) { dbs = st.Databases() })
	for _, db := range slices.DeleteFunc(dbs, func(d *meta.Database) bool { return d.DataQuota == 0 }) {
		size, _ := s.Cluster.Charged(db.ID)
		full := size.AllReplicas >= db.DataQuota
		if full == db.Full || !full && size.Unknown && !waited {
			continue
		}
		if err := s.change(ctx, &meta.MarkFull{DatabaseID: db.ID, DataQuota: db.DataQuota, Full: full}); err != nil {
			s.Logger.Warn("cannot record whether a database is at its quota", "db", db.Name, "err", err)
			continue
		}
		s.Logger.Info("a database has crossed its quota of data", "db", db.Name, "takes_rows", !full, "bytes", size.AllReplicas, "quota", db.DataQuota)
	}
}

// ShrinkFull has the backends free what they can in the databases that are at their quota of data. Reports only estimate
// the share of dead rows, and the quota keeps out the writes that would cause a merge. Calls may overlap, since a
// database's merges can take minutes.
func (s *Server) ShrinkFull(ctx context.Context) {
	full := map[int64][]*meta.Partition{}
	s.Catalog.View(func(st *meta.State) {
		for _, db := range st.Databases() {
			if db.Full {
				full[db.ID] = st.ChargedPartitions(db.ID)
			}
		}
		for id := range s.shrunk.Range {
			if st.Partition(id.(int64)) == nil {
				s.shrunk.Delete(id)
			}
		}
	})
	var wg sync.WaitGroup
	for db, parts := range full {
		wg.Go(func() { s.shrinkChanged(ctx, db, parts) })
	}
	wg.Wait()
}

// shrinkChanged shrinks those of a database's partitions that have a new version, until the database has room.
func (s *Server) shrinkChanged(ctx context.Context, dbID int64, parts []*meta.Partition) {
	if _, running := s.measuring.LoadOrStore(dbID, true); running {
		return
	}
	defer s.measuring.Delete(dbID)
	for _, p := range parts {
		var db *meta.Database
		var visible int64
		s.Catalog.View(func(st *meta.State) {
			v, _ := st.PartitionVersion(p.ID)
			db, visible = st.Database(dbID), v.Visible
		})
		if db == nil || !db.Full || ctx.Err() != nil {
			return
		}
		if version, _ := s.shrunk.Load(p.ID); version == visible {
			continue
		}
		// After a failure the reports' estimate counts, and the next call tries again.
		if _, err := s.askReplicas(ctx, []*meta.Partition{p}, true); err == nil {
			s.shrunk.Store(p.ID, visible)
		}
	}
}
