package router

import (
	"maps"
	"slices"
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

func TestANearBackendWinsOnlyAmongEquals(t *testing.T) {
	near := []int64{1}
	far := []int64{2, 3}
	all := []int64{1, 2, 3}
	for name, c := range map[string]struct {
		zone   string
		change func(*Router, *meta.Backend)
		want   []int64
	}{
		"sound":         {"a", func(*Router, *meta.Backend) {}, near},
		"no zone":       {"", func(*Router, *meta.Backend) {}, all},
		"an empty zone": {"x", func(*Router, *meta.Backend) {}, all},
		"busy":          {"a", func(r *Router, _ *meta.Backend) { r.SetBusy(near) }, all},
		"dead":          {"a", func(_ *Router, b *meta.Backend) { b.Alive = false }, far},
		"leaving":       {"a", func(_ *Router, b *meta.Backend) { b.Decommissioned = true }, far},
		"doubted":       {"a", func(r *Router, b *meta.Backend) { r.Doubt(b.ID) }, far},
		"full":          {"a", func(r *Router, _ *meta.Backend) { r.Hint(&fepb.Hints{Full: near}) }, far},
	} {
		var r Router
		list := []*meta.Backend{{ID: 1, Alive: true, Site: meta.Site{Zone: "a"}}, {ID: 2, Alive: true, Site: meta.Site{Zone: "b"}}, {ID: 3, Alive: true}}
		c.change(&r, list[0])
		groups, singles := map[int64]bool{}, map[int64]bool{}
		for table := range int64(30) {
			groups[group(t, &r, Table{ID: table, Zone: c.zone}, list)] = true
			id, _ := r.Any(c.zone, list)
			singles[id] = true
		}
		if !maps.Equal(groups, singles) || !slices.Equal(slices.Sorted(maps.Keys(groups)), c.want) {
			t.Errorf("%s: groups go to %v and other loads to %v, want %v", name, groups, singles, c.want)
		}
	}
}
