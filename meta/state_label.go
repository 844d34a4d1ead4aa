package meta

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/meta/txn"
)

// Loads are the transactions whose labels have a prefix: those of a table's database, and the chunks that the table remembers.
type Loads struct {
	Table *Table
	// Txns are by id.
	Txns []*txn.Txn
	// ForgottenMs is the wall clock before which the table had other chunks, or 0.
	ForgottenMs int64
}

// LoadsByPrefix finds them.
func (s *State) LoadsByPrefix(t *Table, prefix string) Loads {
	l := Loads{Table: t}
	for _, label := range s.book.LabelsFrom(t.DBID, prefix) {
		l.Txns = append(l.Txns, s.TxnByLabel(t.DBID, label))
	}
	for _, x := range s.chunks[t.ID].records {
		if x.Forgotten && x.TableEpoch >= t.Emptied {
			l.ForgottenMs = x.CommitMs
		}
		if strings.HasPrefix(x.Label, prefix) {
			l.Txns = append(l.Txns, x)
		}
	}
	if x := s.TxnByLabel(t.DBID, prefix); x != nil { // a label that has outlived its transaction is found only whole
		l.Txns = append(l.Txns, x)
	}
	slices.SortStableFunc(l.Txns, func(a, b *txn.Txn) int { return cmp.Compare(a.ID, b.ID) })
	l.Txns = slices.CompactFunc(l.Txns, func(a, b *txn.Txn) bool { return a.ID == b.ID })
	return l
}
