package point

import (
	"time"

	"dorisgo/block"
	"dorisgo/value"
)

// Predicate reads a condition as Where does, for a table of any kind. It returns nil unless
// it understands all of it, and no test has several columns.
func Predicate(from From, cond []byte, loc *time.Location) (out block.Predicate) {
	p := whereParser{scanner: scan(cond), from: from, loc: loc}
	if !p.conjunction(0) || !p.ended() || p.skipped {
		return nil
	}
	cols := from.Table.Stored()
	for _, t := range p.tests {
		if len(t.cols) > 1 {
			return nil
		}
		term := block.Term{Column: cols[t.cols[0]], Op: t.op, Values: t.values}
		if term.Values == nil {
			term.Values = block.New([]value.Type{term.Column.Type})
		}
		out = append(out, term)
	}
	return out
}
