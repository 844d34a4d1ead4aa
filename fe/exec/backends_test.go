package exec

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func (w *world) backendIDs() (ids []int64) {
	w.View(func(st *meta.State) {
		for _, b := range st.Backends() {
			ids = append(ids, b.ID)
		}
	})
	return ids
}

func TestShowBackendsHasTheDisks(t *testing.T) {
	w, _, run := replicated(t)
	be := w.backendIDs()
	w.View(func(st *meta.State) { // nothing was reported of one replica
		tablet := st.Tables(0)[0].Partitions[0].Tablets[1]
		for _, r := range tablet.Replicas {
			if r.BackendID == be[1] {
				w.reports.NoteReplicas(r.BackendID, &fepb.ReplicaState{TabletId: tablet.ID})
			}
		}
	})
	w.reports.NoteBeat(be[0], reports.Beat{AvailBytes: 3 << 30, TotalBytes: 4 << 30})
	r := must(t, run, "SHOW BACKENDS")
	for _, tt := range []struct {
		row          int
		column, want string
	}{
		{0, "DataUsedCapacity", "1.953 KB"}, // two tablets of 1000 bytes
		{0, "AvailCapacity", "3.000 GB"},
		{0, "TotalCapacity", "4.000 GB"},
		{0, "UsedPct", "25.00 %"},
		{1, "DataUsedCapacity", ""},
		{1, "TotalCapacity", ""}, // it has not reported its disks
		{1, "UsedPct", ""},
	} {
		for i, c := range r.Columns {
			if c == tt.column && line(r.Rows[tt.row][i:i+1]) != tt.want {
				t.Errorf("backend %d: %s is %q, want %q", tt.row, c, line(r.Rows[tt.row][i:i+1]), tt.want)
			}
		}
	}
}

func TestDecommissionNeedsAnotherBackend(t *testing.T) {
	w, _, run := replicated(t) // three replicas on three backends
	const stmt = `ALTER SYSTEM DECOMMISSION BACKEND "be3:3"`
	for range 2 {
		if _, err := run(stmt); err == nil || !strings.Contains(err.Error(), "table db.t 's replication allocation { tag.location.default: 3 } > available backend num 2") {
			t.Fatalf("got %v", err)
		}
	}
	w.do(t, &meta.RegisterBackend{UUID: "b4", Host: "be4", HTTPPort: 1, RPCPort: 2, HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel})
	must(t, run, stmt, stmt)
	r := must(t, run, "SHOW BACKENDS")
	for i, c := range r.Columns {
		if c == "ErrMsg" && *r.Rows[2][i] != "still has 2 replicas and 0 unfinished WALs" {
			t.Errorf("a backend that leaves shows %q", *r.Rows[2][i])
		}
	}
}

func TestNewTablesAvoidFullDisks(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db")
	be := w.backendIDs()
	w.server.Dispatch.Router.Hint(&fepb.Hints{Full: be[:1]})
	for _, tt := range []struct {
		name     string
		replicas int
		onFull   int
	}{
		{"one", 1, 0},
		{"two", 2, 4}, // a full disk is better than no table
	} {
		must(t, run, fmt.Sprintf(`CREATE TABLE db.%s (id INT) DISTRIBUTED BY HASH(id) BUCKETS 4 PROPERTIES("replication_num"="%d")`, tt.name, tt.replicas))
		n := 0
		w.View(func(st *meta.State) {
			for _, tablet := range st.TableByName(st.DatabaseByName("db").ID, tt.name).Partitions[0].Tablets {
				for _, r := range tablet.Replicas {
					if r.BackendID == be[0] {
						n++
					}
				}
			}
		})
		if n != tt.onFull {
			t.Errorf("%s: %d of 4 tablets are on the full backend, want %d", tt.name, n, tt.onFull)
		}
	}
}

// TestWhatIsLostWithABackend: DROPP names it, and so does the refusal of DROP.
func TestWhatIsLostWithABackend(t *testing.T) {
	w, _, run := replicated(t)
	must(t, run, `CREATE TABLE db.single (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3 PROPERTIES ("replication_num" = "1")`)
	mustFail(t, run, `ALTER SYSTEM DROP BACKEND "be3:3"`, "instead of DROP\nwould be lost: rows of table db.single:")
	must(t, run, `ALTER SYSTEM DROPP BACKEND "be3:3"`)
	r := must(t, run, "SHOW WARNINGS")
	if len(r.Rows) != 1 || !strings.Contains(*r.Rows[0][2], "rows of table db.single") {
		t.Errorf("%d warnings", len(r.Rows))
	}
	// Backends that were dropped hold nothing.
	var left []*meta.Backend
	w.View(func(st *meta.State) { left = st.Backends() })
	for i, b := range left {
		_, err := run("ALTER SYSTEM DROP BACKEND " + fmt.Sprint(b.ID))
		if err == nil || strings.Contains(err.Error(), "table db.t:") != (i == len(left)-1) {
			t.Errorf("with %d backends left: %v", len(left)-i, err)
		}
		must(t, run, "ALTER SYSTEM DROPP BACKEND "+fmt.Sprint(b.ID))
	}
}

// TestTrashOfASilentBackend: only a statement that names it fails.
func TestTrashOfASilentBackend(t *testing.T) {
	_, tb, run := replicatedThrough(t, 3)
	for _, stmt := range []string{"SHOW TRASH", "ADMIN CLEAN TRASH"} {
		if got := shown(tb, must(t, run, stmt, "SHOW WARNINGS"), "Message"); strings.Count(got, "does not answer") != 3 {
			t.Errorf("%s warns %q", stmt, got)
		}
		_, err := run(fmt.Sprintf("%s ON ('%d')", stmt, tb.Partitions[0].Tablets[0].Replicas[0].BackendID))
		if err == nil || !strings.Contains(err.Error(), "does not answer") {
			t.Errorf("%s ON: %v", stmt, err)
		}
	}
}
