package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
)

// warnOfBudget tells the user if a rule of retention keeps more partitions than the table may have.
func (s *request) warnOfBudget(t *meta.Table, subject string) {
	if b := partition.BudgetOf(t, s.Limits().MaxAutoPartitions); b.Shortfall() != "" {
		s.user.Warn(fmt.Sprintf("in %s, %s: %s", subject, b.Shortfall(), b.Cure))
	}
}

// warnOfDatabaseTTL is warnOfBudget for the tables of direct writes, which have a partition for each day.
func (s *request) warnOfDatabaseTTL(ttl string) {
	t := &meta.Table{Partitioning: meta.Partitioning{Kind: meta.ByRange, Auto: true, Unit: meta.Day}}
	t.Props.Dynamic.TTL = ttl
	s.warnOfBudget(t, "the tables that direct writes create")
}

// warnOfUnsetProperties is for a database that a sender has created first.
func (s *request) warnOfUnsetProperties(st *ddl.CreateDatabase) {
	db, _ := s.Catalog.Database(st.Name)
	if db != nil && (st.TTL != "" && db.TTL != st.TTL || st.StoragePolicy != "" && db.StoragePolicy != st.StoragePolicy) {
		s.user.Warn("database " + st.Name + " exists, and its properties are unchanged: use ALTER DATABASE ... SET PROPERTIES")
	}
}

func (s *request) alterDatabase(ctx context.Context, st *ddl.AlterDatabase) error {
	db, err := s.Catalog.Database(st.Name)
	if err != nil {
		return err
	}
	if db == nil {
		return access.ErrSchemaTable
	}
	tables := s.Catalog.Tables(db.ID)
	warnOfExisting := func(property string, differs func(*meta.Table) bool) {
		if i := slices.IndexFunc(tables, func(t *meta.Table) bool { return !t.IsRejected() && differs(t) && prop.CheckDated(t) == nil }); i >= 0 {
			s.user.Warn(fmt.Sprintf("the %s is for tables that direct writes create from now on: use ALTER TABLE for existing ones, such as %s", property, tables[i].Name))
		}
	}
	if st.StoragePolicy != nil {
		warnOfExisting(prop.StoragePolicy, func(t *meta.Table) bool { return !t.IsHistory && t.Props.StoragePolicy != *st.StoragePolicy })
		return s.change(ctx, &meta.SetDatabasePolicy{Name: st.Name, Policy: *st.StoragePolicy})
	}
	warnOfExisting(prop.TTL, func(t *meta.Table) bool { return t.Props.Dynamic.TTL != st.TTL })
	s.warnOfDatabaseTTL(st.TTL)
	return s.change(ctx, &meta.AlterDatabase{Name: st.Name, TTL: st.TTL})
}

// warnOfUndated tells the user if retention is on, but cannot tell the age of some partitions.
func (s *request) warnOfUndated(t *meta.Table, d *meta.Dynamic, parts []*meta.Partition) {
	if i := slices.IndexFunc(parts, func(p *meta.Partition) bool { return p.Upper.Key == meta.MaxKey }); i >= 0 && d.TTL != "" {
		s.user.Warn("ttl will never drop partition " + parts[i].Name + ", which has no upper bound")
	}
	if d.RetentionBytes == 0 && d.TTL == "" && (!d.Enable || d.Start >= 0) {
		return
	}
	if i := slices.IndexFunc(parts, func(p *meta.Partition) bool { return partition.Undated(t, p) }); i >= 0 {
		s.user.Warn("retention will never drop partition " + parts[i].Name + ", nor any other whose upper bound is not a date of the form yyyyMMdd: use DROP PARTITION for them")
	}
}

// A DATE or DATETIME does not say in which zone it was written. If retention reads it in a zone that is
// ahead of the writer's, rows seem older than they are.

// lag is by how much one zone's clocks are behind another's at a time.
func lag(zone, other *time.Location, at time.Time) time.Duration {
	_, own := at.In(zone).Zone()
	_, others := at.In(other).Zone()
	return time.Duration(others-own) * time.Second
}

// retentionZone is the session's zone if that is behind the global one. A zone that is ahead would drop the rows of other sessions early.
func (s *request) retentionZone() string {
	zone := s.user.Vars.Location()
	global, err := s.Catalog.Zone()
	if err != nil || lag(zone, global, time.Now()) <= 0 {
		return ""
	}
	return zone.String()
}

// maxLag is the most by which two zones differ.
const maxLag = 26 * time.Hour

// WarnOfEarlyExpiry tells a user if a table's ttl would cost the rows of the session at least half of their time.
func (s *Server) WarnOfEarlyExpiry(user *access.User, t *meta.Table) {
	if t.Props.Dynamic.TTL == "" { // each INSERT comes here
		return
	}
	ttl := prop.TTLDuration(t.Props.Dynamic.TTL)
	if ttl == 0 || ttl > 2*maxLag || !t.ByLocalTimes() {
		return
	}
	zone, err := s.Catalog.Zone()
	if err == nil {
		zone, err = partition.RetentionZone(t, zone)
	}
	if err != nil { // retention drops nothing then
		return
	}
	property := "partition.time_zone"
	if t.Props.Dynamic.Zone != "" {
		property = "dynamic_" + property
	}
	if early := lag(user.Vars.Location(), zone, time.Now()); 2*early >= ttl {
		user.WarnOnce(fmt.Sprintf(`the ttl of table %s reads its times in time zone %s, so the local times of this session expire %g hours early: use ALTER TABLE ... SET ("%s" = "%s")`,
			t.Name, zone, early.Hours(), property, user.Vars.Location()))
	}
}
