package fulltext

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// Condition says which words a row must have. With a Filter it is about one
// Word; without, it holds if all of its Operands do, or with Any if one does.
type Condition struct {
	Column int32
	// Filter is the Name of a Field.
	Filter string
	Word   []byte

	Any      bool
	Operands []*Condition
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

// Condition is what a column has in the rows where it matches, nil if filters cannot tell.
func (q *Query) Condition(column int32) *Condition {
	name := Field{column, q.indexed}.Name()
	var conds []*Condition
	for _, w := range q.words {
		if q.indexed.Parser == Unicode && !q.indexed.KeepStopWords && isStopWord(w) { // which a phrase has, and no filter
			continue
		}
		written := [][]byte{w}
		if q.splitter.folding {
			written = spellings(w)
		}
		var either []*Condition
		for _, word := range written {
			either = append(either, &Condition{Column: column, Filter: name, Word: word})
		}
		conds = append(conds, joined(either, true))
	}
	if q.mode == Any {
		return AnyOf(conds...)
	}
	return AllOf(conds...)
}

// Mentions reports whether the condition asks for a word in a column.
func (c *Condition) Mentions(column int32) bool {
	return c.Filter != "" && c.Column == column || slices.ContainsFunc(c.Operands, func(o *Condition) bool { return o.Mentions(column) })
}

// Sieve rules out most single rows that fail a condition, by looking for its words as parts of their texts.
// It belongs to one goroutine.
type Sieve struct {
	cond *Condition
	// texts has one text for each word of the condition that it can look for, shared by those of a field.
	texts map[*Condition]*sieveText
	// row counts the rows.
	row int
}

type sieveText struct {
	column, row int
	Splitter
}

// NewSieve makes one for rows that have the texts of some columns.
func NewSieve(c *Condition, columns []int32) *Sieve {
	s, byField := &Sieve{cond: c, texts: map[*Condition]*sieveText{}}, map[Field]*sieveText{}
	var visit func(*Condition)
	visit = func(c *Condition) {
		for _, o := range c.Operands {
			visit(o)
		}
		name, ours := strings.CutPrefix(c.Filter, revision+":")
		a, err := ParseAnalyzer(name)
		if at, f := slices.Index(columns, c.Column), (Field{c.Column, a}); ours && err == nil && at >= 0 {
			byField[f] = cmp.Or(byField[f], &sieveText{column: at, Splitter: Splitter{Analyzer: a}})
			s.texts[c] = byField[f]
		}
	}
	visit(c)
	return s
}

// Passes tests a row. text returns its value in one of the columns, by its place among them.
func (s *Sieve) Passes(text func(column int) []byte) bool {
	s.row++
	return s.cond.Holds(func(c *Condition) bool {
		t := s.texts[c]
		if t != nil && t.row != s.row {
			t.row = s.row
			t.normalize(text(t.column))
		}
		return t == nil || bytes.Contains(t.text, c.Word)
	})
}
