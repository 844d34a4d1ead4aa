package show

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// SlowQueries are the slow statements of each frontend that r asks for and a user may see, the last to end first.
func (s *Server) SlowQueries(ctx context.Context, user *access.User, r *fepb.SlowQueriesRequest) []*fepb.SlowQuery {
	if user.Check("SHOW PROCESSLIST OF OTHERS", meta.Scope{}) != nil {
		r.User = user.Vars.User
	}
	all := s.Cluster.Slow.Latest(r)
	ask := func(others cluster.Frontends, ctx context.Context, f *meta.Frontend) ([]*fepb.SlowQuery, error) {
		return others.SlowQueries(ctx, f, r)
	}
	askOthers(ctx, &request{Server: s, user: user}, "slow queries", ask, func(_ string, list []*fepb.SlowQuery) { all = append(all, list...) })
	slices.SortStableFunc(all, func(a, b *fepb.SlowQuery) int { return cmp.Compare(b.StartMs+b.Ms, a.StartMs+a.Ms) })
	return all
}

func (r *schemaReader) slowQueries() error {
	for _, q := range r.s.SlowQueries(r.ctx, r.s.user, &fepb.SlowQueriesRequest{Limit: cluster.MaxSlowQueries}) {
		r.add(r.s.localTime(q.StartMs), itoa(q.Ms), q.User, q.Host, q.Db, itoa(q.Rows), cellOf(q.Error, ""), q.Statement, q.Id, q.Frontend,
			itoa(q.ScanRows), itoa(q.ScanBytes), itoa(q.CpuMs), itoa(q.PeakBytes), itoa(q.QueueMs))
	}
	return nil
}
