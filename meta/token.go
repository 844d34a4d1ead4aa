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

// Deletion is the encoded predicate of a DELETE. An empty one matches all rows.
type Deletion struct {
	TableID   int64
	Predicate []byte
}

// noteDeletions follows the commit of t. Its predicates reach only the partitions that it names.
func (s *State) noteDeletions(t *txn.Txn, c *CommitTxn) {
	for _, use := range t.Tables() {
		r := &txn.Removal{}
		for _, d := range c.Deletions {
			if d.TableID == use.TableID {
				r.Predicates = append(r.Predicates, d.Predicate)
			}
		}
		if r.Predicates == nil {
			continue
		}
		var named []*Partition
		for _, pc := range c.Partitions {
			if place := s.places[pc.PartitionID]; place != nil && place.tableID == use.TableID {
				named = append(named, place.of)
			}
		}
		s.noteRemoval(s.GroupTable(use.TableID), r, named, false)
	}
}

// noteLostPartitions precedes a change of a table, which may drop or replace partitions. A rewrite keeps their rows.
func (s *State) noteLostPartitions(next *Table) {
	old := s.GroupTable(next.ID)
	if old == nil || next.Rewritten > old.Rewritten || slices.EqualFunc(old.Partitions, next.Partitions, func(a, b *Partition) bool { return a.ID == b.ID }) {
		return
	}
	expired := slices.ContainsFunc(next.Dropped, func(d *DroppedPartition) bool { return d.Expired && d.Until > old.Epoch })
	s.noteRemoval(old, &txn.Removal{Epoch: next.Epoch}, except(old.Partitions, next.Partitions), expired)
}

// noteRemoval gives a removal the spans of its partitions, unless a repeat may put its rows into other partitions than its
// first try did. Expired ones are too old for either.
func (s *State) noteRemoval(t *Table, r *txn.Removal, parts []*Partition, expired bool) {
	if len(parts) == 0 || t.Keys == UniqueKeys || s.featureLevel < RetryLevel {
		return
	}
	if !t.Partitioned() || !expired && slices.ContainsFunc(t.Partitioning.Columns, func(i int) bool { return t.Columns[i].Varies() }) {
		parts = nil
	}
	r.Spans = joinedSpans(parts...)
	s.book.NoteRemoval(t.ID, r)
}

// joinedSpans has the keys of some partitions, with one span for each run of neighbours.
func joinedSpans(parts ...*Partition) (spans []txn.Span) {
	for _, p := range parts {
		for span := range p.Spans {
			if last := len(spans) - 1; last >= 0 && string(spans[last].To) == span.From {
				spans[last].To = []byte(span.To)
			} else {
				spans = append(spans, txn.Span{From: []byte(span.From), To: []byte(span.To)})
			}
		}
	}
	return spans
}
