package exec

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/badrows"
	"dorisgo/sql/partition"
)

const oneBadRow = "INSERT INTO t3 (id) VALUES (1), ('x')"

func startKeeping(t *testing.T) (*world, func(string) (*client.Result, error)) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3+` PROPERTIES ("bad_rows_table" = "true", "bad_rows_keep_days" = "3", "bad_rows_max_bytes" = "25")`)
	return w, run
}

func (w *world) rejected() *meta.Table {
	_, t, _ := w.server.Catalog.BaseTable("db", "t3$rejected")
	return t
}

func TestBadRowsGoFirst(t *testing.T) {
	for mode, want := range map[string]string{"off_mode": "so", "sync_mode": "ss", "async_mode": "aa"} {
		w, run := startKeeping(t)
		must(t, run, "SET group_commit = "+mode, oneBadRow)
		if w.modes() != want || w.loads[0].TableId != w.rejected().ID || !bytes.Equal(w.loads[0].RequestId, w.loads[1].RequestId) {
			t.Errorf("%s: loads %v", mode, w.loads)
		}
		w.load = func(int, *bepb.LoadItem) (*bepb.LoadReply, error) {
			return nil, doriserr.New(doriserr.FewReplicas, "no replicas")
		}
		if _, err := run(oneBadRow); err == nil || !strings.Contains(err.Error(), "cannot keep the bad rows") || len(w.loads) != 3 {
			t.Errorf("%s: %v after %d loads", mode, err, len(w.loads))
		}
		if n := w.server.BadRows.Kept.Load(); n != 1 {
			t.Errorf("%s: %d rows are counted", mode, n)
		}
	}
}

func TestPlanningAgainKeepsBadRowsOnce(t *testing.T) {
	w, run := startKeeping(t)
	w.load = func(n int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
		if n == 2 {
			return nil, doriserr.New(doriserr.SchemaChanged, "schema version not match")
		}
		return accept(item), nil
	}
	if must(t, run, oneBadRow); w.modes() != "soo" {
		t.Errorf("loads %s, want soo", w.modes())
	}
}

func TestStrictInsertLosesNoRow(t *testing.T) {
	w, run := startKeeping(t)
	many := oneBadRow + strings.Repeat(", (NULL)", badrows.MaxRows)
	if _, err := run(many); err == nil || !strings.Contains(err.Error(), "keeps at most") || len(w.loads) > 0 {
		t.Errorf("%v after %d loads", err, len(w.loads))
	}
	must(t, run, "SET enable_insert_strict = false", many)
	if w.loads[0].Rows != badrows.MaxRows || w.server.BadRows.Omitted.Load() != 1 {
		t.Errorf("%d rows kept, %d omitted", w.loads[0].Rows, w.server.BadRows.Omitted.Load())
	}
}

// MeasureTablet answers that a flush leaves half of what was reported.
func (w *world) MeasureTablet(_ context.Context, be *meta.Backend, r *bepb.MeasureTabletRequest) (reply *bepb.MeasureTabletReply, _ error) {
	w.View(func(st *meta.State) {
		reply = &bepb.MeasureTabletReply{Bytes: w.reports[st.ReplicaID(r.TabletId, be.ID)].Bytes / 2}
	})
	return reply, nil
}

// commitRow gives a partition its first version.
func (w *world) commitRow(t *testing.T, table *meta.Table, p *meta.Partition) {
	do := func(c meta.Command) int64 {
		res, err := w.server.Admin.Change(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return res.ID
	}
	id := do(&meta.BeginTxn{DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: p.Name, TimeoutMs: 1000})
	row := txn.TabletCommit{TabletID: p.Tablets[0].ID, Rows: 1, Backends: []int64{p.Tablets[0].Replicas[0].BackendID}}
	do(&meta.CommitTxn{TxnID: id, Partitions: []txn.PartitionCommit{{PartitionID: p.ID, Tablets: []txn.TabletCommit{row}}}})
	do(&meta.PublishDone{TxnID: id, BackendIDs: row.Backends})
}

// viewOnly is a wallclock.Node that takes no commands.
type viewOnly struct{ access.Node }

func (viewOnly) Propose(context.Context, meta.Command) (meta.Result, error) {
	return meta.Result{}, errors.ErrUnsupported
}

func TestTrimBadRows(t *testing.T) {
	now := time.Date(2025, 3, 5, 23, 0, 0, 0, time.FixedZone("", 7200))
	for _, tt := range []struct {
		name string
		// bytes are those of each of five days, the last of which is today.
		bytes int64
		ahead time.Duration
		left  int
		full  bool
		// logged is how old the log's last command is.
		logged time.Duration
	}{
		{"age", 1, 0, 4, false, 0},
		{"a flush frees enough", 6, 0, 4, false, 0},
		{"size", 10, 0, 2, false, 0},
		{"today alone is too large", 26, 0, 1, true, 0},
		{"a wrong clock", 1, 48 * time.Hour, 5, false, -48 * time.Hour},
		{"a wrong clock on all nodes", 10, 0, 5, false, 30 * 24 * time.Hour},
	} {
		w, run := startKeeping(t)
		r := w.rejected()
		parts, err := partition.Series(r, partition.Literal{Text: "2025-03-01"}, partition.Literal{Text: "2025-03-06"}, 1, meta.Day)
		if err == nil {
			err = w.server.Admin.AddAutomatic(t.Context(), &meta.AddPartitions{TableID: r.ID, Partitions: parts})
		}
		if err != nil {
			t.Fatal(err)
		}
		w.reports, w.beats = map[int64]cluster.ReplicaReport{}, map[int64]cluster.Beat{1: {Wall: now}, 2: {Wall: now}}
		for _, p := range w.rejected().Partitions {
			w.reports[p.Tablets[0].Replicas[0].ID] = cluster.ReplicaReport{Bytes: 2 * tt.bytes}
			w.commitRow(t, r, p)
		}
		w.server.Cluster.Clock.Node = viewOnly{w}
		w.server.Cluster.Clock.Begin(now.Add(-tt.logged))
		w.server.Admin.TrimBadRows(t.Context(), now.Add(tt.ahead))
		if r = w.rejected(); len(r.Partitions) != tt.left || r.Partitions[tt.left-1].Name != "p_20250305" || r.Props.BadRows.Full != tt.full {
			t.Errorf("%s: %d days are left, full is %v", tt.name, len(r.Partitions), r.Props.BadRows.Full)
		}
		if must(t, run, "TRUNCATE TABLE t3$rejected"); w.rejected().Props.BadRows.Full {
			t.Errorf("%s: full after TRUNCATE", tt.name)
		}
	}
}
