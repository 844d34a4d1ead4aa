package plan

import (
	"fmt"

	"dorisgo/sql/logical"
	"dorisgo/value"
)

// A table that has to travel is filtered first by the keys of a small table that it is
// joined with: a semi-join.

const (
	// keyBytes bounds the keys of one table.
	keyBytes = 1 << 20
	// keysPayOff is how many times larger than the keys the filtered table has to be. It
	// also allows for filters that keep fewer rows than guessed.
	keysPayOff = 8
)

// maxKeys is how many values of a type always fit into keyBytes.
func maxKeys(t value.Type) int {
	switch {
	case !t.IsVar():
		return keyBytes / t.Width()
	case t.Length > 0:
		return keyBytes / int(t.Length)
	}
	return 0
}

// keysFor chooses the match with the fewest keys for table i, nil if none is worth it.
func (r *reader) keysFor(i int) (best *logical.Match) {
	for _, m := range r.Statement.Tables[i].Matches {
		from := &r.Statement.Tables[m.From]
		// A list in the statement is in Pushed too. That of a runtime filter only lets a backend skip rows.
		_, listed := r.written[i].Domain.Discrete(m.Column)
		// Without a filter, the keys of most joins leave out nothing.
		if from.Pushed == "" || !r.stored(m.From) || listed {
			continue
		}
		// A second scan of the first rows might choose other ones among ties.
		if first := from.Shortcut.GetFirst(); first != nil && !first.Ties || from.Shortcut.GetSummary().GetWholeRows() {
			continue
		}
		keys, t := r.rows(m.From), from.Table.Columns[m.FromColumn].Type
		if keys < keysPayOff*float64(maxKeys(t)) && keysPayOff*max(keys*width(t), keyBytes/keysPayOff) < r.size(i) && (best == nil || keys < r.rows(best.From)) {
			best = &m
		}
	}
	return best
}

// scan is the fragment by which a backend sends its rows of table i.
func (r *reader) scan(i int) *logical.Fragment {
	ref, f := &r.Statement.Tables[i], &logical.Fragment{Tables: []int{i}}
	where := ref.Pushed
	if m := r.keysFor(i); m != nil {
		from := &r.Statement.Tables[m.From]
		name, most := fmt.Sprintf("__k%d_%d", m.From, m.FromColumn), maxKeys(from.Table.Columns[m.FromColumn].Type)
		leaf := &logical.Fragment{Name: name + "_all", Tables: []int{m.From}, Distributed: []int{m.From}, Unjoined: true}
		leaf.SQL = fmt.Sprintf("SELECT DISTINCT %s AS c0 FROM %q%s LIMIT %d", from.Quoted(m.FromColumn), from.Name, from.Pushed, most)
		keys := &logical.Fragment{Name: name, Inputs: []*logical.Fragment{leaf}}
		keys.SQL = fmt.Sprintf("SELECT DISTINCT c0 FROM %q LIMIT %d", leaf.Name, most)
		f.Inputs = []*logical.Fragment{keys}
		word := " AND "
		if where == "" {
			word = " WHERE "
		}
		// A full list may lack keys, and then filters nothing.
		where += word + fmt.Sprintf("(%s IN (SELECT c0 FROM %q) OR (SELECT count(*) FROM %[2]q) = %d)", ref.Quoted(m.Column), name, most)
	}
	f.Unjoined = f.Inputs == nil
	where += ref.First
	if where != "" {
		f.SQL = fmt.Sprintf("SELECT * FROM %q%s", ref.Name, where)
	}
	return f
}
