package exec

import (
	"context"
	"strings"
	"testing"

	"dorisgo/client"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
)

// cells are the rows of a result, a NULL as its two characters.
func cells(r *client.Result) (out [][]string) {
	for _, row := range r.Rows {
		var line []string
		for _, c := range row {
			if c == nil {
				line = append(line, `\N`)
			} else {
				line = append(line, *c)
			}
		}
		out = append(out, line)
	}
	return out
}

// joinColumn joins the values of a result's column i with spaces.
func joinColumn(r *client.Result, i int) string {
	var values []string
	for _, row := range cells(r) {
		values = append(values, row[i])
	}
	return strings.Join(values, " ")
}

// makeTransactions makes db.t3 and one transaction in each state.
func makeTransactions(t *testing.T, w *world, run func(string) (*client.Result, error)) (table *meta.Table, be *meta.Backend) {
	t.Helper()
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	w.View(func(st *meta.State) { table, be = st.Tables(0)[0], st.Backends()[0] })
	owner := txn.Owner{BackendID: be.ID, BootEpoch: 1, OwnerEpoch: 1}
	begin := func(label string, ms int64) *txn.Txn {
		return w.do(t, &meta.BeginTxn{
			DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: label,
			Owner: owner, TimeoutMs: 5000, Source: txn.BackendStreaming, Coordinator: "BE: be1", WallMs: ms,
		}).Txn
	}
	begin("prepared", 1000)
	w.do(t, &meta.CommitTxn{TxnID: begin("precommitted", 1000).ID, Owner: owner, TwoPhase: true, WallMs: 2000})
	w.do(t, &meta.CommitTxn{TxnID: begin("visible", 1000).ID, Owner: owner, WallMs: 3000})
	w.do(t, &meta.AbortTxn{TxnID: begin("aborted", 1000).ID, Owner: owner, Reason: "bad rows", WallMs: 4000})
	w.do(t, &meta.CommitTxn{TxnID: begin("Visible", 1000).ID, Owner: owner, WallMs: 3000})
	return table, be
}

func TestShowTransaction(t *testing.T) {
	w, session := start(t)
	run := session("root")
	makeTransactions(t, w, run)
	for _, tt := range []struct{ where, want string }{
		{"id = 1", "prepared"},
		{"id = '02' AND status != 'visible'", "precommitted"},
		{"id = 1 OR id = 3", "prepared visible"},
		{"label = 'visible'", "visible"},
		{"label = 'Visible'", "Visible"},
		{"status = 'precommitted'", "precommitted"},
		{"status = 'VISIBLE'", "visible Visible"},
		{"label = 'visible' AND status = 'visible'", "visible"},
		{"label LIKE 'pre%' ORDER BY TransactionId DESC", "precommitted prepared"},
		{"status != 'visible' LIMIT 1", "prepared"},
		{"status = 'committed'", ""},
		{"id IN (1, 4)", "prepared aborted"},
	} {
		if got := joinColumn(must(t, run, "SHOW TRANSACTION FROM db WHERE "+tt.where), 1); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.where, got, tt.want)
		}
	}
	for stmt, want := range map[string]string{
		"SHOW TRANSACTION WHERE label = 'none'":                            "transaction with label none does not exist",
		"SHOW TRANSACTION WHERE label = 'visible' AND status != 'visible'": "transaction with label visible does not exist",
		"SHOW TRANSACTION WHERE id = 77":                                   "transaction with id 77 does not exist",
		"SHOW TRANSACTION":                                                 "Where clause should looks like",
		"SHOW TRANSACTION WHERE foo = 1":                                   "Where clause should looks like",
		"SHOW TRANSACTION FROM none WHERE id = 1":                          "Unknown database 'none'",
		"SHOW TRANSACTION FROM information_schema WHERE id = 1":            "transaction with id 1 does not exist",
	} {
		mustFail(t, run, stmt, want)
	}
	mustFail(t, session("nobody"), "SHOW TRANSACTION FROM db WHERE id = 1", "Access denied for user 'nobody' to database 'db'")
	// The columns of a load that was aborted, and of one that is visible.
	r := must(t, run, "SHOW TRANSACTION WHERE id = 4")
	if got := cells(r)[0]; got[2] != "BE: be1" || got[4] != "BACKEND_STREAMING" || got[5] == `\N` || got[6] != `\N` || got[7] != `\N` || got[8] != `\N` || got[9] == `\N` ||
		got[10] != "bad rows" || got[13] != "5000" {
		t.Errorf("aborted: %q", got)
	}
	r = must(t, run, "SHOW TRANSACTION WHERE id = 3")
	if got := cells(r)[0]; got[6] != `\N` || got[7] == `\N` || got[8] == `\N` || got[9] == `\N` {
		t.Errorf("visible: %q", got)
	}
	if got := strings.Join(r.Columns, " "); got != "TransactionId Label Coordinator TransactionStatus LoadJobSourceType PrepareTime PreCommitTime CommitTime PublishTime FinishTime Reason ErrorReplicasCount ListenerId TimeoutMs ErrMsg" {
		t.Errorf("columns %s", got)
	}
}

// TestShowLost: a group that lost rows says so until its label is cleaned.
func TestShowLost(t *testing.T) {
	w, run := startAsRoot(t)
	table, be := makeTransactions(t, w, run)
	for _, c := range []meta.Command{
		&meta.BeginTxn{
			DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: "group_commit_1",
			Owner: txn.Owner{BackendID: be.ID, BootEpoch: 1, OwnerEpoch: 1}, Group: &txn.GroupRecord{Async: true}, WallMs: 1000,
		},
		&meta.RegisterBackend{UUID: be.UUID, Host: be.Host, HeartbeatPort: be.HeartbeatPort, LastBootEpoch: 1, WALsReported: true, WALFirst: true, WallMs: 2000, FeatureLevel: meta.FeatureLevel},
	} {
		w.do(t, c)
	}
	got := cells(must(t, run, "SHOW TRANSACTION WHERE status = 'lost'"))
	if len(got) != 1 || got[0][1] != "group_commit_1" || got[0][3] != "LOST" || !strings.Contains(got[0][14], "table t3 are lost, backend ") || !strings.Contains(got[0][14], be.Host) {
		t.Errorf("%q", got)
	}
	must(t, run, "CLEAN LABEL FROM db", "CLEAN LABEL group_commit_1 FROM db")
	w.View(func(st *meta.State) {
		if n := st.GroupCount(be.ID); n != 0 {
			t.Errorf("%d groups are outstanding", n)
		}
	})
}

// TestCleanLabel frees labels of finished transactions, and only those.
func TestCleanLabel(t *testing.T) {
	w, session := start(t)
	run := session("root")
	makeTransactions(t, w, run)
	left := func() string {
		var labels []string
		w.View(func(st *meta.State) {
			for _, x := range st.Txns(0) {
				labels = append(labels, x.Label)
			}
		})
		return strings.Join(labels, " ")
	}
	for _, tt := range []struct{ stmt, left string }{
		{"CLEAN LABEL prepared FROM db", "prepared precommitted visible aborted Visible"},
		{"CLEAN LABEL visible FROM db", "prepared precommitted aborted Visible"},
		{"CLEAN LABEL none FROM db", "prepared precommitted aborted Visible"},
		{"CLEAN LABEL FROM db", "prepared precommitted"},
	} {
		must(t, run, tt.stmt)
		if got := left(); got != tt.left {
			t.Errorf("%s leaves %s, want %s", tt.stmt, got, tt.left)
		}
	}
	mustFail(t, session("nobody"), "CLEAN LABEL FROM db", "Access denied for user 'nobody' to database 'db'")
}

// TestCancelLoad ends loads that are not decided.
func TestCancelLoad(t *testing.T) {
	w, session := start(t)
	run := session("root")
	makeTransactions(t, w, run)
	w.server.Admin.Abort = func(ctx context.Context, c *meta.FinishTwoPhase) error {
		_, err := w.Change(ctx, c)
		return err
	}
	for _, tt := range []struct{ user, stmt, err string }{
		{"nobody", "CANCEL LOAD FROM db WHERE LABEL = 'prepared'", "Access denied for user 'nobody' to database 'db'"},
		{"loader", "CANCEL LOAD FROM db WHERE LABEL = 'prepared'", ""},
		{"root", "CANCEL LOAD WHERE LABEL = 'precommitted'", ""},
		{"root", "CANCEL LOAD WHERE LABEL = 'precommitted'", ""},
		{"root", "CANCEL LOAD WHERE LABEL = 'visible'", "is already VISIBLE, could not abort"},
		{"root", "CANCEL LOAD WHERE LABEL = 'none'", "transaction not found, label=none"},
		{"root", "CANCEL LOAD FROM none WHERE LABEL = 'l'", "Unknown database 'none'"},
	} {
		run := run
		if tt.user != "root" {
			run = session(tt.user)
		}
		if _, err := run(tt.stmt); tt.err == "" && err != nil || tt.err != "" && (err == nil || !strings.Contains(err.Error(), tt.err)) {
			t.Errorf("%s by %s: %v, want %q", tt.stmt, tt.user, err, tt.err)
		}
	}
	if r := must(t, run, "SHOW TRANSACTION WHERE status = 'ABORTED'"); len(r.Rows) != 3 {
		t.Errorf("%d aborted loads, want 3", len(r.Rows))
	}
}

func TestShowTransactionKeepsTheNewest(t *testing.T) {
	effort.Needs(t, effort.Broad)
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", `CREATE TABLE t (id INT) PROPERTIES ("replication_num" = "1")`)
	var table *meta.Table
	var be *meta.Backend
	w.View(func(st *meta.State) { table, be = st.Tables(0)[0], st.Backends()[0] })
	var last txn.Member
	for i := range 196 {
		d := &txn.Draft{ID: txn.RandomDraftID(), TableID: table.ID, TableIndex: table.ModIndex}
		for k := range txn.MaxMembers {
			last = txn.Member{RequestID: [16]byte{0xff, byte(i), byte(k), byte(k >> 8)}, Source: txn.InsertStreaming}
			d.Members = d.Members.Append(last)
		}
		w.do(t, &meta.CommitTxn{Draft: d, Small: true, Owner: txn.Owner{BackendID: be.ID, BootEpoch: be.BootEpoch, OwnerEpoch: 1}})
	}
	rows := must(t, run, "SHOW TRANSACTION WHERE status = 'visible'").Rows
	if len(rows) != 200_000 || *rows[len(rows)-1][1] != last.Label() {
		t.Errorf("%d rows, of which the last is %s", len(rows), *rows[len(rows)-1][1])
	}
	if got := cells(must(t, run, "SHOW WARNINGS")); len(got) != 1 || !strings.Contains(got[0][2], "only the newest 200000") {
		t.Errorf("the warnings are %q", got)
	}
}
