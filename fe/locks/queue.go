package locks

import "dorisgo/meta"

// place is where a request stands in the queue of its lock.
type place uint8

const (
	absent place = iota
	holds
	waits
	// deadlocked is the latest request in a cycle of connections that wait for each other.
	deadlocked
)

// placesOf returns the places of one frontend's requests, by their ids. All frontends read the
// same queue, so they agree on the one request that must leave a cycle.
func placesOf(queue []meta.LockRequest, frontend string) map[uint64]place {
	type connection struct {
		frontend string
		id       uint32
	}
	places := map[uint64]place{}
	holders := map[string]connection{}
	waitsFor := map[connection]connection{}
	for _, r := range queue {
		asker, at := connection{r.Frontend, r.Connection}, waits
		holder, held := holders[r.Name]
		for next, ok := holder, held; ok && at == waits; next, ok = waitsFor[next] {
			if next == asker {
				at = deadlocked
			}
		}
		if !held {
			holders[r.Name], at = asker, holds
		} else if at == waits {
			waitsFor[asker] = holder
		}
		if r.Frontend == frontend {
			places[r.ID] = at
		}
	}
	return places
}
