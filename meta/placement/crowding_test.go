package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/meta"
)

// inZones has a node for each letter, on a machine of its own. "-" is no zone.
func inZones(zones string) (nodes []Node) {
	for i, zone := range strings.Split(zones, "") {
		nodes = append(nodes, NodeOf(&meta.Backend{ID: int64(i), Host: fmt.Sprint("h", i), Site: meta.Site{Zone: strings.Trim(zone, "-")}}))
	}
	return nodes
}

// orders are all different orders of the letters.
func orders(letters string) []string {
	if len(letters) < 2 {
		return []string{letters}
	}
	var all []string
	for i := range letters {
		if strings.IndexByte(letters, letters[i]) == i {
			for _, rest := range orders(letters[:i] + letters[i+1:]) {
				all = append(all, letters[i:i+1]+rest)
			}
		}
	}
	return all
}

func TestZonesInEveryJoinOrder(t *testing.T) {
	for _, tt := range []struct {
		zones string
		n     int
		want  string
	}{
		{"aabbcc", 3, "abc"},
		{"aabbcc", 2, "ab ac bc"},
		{"aabbcc", 5, "aabbc aabcc abbcc"},
		{"abcccc", 3, "abc"},
		{"abcccc", 5, "abccc"},
		{"aaab", 3, "aab"},
		{"aaa", 3, "aaa"},
		{"aabcd", 3, "abc abd acd bcd"},
		{"aaa--", 3, "--a"},
	} {
		for _, order := range orders(tt.zones) {
			load := make([]int, len(order))
			for _, tablet := range Choose(inZones(order), nil, 48, tt.n) {
				var zones []byte
				for _, id := range tablet {
					zones = append(zones, order[id])
					load[id]++
				}
				slices.Sort(zones)
				if !slices.Contains(strings.Fields(tt.want), string(zones)) {
					t.Fatalf("%d replicas on %s are in %s, want one of %s", tt.n, order, zones, tt.want)
				}
			}
			for i := range order {
				if d := load[i] - load[strings.IndexByte(order, order[i])]; d < -1 || d > 1 {
					t.Fatalf("%d replicas on %s are uneven within a zone: %v", tt.n, order, load)
				}
			}
		}
	}
}

func TestZonesComeBeforeMachines(t *testing.T) {
	nodes := inZones("aaab")
	nodes[1].Machine, nodes[3].Machine = nodes[0].Machine, nodes[0].Machine
	if got := fmt.Sprint(Choose(nodes, nil, 1, 3)); got != "[[0 3 2]]" {
		t.Errorf("placed on %s", got)
	}
}

// The guide has a replica on a backend that is away.
func TestAStandInKeepsTheZonesApart(t *testing.T) {
	guide := &meta.Partition{Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: 0}, {BackendID: 2}, {BackendID: 5}}}}}
	if got := fmt.Sprint(Choose(inZones("aabbc"), guide, len(guide.Tablets), 3)); got != "[[0 2 4]]" {
		t.Errorf("placed on %s", got)
	}
}
