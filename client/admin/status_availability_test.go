package admin

import (
	"strings"
	"testing"
)

func TestAvailability(t *testing.T) {
	for _, tt := range []struct {
		name string
		// frontends has a letter for each: Leader, up, down, observer that is down, or new. backends has u or d.
		frontends, backends string
		tablets             Health
		problem             string
		reads, writes       Extent
		summary, counts     string
	}{
		{"healthy", "Luu", "uuu", Health{Tablets: 8, Healthy: 8}, "", Everywhere, Everywhere, "would survive", "8 of 8 whole, 0 under-replicated, 0 unavailable"},
		{"a standalone", "L", "u", Health{Tablets: 8, Healthy: 8, AtRisk: 8}, "", Everywhere, Everywhere, "any failure would stop", ""},
		{"one machine down", "Lud", "uud", Health{Tablets: 8, Missing: 8, AtRisk: 8}, "", Everywhere, Everywhere, "one more failure would stop", "8 under-replicated, 0 unavailable"},
		{"one frontend down", "Lud", "uuu", Health{Tablets: 8, Healthy: 8}, "", Everywhere, Everywhere, "next failure of a frontend", ""},
		{"one of five down", "Luuud", "uuu", Health{}, "", Everywhere, Everywhere, "would survive", ""},
		{"no voter down", "Luuon", "uuu", Health{}, "", Everywhere, Everywhere, "would survive", ""},
		{"a table of one replica", "Luu", "uuu", Health{Tablets: 8, Healthy: 8, AtRisk: 2}, "", Everywhere, Everywhere, "writes to 2 of 8", ""},
		{"two backends down", "Luu", "udd", Health{Tablets: 8, Missing: 8, Unavailable: 8}, "", Everywhere, Nowhere, "writes fail on 8 of 8", "0 under-replicated, 8 unavailable"},
		{"tablets without a replica", "Luu", "uud", Health{Tablets: 8, Missing: 6, Unreadable: 2, Unavailable: 2}, "", Partly, Partly, "Reads fail on 2 of 8", "6 under-replicated, 2 unavailable"},
		{"all backends down", "Luu", "ddd", Health{}, "", Nowhere, Nowhere, "no backend is up", ""},
		{"a full disk", "Luu", "uuu", Health{}, "disk_full", Everywhere, Partly, "some writes are refused", ""},
		{"an election", "uud", "uuu", Health{}, "", Nowhere, Nowhere, "elect a leader", "not known"},
		{"two machines down", "udd", "udd", Health{Tablets: 8, Healthy: 8}, "", Nowhere, Nowhere, "only 1 of 3 frontends", "not known"},
	} {
		s := &Status{Databases: []Health{tt.tablets}}
		for _, c := range tt.frontends {
			s.Frontends = append(s.Frontends, map[rune]Frontend{
				'L': {Address: "a:9010", Leads: true, Alive: true}, 'u': {Alive: true}, 'o': {Role: "observer"}, 'n': {Problem: "has not started yet"},
			}[c])
		}
		for _, c := range tt.backends {
			s.Backends = append(s.Backends, Backend{Alive: c == 'u'})
		}
		s.judge(nil, row{"Kind": tt.problem})
		if a := s.Availability; a.Reads != tt.reads || a.Writes != tt.writes || a.SurvivesFailure != (tt.summary == "would survive") {
			t.Errorf("%s: %+v", tt.name, a)
		}
		var out strings.Builder
		s.WriteText(&out)
		first, rest, _ := strings.Cut(out.String(), "\n")
		if !strings.Contains(first, tt.summary) || !strings.Contains(rest, tt.counts) {
			t.Errorf("%s:\n%s", tt.name, &out)
		}
	}
}
