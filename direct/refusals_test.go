package direct

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

func noticesOf(r *Refusals) string {
	var names []string
	for _, n := range r.Notices() {
		names = append(names, n.Db+"."+n.Table+" "+n.Reason)
	}
	return strings.Join(names, ", ")
}

// A step is a pause, or a request of a host for a table with its outcome.
func TestNoticesComeAndGo(t *testing.T) {
	const thrice = "a t quota, a t quota, a t quota"
	for steps, want := range map[string]string{
		"a t quota, a t quota":                 "",
		thrice:                                 "d.t quota",
		thrice + ", a t bad_rows":              "d.t bad_rows",
		thrice + ", a t ok":                    "",
		thrice + ", a t ok, a t quota":         "",
		thrice + ", a u ok":                    "d.t quota",
		thrice + ", b t ok":                    "d.t quota",
		thrice + ", 4m":                        "d.t quota",
		thrice + ", 6m":                        "",
		thrice + ", 1h, a t quota, 119m":       "d.t quota",
		thrice + ", 1h, a t quota, 121m":       "",
		thrice + ", 3h, a t quota":             "",
		"a  login, a  login, a  login":         "d. login",
		"a  login, a  login, a  login, a t ok": "",
	} {
		synctest.Test(t, func(t *testing.T) {
			r := NewRefusals(slog.New(slog.DiscardHandler))
			for step := range strings.SplitSeq(steps, ", ") {
				if pause, err := time.ParseDuration(step); err == nil {
					time.Sleep(pause)
					continue
				}
				words := strings.Split(step, " ")
				reply := &bepb.DirectReply{Accepted: words[1:2]}
				if words[2] != "ok" {
					reply = &bepb.DirectReply{Refusals: []*bepb.DirectRefusal{{Table: words[1], Reason: words[2]}}}
				}
				r.note("d", "", &bepb.DirectHead{Client: words[0] + ":1"}, reply)
			}
			if got := noticesOf(r); got != want {
				t.Errorf("%s: got %q, want %q", steps, got, want)
			}
		})
	}
}

func TestManyRefusedTablesTakeBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		s := newServer()
		r := s.refusals
		r.logger = slog.New(slog.NewTextHandler(&log, nil))
		var lines strings.Builder
		for i := range 5 * maxStreaks {
			fmt.Fprintf(&lines, "m%d v\n", i)
		}
		for range 10 {
			s.ask("POST /write?db=d", lines.String())
		}
		if logged := strings.Count(log.String(), "\n"); len(r.streaks) != maxUserStreaks || len(r.Notices()) != maxUserStreaks || logged != maxUserStreaks {
			t.Errorf("%d streaks, %d notices, %d lines in the log", len(r.streaks), len(r.Notices()), logged)
		}
		time.Sleep(refusedLife + time.Second)
		for range noticeAfter {
			s.ask("POST /write?db=d", "late v")
		}
		if got := noticesOf(r); got != "d.late bad_rows" {
			t.Errorf("after the flood: %s", got)
		}
	})
}

func TestEachRefusalHasAReason(t *testing.T) {
	const write = "POST /write?db=d"
	for _, tt := range []struct {
		request, body, login string
		err                  error
		want                 string
	}{
		{write, "m v=1", "root:", nil, ""},
		{"GET /query?q=x", "", "root:", nil, ""},
		{write, "m v=1", "ann:wrong", nil, "d. login"},
		{"POST /write?db=invented", "m v=1", "ann:wrong", nil, ". login"},
		{"POST /write", "m v=1", "root:", nil, ". bad_request"},
		{write + "&precision=x", "m v=1", "root:", nil, "d. bad_request"},
		{write, "m v=1\nn v", "root:", nil, "d.n bad_rows"},
		{write, ",a=b v=1", "root:", nil, "d. bad_rows"},
		{write, "m v=1\ndown v=1", "root:", nil, "d.down unavailable"},
		{write, "m v=1", "root:", doriserr.New(doriserr.NoBackend, "a \x1b[2J\nb"), "d. unavailable"},
		{write, "m v=1", "root:", doriserr.New(doriserr.OverQuota, "full"), "d. quota"},
		{write, "m v=1", "root:", doriserr.New(doriserr.NoPrivilege, "denied"), "d. privilege"},
		{write, "m v=1", "root:", doriserr.New(doriserr.PacketTooLarge, "large"), "d. too_large"},
	} {
		s := newServer()
		s.err = tt.err
		for range noticeAfter {
			s.ask(tt.request, tt.body, "Authorization", "Token "+tt.login)
		}
		if got := noticesOf(s.refusals); got != tt.want || got != "" && strings.ContainsAny(s.refusals.Notices()[0].Text, "\x1b\n") {
			t.Errorf("%s %q, %v: got %v, want %q", tt.request, tt.body, tt.err, s.refusals.Notices(), tt.want)
		}
	}
}

func TestNoUserCrowdsOutAnother(t *testing.T) {
	r := NewRefusals(slog.New(slog.DiscardHandler))
	denied := &bepb.DirectReply{Refusals: []*bepb.DirectRefusal{{Reason: ReasonPrivilege}}}
	for i := range 2 * maxStreaks {
		r.note(fmt.Sprint("made_up_", i), "eve", &bepb.DirectHead{}, denied)
	}
	for range noticeAfter {
		r.note("real", "ann", &bepb.DirectHead{}, denied)
	}
	if got := noticesOf(r); got != "real. privilege" {
		t.Errorf("the notices are %q", got)
	}
}
