package backends

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// sightings are those of the backends 1 to n after some events. 1x2 is a link on which 1 does not reach 2, and 1~2 a slow
// one. In place of a backend, f is the frontend and d the disk. 1A is in a zone, 1+ has just started, 1b sends heartbeats, and 1o is of an older release.
func sightings(n int, events string) []sighting {
	all := make([]sighting, n)
	for i := range all {
		s := &all[i]
		s.Backend, s.present, s.RoundTrip = &meta.Backend{ID: int64(i + 1), Host: "be", HeartbeatPort: i + 1}, settlePolls, time.Millisecond
		s.Answer = &bepb.Vitals{Peers: map[int64]*bepb.Probe{}, BestPeerUs: 1000, Disks: map[string]*bepb.Probe{"/data": {RoundTripUs: 1000}}}
	}
	for e := range strings.FieldsSeq(events) {
		probe := &bepb.Probe{Silent: e[1] == 'x', RoundTripUs: 200_000}
		if e[0] == 'f' {
			s := &all[e[2]-'1']
			if s.RoundTrip = micros(probe.RoundTripUs); probe.Silent {
				s.Silent, s.Quiet = true, 100
				s.present = 0
			}
			continue
		}
		switch s := &all[e[0]-'1']; e[len(e)-1] {
		case '+':
			s.present = 1
		case 'A', 'B', 'C':
			s.Site.Zone = e[1:]
		case 'b':
			s.Alive, s.beats = true, true
		case 'o':
			s.Answer = nil
		case 'd':
			s.Answer.Disks["/data"] = probe
		case 'f':
			s.Answer.Frontends = map[string]*bepb.Probe{"fe": probe}
		default:
			s.Answer.Peers[int64(e[2]-'0')] = probe
		}
	}
	return all
}

func TestVerdict(t *testing.T) {
	for _, tt := range []struct {
		backends                       int
		events, suspects, reach, fault string
	}{
		{3, "", "", "[1 2 3] [1 2 3]", ""},
		{3, "1x2 1x3", "1:BROKEN", "[2 3] [2 3]", "backend be:1 cannot reach backend be:2, and cannot reach backend be:3"},
		{3, "2x1 3x1 1o", "1:BROKEN", "", "backend be:1 cannot be reached by backend be:2, and"},
		{3, "2x1 3x1 1+", "", "", ""},
		{3, "1x2", "1:DOUBTFUL 2:DOUBTFUL", "[1 2 3] [1 2 3]", "backend be:1 cannot reach backend be:2"},
		{3, "1x2 2~d", "2:SLOW", "", "backend be:2 has a slow disk: a write to /data takes 200 ms"},
		{3, "1~2 3~1", "1:SLOW", "", "backend be:1 has slow links: a round trip takes 200 ms to backend be:2, and"},
		{3, "1xd", "1:BROKEN", "[2 3] [2 3]", "backend be:1 has a disk that hangs: a write to /data"},
		{3, "1~d 2~d 3~d f~1 f~2 f~3", "", "", ""},
		{3, "1~d 2~d f~1 f~2", "", "", ""},
		{4, "fx4 1x2 1x3", "1:BROKEN 4:BROKEN", "", "backend be:1 cannot reach"},
		{4, "1A 2A 3B 4C 1x3 1x4 2x3 2x4", "1:BROKEN 2:BROKEN", "", "backend be:1 cannot reach"},
		{4, "1A 2A 3B 4C 4x2", "2:DOUBTFUL", "", "backend be:2 cannot be reached"},
		{2, "1xd", "1:BROKEN", "", "backend be:1 has a disk that hangs"},
		{3, "1xd 2xd", "1:SILENT 2:SILENT", "[3] [3]", "backend be:1 has a disk that hangs"},
		{2, "1x2", "1:SILENT 2:SILENT", "", "backend be:1 cannot reach"},
		{3, "fx1", "1:BROKEN", "[2 3] [2 3]", "backend be:1 runs, but cannot be reached by frontend fe"},
		{3, "fx1 2x1 3x1", "1:BROKEN", "", ""},                                                                       // a crash, which heartbeats show
		{3, "fx2 1x3", "1:SILENT 2:BROKEN 3:SILENT", "[] []", "backend be:1 cannot reach backend be:3"},              // 2 counts as dead
		{3, "fx2 2b 1x3", "1:DOUBTFUL 2:BROKEN 3:DOUBTFUL", "[1 3] [1 3]", "backend be:1 cannot reach backend be:3"}, // each can write with 2
		{3, "fx2 1x2 3x2 1x3", "1:SILENT 2:BROKEN 3:SILENT", "[] []", "backend be:1 cannot reach backend be:3"},
		{1, "fx1 1b", "1:SILENT", "", "backend be:1 runs, but cannot be reached by frontend fe"},
		{1, "fx1", "1:BROKEN", "", ""},
		{3, "1xf", "", "[1 2 3] [2 3]", "backend be:1 runs, but cannot reach frontend fe"},
		{3, "f~1", "1:SLOW", "", "backend be:1 has a slow link: a round trip takes 200 ms to frontend fe"},
		{6, "1x3 1x4 1x5 1x6 2x3 2x4 2x5 2x6", "1:BROKEN 2:BROKEN", "", "backend be:1 cannot reach"},
		{6, "1x3 1x4 2x5 2x6", "1:DOUBTFUL 2:DOUBTFUL", "", "backend be:1 cannot reach"},
		{7, "1x2 1x3 1x4 1x5 1x6 1x7", "1:BROKEN", "", "be:5 (and 2 more links)"},
	} {
		v := judge(sightings(tt.backends, tt.events), "fe")
		if got := fmt.Sprint(v.suspects); got != "map["+tt.suspects+"]" {
			t.Errorf("%q: the suspects are %s, want %s", tt.events, got, tt.suspects)
		}
		if got := fmt.Sprint(v.reach.Usable, v.reach.Mutual); tt.reach != "" && got != tt.reach {
			t.Errorf("%q: the reach is %s, want %s", tt.events, got, tt.reach)
		}
		if (len(v.faults) == 0) != (tt.fault == "") || tt.fault != "" && !strings.Contains(v.faults[0].What, tt.fault) {
			t.Errorf("%q: the faults are %v, want %q", tt.events, v.faults, tt.fault)
		}
	}
}

// Something befalls the first of three backends after 10 s, and more after 20 s.
func TestHealthOverTime(t *testing.T) {
	for name, want := range map[string]string{
		"dies":           "11s map[1:SILENT], 15s map[1:BROKEN]",
		"dies in a zone": "11s map[1:SILENT], 15s map[1:BROKEN], 20s given up",
		"restarts":       "11s map[1:SILENT], 15s map[1:BROKEN], 20s map[], 21s map[1:SILENT], 25s map[1:BROKEN]",
		"hangs":          "10.25s map[1:BROKEN], 20.25s given up",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			begin, last := time.Now(), "map[]"
			late := func() bool { return time.Since(begin) >= 20*time.Second }
			var got []string
			note := func(what string) { got = append(got, fmt.Sprint(time.Since(begin), " ", what)) }
			h := Health{Logger: slog.New(slog.DiscardHandler), GiveUp: func(*meta.Backend) { note("given up") }}
			h.Cluster = func() ([]*meta.Backend, string) {
				first := &meta.Backend{ID: 1, UUID: "a", Alive: !late() || !strings.HasPrefix(name, "dies")}
				if name != "dies" {
					first.Site.Zone = "z"
				}
				if name == "restarts" && late() {
					first.BootEpoch++
				}
				return []*meta.Backend{first, {ID: 2, UUID: "b"}, {ID: 3, UUID: "c"}}, "fe"
			}
			h.Ping = func(_ context.Context, be peer.Node) (*bepb.Vitals, error) {
				switch {
				case be.UUID != "a" || time.Since(begin) < 10*time.Second:
					return &bepb.Vitals{}, nil
				case name == "hangs":
					return &bepb.Vitals{Disks: map[string]*bepb.Probe{"/": {Silent: true}}, Stuck: late()}, nil
				}
				return nil, errors.New("refused")
			}
			h.Tell = func(s router.Suspects) {
				if now := fmt.Sprint(s); now != last {
					last = now
					note(now)
				}
			}
			h.Run(ctx)
			if got := strings.Join(got, ", "); got != want {
				t.Errorf("%s: %s, want %s", name, got, want)
			}
		})
	}
}

func TestALateBackendCountsAsBusy(t *testing.T) {
	all := sightings(5, "")
	all[0].RoundTrip = 40 * time.Millisecond
	all[1].RoundTrip = 5 * time.Millisecond
	all[2].Answer.Busy = true
	if v := judge(all, "fe"); fmt.Sprint(v.busy) != "[1 3]" || len(v.suspects) > 0 {
		t.Errorf("%v are busy, and %v suspected", v.busy, v.suspects)
	}
}
