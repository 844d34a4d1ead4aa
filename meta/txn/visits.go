package txn

import "sync/atomic"

// Visits counts how often the state of a partition or of one of its tablets is looked at. Apply waits for whoever
// does that, so a test can show by this count, and without a clock, that no job makes commits wait for the whole catalog.
type Visits struct{ counter atomic.Pointer[atomic.Int64] }

// CountIn starts the count.
func (v *Visits) CountIn(counter *atomic.Int64) { v.counter.Store(counter) }

// Add counts visits, if a test has asked for that.
func (v *Visits) Add(n int) {
	if counter := v.counter.Load(); counter != nil {
		counter.Add(int64(n))
	}
}

func (b *BookReader) part(id int64) *partition {
	b.Visits.Add(1)
	return b.parts[id]
}

func (b *BookReader) allParts() map[int64]*partition {
	b.Visits.Add(len(b.parts))
	return b.parts
}
