package meta

func (s *State) allPlaces() map[int64]*partitionPlace {
	s.Visits.Add(len(s.places))
	return s.places
}
