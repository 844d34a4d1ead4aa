package syntax

import (
	"cmp"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

func (p *parser) change() *Change {
	p.semicolons()
	start := p.tok.Pos
	c := &Change{Clauses: Clauses{With: p.with()}}
	if c.Delete = p.is("DELETE"); !p.acceptAny("UPDATE", "DELETE") {
		p.wrong("{'UPDATE', 'DELETE'}")
	}
	if p.accept("LOW_PRIORITY"); p.is("IGNORE") {
		p.unsupported("%s IGNORE", c.Verb())
	}
	if c.Delete {
		p.delete(c)
	} else {
		p.target(c)
		p.expect("SET")
		if c.Set = list(p, p.assignment); p.accept("FROM") {
			c.From = append(c.From, list(p, p.table)...)
		}
	}
	c.Where, c.OrderBy = p.exprAfter("WHERE"), p.orderBy()
	if p.accept("LIMIT") {
		// Drivers bind the count as a DOUBLE or a string too. The translator checks that it is whole.
		if k := p.tok.Kind; k != token.Integer && k != token.Number && k != token.String {
			p.wrong("integer")
		}
		c.Limit = p.literal()
	}
	c.Span, c.TooLong = p.span(start), p.tokens > MaxTokens
	p.end()
	return c
}

// Verb is UPDATE or DELETE.
func (c *Change) Verb() string {
	if c.Delete {
		return "DELETE"
	}
	return "UPDATE"
}

// delete reads [targets] FROM tables [USING tables].
func (p *parser) delete(c *Change) {
	var targets [][3]string
	if !p.is("FROM") {
		targets = list(p, p.path)
	}
	p.expect("FROM")
	p.target(c)
	for _, path := range targets {
		if name := cmp.Or(c.Target.Alias, c.Target.Name); path[2] != name {
			p.fail(doriserr.Unsupported, "cannot change '%s': a statement changes only the first table that it names, '%s'", path[2], name)
		}
	}
	if targets == nil && (len(c.From) > 1 || c.From[0] != c.Target) {
		p.fail(doriserr.Unsupported, "DELETE FROM takes one table: name the others after USING")
	}
	if p.accept("USING") {
		c.From = append(c.From, list(p, p.table)...)
	}
}

// target reads the table to change and those behind it.
func (p *parser) target(c *Change) {
	t := p.tableName()
	p.targetPartitions(t)
	if p.accept("AS") || p.atAlias() && !p.is("RETURNING") {
		t.Alias = p.anyName()
		p.targetPartitions(t)
	}
	t.Span = p.span(t.Pos)
	c.Target, c.From = t, []Table{p.joins(t.Pos, t)}
	if p.accept(",") {
		c.From = append(c.From, list(p, p.table)...)
	}
}

func (p *parser) targetPartitions(t *TableName) {
	switch {
	case p.acceptTemporary():
		p.unsupported("changing the rows of a temporary partition")
	case t.Partitions != nil || !p.acceptAny("PARTITION", "PARTITIONS"):
	case p.is("("):
		t.Partitions = listInParens(p, p.anyName)
	default:
		t.Partitions = []string{p.anyName()}
	}
}

func (p *parser) assignment() Assignment {
	column := p.column()
	p.expect("=")
	return Assignment{column, p.expr()}
}

// column reads the name of a column where nothing else can stand.
func (p *parser) column() *Column {
	start := p.tok.Pos
	path := p.path()
	return &Column{p.span(start), path[0], path[1], path[2]}
}
