package autoid

import (
	"context"
	"time"

	"dorisgo/meta"
)

// grace is how long rows have for entering a transaction before a fence may pass their ids.
const grace = 250 * time.Millisecond

// fence lets a client name an id that may have been given out automatically.
//
// A row with an automatic key is stored without a look at the table, which lets it join a group. If a client named
// that id before the row had arrived, its check would find no duplicate, and one row would replace the other. No wait
// alone prevents that, since a write may stall for any time between getting its ids and beginning. So the leader raises
// meta.Table.AutoFence, which keeps those ids out of all later transactions, and waits for the earlier ones.
//
// Invariant: a row with an automatic id through raised is committed, or in a transaction through barrier, or never stored.
type fence struct {
	// issued has the last ids of rows that are stored without a check.
	issued issue
	// next is where the fence is raised to once the grace is over. Later ids leave it alone, or a busy table would never get there.
	next            issue
	raised, barrier int64
}

// issue says that the ids through last were given out by a certain time.
type issue struct {
	last int64
	at   time.Time
}

// inherit starts a term. Earlier leaders may have given out any reserved id until it began.
func (f *fence) inherit(node Node, t *meta.Table, began time.Time) {
	*f = fence{issued: issue{t.AutoReserved, began}, raised: t.AutoFence}
	_, f.barrier = undecided(node, t.ID)
}

// contests reports whether a row with an id of a range may still be on its way, and takes the next step to end that.
func (f *fence) contests(ctx context.Context, node Node, table, lowest, highest int64) (bool, error) {
	highest = min(highest, f.issued.last)
	if lowest > highest {
		return false, nil
	}
	for f.raised < highest {
		if f.next.last <= f.raised {
			f.next = f.issued
		}
		if time.Since(f.next.at) < grace {
			return true, nil
		}
		if err := f.raise(ctx, node, table); err != nil {
			return false, err
		}
	}
	oldest, _ := undecided(node, table)
	return oldest != 0 && oldest <= f.barrier, nil
}

func (f *fence) raise(ctx context.Context, node Node, table int64) error {
	var level uint32
	node.View(func(s *meta.State) { level = s.FeatureLevel() })
	if level >= meta.FenceLevel {
		if _, err := node.Propose(ctx, &meta.ReserveIDs{TableID: table, Fence: f.next.last}); err != nil {
			return err
		}
	}
	f.raised = f.next.last
	_, f.barrier = undecided(node, table)
	return nil
}

// undecided returns the lowest and the highest id of a table's undecided loads, or zeros. Leases do not count: their rows
// are checked, or numbered while no other write can take an id.
func undecided(node Node, table int64) (oldest, newest int64) {
	node.View(func(s *meta.State) {
		for _, t := range s.UndecidedTxns() {
			if t.TableID != table || t.IsLease() {
				continue
			}
			if oldest == 0 || t.ID < oldest {
				oldest = t.ID
			}
			newest = max(newest, t.ID)
		}
	})
	return oldest, newest
}
