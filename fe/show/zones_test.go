package show

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/value"
)

func TestRisks(t *testing.T) {
	for _, tt := range []struct {
		// sites has a word for each node: its zone, or zone/machine. "-" is no zone. The first n have the tablet, and vote.
		sites string
		n     int
		// want has a part of each line.
		want []string
	}{
		{"- - -", 3, nil},
		{"- - -", 1, nil},
		{"a b c a", 3, nil},
		{"a - -", 3, nil},
		{"a a b b c", 5, nil},
		{"-/1 -/1 -/1", 3, nil},
		{"-/1 -/2 -/3", 1, nil},
		{"a a b c", 3, []string{"1 tablets, first of table d.t, would not survive the loss of zone a|move by themselves", "frontends would not survive the loss of zone a|three zones"}},
		{"a a b b", 3, []string{"loss of zone a|span three zones", "frontends|"}},
		{"a a a a", 3, []string{"loss of zone a|span three zones", "frontends|"}},
		{"a b c c c c", 5, []string{"loss of zone c|add backends", "frontends|"}},
		{"a b c", 2, []string{"loss of zone a|replication_num", "frontends|"}},
		{"-/1 -/1 -/2", 3, []string{"loss of machine 1|span three machines", "frontends would not survive the loss of machine 1|"}},
		{"a/1 a/1 a/2 a/3", 3, []string{"loss of zone a|add", "frontends|", "loss of machine 1 in zone a|move by themselves", "frontends|"}},
	} {
		st, voters := riskyCluster(t, tt.sites, tt.n)
		var got []string
		for _, r := range []Risk{{Loss: lossOfZone}, {Loss: lossOfMachine}} {
			r.addTablets(layoutOf(st))
			r.addVoters(voters)
			for _, p := range r.notices {
				got = append(got, p.What+"|"+p.Cure)
			}
			if lines := len(r.notices); r.Frontends != (lines == 2) || r.Tablets != lines/2 {
				t.Errorf("%s: the metrics are of %+v", tt.sites, r)
			}
		}
		ok := len(got) == len(tt.want)
		for i := 0; ok && i < len(got); i++ {
			what, cure, _ := strings.Cut(tt.want[i], "|")
			ok = strings.Contains(got[i], what) && strings.Contains(got[i], cure)
		}
		if !ok {
			t.Errorf("%d copies on %s: got %q, want %q", tt.n, tt.sites, got, tt.want)
		}
	}
}

func riskyCluster(t *testing.T, sites string, n int) (st *meta.State, voters []*meta.Frontend) {
	st = meta.New()
	apply := func(c meta.Command) int64 {
		res, err := st.Apply(st.Index()+1, c)
		if err != nil {
			t.Fatal(err)
		}
		return res.ID
	}
	tablet := &meta.Tablet{}
	for i, word := range strings.Fields(sites) {
		zone, machine, _ := strings.Cut(word, "/")
		host, site := fmt.Sprint("h", i), meta.Site{Zone: strings.Trim(zone, "-"), Machine: machine}
		id := apply(&meta.RegisterBackend{UUID: host, Host: host})
		apply(&meta.SetSite{BackendID: id, BootEpoch: 1, Site: site})
		if i < n {
			tablet.Replicas, voters = append(tablet.Replicas, meta.Replica{BackendID: id}), append(voters, &meta.Frontend{Host: host, Site: site})
		}
	}
	apply(&meta.CreateDatabase{Name: "d"})
	apply(&meta.CreateTable{DB: "d", Table: &meta.Table{
		Name: "t", Keys: meta.DuplicateKeys, Buckets: 1, Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}}},
		Props: meta.Properties{ReplicationNum: int32(n)}, Partitions: []*meta.Partition{{Name: "t", Tablets: []*meta.Tablet{tablet}}},
	}})
	return st, voters
}
