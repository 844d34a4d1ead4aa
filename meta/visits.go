package meta

import "sync/atomic"

// CountVisits has the state count the partitions and tablets that are looked at (txn.Visits). Readers may call it.
func (s *State) CountVisits(counter *atomic.Int64) { s.book.Visits.CountIn(counter) }

func (s *State) allPlaces() map[int64]*partitionPlace {
	s.book.Visits.Add(len(s.places))
	return s.places
}
