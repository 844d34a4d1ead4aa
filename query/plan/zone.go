package plan

import (
	"slices"

	"dorisgo/meta"
)

// zoneRows is the most rows that the backends of one zone share among themselves. A larger
// query gains more from the processors of all zones than it loses by the trips.
const zoneRows = 2_000_000

// Nearest returns the near backends among ids, or else all of them. It leaves ids unchanged.
func (q *Query) Nearest(st *meta.State, ids []int64) []int64 {
	if q.Near.Zone == "" {
		return ids
	}
	near := slices.DeleteFunc(slices.Clone(ids), func(id int64) bool { return !q.Near.Has(id, st.Backend(id).Site.Zone) })
	if len(near) == 0 {
		return ids
	}
	return near
}

// outgrowsZone is false for a query that one backend can read whole, since it would run on one backend in any case.
func (r *reader) outgrowsZone() bool {
	if r.Near.Zone == "" || r.readsAll(r.at) {
		return false
	}
	rows := 0.0
	for i := range r.tables {
		rows += r.storedRows(i)
	}
	return rows > zoneRows
}
