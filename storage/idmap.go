package storage

import (
	"maps"
	"slices"
)

// idMap is a map that keeps its values in the order of their ids too: periodic work goes through all
// tablets and partitions far more often than they change. Its owner guards it. The zero value is empty.
type idMap[T any] struct {
	byID map[int64]T
	// ordered is nil after a change.
	ordered []T
}

func (m *idMap[T]) get(id int64) T { return m.byID[id] }

func (m *idMap[T]) put(id int64, v T) {
	if m.byID == nil {
		m.byID = map[int64]T{}
	}
	m.byID[id], m.ordered = v, nil
}

func (m *idMap[T]) remove(id int64) {
	delete(m.byID, id)
	m.ordered = nil
}

// sorted returns a slice that nobody changes.
func (m *idMap[T]) sorted() []T {
	if m.ordered == nil {
		for _, id := range slices.Sorted(maps.Keys(m.byID)) {
			m.ordered = append(m.ordered, m.byID[id])
		}
	}
	return m.ordered
}
