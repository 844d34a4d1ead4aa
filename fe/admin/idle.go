package admin

import (
	"sync"
	"time"

	"dorisgo/meta"
)

// idleRounds is for how many rounds of retention a period must get no rows before it is closed.
const idleRounds = 10

// sightings remember since when the leader has known the versions of expired partitions. Unlike
// the time of a version, that does not depend on a wall clock.
type sightings struct {
	mu sync.Mutex
	of map[int64]sighting
}

type sighting struct {
	version int64
	since   time.Time
}

// idle leaves out the partitions that a backfill may still be writing, or has just asked for.
func (s *Server) idle(parts []*meta.Partition, now time.Time) (idle []*meta.Partition) {
	wait := idleRounds * s.Limits().KeepPartitionsEvery
	s.seen.mu.Lock()
	defer s.seen.mu.Unlock()
	if s.seen.of == nil {
		s.seen.of = map[int64]sighting{}
	}
	s.Catalog.View(func(st *meta.State) {
		for _, p := range parts {
			v, _ := st.PartitionVersion(p.ID)
			if seen, ok := s.seen.of[p.ID]; !ok || seen.version != v.Visible {
				s.seen.of[p.ID] = sighting{v.Visible, time.Now()}
			}
			if time.Since(s.seen.of[p.ID].since) >= wait || v.VisibleTimeMs != 0 && now.Sub(time.UnixMilli(v.VisibleTimeMs)) >= wait {
				idle = append(idle, p)
			}
		}
	})
	return idle
}

// forgetErased drops the sightings of partitions that no longer exist.
func (s *Server) forgetErased() {
	s.seen.mu.Lock()
	defer s.seen.mu.Unlock()
	s.Catalog.View(func(st *meta.State) {
		for id := range s.seen.of {
			if st.Partition(id) == nil {
				delete(s.seen.of, id)
			}
		}
	})
}
