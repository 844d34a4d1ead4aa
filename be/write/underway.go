package write

import "sync"

// updatesUnderWay records the large values of this backend's running partial updates, which no stored row shows yet.
type updatesUnderWay struct {
	mu    sync.Mutex
	loads map[int64]map[updatedRow]valueSizes // by transaction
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
func (g *updatesUnderWay) add(txnID int64, row updatedRow, sizes valueSizes) valueSizes {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.loads == nil {
		g.loads = map[int64]map[updatedRow]valueSizes{}
	}
	if g.loads[txnID] == nil {
		g.loads[txnID] = map[updatedRow]valueSizes{}
	}
	if g.loads[txnID][row] == nil {
		g.loads[txnID][row] = valueSizes{}
	}
	g.loads[txnID][row].raise(sizes)
	largest := valueSizes{}
	for _, rows := range g.loads {
		largest.raise(rows[row])
	}
	return largest
}

// end forgets the updates of a load that has ended.
func (g *updatesUnderWay) end(txnID int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.loads, txnID)
}
