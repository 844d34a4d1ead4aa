package change

import (
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
)

// Delete is a DELETE from a table without a UNIQUE KEY.
type Delete struct {
	Table     *meta.Table
	Predicate block.Predicate
	// Removed, unless it is nil, matches the rows under Predicate that are not stored again.
	Removed block.Predicate
}

// Delete adds a DELETE, which the commit applies to all rows that the table has by then. It stores
// the rows of spared again, which may be nil. The caller must also Require a check that reads the table, and proves
// that these are the rows that the statement saw.
func (x *Txn) Delete(d Delete, spared *block.Block) error {
	w, err := x.of(d.Table)
	if err != nil {
		return err
	}
	s := &Step{table: w.table, first: w.newOutcome(nil), deletes: &d, size: len(block.AppendPredicate(nil, slices.Concat(d.Predicate, d.Removed)))}
	if spared != nil {
		s.first.wrote = spared
	}
	return x.add(s)
}

// Changes reports whether the transaction has written new rows to a table, and returns its predicates for the stored ones.
func (x *Txn) Changes(t *meta.Table) (wrote bool, deleted []block.Predicate) {
	if !x.Changed(t) {
		return false, nil
	}
	for _, s := range x.tables[t.ID].steps {
		if s.deletes == nil {
			wrote = true
		} else {
			deleted = append(deleted, s.deletes.Predicate)
		}
	}
	return wrote, deleted
}

// surviving returns, for each step, those of its rows that no later step deletes.
func surviving(steps []*Step, wrote func(i int) *block.Block) (rows []*block.Block, err error) {
	rows = make([]*block.Block, len(steps))
	later := map[int64][]block.Predicate{}
	for i, s := range slices.Backward(steps) {
		rows[i] = wrote(i)
		id := s.table.ID
		if later[id] != nil && rows[i].Rows() > 0 {
			rows[i], err = rows[i].Without(s.table.Stored(), later[id])
			if err != nil {
				return nil, err
			}
		}
		if s.deletes != nil {
			later[id] = append(later[id], s.deletes.Predicate)
		}
	}
	return rows, nil
}

// left returns the written rows that the transaction has not deleted again.
func (w *written) left() (*block.Block, error) {
	rows, err := surviving(w.steps, func(i int) *block.Block { return w.steps[i].first.wrote })
	out := block.New(w.types)
	for _, b := range rows {
		out.AppendBlock(b)
	}
	return out, err
}
