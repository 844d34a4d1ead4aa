package admin

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"dorisgo/client"
)

func TestJudge(t *testing.T) {
	full, most := 91.4, 50.0
	healthy := func() *Status {
		return &Status{
			Frontends: []Frontend{{Address: "a:9010", Leads: true, Alive: true}, {Address: "b:9010", Alive: true}},
			Backends:  []Backend{{Address: "a:9050", Alive: true, UsedPercent: &most}, {Address: "b:9050", Alive: true, Leaving: true, Problem: "still has 2 replicas"}},
			Databases: []Health{{DB: "d", Tablets: 5, Healthy: 3, Moving: 2}},
		}
	}
	for _, tt := range []struct {
		name   string
		change func(s *Status)
		lost   []Txn
		want   string
	}{
		{"healthy", func(*Status) {}, nil, ""},
		{"no leader", func(s *Status) { s.Frontends[0].Leads = false }, nil, "no frontend leads|election"},
		{"a dead frontend", func(s *Status) { s.Frontends[1].Alive = false }, nil, "frontend b:9010 does not answer|dorisgo fe drop b:9010"},
		{"a frontend that does not vote", func(s *Status) { s.Frontends[1].Problem = "does not vote yet" }, nil, "frontend b:9010 does not vote yet|a third frontend"},
		{"a frontend that has not started", func(s *Status) { s.Frontends[1].Alive, s.Frontends[1].Problem = false, "has not started yet" }, nil, "frontend b:9010 has not started yet|start it"},
		{"a frontend that was replaced", func(s *Status) { s.Frontends[1].Alive, s.Frontends[1].replaced = false, true }, nil, "frontend b:9010|wait"},
		{"a dead backend", func(s *Status) { s.Backends[0].Alive = false }, nil, "backend a:9050 does not answer|dorisgo be drop a:9050"},
		{"no backend", func(s *Status) { s.Backends = nil }, nil, "there is no backend|start one"},
		{"a failed disk", func(s *Status) { s.Backends[0].Problem = "1 storage roots are out of service" }, nil, "backend a:9050: 1 storage roots|storage_root_path"},
		{"a full disk", func(s *Status) { s.Backends[0].UsedPercent = &full }, nil, "a:9050 are 91 % full|add a backend"},
		{"unreadable tablets", func(s *Status) { s.Databases[0].Unreadable = 2 }, nil, "2 tablets of database d have no whole replica|start the backends"},
		{"replicas with holes", func(s *Status) { s.Databases[0].Behind = 1 }, nil, "1 tablets of database d have too few|wait: replicas that lack rows"},
		{"replicas on a slow backend", func(s *Status) {
			s.Databases[0].Behind, s.Notices = 1, []Problem{{What: "backend a:9050 has slow links"}}
		}, nil, "1 tablets of database d have too few|a:9050 has slow links"},
		{"replicas behind", func(s *Status) { s.Databases[0].Behind, s.Databases[0].Missing = 1, 1 }, nil, "2 tablets of database d have too few|start the backends"},
		{"lost rows", func(*Status) {}, []Txn{{DB: "d", Label: "group_commit_1", Problem: "acknowledged rows are lost"}}, "acknowledged rows are lost|CLEAN LABEL group_commit_1 FROM d"},
	} {
		s := healthy()
		tt.change(s)
		s.judge(tt.lost)
		if s.Healthy != (tt.want == "") || len(s.Problems) > 1 {
			t.Errorf("%s: healthy %v, %+v", tt.name, s.Healthy, s.Problems)
		}
		what, cure, _ := strings.Cut(tt.want, "|")
		if len(s.Problems) == 1 && (!strings.Contains(s.Problems[0].What, what) || !strings.Contains(s.Problems[0].Cure, cure)) {
			t.Errorf("%s: %+v", tt.name, s.Problems[0])
		}
		var out strings.Builder
		s.WriteText(&out)
		if !strings.Contains(out.String(), what) || s.Healthy != strings.Contains(out.String(), "All is well") {
			t.Errorf("%s:\n%s", tt.name, out.String())
		}
	}
}

func TestAnIntendedProblemLeavesTheClusterHealthy(t *testing.T) {
	s := &Status{Frontends: []Frontend{{Address: "a:9010", Leads: true, Alive: true}}, Backends: []Backend{{Alive: true}}}
	off := row{"Problem": "retention is off", "Intended": "true"}
	s.judge(nil, off)
	var out strings.Builder
	s.WriteText(&out)
	if !s.Healthy || !strings.Contains(out.String(), "retention is off") {
		t.Errorf("healthy %v\n%s", s.Healthy, out.String())
	}
	s.judge(nil, off, row{"Problem": "a disk is full", "Intended": "false"})
	if s.Healthy {
		t.Error("an intended problem hides another one")
	}
}

func TestACutLinkIsNoReasonToDropAFrontend(t *testing.T) {
	s := &Status{Frontends: []Frontend{{Address: "a:9010", Leads: true, Alive: true}, {Address: "b:9010"}}}
	s.judge(nil, row{"Kind": "link", "Problem": "frontend a:9020 cannot reach frontend b:9020"})
	if cure := s.Problems[0].Cure; !strings.Contains(cure, "mend the link") {
		t.Errorf("the cure is %q", cure)
	}
}

func TestSitesInTheStatus(t *testing.T) {
	var out strings.Builder
	s := &Status{Frontends: []Frontend{{Version: "v", Zone: "a"}}, Backends: []Backend{{Zone: "b", Machine: "m"}}}
	s.WriteText(&out)
	if !strings.Contains(out.String(), "v  zone a\n") || !strings.Contains(out.String(), "replicas  zone b  machine m\n") {
		t.Error(&out)
	}
}

func TestWhatFillsADisk(t *testing.T) {
	mb := func(n Bytes) *Bytes { return new(n << 20) }
	for want, b := range map[string]Backend{
		"data 5.0 MB, recycle bin 3.0 MB, trash 2.0 MB, other files 80.0 MB": {Total: mb(100), Free: mb(10), Data: mb(5), RecycleBin: mb(3), Trash: mb(2)},
		"data 5.0 MB": {Total: mb(100), Free: mb(10), Data: mb(5)},
		"not known":   {},
	} {
		var out strings.Builder
		(&Status{Backends: []Backend{b}}).WriteText(&out)
		if !strings.Contains(out.String(), want+"\nTABLETS") {
			t.Errorf("want %q in\n%s", want, &out)
		}
	}
}

// TestNoLeader: to start a frontend helps only if one is down.
func TestNoLeader(t *testing.T) {
	for up, want := range map[bool]string{true: "election", false: "dorisgo fe recover"} {
		s := &Status{Frontends: []Frontend{{Address: "a:9010", Alive: true}, {Address: "b:9010", Alive: up}}}
		s.Databases = []Health{{DB: "d", Missing: 1, Unreadable: 1}}
		s.judge(nil)
		if !strings.Contains(s.Problems[0].Cure, want) {
			t.Errorf("b is up: %v, %+v", up, s.Problems[0])
		}
		if last := s.Problems[len(s.Problems)-1]; strings.Contains(last.What, "tablets") {
			t.Errorf("only a leader knows that %s", last.What)
		}
	}
}

// leaderThatFails is a leader that cannot list the databases, in which Look searches for lost rows.
type leaderThatFails struct{ err error }

func (l leaderThatFails) Run(_ context.Context, stmt string) (*client.Result, error) {
	switch stmt {
	case "SHOW FRONTENDS":
		return &client.Result{Columns: []string{"Host", "IsMaster"}, Rows: [][]*string{{new("a"), new("true")}}}, nil
	case "SHOW DATABASES":
		return nil, l.err
	}
	return &client.Result{}, nil
}

func TestWhyLostRowsAreNotKnown(t *testing.T) {
	for cause, want := range map[error]string{
		context.DeadlineExceeded:    "the frontend has not answered in time",
		mysql.ErrInvalidConn:        "the connection to the frontend was lost",
		errors.New("Access denied"): "Access denied",
	} {
		s, err := Look(t.Context(), leaderThatFails{cause})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Problems[len(s.Problems)-1].What; got != "cannot look for lost rows: "+want {
			t.Errorf("%v: %s", cause, got)
		}
	}
}

// TestDamagedTablets: starting backends is not advised while all are up.
func TestDamagedTablets(t *testing.T) {
	for alive, want := range map[bool]int{true: 1, false: 3} {
		s := &Status{Frontends: []Frontend{{Address: "a:9010", Leads: true, Alive: true}}, Backends: []Backend{{Alive: alive}}, Databases: []Health{{DB: "d", Unreadable: 1}}}
		s.judge(nil, row{"Kind": "damaged_tablet", "DbName": "d", "Problem": "damaged", "Cure": "restore"})
		if len(s.Problems) != want || s.Problems[want-1] != (Problem{"damaged", "restore"}) {
			t.Errorf("alive %v: %+v", alive, s.Problems)
		}
	}
}

func TestSizes(t *testing.T) {
	for text, want := range map[string]string{"0.000 ": "0 B", "512.000 ": "512 B", "1.500 KB": "1.5 KB", "3.250 TB": "3.2 TB", "": "<nil>"} {
		got := "<nil>"
		if b := (row{"x": text}).size("x"); b != nil {
			got = b.String()
		}
		if got != want {
			t.Errorf("%q is %s, want %s", text, got, want)
		}
	}
}

func TestAddresses(t *testing.T) {
	for want, r := range map[string]row{
		"db1:9010":   {"Host": "db1", "EditLogPort": "9010"},
		"[::1]:9010": {"Host": "::1", "EditLogPort": "9010"},
		"db1":        {"Host": "db1", "EditLogPort": ""},
	} {
		if got := r.address("EditLogPort"); got != want {
			t.Errorf("%v is at %s, want %s", r, got, want)
		}
	}
}
