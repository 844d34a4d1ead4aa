package meta

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// RetryLevel is the feature level from which a commit may have derived tokens, and a label outlives its transaction.
const RetryLevel = 8

// CheckToken is the first check of a load with a token
// (docs/internals/protocol/groups.md#tokens-at-commit). stored is set if its rows are visible
// already. Otherwise the load continues, in a transaction that begins by the FSM time beginBy. An
// outdated State only leaves more to the commit.
func (s *State) CheckToken(tableID int64, t txn.Token) (stored *txn.Holder, beginBy int64, err error) {
	h := s.book.Holder(tableID, t, placement{s})
	switch {
	case h == nil && s.book.TokensFull(tableID, &s.limits):
		return nil, 0, doriserr.New(doriserr.ExceededLimit, "the cluster remembers as many tokens as it may, %d: try again later, raise %s or lower %s",
			s.limits.TokenMax, ConfigTokenMax, ConfigTokenKeepS)
	case h == nil:
	case h.Match != txn.SameRows:
		return nil, 0, h.Err()
	case s.Txn(h.TxnID) == nil || s.Txn(h.TxnID).State == txn.Visible:
		return h, 0, nil
	}
	return nil, s.Clock() + txn.TokenDelayMs, nil
}

// TakenTokens explains txn.ErrTokensTaken: the holders of those tokens that a transaction
// cannot commit.
func (s *State) TakenTokens(t *txn.Txn, c *txn.Claim) []txn.Holder {
	return s.book.Taken(t, c, placement{s})
}

// forgetDerivedAfter follows a commit into a table that may have removed rows, or whose own rows may be gone: a DROP PARTITION
// takes those of the groups that began before it.
func (s *State) forgetDerivedAfter(table *Table, t *txn.Txn, c *txn.Commit) {
	removes := hasPredicate(c.Partitions) || t.IsLease() && len(c.Partitions) > 0
	if removes || len(c.Claim.Derived) > 0 && (t.DroppedRows > 0 || !table.onlyExpiredSince(t.TableEpoch)) {
		for _, use := range t.Tables() {
			s.book.ForgetDerived(use.TableID)
		}
	}
}

// forgetDerivedBefore precedes a change of a table, which may drop or replace partitions. Rows that retention has
// dropped are wanted back only after a change of its rules.
func (s *State) forgetDerivedBefore(next *Table) {
	old := s.GroupTable(next.ID)
	if old == nil || !s.book.HasDerived(next.ID) {
		return
	}
	expired := next.Epoch > old.Epoch && next.onlyExpiredSince(old.Epoch)
	if except(old.Partitions, next.Partitions) != nil && !expired || old.Props.Dynamic != next.Props.Dynamic {
		s.book.ForgetDerived(next.ID)
	}
}

// onlyExpiredSince reports whether retention has begun all of the table's epochs after one.
func (t *Table) onlyExpiredSince(epoch uint64) bool {
	for ; epoch < t.Epoch; epoch++ {
		if !slices.ContainsFunc(t.Dropped, func(d *DroppedPartition) bool { return d.Expired && d.Until == epoch+1 }) {
			return false
		}
	}
	return true
}

// TokenHeldBy are the commits that have a token's key in a table, oldest first.
func (s *State) TokenHeldBy(tableID int64, key uint64) []*txn.Held {
	return s.book.HeldBy(tableID, key)
}

// MayHoldTokens are the undecided transactions of a table that may yet commit a token, by id.
func (s *State) MayHoldTokens(tableID int64) []*txn.Txn { return s.book.MayHoldTokens(tableID) }

// TokenCount is the number of tokens that the cluster remembers, and of those that came
// with different rows.
func (s *State) TokenCount() (all, reused int) { return s.book.TokenCount() }

// Unshown is nil once readers see all loads of t. Until then it is t, or a transaction that has
// the rows of a load which t left out as a repeat.
func (s *State) Unshown(t *txn.Txn) *txn.Txn { return s.book.Unshown(t) }
