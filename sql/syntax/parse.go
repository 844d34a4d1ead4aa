package syntax

import (
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

const (
	// MaxDepth bounds how deep expressions and queries nest. DuckDB's own limit
	// (max_expression_depth) is 1000.
	MaxDepth = 500
	// MaxTokens bounds what one call parses: what is made of a query takes a hundred times
	// the memory of its text. It is a list of 130,000 values.
	MaxTokens = 1 << 18
	// maxChangeTokens is for an UPDATE or a DELETE, which needs no translation if it lists its
	// keys: 65,536 of seven columns.
	maxChangeTokens = 4*MaxTokens + 1<<10
	// maxHeight bounds the parser's recursion and the tree: Go ends the process when a stack
	// outgrows its limit. A level of nesting is up to six nodes.
	maxHeight = 6 * MaxDepth
)

// ErrTooLong refuses a statement for its number of tokens.
var ErrTooLong = doriserr.New(doriserr.Analysis, "the query has more than %d tokens: load long lists into a table and join it", MaxTokens)

// ParseQuery parses a statement that is a query. noBackslash is SQL mode NO_BACKSLASH_ESCAPES.
func ParseQuery(sql string, noBackslash bool) (Query, error) {
	return parse(parserOf(sql, noBackslash), (*parser).queryStatement)
}

func (p *parser) queryStatement() Query {
	p.semicolons()
	if p.isAny("INSERT", "REPLACE", "UPDATE", "DELETE", "SHOW", "SET", "CREATE", "ALTER", "DROP") {
		p.unsupported("a statement of this kind as a query")
	}
	q := p.outermost()
	p.end()
	return q
}

// ParseChange parses a statement that is an UPDATE or a DELETE.
func ParseChange(sql string, noBackslash bool) (*Change, error) {
	p := parserOf(sql, noBackslash)
	p.inChange = true
	return parse(p, (*parser).change)
}

// ParseExpr parses a text that is one expression, as if it stood in parentheses.
func ParseExpr(text string, noBackslash bool) (Expr, error) {
	return parse(parserOf(text, noBackslash), func(p *parser) Expr {
		e := only(p.enclosed())
		if p.tok.Kind != token.EOF {
			p.wrong("<EOF>")
		}
		return e
	})
}

// ReadExpr parses the expression at the lexer's position, for a parser of other statements,
// and leaves the lexer behind it. Like the other Read functions it gives positions in l.Src,
// and keeps no reference to it. A chain such as 1 + 1 + … may be as long as MaxTokens allows.
func ReadExpr(l *token.Lexer) (Expr, error) {
	// A statement may have thousands of expressions: each copies only its element of the list.
	ahead := *l
	ahead.Expression()
	p := parserAt(l, ahead.Next().End)
	p.inOther = true
	return read(l, p, (*parser).expr)
}

// ReadQuery parses a query, such as that of INSERT … SELECT, which ends before ON DUPLICATE KEY.
func ReadQuery(l *token.Lexer) (Query, error) {
	return read(l, parserAt(l, len(l.Src)), func(p *parser) Query {
		q := p.outermost()
		if !p.ahead("ON", "DUPLICATE") {
			p.refuseForeignClause()
		}
		return q
	})
}

// ReadWith parses a WITH clause, such as that in front of an INSERT. It is nil if none comes next.
func ReadWith(l *token.Lexer) (*With, error) {
	c, err := read(l, parserAt(l, len(l.Src)), func(p *parser) *Change { return &Change{Clauses: Clauses{With: p.with()}} })
	if err != nil {
		return nil, err
	}
	return c.With, nil
}

// ReadAssignments parses column = expression, …, as after ON DUPLICATE KEY UPDATE. Only here is
// VALUES(column) an expression.
func ReadAssignments(l *token.Lexer) ([]Assignment, error) {
	p := parserAt(l, len(l.Src))
	p.inChange, p.inUpsert = true, true
	c, err := read(l, p, func(p *parser) *Change { return &Change{Set: list(p, p.assignment)} })
	if err != nil {
		return nil, err
	}
	return c.Set, nil
}

func parserOf(sql string, noBackslash bool) *parser {
	return &parser{lex: token.Lexer{Src: []byte(sql), NoBackslash: noBackslash}, text: sql}
}

// parserAt returns a parser for the lexer's text from its position up to end.
func parserAt(l *token.Lexer, end int) *parser {
	return &parser{lex: token.Lexer{Src: l.Src[:end], NoBackslash: l.NoBackslash}, text: string(l.Src[l.Pos:end]), base: l.Pos}
}

func read[N Node](l *token.Lexer, p *parser, rule func(*parser) N) (N, error) {
	n, err := parse(p, rule)
	if err == nil {
		l.Pos = p.last
	}
	return n, err
}

// parse applies a rule of the grammar to the parser's text.
func parse[N Node](p *parser, rule func(*parser) N) (tree N, err error) {
	err = token.Try(func() {
		if !utf8.ValidString(p.text) {
			p.fail(doriserr.Parse, "the statement is not valid UTF-8")
		}
		p.lex.Versioned, p.tok.Pos, p.tok.End = true, p.base, p.base
		p.next()
		n := rule(p)
		// Chains such as a + b + c grow a tree without recursion.
		if p.tokens > maxHeight {
			p.checkHeight(n)
		}
		tree = n
	})
	return tree, err
}

func (p *parser) checkHeight(n Node) {
	p.enter()
	children{expr: func(e *Expr) { p.checkHeight(*e) }, node: p.checkHeight}.of(n)
	p.leave()
}
