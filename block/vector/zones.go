package vector

import "slices"

// zone has the least and the greatest of zoneRows neighbouring numbers. Measurements change slowly, so a search for
// rare values passes over most zones without decoding them.
type zone struct{ least, most int64 }

const (
	// zoneRows is the size of a block of packed numbers.
	zoneRows = 128
	// minZones is how many zones a vector must have for them to pay.
	minZones = 16
)

// searchZones counts a search of numbers. It returns nil while the vector has no zones.
func (v *Vector) searchZones(s *scratch) []zone {
	if zones := v.zones.Load(); zones != nil {
		return *zones
	}
	if v.rows < minZones*zoneRows {
		return nil
	}
	searches := v.zoneSearches.Add(1)
	if searches != indexAt {
		return nil
	}
	s.numbers = v.Int64s(s.numbers, All(v.rows))
	zones := make([]zone, 0, (v.rows+zoneRows-1)/zoneRows)
	for numbers := range slices.Chunk(s.numbers, zoneRows) {
		zones = append(zones, zone{slices.Min(numbers), slices.Max(numbers)})
	}
	v.zones.Store(&zones)
	return zones
}

func (v *Vector) zoneBytes() int {
	if zones := v.zones.Load(); zones != nil {
		return 16 * len(*zones)
	}
	return 0
}

// inZones narrows rows to those whose zones may have a number of a filter without NULL. A NULL only widens its zone.
func (f *Filter) inZones(s *scratch, v *Vector, rows []int32) []int32 {
	if v.dictionary != nil && f.set.Discrete() { // an index finds those faster
		return rows
	}
	if len(rows) < v.rows/rare || v.ends != nil {
		return rows
	}
	zones := v.searchZones(s)
	if zones == nil {
		return rows
	}
	s.zoned = s.zoned[:0]
	for len(rows) > 0 {
		z, n := rows[0]/zoneRows, min(len(rows), zoneRows)
		if end := (z + 1) * zoneRows; rows[n-1] >= end {
			n, _ = slices.BinarySearch(rows[:n], end)
		}
		if at, _ := slices.BinarySearch(f.highs, zones[z].least); at < len(f.lows) && f.lows[at] <= zones[z].most {
			s.zoned = append(s.zoned, rows[:n]...)
		}
		rows = rows[n:]
	}
	return s.zoned
}
