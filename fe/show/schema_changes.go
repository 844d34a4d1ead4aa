package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// lightChangeMs is the timeout shown for a change without a job: that of any change of the catalog.
const lightChangeMs = 30_000

// showAlterColumn lists each table's latest changes, and its job.
func showAlterColumn(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, tables, err := s.tablesOf(st.DB)
	r := &Result{Columns: []string{"JobId", "TableName", "CreateTime", "FinishTime", "IndexName", "IndexId", "OriginIndexId",
		"SchemaVersion", "TransactionId", "State", "Msg", "Progress", "Timeout"}}
	// With milliseconds, since clients find their job by the newest time.
	at := s.localMillis
	for _, t := range tables {
		for _, c := range t.SchemaChanges {
			state := "FINISHED"
			if c.Failure != "" {
				state = "CANCELLED"
			}
			r.Rows = append(r.Rows, []string{itoa(c.ID), t.Name, at(cmp.Or(c.StartMs, c.WallMs)), at(c.WallMs), t.Name, itoa(t.ID), itoa(t.ID),
				itoa(c.SchemaVersion) + ":0", "-1", state, c.Failure, result.Null, itoa(cmp.Or(c.TimeoutMs, lightChangeMs) / 1000)})
		}
		if j := t.Rewrite; j != nil {
			state, msg := s.rewriteState(t)
			done, all := t.RewriteProgress()
			r.Rows = append(r.Rows, []string{itoa(j.ID), t.Name, at(j.StartMs), result.Null, t.Name, itoa(t.ID), itoa(t.ID),
				itoa(j.To.SchemaVersion) + ":0", itoa(j.Since), state, msg, fmt.Sprintf("%d/%d", done, all), itoa(j.TimeoutMs / 1000)})
		}
	}
	return r, err
}

func (s *Server) rewriteState(t *meta.Table) (state, msg string) {
	var notes []string
	if state = "RUNNING"; len(t.Rewrite.Shadows) == 0 {
		state = "PENDING"
	}
	s.Catalog.View(func(st *meta.State) {
		if awaited := st.RewriteAwaits(t); len(awaited) > 0 {
			x := awaited[0]
			state, notes = "WAITING_TXN", []string{fmt.Sprintf("waits for transaction %d (%s, label %s) of backend %d", x.ID, x.Status(), x.Label, x.Owner.BackendID)}
		}
		for _, sh := range t.Rewrite.Shadows {
			i := slices.IndexFunc(sh.Left, func(tablet int64) bool { return st.Copiers(sh.Source, tablet, sh.Cut) == nil })
			if i < 0 || st.Partition(sh.Source) == nil {
				continue
			}
			note := fmt.Sprintf("tablet %d has no healthy replica", sh.Left[i])
			if _, _, tablet := st.FindTablet(sh.Left[i]); tablet != nil && isDamaged(st, sh.Source, tablet) {
				note += ": it is damaged, and the job waits for its repair (dorisgo cluster status)"
			}
			notes = append(notes, note)
			break
		}
	})
	if t.Rewrite.Blocks() {
		notes = append(notes, "partial updates and DELETE by predicate are blocked")
	}
	return state, strings.Join(notes, "; ")
}
