package be

import (
	"dorisgo/be/catalog"
	"dorisgo/meta"
)

// endsGroups reports whether a change of a table ends its groups. meta.AutoIntervalMs is below all other intervals.
func endsGroups(was, now *meta.Table) bool {
	return now.Epoch != was.Epoch || now.SchemaVersion != was.SchemaVersion || now.Props.GroupCommitIntervalMs < was.Props.GroupCommitIntervalMs
}

// sealChanged returns a function that seals a table's open groups if its epoch or schema has changed since the last call:
// whoever changed it waits until the groups of before are decided, and should not wait for their interval.
// Nor should their rows, when the interval becomes shorter.
// The function runs after each change of the catalog, so it does little for the other tables.
func sealChanged(c *catalog.Catalog, seal func(tableID int64)) func() {
	seen := map[int64]*meta.Table{}
	return func() {
		var ended []int64
		present := 0
		c.EachTable(func(t *meta.Table) {
			present++
			was := seen[t.ID]
			if was == t {
				return
			}
			if was != nil && endsGroups(was, t) {
				ended = append(ended, t.ID)
			}
			seen[t.ID] = t
		})
		if len(seen) > present {
			for id := range seen {
				if _, ok := c.TableByID(id); !ok {
					ended = append(ended, id)
					delete(seen, id)
				}
			}
		}
		for _, id := range ended {
			seal(id)
		}
	}
}
