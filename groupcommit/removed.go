package groupcommit

import (
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// lostRows returns the numbers in blk of those rows of a repeat that its holder has lost by some removals. If blk is nil, any may be lost.
func (g *group) lostRows(l tokenLoad, h *txn.Holder, removals []*txn.Removal, blk *block.Block, have []value.Column) []int32 {
	removals = slices.DeleteFunc(slices.Clone(removals), func(r *txn.Removal) bool { return !r.Follows(h.Stamp, h.TableEpoch) })
	if !l.token.Derived || len(removals) == 0 {
		return nil
	}
	numbers := make([]int32, l.rows)
	for i := range numbers {
		numbers[i] = int32(l.first + i)
	}
	if blk == nil {
		return numbers
	}
	rows := blk.Gather(numbers)
	gone := make([]bool, l.rows)
	t := g.t.m.opts.Present(g.tbl)
	for _, r := range removals {
		if h.SchemaVersion != t.SchemaVersion { // a predicate may have seen other values than the repeat has
			r = &txn.Removal{Spans: r.Spans}
		}
		markRemoved(gone, t, have, rows, r)
	}
	return slices.DeleteFunc(numbers, func(n int32) bool { return !gone[int(n)-l.first] })
}

// markRemoved sets gone for each row that a removal matches. The rows have the columns have, and belong to t. In doubt
// a row matches, since a doubled row is better than a lost one.
func markRemoved(gone []bool, t *meta.Table, have []value.Column, rows *block.Block, r *txn.Removal) {
	// A term on any other column does not tell what it made of the first try's rows.
	decides := func(term block.Term) bool {
		at := t.ColumnByID(term.Column.UniqueID)
		return at >= 0 && !t.Columns[at].Varies() && t.Columns[at].Type == term.Column.Type
	}
	predicates := make([]block.Predicate, max(len(r.Predicates), 1)) // an empty one matches all rows
	for i, encoded := range r.Predicates {
		p, _ := block.DecodePredicate(encoded) // nil after an error
		predicates[i] = p.Loosened(decides)
	}
	matched, errMatch := rows.Matched(have, predicates)
	var by []value.Column
	for _, at := range t.Partitioning.Columns {
		by = append(by, t.Columns[at].Stored())
	}
	keys, errKeys := rows.Project(have, by)
	anywhere := len(r.Spans) == 0 || len(by) == 0 || errKeys != nil
	var key []byte
	within := func(row int) bool {
		key = key[:0]
		for i := range by {
			key = keys.Col(i).AppendKey(key, row)
		}
		return slices.ContainsFunc(r.Spans, func(s txn.Span) bool { return string(s.From) <= string(key) && string(key) < string(s.To) })
	}
	for row := range gone {
		gone[row] = gone[row] || (errMatch != nil || matched[row]) && (anywhere || within(row))
	}
}
