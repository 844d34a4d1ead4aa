package cooling

import (
	"context"
	"maps"
	"slices"

	"dorisgo/fe/upkeep"
	"dorisgo/meta"
)

// olderErasures records the partitions that the leader sees disappear below meta.OwnerLevel, where Apply records none.
type olderErasures struct {
	// seen is meta.State.ColdPartitions at the catalog index.
	seen  map[int64]string
	index uint64
}

func (o *olderErasures) record(ctx context.Context, node upkeep.Node) {
	next, marks := *o, map[string][]int64{}
	node.View(func(st *meta.State) {
		if st.CatalogIndex() == o.index {
			return
		}
		next = olderErasures{index: st.CatalogIndex()}
		if st.FeatureLevel() < meta.OwnerLevel {
			next.seen = st.ColdPartitions()
		}
		for id, name := range o.seen {
			r, err := st.Resource(name)
			if err != nil || !st.Erased(id) {
				continue
			}
			if marks[name] == nil {
				marks[name] = slices.Collect(maps.Keys(r.ErasedAt))
			}
			marks[name] = append(marks[name], id)
		}
	})
	for name, ids := range marks {
		if _, err := node.Propose(ctx, &meta.MarkErased{Resource: name, PartitionIDs: ids}); err != nil {
			return // the next round finds the same partitions
		}
	}
	*o = next
}
