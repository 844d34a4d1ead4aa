package series

import (
	"context"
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
		var statements func() []*txn.Txn
		var last bool
		node.View(func(st *meta.State) {
			statements = statementsOnSeries(st)
			last = st.FeatureLevel() >= meta.SeriesEpochLevel
		})
		earlier, raised := handled, map[int64]bool{}
		handled = map[int64]bool{}
		for _, t := range statements() {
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

// statementsOnSeries returns a search for the committed transactions of SQL statements on tables of series. The search needs no lock.
func statementsOnSeries(st *meta.State) func() []*txn.Txn {
	var records txn.Records
	tables := map[int64]bool{}
	for _, t := range st.Tables(0) {
		if t.HoldsSeries() {
			tables[t.ID] = true
		}
	}
	if len(tables) > 0 {
		records = st.TxnRecords()
	}
	return func() (found []*txn.Txn) {
		for t := range records.Where(func(h txn.Head) bool { return !h.Group && tables[h.TableID] }) {
			if (t.State == txn.Committed || t.State == txn.Visible) && t.Source == txn.InsertStreaming {
				found = append(found, t)
			}
		}
		return found
	}
}
