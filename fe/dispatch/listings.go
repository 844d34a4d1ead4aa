package dispatch

import (
	"sync"
	"time"

	"dorisgo/rpc/bepb"
)

// listed is what a backend said of a tablet's files.
type listed struct {
	backendID int64
	digest    uint64
	files     []*bepb.PinnedFile
}

// listing is a table's, by tablet. It does not change once it is remembered.
type listing map[int64]listed

// listingTime is how long a listing is remembered.
const listingTime = 2 * time.Minute

// listings are the latest of each table, so that backends send only the tablets that changed.
// The zero value has none; it is safe for concurrent use.
type listings struct {
	mu      sync.Mutex
	byTable map[int64]*remembered
}

type remembered struct {
	listing
	expiry *time.Timer
}

// of is nil if there is none.
func (l *listings) of(tableID int64) listing {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.byTable[tableID]; r != nil {
		return r.listing
	}
	return nil
}

func (l *listings) remember(tableID int64, latest listing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.byTable[tableID]; r != nil {
		r.listing = latest
		r.expiry.Reset(listingTime)
		return
	}
	if l.byTable == nil {
		l.byTable = map[int64]*remembered{}
	}
	l.byTable[tableID] = &remembered{latest, time.AfterFunc(listingTime, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.byTable, tableID)
	})}
}
