package ddl

import (
	"strconv"
	"strings"

	"dorisgo/sql/token"
)

// parser walks over the tokens of one statement.
type parser struct {
	token.Parser
	// dump says that the statement is one of a dump (dump.go).
	dump    bool
	session Settings
}

// unsupported refuses by name what Doris has and dorisgo has not.
func (p *parser) unsupported(what string) {
	p.Fail(unsupported("%s", what))
}

// atEnd reports whether the statement is over.
func (p *parser) atEnd() bool { return p.Peek().Kind == token.EOF || p.IsSign(';') }

// end checks that nothing follows the statement.
func (p *parser) end() {
	for p.AcceptSign(';') {
	}
	if t := p.Peek(); t.Kind != token.EOF {
		p.Wrong(t, "<EOF>")
	}
}

// nameOrString reads an identifier or a string.
func (p *parser) nameOrString() string {
	if p.Peek().Kind == token.String {
		return p.Str()
	}
	return p.Name()
}

// integer reads a number without sign that fits an int64.
func (p *parser) integer() int64 {
	t := p.Next()
	if t.Kind != token.Integer {
		p.Wrong(t, "integer")
	}
	v, err := strconv.ParseInt(string(p.Text(t)), 10, 64)
	if err != nil {
		p.Wrong(t, "integer of 64 bits")
	}
	return v
}

// small reads a number that fits 31 bits.
func (p *parser) small() int {
	t := p.Peek()
	v := p.integer()
	if v > 1<<31-1 {
		p.Wrong(t, "integer of 32 bits")
	}
	return int(v)
}

// parts reads name{.name}, at most n.
func (p *parser) parts(n int) []string {
	out := []string{p.Name()}
	for p.IsSign('.') {
		if len(out) == n {
			p.Wrong(p.Peek(), "<EOF>")
		}
		p.Next()
		out = append(out, p.Name())
	}
	return out
}

// internal refuses every catalog but our own.
func (p *parser) internal(catalog string) {
	if catalog != "internal" {
		p.unsupported("catalog " + catalog)
	}
}

// table reads [catalog.][db.]table.
func (p *parser) table() TableName {
	n := p.parts(3)
	switch len(n) {
	case 1:
		return TableName{Table: n[0]}
	case 3:
		p.internal(n[0])
	}
	return TableName{DB: n[len(n)-2], Table: n[len(n)-1]}
}

// database reads [catalog.]db.
func (p *parser) database() string {
	n := p.parts(2)
	if len(n) == 2 {
		p.internal(n[0])
	}
	return n[len(n)-1]
}

// each reads item, ...
func (p *parser) each(item func()) {
	for more := true; more; more = p.AcceptSign(',') {
		item()
	}
}

// list reads (item, ...).
func (p *parser) list(item func()) {
	p.ExpectSign('(')
	p.each(item)
	p.ExpectSign(')')
}

// eachOf is each for items with a value.
func eachOf[T any](p *parser, item func() T) (items []T) {
	p.each(func() { items = append(items, item()) })
	return items
}

// listOf is list for items with a value.
func listOf[T any](p *parser, item func() T) (items []T) {
	p.list(func() { items = append(items, item()) })
	return items
}

// names reads (name, ...).
func (p *parser) names() []string { return listOf(p, p.Name) }

// fromDatabase reads [FROM|IN db].
func (p *parser) fromDatabase() string {
	if p.AcceptOne("FROM", "IN") == "" {
		return ""
	}
	return p.database()
}

// expectOne reads one of the phrases, which have one or more words, and tells which.
func (p *parser) expectOne(expecting string, phrases ...string) string {
	for _, phrase := range phrases {
		if p.Accept(strings.Fields(phrase)...) {
			return phrase
		}
	}
	p.Wrong(p.Peek(), expecting)
	return ""
}

// properties reads ("k" = "v", ...).
func (p *parser) properties() []Property {
	p.ExpectSign('(')
	out := []Property{}
	for !p.IsSign(')') {
		k := p.nameOrString()
		p.ExpectSign('=')
		out = append(out, Property{Key: k, Value: p.propertyValue()})
		if !p.AcceptSign(',') {
			break
		}
	}
	p.ExpectSign(')')
	return out
}

// propertyValue reads a string, word or number as text.
func (p *parser) propertyValue() string {
	if p.Peek().IsNumber() {
		return string(p.Text(p.Next()))
	}
	return p.nameOrString()
}

// optionalProperties reads PROPERTIES (...) if it comes next.
func (p *parser) optionalProperties() []Property {
	if p.Accept("PROPERTIES") {
		return p.properties()
	}
	return nil
}

// skipParens passes over ( ... ) and what it contains.
func (p *parser) skipParens() {
	p.ExpectSign('(')
	for depth := 1; depth > 0; {
		t := p.Next()
		switch {
		case t.Is(p.Src, '('):
			depth++
		case t.Is(p.Src, ')'):
			depth--
		case t.Kind == token.EOF, t.Kind == token.Unterminated:
			p.Wrong(t, "')'")
		}
	}
}

// rest is the text from here to the end; the statement ends with it.
func (p *parser) rest() string {
	pos := p.Peek().Pos
	p.Pos = len(p.Src)
	return string(p.Src[min(pos, len(p.Src)):])
}
