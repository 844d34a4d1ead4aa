package admin

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestSurplusSnapshots(t *testing.T) {
	var all []Snapshot
	for _, s := range []string{
		"p-d-2e7d2c03-20260103-000000 d", "p-d-2e7d2c03-20260101-000000 d", "p-d-2e7d2c03-20260102-000000 d", "p-d-2e7d2c03-20990101-000000 d",
		// These are by hand, of another schedule, of another database or cluster, or damaged.
		"monday d", "p-d-before-upgrade d", "q-d-2e7d2c03-20200101-000000 d", "p-d-x-2e7d2c03-20200101-000000 d-x", "p-d-2e7d2c03-20200101-000000 e", "p-d-2e7d2c03-20200102-000000 ",
		"p-d-0badcafe-20200101-000000 d",
	} {
		name, db, _ := strings.Cut(s, " ")
		all = append(all, Snapshot{Name: name, DB: db})
	}
	for keep, want := range map[int]string{
		1: "[p-d-2e7d2c03-20260101-000000 p-d-2e7d2c03-20260102-000000 p-d-2e7d2c03-20990101-000000]",
		3: "[p-d-2e7d2c03-20260101-000000]", 4: "[]", 9: "[]",
	} {
		r := Rotation{Prefix: "p", Keep: keep, cluster: "2e7d2c03"}
		if got := fmt.Sprint(r.surplus(all, Rotated{DB: "d", Snapshot: "p-d-2e7d2c03-20260103-000000"})); got != want {
			t.Errorf("keeping %d deletes %s, want %s", keep, got, want)
		}
	}
}

func TestEveryDatabaseGetsItsOwnSnapshotName(t *testing.T) {
	r, seen := Rotation{Prefix: strings.Repeat("p", 40), cluster: "2e7d2c03"}, map[string]bool{}
	for _, db := range []string{"a_b", "a$b", "aäb", strings.Repeat("d", 200), strings.Repeat("d", 201)} {
		name := r.stem(db) + rotationTime
		if seen[name] || !regexp.MustCompile(`^[-\w]{1,128}$`).MatchString(name) {
			t.Errorf("%s gets %s", db, name)
		}
		seen[name] = true
	}
}
