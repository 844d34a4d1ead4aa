package admin

import (
	"cmp"
	"context"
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
	size, replicas := s.Cluster.Reports.Charged(db.ID)
	if st.Limit > 0 && st.Replicas && replicas >= st.Limit {
		s.user.Warn("database " + st.Name + " is at its quota already, and gets no new tables or partitions")
	}
	if c.Full = st.Limit > 0 && !st.Replicas && size.LiveAll >= st.Limit; c.Full {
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
	for _, t := range s.Catalog.Tables(db.ID) {
		if partition.HeldBack(db, t) == nil {
			continue
		}
		if err := s.Partitions.AddDue(ctx, t.ID, time.Now()); err != nil {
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
