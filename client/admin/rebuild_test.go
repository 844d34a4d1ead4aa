package admin

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheSnapshotsOfARebuild(t *testing.T) {
	snapshot := func(db, cluster string, day int) Snapshot {
		return Snapshot{Name: fmt.Sprintf("p-%s-%s-2026010%d-000000", db, strings.Repeat(cluster, 8), day), DB: db, Timestamp: fmt.Sprint(day), Status: "OK"}
	}
	all := []Snapshot{
		{Name: "p-d-aaaaaaaa-20260104-000000", Status: "ERROR: damaged"},
		snapshot("", "a", 1), snapshot("d", "a", 1), snapshot("e", "a", 1),
		snapshot("", "a", 2), snapshot("d", "a", 2), // the backup of e has failed
		snapshot("d", "a", 3),
		{Name: "by-hand", DB: "d", Timestamp: "5", Status: "OK"},
		snapshot("", "b", 6), snapshot("d", "b", 6),
	}
	for _, c := range []struct{ named, own, want string }{
		{"", "bbbbbbbb", "p--aaaaaaaa-20260102-000000 p-d-aaaaaaaa-20260103-000000 p-e-aaaaaaaa-20260101-000000 warning: snapshot p-d-aaaaaaaa-20260104"},
		{"p--aaaaaaaa-20260101-000000", "", "p--aaaaaaaa-20260101-000000 p-d-aaaaaaaa-20260101-000000 p-e-aaaaaaaa-20260101-000000"},
		{"", "cccccccc", "name one of the snapshots p--aaaaaaaa-20260102-000000, p--bbbbbbbb-20260106-000000"},
		{"by-hand", "", "found no such backup"},
	} {
		global, err := chooseGlobal(all, c.named, c.own)
		got := fmt.Sprint(err)
		if err == nil {
			var told strings.Builder
			names := snapshotsOf(all, global, &told)
			got = strings.Join([]string{global.Name, names["d"], names["e"], told.String()}, " ")
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
