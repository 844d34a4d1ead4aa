package be

import (
	"dorisgo/be/catalog"
)

// sealer seals a table's open groups when its epoch or schema changes: whoever
// changed it waits until the groups of before are decided, and should not wait for their interval.
// Nor should their rows, when the interval becomes shorter.
type sealer struct {
	catalog *catalog.Catalog
	seal    func(tableID int64)
	seen    map[int64]tableState
}

// tableState is what ends the groups of a table when it changes.
type tableState struct {
	epoch      uint64
	schema     int32
	intervalMs int32 // meta.AutoIntervalMs is below all others
}

func (now tableState) ends(was tableState) bool {
	return now.epoch != was.epoch || now.schema != was.schema || now.intervalMs < was.intervalMs
}

func newSealer(c *catalog.Catalog, seal func(int64)) *sealer {
	return &sealer{catalog: c, seal: seal, seen: map[int64]tableState{}}
}

// poll seals what changed since the last poll.
func (s *sealer) poll() {
	now := map[int64]tableState{}
	for _, t := range s.catalog.Tables() {
		now[t.ID] = tableState{t.Epoch, t.SchemaVersion, t.Props.GroupCommitIntervalMs}
		if was, known := s.seen[t.ID]; known && now[t.ID].ends(was) {
			s.seal(t.ID)
		}
	}
	for id := range s.seen {
		if _, ok := now[id]; !ok {
			s.seal(id) // dropped
		}
	}
	s.seen = now
}
