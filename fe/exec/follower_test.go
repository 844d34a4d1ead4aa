package exec

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// away are frontends that do not answer.
type away struct{}

func (away) Show(context.Context, *fepb.ShowRequest) (*fepb.ShowReply, error) {
	return nil, doriserr.New(doriserr.NotLeader, "")
}

func (away) SlowQueries(context.Context, *meta.Frontend, *fepb.SlowQueriesRequest) ([]*fepb.SlowQuery, error) {
	return nil, doriserr.New(doriserr.NotLeader, "")
}

func (away) Processes(context.Context, *meta.Frontend) ([]*fepb.Process, error) {
	return nil, doriserr.New(doriserr.Unknown, "connection refused")
}

func (away) Kill(context.Context, *meta.Frontend, *fepb.KillRequest) (bool, error) {
	return false, doriserr.New(doriserr.Unknown, "connection refused")
}

// TestWithoutTheOthers: a frontend that is alone answers what it can, and says what
// is missing.
func TestWithoutTheOthers(t *testing.T) {
	w, session := start(t)
	for _, f := range []meta.Frontend{{ID: w.server.Cluster.ID, BootEpoch: 1}, {ID: "other", Host: "fe2", MySQL: 9030, BootEpoch: 1}} {
		f.FeatureLevel = meta.FeatureLevel
		w.do(t, &meta.RegisterFrontend{Frontend: f})
	}
	w.follows, w.server.Cluster.Frontends = true, away{}
	run := session("root")
	for _, tt := range []struct {
		query, rows, warning string
	}{
		{"SHOW BACKENDS", "be1", "the cluster has no leader"},
		{"SHOW PROCESSLIST", "root", "fe2:9030"},
	} {
		if got := fmt.Sprint(cells(must(t, run, tt.query))); !strings.Contains(got, tt.rows) {
			t.Errorf("%s: %s", tt.query, got)
		}
		if got := fmt.Sprint(cells(must(t, run, "SHOW WARNINGS"))); !strings.Contains(got, tt.warning) {
			t.Errorf("%s: warnings %s", tt.query, got)
		}
	}
	for query, want := range map[string]string{
		"KILL 33554433": "fe2:9030", // of frontend 2
		"KILL 16777299": "Unknown thread id",
		`ADMIN CHECK TABLET (1) PROPERTIES ("type" = "consistency")`: "the cluster has no leader",
		`ALTER SYSTEM TRANSFER MASTER TO "fe2:9010"`:                 "the cluster has no leader",
	} {
		mustFail(t, run, query, want)
	}
}
