package write

import (
	"sync"
	"sync/atomic"
)

// updatesUnderWay records the large values of this backend's running partial updates. No stored row shows them yet.
type updatesUnderWay struct {
	mu    sync.Mutex
	loads map[int64]map[updatedRow]valueSizes // by transaction
	// drafts counts down, so that a draft has a key in loads that no transaction has.
	drafts atomic.Int64
}

type updatedRow struct {
	tablet int64
	key    string
}

// valueSizes maps column ids to sizes in bytes.
type valueSizes map[int32]int

func (s valueSizes) raise(to valueSizes) {
	for id, n := range to {
		s[id] = max(s[id], n)
	}
}

// add records an update of a row, and returns the size of each column's largest value under way.
func (u *updatesUnderWay) add(txnID int64, row updatedRow, sizes valueSizes) valueSizes {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.loads == nil {
		u.loads = map[int64]map[updatedRow]valueSizes{}
	}
	if u.loads[txnID] == nil {
		u.loads[txnID] = map[updatedRow]valueSizes{}
	}
	if u.loads[txnID][row] == nil {
		u.loads[txnID][row] = valueSizes{}
	}
	u.loads[txnID][row].raise(sizes)
	largest := valueSizes{}
	for _, rows := range u.loads {
		largest.raise(rows[row])
	}
	return largest
}

// end forgets the updates of a load that has ended.
func (u *updatesUnderWay) end(txnID int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.loads, txnID)
}
