package autoid

import (
	"slices"
	"time"

	"dorisgo/meta"
)

// A row with an automatic key is stored without a look at the table, which lets it join a group. If a client named
// that id before the row had arrived, its check would find no duplicate, and one row would replace the other. So such a client
// waits for the automatic row, as it would for its lock in MySQL.

const (
	// arrival is how long rows may take from getting their ids to being in a transaction.
	arrival = 2 * time.Second
	// maxIssues bounds what a counter remembers while a transaction stays open.
	maxIssues = 1024
)

// issue has automatic ids that were given out from one time to another.
type issue struct {
	first, last int64
	from, until time.Time
}

// note remembers ids that are given out now.
func (c *counter) note(node Node, table, first, last int64) {
	now, n := time.Now(), len(c.underWay)
	if n > 0 && now.Sub(c.underWay[n-1].from) >= time.Second {
		c.forgetArrived(node, table)
		n = len(c.underWay)
	}
	if n == maxIssues || n > 0 && now.Sub(c.underWay[n-1].from) < time.Second {
		c.underWay[n-1].last, c.underWay[n-1].until = last, now
		return
	}
	c.underWay = append(c.underWay, issue{first, last, now, now})
}

// forgetArrived drops the issues whose rows are committed, or never will be.
func (c *counter) forgetArrived(node Node, table int64) {
	oldest := time.Now()
	node.View(func(s *meta.State) {
		for _, t := range s.UndecidedTxns() {
			if began := time.UnixMilli(t.PrepareMs); t.TableID == table && !t.IsLease() && began.Before(oldest) {
				oldest = began
			}
		}
	})
	c.underWay = slices.DeleteFunc(c.underWay, func(i issue) bool { return i.until.Add(arrival).Before(oldest) })
}

// contests reports whether a row with an id of a range may still be on its way.
func (c *counter) contests(node Node, table, lowest, highest int64) bool {
	overlaps := func(i issue) bool { return max(i.first, lowest) <= min(i.last, highest) }
	if slices.ContainsFunc(c.underWay, overlaps) {
		c.forgetArrived(node, table)
	}
	return slices.ContainsFunc(c.underWay, overlaps)
}
