package admin

import (
	"cmp"
	"context"
	"slices"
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
	used := s.Cluster.Charged(db.ID)
	if st.Limit > 0 && st.Replicas && int64(used.Replicas) >= st.Limit {
		s.user.Warn("database " + st.Name + " is at its quota already, and gets no new tables or partitions")
	}
	if c.Full = st.Limit > 0 && !st.Replicas && used.Bytes >= st.Limit; c.Full {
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
		if t.Hidden() || partition.Awaited(t, time.Now()) == nil {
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
		used := s.Cluster.Charged(db.ID)
		full := used.Bytes >= db.DataQuota
		if full == db.Full || !full && used.Unknown && !waited {
			continue
		}
		if err := s.change(ctx, &meta.MarkFull{DatabaseID: db.ID, DataQuota: db.DataQuota, Full: full}); err != nil {
			s.Logger.Warn("cannot record whether a database is at its quota", "db", db.Name, "err", err)
			continue
		}
		s.Logger.Info("a database has crossed its quota of data", "db", db.Name, "takes_rows", !full, "bytes", used.Bytes, "quota", db.DataQuota)
	}
}
