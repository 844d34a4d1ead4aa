package fulltext

import (
	"slices"
	"strings"
)

// Condition says which words a row must have. With a Filter it is about one
// Word; without, it holds if all of its Operands do, or with Any if one does.
type Condition struct {
	Column int32
	// Filter is one of the Names of a Field. For a filter of grams, Word is any part of the text, in lower case.
	Filter string
	Word   []byte

	Any      bool
	Operands []*Condition
	// Search, if it is set, is the exact condition on Column. The Operands then only follow from it.
	Search *Search
}

// Search is a MATCH with a literal, and the result that a row must have for it.
type Search struct {
	// Analyzer is the String of the index's.
	Analyzer string
	Mode     Mode
	Text     string
	Outcome
}

// Outcome is what a condition must be: true, or with Negated false. With OrNull it may be NULL as well.
type Outcome struct{ Negated, OrNull bool }

// Hashes are what its filter has for a condition about a word.
func (c *Condition) Hashes() []uint64 {
	if strings.HasPrefix(c.Filter, GramsPrefix) {
		return gramsOf(c.Word)
	}
	return []uint64{Hash(c.Word)}
}

// Holds evaluates the condition. has answers for the conditions that are about a word.
func (c *Condition) Holds(has func(*Condition) bool) bool {
	if c.Filter != "" {
		return has(c)
	}
	for _, o := range c.Operands {
		if o.Holds(has) == c.Any {
			return c.Any
		}
	}
	return !c.Any
}

// AllOf is the AND of conditions. Here and in AnyOf, nil is one that always holds.
func AllOf(conds ...*Condition) *Condition {
	conds = slices.DeleteFunc(slices.Clone(conds), func(c *Condition) bool { return c == nil })
	return joined(conds, false)
}

// maxAlternatives bounds an OR. A filter would let most row groups pass for one of more.
const maxAlternatives = 256

// AnyOf is the OR of conditions, of which there must be some.
func AnyOf(conds ...*Condition) *Condition {
	if slices.Contains(conds, nil) || len(conds) > maxAlternatives {
		return nil
	}
	return joined(conds, true)
}

func joined(conds []*Condition, or bool) *Condition {
	switch len(conds) {
	case 0:
		return nil
	case 1:
		return conds[0]
	default:
		return &Condition{Any: or, Operands: conds}
	}
}

// Decided is the condition that holds in exactly the rows for which the query has an outcome.
func (q *Query) Decided(column int32, o Outcome) *Condition {
	c := &Condition{Column: column, Search: &Search{q.indexed.String(), q.mode, q.text, o}}
	// The parts are those of words, which may be written otherwise in the text. So only filters are asked for them.
	parts := Field{column, q.indexed}.hasParts(slices.Concat(q.literals, [][]byte{q.prefix}, q.longWords())...)
	if implied := AllOf(q.Condition(column), parts); implied != nil && o == (Outcome{}) {
		c.Operands = []*Condition{implied}
	}
	return c
}

// longWords are those that each match has and that are likely to be ids. For such a rare word, a false hit
// in a filter of words doubles the time of a search, and the filter of grams rules out nearly all of those.
func (q *Query) longWords() (long [][]byte) {
	const idBytes = 16
	for _, w := range q.requiredWords() {
		if len(w) >= idBytes && len(spellings(w)) == 1 {
			long = append(long, w)
		}
	}
	return long
}

// requiredWords are those that each match has.
func (q *Query) requiredWords() [][]byte {
	if q.mode == Any && len(q.words) > 1 {
		return nil
	}
	return q.words
}

// Condition is what a column has in the rows where it matches, nil if filters cannot tell.
func (q *Query) Condition(column int32) *Condition {
	f := Field{column, q.indexed}
	var conds []*Condition
	for _, w := range q.words {
		conds = append(conds, q.hasWord(f, w))
	}
	if q.mode == Any {
		return AnyOf(conds...)
	}
	return AllOf(conds...)
}

// hasWord is the condition for one of the query's words.
func (q *Query) hasWord(f Field, w []byte) *Condition {
	if f.Analyzer.Parser == Unicode && !f.Analyzer.KeepStopWords && isStopWord(w) { // which a phrase has, and older filters lack
		return nil
	}
	if c := q.hasRun(f, w); c != nil {
		return c
	}
	written := [][]byte{w}
	if q.splitter.folding {
		written = spellings(w)
	}
	var either []*Condition
	name := f.Name()
	for _, word := range written {
		either = append(either, &Condition{Column: f.Column, Filter: name, Word: word})
	}
	return joined(either, true)
}

// HasSearch reports whether a part of the condition is a Search.
func (c *Condition) HasSearch() bool {
	return c.Search != nil || slices.ContainsFunc(c.Operands, (*Condition).HasSearch)
}

// Mentions reports whether the condition needs the texts of a column.
func (c *Condition) Mentions(column int32) bool {
	return (c.Filter != "" || c.Search != nil) && c.Column == column || slices.ContainsFunc(c.Operands, func(o *Condition) bool { return o.Mentions(column) })
}
