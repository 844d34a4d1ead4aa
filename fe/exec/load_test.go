package exec

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

func TestAWaitForTheDefaultIntervalIsExplainedOnce(t *testing.T) {
	const cure = "ALTER TABLE `t3` SET (\"group_commit_interval_ms\" = \"auto\")"
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	for _, tc := range []struct {
		before   string
		mode     meta.CommitMode
		wait     time.Duration
		warnings int
	}{
		{"USE db", meta.SyncMode, 10 * time.Second, 1},
		{"USE db", meta.SyncMode, time.Second, 0},
		{"USE db", meta.AsyncMode, 10 * time.Second, 0},
		{"USE db", meta.OffMode, 10 * time.Second, 0},
		{`ALTER TABLE t3 SET ("group_commit_interval_ms" = "9000")`, meta.SyncMode, 10 * time.Second, 0},
		{cure, meta.SyncMode, 10 * time.Second, 0},
	} {
		must(t, run, tc.before)
		_, table, err := w.server.Catalog.BaseTable("db", "t3")
		if err != nil {
			t.Fatal(err)
		}
		w.load = func(_ int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
			time.Sleep(tc.wait)
			return accept(item), nil
		}
		synctest.Test(t, func(t *testing.T) {
			ld := &loader{caller: w.server.newCaller("root", "")}
			for range 2 {
				if _, err := ld.send(t.Context(), table, &bepb.LoadItem{Mode: int32(tc.mode), RequestId: make([]byte, 16)}); err != nil {
					t.Fatal(err)
				}
			}
			if got := ld.user.Warnings; len(got) != tc.warnings || len(got) > 0 && !strings.Contains(got[0], cure) {
				t.Errorf("%+v: %q", tc, got)
			}
		})
	}
}
