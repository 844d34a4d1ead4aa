package translate

import "slices"

// PlainScan reports whether the statement reads one stored table and gives at most one row for
// each of its rows, in no order. The results of its tablets then add up to the whole.
func (tr *Translated) PlainScan() bool {
	if len(tr.Tables) != 1 || tr.Tables[0].Files != nil || tr.Tables[0].Uncommitted || tr.Locks || tr.Outfile != nil {
		return false
	}
	q := tr.query
	return len(q.tables) == 1 && len(q.sources) == 1 && q.children == nil && q.arms == nil &&
		!q.grouped && !q.distinct && q.windows == nil && q.order == nil && q.limit == "" && q.offset == ""
}

// Volatile reports whether the statement calls a function such as rand(), and so must run in one place.
func (tr *Translated) Volatile() bool { return tr.query.volatile }

// Picks are the places of a plain scan's columns in Tables[0].Stored, if it gives all rows as
// they are stored. Otherwise it is nil.
func (tr *Translated) Picks() (picks []int32) {
	q := tr.query
	if len(q.where) > 0 || q.after() != "" {
		return nil
	}
	for i := range q.items {
		c := tr.t.columns[q.items[i].value()]
		if c == nil || c.ref == nil || c.path != "" {
			return nil
		}
		picks = append(picks, int32(slices.Index(tr.Tables[0].Columns, c.index)))
	}
	return picks
}
