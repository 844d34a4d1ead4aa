package series

import (
	"context"
	"slices"
	"time"

	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// watchRound is short, because a busy database soon forgets its finished transactions.
const watchRound = 2 * time.Second

// Watch is a duty of the leader below meta.SeriesEpochLevel, and ends with its first complete round at that level. It raises
// the epoch of a table of series after each statement that has written to the table, because the frontend of a DELETE
// may die before it does so. A needless epoch costs one row for each series.
func Watch(ctx context.Context, node upkeep.Node) {
	handled := map[int64]bool{} // by transaction id
	for range retry.Every(ctx, watchRound) {
		var statements []*txn.Txn
		var last bool
		node.View(func(st *meta.State) {
			statements = statementsOnSeries(st)
			last = st.FeatureLevel() >= meta.SeriesEpochLevel
		})
		earlier, raised := handled, map[int64]bool{}
		handled = map[int64]bool{}
		for _, t := range statements {
			if !earlier[t.ID] && !raised[t.TableID] {
				_, err := node.Propose(ctx, &meta.RaiseTableEpoch{TableID: t.TableID})
				if err != nil {
					last = false
					continue // the next round tries again
				}
				raised[t.TableID] = true
			}
			handled[t.ID] = true
		}
		if last {
			return
		}
	}
}

// statementsOnSeries returns the committed transactions of SQL statements on tables of series.
func statementsOnSeries(st *meta.State) (found []*txn.Txn) {
	for _, db := range st.Databases() {
		if !slices.ContainsFunc(st.Tables(db.ID), (*meta.Table).HoldsSeries) {
			continue
		}
		for _, t := range st.Txns(db.ID) {
			table := st.Table(t.TableID)
			if (t.State == txn.Committed || t.State == txn.Visible) && t.Source == txn.InsertStreaming && t.Group == nil && table != nil && table.HoldsSeries() {
				found = append(found, t)
			}
		}
	}
	return found
}
