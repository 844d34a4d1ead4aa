package admin

import (
	"context"

	"dorisgo/fe/access"
	"dorisgo/load/prometheus"
	"dorisgo/meta"
)

// ForgetSeries follows a statement that has erased rows of a table. Backends store the labels of a Prometheus series
// once in each epoch, so a table of those gets a new epoch, and the statement waits until the backends know.
func (s *Server) ForgetSeries(ctx context.Context, user *access.User, t *meta.Table) error {
	if t.Claim.Sent != prometheus.SeriesTable { // not ClaimedBy, since a renamed table may get its name back
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ChangeTimeout)
	defer cancel()
	return (&request{s, user}).changeForLoads(ctx, &meta.RaiseTableEpoch{TableID: t.ID})
}
