package txn

import (
	"math"
	"slices"
)

// A busy database forgets its finished transactions within minutes, since their records take too much memory. But a
// client may retry under its label for hours. So the label of a stored load is kept like a token, in 45 bytes: the key is
// the label's hash, and the sum says how far its transaction's id lies after Held.TxnID.

// MaxUsedLabels bounds such labels in all databases, to about 450 MB.
const MaxUsedLabels = 10_000_000

func labelKey(label string) uint64 { return TokenKey(label, 0) }

// holdLabels keeps the labels of a database's visible transactions that are being forgotten.
func (b *Book) holdLabels(forgotten []*Txn) {
	slices.SortFunc(forgotten, byID)
	var all []*Held
	byTable := map[int64]*Held{}
	for _, t := range forgotten {
		h := byTable[t.TableID]
		if h == nil || h.TableEpoch != t.TableEpoch || t.ID-h.TxnID > math.MaxUint32 {
			h = &Held{Kind: usedLabels, DBID: t.DBID, TableID: t.TableID, TxnID: t.ID, TableEpoch: t.TableEpoch, CommitFSM: b.clock}
			byTable[t.TableID], all = h, append(all, h)
		}
		h.Tokens = h.Tokens.Append(Token{Key: labelKey(t.Label), Sum: uint32(t.ID - h.TxnID)})
	}
	for _, h := range all {
		b.hold(h)
	}
}

// byUsedLabel is what is known of the forgotten transaction with a label, or nil.
func (b *Book) byUsedLabel(dbID int64, label string) *Txn {
	w := b.held[usedLabels].of[dbID]
	if w == nil || len(label) > maxLabelLength {
		return nil
	}
	use, ok := w.first[labelKey(label)]
	if !ok {
		return nil
	}
	h := w.byNumber[use.commit]
	return &Txn{ID: h.TxnID + int64(use.sum), DBID: dbID, TableID: h.TableID, TableEpoch: h.TableEpoch, Label: label, State: Visible}
}

// cleanUsedLabel frees one such label of a database, or all if label is empty, and returns their number.
func (b *Book) cleanUsedLabel(dbID int64, label string) int {
	all := &b.held[usedLabels]
	w, before := all.of[dbID], all.tokens
	if label == "" {
		all.forget(dbID)
	} else if b.byUsedLabel(dbID, label) != nil {
		key := labelKey(label)
		c := &w.commits[slices.IndexFunc(w.commits, func(c numbered) bool { return c.number == w.first[key].commit })]
		rest := *c.Held
		rest.Tokens = nil
		for t := range c.Tokens.All() {
			if t.Key != key {
				rest.Tokens = rest.Tokens.Append(t)
			}
		}
		c.Held, w.byNumber[c.number] = &rest, &rest
		delete(w.first, key)
		all.tokens--
	}
	return before - all.tokens
}
