package exec

import (
	"bytes"
	"strings"
	"testing"

	"dorisgo/client"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/badrows"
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
