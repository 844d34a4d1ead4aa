package exec

import (
	"context"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/client/admin"
	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

const showProblemsSQL = "SHOW PROC '/cluster_health/problems'"

// runner is an admin.Runner.
type runner func(string) (*client.Result, error)

func (r runner) Run(_ context.Context, stmt string) (*client.Result, error) { return r(stmt) }

func TestFindingsAreProblems(t *testing.T) {
	w, tb, run := replicatedThrough(t, 3)
	part, backend := tb.Partitions[0].ID, tb.Partitions[0].Tablets[0].Replicas[0].BackendID
	for _, tc := range []struct {
		failure          *fepb.Failure
		kind, what, cure string
	}{
		{&fepb.Failure{Kind: fepb.Failure_PUBLISH, PartitionId: part, Reason: "no memory"}, "publish", "cannot publish committed rows of table db.t: no memory", "mem_limit"},
		{&fepb.Failure{Kind: fepb.Failure_FLUSH, PartitionId: part, Reason: "no space"}, "flush", "table db.t: no space", "full disk"},
		{&fepb.Failure{Kind: fepb.Failure_COMPACTION, PartitionId: part, Reason: "no memory"}, "compaction", "cannot compact the files of table db.t", "five minutes"},
		{&fepb.Failure{Kind: fepb.Failure_CONVERSION, PartitionId: part, Reason: "no space"}, "compaction", "convert the old files of table db.t: no space", "restart the backend"},
		{&fepb.Failure{Kind: fepb.Failure_LAG, TableId: tb.ID, Reason: "12s"}, "lag", "table db.t that were acknowledged 12s ago", "not visible yet is 12.3 s old"},
		{&fepb.Failure{Kind: fepb.Failure_REPLAY, TableId: tb.ID, Reason: "few replicas"}, "replay", "table db.t: few replicas", "backends that are down"},
		{&fepb.Failure{Kind: fepb.Failure_WAL_ASIDE, TableId: tb.ID, Reason: "damaged", Path: "/w/f"}, "wal_set_aside", "table db.t as damaged", "wal salvage /w/f"},
		{&fepb.Failure{Kind: fepb.Failure_WAL_ASIDE, TableId: tb.ID, Reason: "doubtful", Path: "/w/*"}, "wal_set_aside", "table db.t whose commit is in doubt", "one dorisgo wal export"},
		{&fepb.Failure{Kind: fepb.Failure_WAL_ASIDE, TableId: 7, Reason: "unknown", Path: "/w/f"}, "wal_set_aside", "table 7 as unknown", "wal export /w/f"},
		{&fepb.Failure{Kind: fepb.Failure_COMPACTION, PartitionId: 7, Reason: "of a dropped partition"}, "", "", ""},
		{&fepb.Failure{Kind: 99, PartitionId: part, Reason: "of a newer build"}, "", "", ""},
	} {
		failures := []*fepb.Failure{tc.failure}
		if tc.failure.PartitionId != 0 {
			failures = append(failures, tc.failure) // another tablet of the table
		}
		w.reports.NoteBeat(backend, reports.Beat{Findings: &fepb.Findings{Failures: failures, OldestInvisibleMs: 12300}})
		if got := strings.TrimSpace(shown(tb, must(t, run, showProblemsSQL), "Kind")); got != tc.kind {
			t.Errorf("%v: kinds %q", tc.failure, got)
		}
		if tc.kind == "" {
			continue
		}
		status, err := admin.Look(t.Context(), runner(run))
		if err != nil {
			t.Fatal(err)
		}
		var text strings.Builder
		status.WriteText(&text)
		if !strings.Contains(text.String(), tc.what) || !strings.Contains(text.String(), tc.cure) {
			t.Errorf("%v:\n%s", tc.failure, &text)
		}
	}
}

func TestProblemsOfTheLog(t *testing.T) {
	w, tb, run := replicatedThrough(t, 3)
	want := func(when, kinds string) {
		t.Helper()
		if got := shown(tb, must(t, run, showProblemsSQL), "Kind", "TableName"); got != kinds {
			t.Errorf("%s: %q, want %q", when, got, kinds)
		}
	}
	p, tablet := tb.Partitions[0], tb.Partitions[0].Tablets[0]
	var bes []int64
	for _, r := range tablet.Replicas {
		bes = append(bes, r.BackendID)
	}
	for age, kinds := range map[time.Duration]string{-time.Hour: "", time.Hour: "invisible|t\n"} {
		id := w.do(t, &meta.BeginTxn{DBID: tb.DBID, TableID: tb.ID, TableEpoch: tb.Epoch, SchemaVersion: tb.SchemaVersion, Label: "l" + age.String(), TimeoutMs: 1000}).ID
		w.do(t, &meta.CommitTxn{TxnID: id, WallMs: time.Now().Add(-age).UnixMilli(), Partitions: []txn.PartitionCommit{{PartitionID: p.ID, Tablets: []txn.TabletCommit{
			{TabletID: tablet.ID, RowsetID: [16]byte{byte(id)}, Rows: 1, Backends: bes},
		}}}})
		want("committed "+age.String()+" ago", kinds)
		w.do(t, &meta.PublishDone{TxnID: id, BackendIDs: bes})
		want("published", "")
	}
	for _, r := range tablet.Replicas {
		want("with a sound replica", "")
		w.do(t, &meta.ReportReplica{TabletID: tablet.ID, BackendID: r.BackendID, BootEpoch: 1, ReplicaID: r.ID, Event: meta.ReplicaMissing, Version: 2})
	}
	want("without a sound replica", "damaged_tablet|t\n")
	must(t, run, "TRUNCATE TABLE t")
	want("truncated", "")
}
