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

func (s *Server) retainByTTL(ctx context.Context, t *meta.Table, now time.Time) error {
	return s.expire(ctx, t, t, t.Props.Dynamic.TTL, now)
}

// expire drops the partitions of t that are too old by the bounds that they have in dated.
func (s *Server) expire(ctx context.Context, t, dated *meta.Table, text string, now time.Time) error {
	ttl := prop.TTLDuration(text)
	if ttl == 0 {
		return nil
	}
	parts, err := s.Past(dated, now.Add(-ttl))
	if err != nil {
		return err
	}
	return s.remove(ctx, t, now, removal{parts: parts, rule: prop.TTL, limit: int64(ttl.Hours()), figures: []any{"unit", "hours", "ended_by", now.Add(-ttl).Format(time.RFC3339)}})
}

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

// warnOfUnsetTTL is for a database that a sender has created first.
func (s *request) warnOfUnsetTTL(st *ddl.CreateDatabase) {
	if db, _ := s.Catalog.Database(st.Name); db != nil && st.TTL != "" && db.TTL != st.TTL {
		s.user.Warn("database " + st.Name + " exists, and its ttl is unchanged: use ALTER DATABASE ... SET PROPERTIES")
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
	var tables []*meta.Table
	s.Catalog.View(func(state *meta.State) { tables = state.Tables(db.ID) })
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
