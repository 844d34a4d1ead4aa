package exec

import (
	"context"
	"strings"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/member"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Seen implements Members: "a" and "needed" answer.
func (w *world) Seen(id string) (member.Seen, bool) {
	return member.Seen{StatusReply: &fepb.StatusReply{Applied: 7, StartedMs: 5000}, At: time.Unix(1, 0)}, id == "a" || id == "needed"
}

// Votes implements Members: "needed" does not yet.
func (w *world) Votes(id string) bool { return id != "needed" }

// MayDrop implements Members: nobody can do without "needed".
func (w *world) MayDrop(id string) error {
	if id == "needed" {
		return doriserr.New(doriserr.Blocked, "start the others first")
	}
	return nil
}

// HandOverTo implements Node: "a" can lead.
func (w *world) HandOverTo(_ context.Context, id string) error {
	if id != "a" {
		return doriserr.New(doriserr.Blocked, "it does not answer")
	}
	return nil
}

func TestFrontends(t *testing.T) {
	started := time.UnixMilli(5000).Format(time.DateTime)
	w, _, run := replicated(t)
	for _, id := range []string{"a", "gone", "needed"} {
		w.do(t, &meta.RegisterFrontend{Frontend: meta.Frontend{ID: id, Host: id, RaftAddr: id + ":9010", FeatureLevel: meta.FeatureLevel}})
	}
	list := func() string {
		r := must(t, run, "SHOW FRONTENDS")
		var out []string
		for _, row := range r.Rows {
			var of []string
			for i, c := range r.Columns {
				switch c {
				case "Host", "Role", "Join", "Alive", "ReplayedJournalId", "ErrMsg":
					of = append(of, *row[i])
				case "LastStartTime", "LiveSince":
					if want := map[bool]string{true: started, false: "NULL"}[c == "LastStartTime" || strings.Contains(strings.Join(of, " "), " true true ")]; line(row[i:i+1]) != want {
						t.Errorf("%s: %s is %s, want %s", of[0], c, line(row[i:i+1]), want)
					}
				}
			}
			out = append(out, strings.Join(of, " "))
		}
		return strings.Join(out, "\n")
	}
	const waits = "does not vote yet: it has to catch up, or needs one more frontend to vote with"
	for _, step := range []struct{ stmt, err, list string }{
		{`ALTER SYSTEM ADD OBSERVER "b:9010"`, "", "a FOLLOWER true true 7 \nb OBSERVER false false  has not started yet\ngone FOLLOWER true false 7 \nneeded FOLLOWER true true 7 " + waits},
		{`ALTER SYSTEM ADD FOLLOWER "b:9010"`, "frontend already exists[b:9010]", ""},
		{`ALTER SYSTEM ADD FOLLOWER "b"`, `Invalid frontend: "b", must be host:edit_log_port`, ""},
		{`ALTER SYSTEM DROP FOLLOWER "b:9010"`, "FOLLOWER does not exist[b:9010]", ""},
		{`ALTER SYSTEM TRANSFER MASTER TO "a:9010"`, "", ""},
		{`ALTER SYSTEM TRANSFER MASTER TO "gone:9010"`, "frontend gone:9010 cannot become the leader: it does not answer", ""},
		{`ALTER SYSTEM TRANSFER MASTER TO "b:9010"`, "an OBSERVER cannot lead[b:9010]", ""},
		{`ALTER SYSTEM TRANSFER MASTER TO "c:9010"`, "frontend does not exist[c:9010]", ""},
		{`ALTER SYSTEM DROP OBSERVER "b:9010"`, "", "a FOLLOWER true true 7 \ngone FOLLOWER true false 7 \nneeded FOLLOWER true true 7 " + waits},
		{`ALTER SYSTEM DROP FOLLOWER "c:9010"`, "frontend does not exist[c:9010]", ""},
		{`ALTER SYSTEM DROP FOLLOWER "needed:9010"`, "start the others first", ""},
		{`ALTER SYSTEM DROP FOLLOWER "gone:9010"`, "", "a FOLLOWER true true 7 \nneeded FOLLOWER true true 7 " + waits},
	} {
		_, err := run(step.stmt)
		if step.err == "" && err != nil || step.err != "" && (err == nil || !strings.Contains(err.Error(), step.err)) {
			t.Errorf("%s: %v, want %q", step.stmt, err, step.err)
		}
		if got := list(); step.list != "" && got != step.list {
			t.Errorf("after %s there are\n%s\nwant\n%s", step.stmt, got, step.list)
		}
	}
}
