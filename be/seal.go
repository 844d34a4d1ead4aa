package be

import (
	"dorisgo/be/catalog"
	"dorisgo/meta"
)

// sealer seals a table's open groups when its epoch or schema changes: whoever
// changed it waits until the groups of before are decided, and should not wait for their interval.
// Nor should their rows, when the interval becomes shorter.
type sealer struct {
	catalog *catalog.Catalog
	seal    func(tableID int64)
	seen    map[int64]*meta.Table
}

// endsGroups reports whether a change of a table ends its groups. meta.AutoIntervalMs is below all other intervals.
func endsGroups(was, now *meta.Table) bool {
	return now.Epoch != was.Epoch || now.SchemaVersion != was.SchemaVersion || now.Props.GroupCommitIntervalMs < was.Props.GroupCommitIntervalMs
}

func newSealer(c *catalog.Catalog, seal func(int64)) *sealer {
	return &sealer{catalog: c, seal: seal, seen: map[int64]*meta.Table{}}
}

// poll seals what changed since the last poll. It runs after each change of the catalog, so it does little for the other tables.
func (s *sealer) poll() {
	var ended []int64
	present := 0
	s.catalog.EachTable(func(t *meta.Table) {
		present++
		was := s.seen[t.ID]
		if was == t {
			return
		}
		if was != nil && endsGroups(was, t) {
			ended = append(ended, t.ID)
		}
		s.seen[t.ID] = t
	})
	if len(s.seen) > present {
		for id := range s.seen {
			if _, ok := s.catalog.TableByID(id); !ok {
				ended = append(ended, id)
				delete(s.seen, id)
			}
		}
	}
	for _, id := range ended {
		s.seal(id)
	}
}
