package meta

import (
	"cmp"
	"slices"

	"dorisgo/meta/txn"
)

// TxnsByPrefix are what TxnByLabel finds for each label that begins with a prefix, by id.
func (s *State) TxnsByPrefix(dbID int64, prefix string) (txns []*txn.Txn) {
	for _, label := range s.book.LabelsFrom(dbID, prefix) {
		txns = append(txns, s.TxnByLabel(dbID, label))
	}
	slices.SortFunc(txns, func(a, b *txn.Txn) int { return cmp.Compare(a.ID, b.ID) })
	return txns
}
