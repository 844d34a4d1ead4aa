package directwrite

import (
	"sync"
	"time"
)

const (
	// knownSeriesBytes is the most that one known series takes, with the spare room of its map.
	knownSeriesBytes = 40
	// scopeIdle is how long the series of a day stay known after the day's last sample.
	scopeIdle = time.Hour
)

// seriesScope identifies the rows of a table series for one day. Whatever erases rows or columns of that table
// replaces their partition, or raises the table's epoch or schema version, and so begins a new scope.
type seriesScope struct {
	partition int64
	epoch     uint64
	schema    int32
	day       int64
}

// knownSeries has the ids of the series whose rows this backend has committed. A missing id costs one more row, whereas a
// wrong id would hide samples. It is safe for concurrent use.
type knownSeries struct {
	mu     sync.Mutex
	scopes map[seriesScope]*idSet
	// count is the number of all ids, which stays within limit.
	count, limit int
}

type idSet struct {
	ids  map[uint64]struct{}
	used time.Time
}

func (k *knownSeries) has(scope seriesScope, id uint64, now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	set := k.scopes[scope]
	if set == nil {
		return false
	}
	set.used = now
	_, ok := set.ids[id]
	return ok
}

func (k *knownSeries) add(scope seriesScope, ids []uint64, now time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	set := k.scopes[scope]
	if set == nil {
		set = &idSet{ids: map[uint64]struct{}{}}
		k.scopes[scope] = set
	}
	set.used = now
	k.count -= len(set.ids)
	for _, id := range ids {
		set.ids[id] = struct{}{}
	}
	k.count += len(set.ids)
	k.trim(now)
}

// trim forgets the idle scopes, and then as many ids as exceed the limit. It takes random ids of the least recently
// used scope, since senders repeat all their series in turn, so that the oldest id is the next to come.
func (k *knownSeries) trim(now time.Time) {
	for {
		var oldest *idSet
		for scope, set := range k.scopes {
			if len(set.ids) == 0 || now.Sub(set.used) > scopeIdle {
				k.count -= len(set.ids)
				delete(k.scopes, scope)
			} else if oldest == nil || set.used.Before(oldest.used) {
				oldest = set
			}
		}
		if k.count <= k.limit {
			return
		}
		for id := range oldest.ids {
			delete(oldest.ids, id)
			k.count--
			if k.count == k.limit {
				break
			}
		}
	}
}
