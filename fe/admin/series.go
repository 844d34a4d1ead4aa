package admin

import (
	"context"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/load/prometheus"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// ForgetSeries follows a statement that has erased rows of a table. Backends store the labels of a Prometheus series
// once in each epoch, so a table of those gets a new epoch, and the statement waits until the backends know.
func (s *Server) ForgetSeries(ctx context.Context, user *access.User, t *meta.Table) error {
	if !holdsSeries(t) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ChangeTimeout)
	defer cancel()
	return (&request{s, user}).changeForLoads(ctx, &meta.RaiseTableEpoch{TableID: t.ID})
}

// holdsSeries does not use ClaimedBy, since a renamed table may get its name back.
func holdsSeries(t *meta.Table) bool { return t.Claim.Sent == prometheus.SeriesTable }

// CheckSeriesDelete refuses a DELETE from Prometheus' table series whose condition matches the end of a day in UTC but not
// the whole day. A row carries the end of its day, so the other samples of that day would lose their labels too.
func (s *Server) CheckSeriesDelete(t *meta.Table, predicate block.Predicate) error {
	asSeries := *t
	asSeries.Name = prometheus.SeriesTable // a renamed table may get its name back
	// PromQL also reads a table that no remote write has claimed, such as a restored dump, if it has samples beside it.
	isSeries := holdsSeries(t) || t.Name == prometheus.SeriesTable && s.hasSamples(t.DBID)
	if isSeries && prometheus.CheckTable(&asSeries) == nil && slices.ContainsFunc(predicate, splitsDay) {
		return doriserr.New(doriserr.Analysis, "this DELETE could hide earlier samples from PromQL, because a row of %s holds the labels for a whole day in UTC: "+
			"delete the period only from samples, or delete whole days from both tables, with >= and < at midnight in UTC", t.Name)
	}
	return nil
}

// hasSamples reports whether a database has a table of samples that PromQL can read.
func (s *Server) hasSamples(dbID int64) bool {
	var samples *meta.Table
	s.Catalog.View(func(st *meta.State) { samples = st.TableByName(dbID, prometheus.SamplesTable) })
	return samples != nil && prometheus.CheckTable(samples) == nil
}

// splitsDay reports whether a test of the column day may match the end of a day in UTC without matching the whole day.
func splitsDay(term block.Term) (splits bool) {
	if !strings.EqualFold(term.Column.Name, prometheus.SeriesLayout.Time) {
		return false
	}
	for row := 0; row < term.Values.Rows() && !splits; row++ {
		bound := time.UnixMicro(term.Values.Col(0).Int64(row))
		end := time.UnixMilli(prometheus.DayEnd(bound.UnixMilli()))
		switch term.Op {
		case block.GreaterEqual:
			splits = !bound.Equal(bound.Truncate(24 * time.Hour))
		case block.Greater:
			splits = bound.Before(end)
		case block.NotIn:
			splits = !bound.Equal(end)
		case block.In:
			splits = bound.Equal(end)
		}
	}
	return splits
}

// seriesRound is short, because a busy database soon forgets its finished transactions.
const seriesRound = 2 * time.Second

// WatchSeries is a duty of the leader. It raises the epoch of a table of series after each statement that has written to
// the table, because the frontend of a DELETE may die before ForgetSeries. A needless epoch costs one row for each series.
func WatchSeries(ctx context.Context, node upkeep.Node) {
	handled := map[int64]bool{} // by transaction id
	for range retry.Every(ctx, seriesRound) {
		var statements []*txn.Txn
		node.View(func(st *meta.State) { statements = statementsOnSeries(st) })
		earlier, raised := handled, map[int64]bool{}
		handled = map[int64]bool{}
		for _, t := range statements {
			if !earlier[t.ID] && !raised[t.TableID] {
				_, err := node.Propose(ctx, &meta.RaiseTableEpoch{TableID: t.TableID})
				if err != nil {
					continue // the next round tries again
				}
				raised[t.TableID] = true
			}
			handled[t.ID] = true
		}
	}
}

// statementsOnSeries returns the visible transactions of SQL statements on tables of series.
func statementsOnSeries(st *meta.State) (found []*txn.Txn) {
	for _, db := range st.Databases() {
		if !slices.ContainsFunc(st.Tables(db.ID), holdsSeries) {
			continue
		}
		for _, t := range st.Txns(db.ID) {
			table := st.Table(t.TableID)
			if t.State == txn.Visible && t.Source == txn.InsertStreaming && t.Group == nil && table != nil && holdsSeries(table) {
				found = append(found, t)
			}
		}
	}
	return found
}
