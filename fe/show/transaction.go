package show

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
)

var errTransactionWhere = doriserr.New(doriserr.Analysis, `Where clause should looks like one of: WHERE id = n, WHERE label = "l", WHERE status = "prepare"`)

// showTransaction shows the transactions of a database that a WHERE of id, label
// and status finds. Labels know upper and lower case.
func showTransaction(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	db, err := s.Catalog.Database(cmp.Or(st.DB, s.user.Vars.DB))
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: []string{"TransactionId", "Label", "Coordinator", "TransactionStatus", "LoadJobSourceType", "PrepareTime", "PreCommitTime",
		"CommitTime", "PublishTime", "FinishTime", "Reason", "ErrorReplicasCount", "ListenerId", "TimeoutMs", "ErrMsg"}}
	unknown := func(c string) bool { return !slices.Contains([]string{"id", "label", "status"}, strings.ToLower(c)) }
	if st.Where == nil || slices.ContainsFunc(st.Where.Columns(nil), unknown) {
		return nil, errTransactionWhere
	}
	label, byLabel := st.Where.Equal("label")
	id, byID := st.Where.Equal("id")
	if db != nil { // a virtual one has no transactions
		r.Rows = s.transactionRows(db.ID, st, id, label)
	}
	switch {
	case len(r.Rows) == 0 && byLabel:
		return nil, doriserr.New(doriserr.TxnNotFound, "transaction with label %s does not exist", label)
	case len(r.Rows) == 0 && byID:
		return nil, doriserr.New(doriserr.TxnNotFound, "transaction with id %s does not exist", id)
	}
	st.Where = nil // its columns are not those of the result
	return r, nil
}

// maxTransactionRows bounds the memory of SHOW TRANSACTION. A frontend may know millions.
const maxTransactionRows = 200_000

func (s *request) transactionRows(dbID int64, st *ddl.Show, id, label string) (rows [][]string) {
	_, byLabel := st.Where.Equal("label")
	byStatus := !slices.ContainsFunc(st.Where.Columns(nil), func(c string) bool { return !strings.EqualFold(c, "status") })
	onlyOpen := byStatus && !st.Where.Match(transactionColumn(&txn.Txn{State: txn.Visible}))
	mine, allowed := s.user.Rights(), map[int64]bool{}
	omitted := 0
	for record := range s.candidates(dbID, id, label, onlyOpen) {
		if byStatus && !st.Where.Match(transactionColumn(record)) {
			continue // a record may have a thousand members, and they have one status
		}
		if _, known := allowed[record.TableID]; !known {
			s.Catalog.View(func(state *meta.State) { allowed[record.TableID] = mine.Allow(priv.Load, state.TxnScope(record)) })
		}
		if !allowed[record.TableID] {
			continue
		}
		loss := ""
		if record.Group != nil && record.Group.Lost {
			s.Catalog.View(func(state *meta.State) { loss = lossText(state, record) })
		}
		for t := range record.Loads() {
			if (!byLabel || t.Label == label) && st.Where.Match(transactionColumn(t)) {
				rows = append(rows, transactionRow(t, loss))
			}
		}
		if extra := len(rows) - maxTransactionRows; extra > 0 {
			clear(rows[:extra])
			rows, omitted = rows[extra:], omitted+extra
		}
	}
	if omitted > 0 {
		s.user.Warn(fmt.Sprintf("only the newest %d transactions are shown, and %d older ones are not: ask for an id or a label", len(rows), omitted))
	}
	return rows
}

// candidates are the transactions of a database, or only the one with an id if that is a number. Clients poll
// for one until it is visible, so that takes no walk through all. A label narrows them too.
func (s *request) candidates(dbID int64, id, label string, onlyOpen bool) iter.Seq[*txn.Txn] {
	n, err := strconv.ParseInt(id, 10, 64)
	var found []*txn.Txn
	var all txn.Records
	s.Catalog.View(func(state *meta.State) {
		switch t := state.TxnByLabel(dbID, label); {
		case err == nil:
			if t := state.Txn(n); t != nil && t.ID == n && t.DBID == dbID && !t.Unnamed() {
				found = append(found, t)
			}
		case t != nil && t.DraftID != 0:
			found = append(found, t) // a draft takes only labels that are new
		case label != "":
			found = state.TxnsByLabel(dbID, label)
		default:
			all = state.TxnRecords()
		}
	})
	if err == nil || label != "" {
		return slices.Values(found)
	}
	if onlyOpen {
		all = all.Open()
	}
	return all.Of(dbID)
}

// transactionColumn gives a transaction's values to a WHERE.
func transactionColumn(t *txn.Txn) func(string) (string, bool) {
	return func(column string) (string, bool) {
		switch strings.ToLower(column) {
		case "id":
			return itoa(t.ID), true
		case "label":
			return t.Label, true
		case "status":
			return t.Status(), true
		}
		return "", false
	}
}

// lossText says what a group has lost.
func lossText(state *meta.State, t *txn.Txn) string {
	table, backends := itoa(t.TableID), backendName(state, t.Origin())
	if x := state.GroupTable(t.TableID); x != nil {
		table = x.Name
	}
	if t.Witness() != 0 {
		backends += " and its witness " + backendName(state, t.Witness())
	}
	return fmt.Sprintf("%s: acknowledged rows of table %s are lost, backend %s: %s",
		wallText(t.Group.LostMs), table, backends, cmp.Or(t.Group.LostRows, "the WAL is gone or empty"))
}

func transactionRow(t *txn.Txn, loss string) []string {
	published := t.FinishMs
	if t.State != txn.Visible {
		published = 0
	}
	return []string{itoa(t.ID), t.Label, t.CoordinatorText, t.Status(), t.Source.String(), wallText(t.PrepareMs), wallText(t.PrecommitMs),
		wallText(t.CommitMs), wallText(published), wallText(t.FinishMs), t.Reason, "0", "-1", itoa(t.TimeoutMs), loss}
}
