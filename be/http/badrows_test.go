package behttp

import (
	"slices"
	"strings"
	"testing"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/badrows"
)

func keepingRig(t *testing.T) (*rig, *meta.Table) {
	r, rejected := newRig(t), meta.NewRejected()
	rejected.Name = "t3" + meta.RejectedSuffix
	r.f.plan = func(p *write.Plan) { p.Rejected = rejected }
	r.f.tables["db.t3"].Props.GroupCommitDataBytes = 4096
	return r, rejected
}

// TestBadRowsGoFirst: in every way of writing, as durably as the good rows and under the same
// request id. If they cannot be stored, nothing is.
func TestBadRowsGoFirst(t *testing.T) {
	for _, tt := range []struct {
		name    string
		good    int
		headers []string
		call    string
	}{
		{"off", 2, nil, "group async=false own=false"},
		{"two phases", 2, []string{"two_phase_commit", "true"}, "group async=false own=false"},
		{"sync", 2, []string{"group_commit", "sync_mode"}, "group async=false own=false"},
		{"async", 2, []string{"group_commit", "async_mode"}, "group async=true own=false"},
		{"streamed", 5000, []string{"group_commit", "async_mode"}, "group async=false own=false"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r, _ := keepingRig(t)
			headers := append(tt.headers, "strict_mode", "true")
			rep, got := r.put(rows(tt.good, 1), headers...), r.f.taken()
			if rep.load.Message != "OK" || len(got) != tt.good+1 || !strings.Contains(got[0], "x,a,1") || !slices.Contains(r.f.calls, tt.call) {
				t.Fatalf("%s\n%d rows, calls %q", rep.text, len(got), r.f.calls)
			}
			if ids := slices.Compact(r.f.requests); len(ids) != 1 {
				t.Errorf("request ids %x, want one", ids)
			}
			r.f.rejectedErr = doriserr.New(doriserr.FewReplicas, "no replicas")
			rep, got = r.put(rows(tt.good, 1), headers...), r.f.taken()
			if rep.load.Status != ingest.StatusFail || !strings.Contains(rep.load.Message, "t3$rejected") || len(got) > 0 {
				t.Errorf("%s\n%d rows were stored without the bad one", rep.text, len(got))
			}
			if rep = r.put(rows(tt.good, 0), headers...); rep.load.Status != ingest.StatusSuccess {
				t.Errorf("a load without bad rows: %s", rep.text)
			}
		})
	}
}

// TestNoRowIsLostWithoutARatio: a load that fails keeps nothing.
func TestNoRowIsLostWithoutARatio(t *testing.T) {
	for _, tt := range []struct {
		name      string
		good, bad int
		ratio     string
		full      bool
		stored    int
		message   string
	}{
		{"one good row", 1, 9, "", false, 10, "OK"},
		{"none", 0, 2, "", false, 0, "no good row"},
		{"none, and that is allowed", 0, 2, "1", false, 2, "OK"},
		{"over the client's ratio", 1, 1, "0", false, 0, "too many filtered rows"},
		{"at the limit", 1, badrows.MaxRows, "", false, badrows.MaxRows + 1, "OK"},
		{"over it", 1, badrows.MaxRows + 1, "", false, 0, "at most 10000 rows"},
		{"over it with a ratio", 1, badrows.MaxRows + 1, "1", false, badrows.MaxRows + 1, "OK"},
		{"full", 1, 1, "", true, 0, "is full"},
		{"full with a ratio", 1, 1, "1", true, 1, "OK"},
		{"full without bad rows", 1, 0, "", true, 1, "OK"},
	} {
		r, rejected := keepingRig(t)
		rejected.Props.BadRows.Full = tt.full
		for _, mode := range []string{"off_mode", "async_mode"} {
			rep := r.put(rows(tt.good, tt.bad), "strict_mode", "true", "group_commit", mode, "max_filter_ratio", tt.ratio)
			if got := len(r.f.taken()); got != tt.stored || !strings.Contains(rep.load.Message, tt.message) {
				t.Errorf("%s, %s: %d rows and %q, want %d and %q", tt.name, mode, got, rep.load.Message, tt.stored, tt.message)
			}
		}
	}
}
