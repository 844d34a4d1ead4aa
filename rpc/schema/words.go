package schema

import (
	"dorisgo/internal/fulltext"
	"dorisgo/rpc/bepb"
)

// WordsToPB is the wire form of a condition, which may be nil.
func WordsToPB(c *fulltext.Condition) *bepb.WordCondition {
	if c == nil {
		return nil
	}
	out := &bepb.WordCondition{Column: c.Column, Filter: c.Filter, Word: c.Word, Any: c.Any}
	if s := c.Search; s != nil {
		out.Search = &bepb.TextSearch{Analyzer: s.Analyzer, Mode: string(s.Mode), Text: []byte(s.Text), Negated: s.Negated, OrNull: s.OrNull}
	}
	for _, o := range c.Operands {
		out.Operands = append(out.Operands, WordsToPB(o))
	}
	return out
}

// WordsFromPB is the inverse of WordsToPB.
func WordsFromPB(c *bepb.WordCondition) *fulltext.Condition {
	if c == nil {
		return nil
	}
	out := &fulltext.Condition{Column: c.Column, Filter: c.Filter, Word: c.Word, Any: c.Any}
	if s := c.Search; s != nil {
		out.Search = &fulltext.Search{Analyzer: s.Analyzer, Mode: fulltext.Mode(s.Mode), Text: string(s.Text), Outcome: fulltext.Outcome{Negated: s.Negated, OrNull: s.OrNull}}
	}
	for _, o := range c.Operands {
		out.Operands = append(out.Operands, WordsFromPB(o))
	}
	return out
}
