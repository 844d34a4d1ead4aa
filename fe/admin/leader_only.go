package admin

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
)

// onLeader has the leader run a statement, this frontend or another one. It waits for a leader as
// other changes do. Such statements must be idempotent: their first answer may have been lost.
func (s *request) onLeader(ctx context.Context, run func(ctx context.Context) error, sql string) error {
	if !s.Cluster.Follows() {
		if err := run(ctx); s.Cluster.Frontends == nil || !doriserr.Is(err, doriserr.NotLeader) && !doriserr.Is(err, doriserr.Unknown) {
			return err
		}
	}
	reply, err := s.Cluster.AskLeader(ctx, s.user, sql, ChangeTimeout)
	for _, row := range reply.GetRows() {
		s.user.Warnings = append(s.user.Warnings, row.Cells...)
	}
	return err
}

// RunForwarded is Run on the leader, for a statement that another frontend has sent there.
func (s *Server) RunForwarded(ctx context.Context, user *access.User, stmt ddl.Statement) error {
	if run := (&request{s, user}).leaderOnly(stmt); run != nil {
		return run(ctx)
	}
	return doriserr.New(doriserr.Unsupported, "the statement is not one for the leader")
}

// leaderOnly is how the leader runs a statement that it alone can run; nil for others.
func (s *request) leaderOnly(stmt ddl.Statement) func(ctx context.Context) error {
	switch st := stmt.(type) {
	case *ddl.AdminCheckTablets:
		return func(context.Context) error { return s.checkTablets(st) }
	case *ddl.AdminConfirmClock:
		return func(ctx context.Context) error { return s.Clock.Confirm(ctx, time.Now()) }
	case *ddl.AdminRepairTable:
		return func(context.Context) error { return s.repairTable(st) }
	case *ddl.SetQuota:
		return func(ctx context.Context) error { return s.setQuota(ctx, st) }
	case *ddl.CancelLoad:
		return func(ctx context.Context) error { return s.cancelLoad(ctx, st) }
	case *ddl.AlterSystem:
		if st.Action == ddl.TransferMaster {
			return func(ctx context.Context) error { return s.transferMaster(ctx, st) }
		}
	}
	return nil
}

// transferMaster has another frontend lead. It returns when this one does not any more.
func (s *request) transferMaster(ctx context.Context, st *ddl.AlterSystem) error {
	if len(st.Hosts) != 1 {
		return errOneNode
	}
	var to *meta.Frontend
	s.Catalog.View(func(state *meta.State) { to = state.FrontendAt(st.Hosts[0]) })
	switch {
	case to == nil:
		return doriserr.New(doriserr.Analysis, "frontend does not exist[%s]", st.Hosts[0])
	case to.Observer:
		return doriserr.New(doriserr.Analysis, "an OBSERVER cannot lead[%s]", st.Hosts[0])
	case to.ID == s.Cluster.ID && s.Catalog.IsLeader():
		return nil
	}
	if err := s.Catalog.HandOverTo(ctx, to.ID); err != nil {
		return doriserr.Wrap(doriserr.KindOf(err), err, "frontend %s cannot become the leader", st.Hosts[0])
	}
	return nil
}

// cancelLoad aborts the load that has a label and is not decided. One that was aborted
// stays so.
func (s *request) cancelLoad(ctx context.Context, st *ddl.CancelLoad) error {
	name := cmp.Or(st.DB, s.user.Vars.DB)
	c := &meta.FinishTwoPhase{Label: st.Label}
	rand.Read(c.RequestID[:])
	known, aborted, on := false, false, meta.Scope{}
	s.Catalog.View(func(state *meta.State) {
		c.DBID, known = state.TwoPhaseDatabase(name, 0, st.Label)
		if t := state.TxnByLabel(c.DBID, st.Label); t != nil {
			on, aborted = state.TxnScope(t), t.State == txn.Aborted
		}
	})
	if !known {
		return doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", name)
	}
	on.DB = cmp.Or(on.DB, name)
	if err := s.user.Check("CANCEL LOAD", on); err != nil {
		return err
	}
	if aborted {
		return nil
	}
	if !s.Catalog.IsLeader() {
		return cluster.ErrNoLeader
	}
	return s.Abort(ctx, c)
}

// checkTablets starts the comparison of tablets' replicas, on the leader.
func (s *Server) checkTablets(st *ddl.AdminCheckTablets) error {
	kind := ""
	for _, p := range st.Properties {
		if !strings.EqualFold(p.Key, "type") {
			return doriserr.New(doriserr.Analysis, "Unknown property: %s, must be type", p.Key)
		}
		kind = p.Value
	}
	if !strings.EqualFold(kind, "consistency") {
		return doriserr.New(doriserr.Analysis, "Should specify the type of ADMIN CHECK TABLET: \"type\" = \"consistency\"")
	}
	if !s.Catalog.IsLeader() {
		return cluster.ErrNoLeader
	}
	s.Cluster.Checks.Start(st.Tablets)
	return nil
}

// repairTable has the leader repair the tablets of some partitions first, or no longer.
func (s *request) repairTable(st *ddl.AdminRepairTable) error {
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	partitions, err := t.Named(st.Partitions)
	if err != nil {
		return err
	}
	if !s.Catalog.IsLeader() {
		return cluster.ErrNoLeader
	}
	s.Cluster.Repairs.RepairFirst(partitions, !st.Cancel)
	return nil
}
