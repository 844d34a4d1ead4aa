package fulltext

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/internal/bitmap"
)

// Index is what a row group stores about the words of its texts.
type Index interface {
	// MayHave is false if a filter proves that no row meets a condition about a word.
	MayHave(*Condition) bool
	// Lists reads what Collector.AppendLists gave for the field with that Name. It is nil if there is nothing.
	Lists(column int32, name string) *io.SectionReader
}

// Decider finds the rows that meet a condition: for each Search exactly, and with some others for single words
// and parts. Bounds needs no texts, and Passes is for the rows that it leaves open. It belongs to one goroutine.
type Decider struct {
	root *test
	// row counts the calls of Passes.
	row int
}

// test is a Condition that is ready for use.
type test struct {
	*Condition
	operands []*test
	// column is the place of its text among the columns, and name that of its field.
	column int
	name   string
	// query is set for a Search, and text for a word or part that can be looked for.
	query *Query
	text  *normalText
}

// normalText is the text of a field in one row, which the tests of its words share.
type normalText struct {
	row int
	Splitter
}

// NewDecider makes one for rows that have the texts of some columns.
func NewDecider(c *Condition, columns []int32) (*Decider, error) {
	root, err := newTest(c, columns, map[Field]*normalText{})
	return &Decider{root: root}, err
}

func newTest(c *Condition, columns []int32, texts map[Field]*normalText) (*test, error) {
	t := &test{Condition: c, column: slices.Index(columns, c.Column), name: c.Filter}
	if s := c.Search; s != nil {
		a, err := ParseAnalyzer(s.Analyzer)
		if err != nil || t.column < 0 {
			return nil, cmp.Or(err, fmt.Errorf("BUG: a scan lacks the searched column %d", c.Column))
		}
		t.name = Field{c.Column, a}.Name()
		t.query, err = NewQuery(a, s.Mode, s.Text)
		return t, err
	}
	name, part := strings.CutPrefix(c.Filter, GramsPrefix)
	name, ours := strings.CutPrefix(name, revision+":")
	if a, err := ParseAnalyzer(name); ours && err == nil && t.column >= 0 {
		if part {
			a, t.name = Default, "" // which only lowers the case
		}
		f := Field{c.Column, a}
		texts[f] = cmp.Or(texts[f], &normalText{Splitter: Splitter{Analyzer: a}})
		t.text = texts[f]
	}
	for _, o := range c.Operands {
		operand, err := newTest(o, columns, texts)
		if err != nil {
			return nil, err
		}
		t.operands = append(t.operands, operand)
	}
	return t, nil
}

// Passes tests a row. text returns its value in one of the columns, by its place among them.
func (d *Decider) Passes(text func(column int) (_ []byte, null bool)) bool {
	d.row++
	return d.root.passes(d.row, text)
}

func (t *test) passes(row int, textOf func(int) ([]byte, bool)) bool {
	switch {
	case t.query != nil:
		text, null := textOf(t.column)
		if null {
			return t.Search.OrNull
		}
		return t.query.Matches(text) != t.Search.Negated
	case t.text != nil:
		if t.text.row != row {
			text, _ := textOf(t.column)
			t.text.row = row
			t.text.normalize(text)
		}
		return bytes.Contains(t.text.text, t.Word)
	}
	for _, o := range t.operands {
		if o.passes(row, textOf) == t.Any {
			return t.Any
		}
	}
	return !t.Any
}

// Bounds enclose the rows that pass: all of Sure do, and none outside of Possible. Neither may be changed.
type Bounds struct{ Sure, Possible bitmap.Bitmap }

func (b Bounds) and(o Bounds) Bounds { return Bounds{b.Sure.And(o.Sure), b.Possible.And(o.Possible)} }
func (b Bounds) or(o Bounds) Bounds  { return Bounds{b.Sure.Or(o.Sure), b.Possible.Or(o.Possible)} }

// Bounds says what the index of a row group tells of its rows.
func (d *Decider) Bounds(x Index, rows int) Bounds {
	g := &group{Index: x, all: bitmap.Full(rows), none: bitmap.New(rows), opened: map[fieldName]*lists{}}
	return g.bounds(d.root)
}

// group is the state of one call of Bounds.
type group struct {
	Index
	all, none bitmap.Bitmap
	opened    map[fieldName]*lists
}

type fieldName struct {
	column int32
	name   string
}

func (g *group) lists(t *test) *lists {
	key := fieldName{t.Column, t.name}
	l, opened := g.opened[key]
	if !opened {
		l = readLists(g.Lists(t.Column, t.name), g.all)
		g.opened[key] = l
	}
	return l
}

// start is the bounds with which an OR or an AND begins.
func (g *group) start(or bool) Bounds {
	if or {
		return Bounds{g.none, g.none}
	}
	return Bounds{g.all, g.all}
}

func (g *group) bounds(t *test) Bounds {
	switch {
	case t.query != nil:
		return g.withOutcome(t, g.matches(t))
	case t.text != nil:
		return g.word(g.lists(t).of(t.Word), t.Condition)
	}
	b := g.start(t.Any)
	for _, o := range t.operands {
		if t.Any {
			b = b.or(g.bounds(o))
		} else {
			b = b.and(g.bounds(o))
		}
	}
	return b
}

// word bounds the rows with a word by its list, or without one by a condition for the filters, which may be nil.
func (g *group) word(l *list, c *Condition) Bounds {
	switch {
	case l != nil:
		return Bounds{l.rows, l.rows}
	case c == nil || c.Holds(g.MayHave):
		return Bounds{g.none, g.all}
	default:
		return Bounds{g.none, g.none}
	}
}

// matches bounds the rows in which a Search is true.
func (g *group) matches(t *test) Bounds {
	q := t.query
	b, found := g.start(q.mode == Any || q.Empty()), make([]*list, len(q.words))
	for i, w := range q.words {
		var c *Condition
		found[i] = g.lists(t).of(w)
		if found[i] == nil {
			c = q.hasWord(Field{t.Column, q.indexed}, w)
		}
		if q.mode == Any {
			b = b.or(g.word(found[i], c))
		} else {
			b = b.and(g.word(found[i], c))
		}
	}
	if q.mode == Phrase || q.mode == PhrasePrefix {
		b = b.and(g.inOrder(q, found))
	}
	if q.prefix != nil || q.pattern != nil {
		b = b.and(g.word(nil, AllOf(t.Operands...)))
	}
	return b
}

// inOrder bounds the rows in which the words of a phrase stand in its order, given that they have them.
func (g *group) inOrder(q *Query, found []*list) Bounds {
	b := g.start(false)
	for i := 1; i < len(q.sequence); i++ {
		before, l := found[q.sequence[i-1]], found[q.sequence[i]]
		var pair bitmap.Bitmap
		if before != nil && l != nil && q.slop == 0 {
			pair = before.followedBy(l)
		}
		if pair == nil {
			b.Sure = g.none
			continue
		}
		b = b.and(Bounds{pair, pair})
		// Two pairs are sure to meet only if the word that they share is in the row once.
		if i+1 < len(q.sequence) {
			repeats := bitmap.ReadSubset(l.repeats, l.rows)
			if repeats == nil {
				repeats = g.all
			}
			b.Sure = b.Sure.Without(repeats)
		}
	}
	return b
}

// withOutcome turns the bounds of the rows that match into those of the rows that pass.
func (g *group) withOutcome(t *test, b Bounds) Bounds {
	o := t.Search.Outcome
	if o.Negated != o.OrNull {
		b = b.or(g.word(g.lists(t).of(nil), nil))
	}
	if o.Negated {
		return Bounds{g.all.Without(b.Possible), g.all.Without(b.Sure)}
	}
	return b
}
