package groupcommit

import "time"

// commitBudget paces a table's async groups that have the interval auto and that nobody waits for.
//
// Every commit passes the leader, so a limit for each table or each backend would let the leader's work grow with
// their number. Instead, the leader counts the active tables of the whole cluster (Options.ActiveTables), and each of
// them takes an equal share of clusterCommits. A table saves up the share that it does not use, so the first few writes
// after a quiet time are committed at once. A steady stream of loads uses those savings up, and its last rows would wait
// for a pause in which no more come. So a group whose loads have stopped may borrow the next commit, which leaves the
// long-term rate as it is. No group waits for longer than maxAutoPause.
type commitBudget struct {
	// spentUntil is the time up to which the table has used its share.
	spentUntil time.Time
}

const (
	// clusterCommits is the budget of the whole cluster, in commits a second.
	clusterCommits = 20
	// minAutoPause and maxAutoPause bound the time that one commit takes from a table's share.
	// The longest pause leaves the commit a second of the 3 s that are promised.
	minAutoPause, maxAutoPause = 250 * time.Millisecond, 2 * time.Second
	// savedShare is how much of its share a table can save up.
	savedShare = time.Second
	// quietTime without a load shows that a group's loads have stopped.
	quietTime = 25 * time.Millisecond
)

// autoPause is the time that a commit takes from a table's share. The backends of a hot table divide the shortest pause's rate between them.
func (m *Manager) autoPause(tableID int64) time.Duration {
	share := time.Duration(m.opts.ActiveTables()) * time.Second / clusterCommits
	least := time.Duration(max(m.opts.Spread(tableID), 1)) * minAutoPause
	return min(max(share, least), maxAutoPause)
}

// wait is how long it takes until the table may seal a group, unless another load joins it after lastLoad.
func (b *commitBudget) wait(now, lastLoad time.Time, pause time.Duration) time.Duration {
	regular := b.spentUntil.Add(-savedShare).Sub(now)
	loan := min(pause, maxAutoPause-pause) // the next group waits for its own pause, and for the loan
	borrowed := max(regular-loan, lastLoad.Add(quietTime).Sub(now))
	return min(regular, borrowed)
}

// allows reports whether the table may commit now without a loan.
func (b *commitBudget) allows(now time.Time) bool { return !b.spentUntil.After(now.Add(savedShare)) }

// spend counts a seal. One that did not wait for the budget, as that of a full group, does not add to the next group's pause.
func (b *commitBudget) spend(now time.Time, pause time.Duration, reason SealReason) {
	ahead := max(b.spentUntil.Sub(now), 0)
	if reason != SealAuto {
		ahead = min(ahead, savedShare)
	}
	b.spentUntil = now.Add(ahead + pause)
}
