package syntax

import (
	"bytes"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// PipesAsConcat rewrites a statement of any kind for the SQL mode PIPES_AS_CONCAT: a || b becomes
// concat(a, b). Whoever reads or stores the result, as a view or a Routine Load does, need not know
// the mode. The columns of a query keep their names.
func PipesAsConcat(sql []byte, noBackslash bool) ([]byte, error) {
	left := countPipes(sql, noBackslash)
	if left == 0 {
		return sql, nil
	}
	if left > MaxTokens {
		return nil, ErrTooLong
	}
	p := parserOf(string(sql), noBackslash)
	p.pipes = true
	var names []*Item
	if token.ClassifyMode(sql, noBackslash) == token.Query {
		q, err := parse(p, (*parser).queryStatement)
		if err != nil {
			return nil, err
		}
		names = NamingItems(q)
	} else if kind, _ := token.Program(sql, noBackslash); kind != "" {
		return sql, nil // a trigger or the like is never run
	} else {
		p.findExpressions()
	}
	var edits []Edit
	for _, c := range p.chains {
		edits, left = c.appendEdits(edits, sql), left-len(c.signs)
	}
	if left != 0 {
		return nil, doriserr.New(doriserr.Parse, "cannot find the operands of || (sql_mode has PIPES_AS_CONCAT): check the syntax around it, or use concat()")
	}
	for _, it := range names {
		if text := []byte(it.Text); it.Alias == "" && countPipes(text, noBackslash) > 0 {
			edits = append(edits, it.Append(" AS "+string(token.AppendName(nil, string(token.WithoutKeys(text))))))
		}
	}
	return Edited(p.text, edits), nil
}

var pipesSign = []byte("||")

func countPipes(sql []byte, noBackslash bool) (n int) {
	if !bytes.Contains(sql, pipesSign) {
		return 0
	}
	l := token.Lexer{Src: sql, NoBackslash: noBackslash}
	for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
		if bytes.HasPrefix(sql[t.Pos:], pipesSign) {
			n++
		}
	}
	return n
}

// maxFalseStarts bounds the failures of findExpressions, each of which costs a pass over the text.
const maxFalseStarts = 64

// findExpressions reads the queries and expressions in a statement whose grammar it does not know.
// It tries wherever one may begin, and continues from the token at which a try has failed.
func (p *parser) findExpressions() {
	p.inOther = true
	for failures := 0; failures < maxFalseStarts && p.tok.Pos < len(p.text); {
		p.tokens, p.depth, p.lambdaParams = 0, 0, nil
		if token.Try(p.nextExpression) != nil {
			failures++
		}
	}
}

func (p *parser) nextExpression() {
	switch {
	case p.is("SELECT"):
		p.outermost()
	case p.accept("KEY", "UPDATE"):
		p.inUpsert = true
	case !p.acceptAny("(", ",", "=", ":=", "WHERE", "ON", "BY", "FILTER"):
		p.next()
	case !p.atQuery():
		p.expr()
	}
}

// chain is a || b || …, with the positions of its signs. The call has only its span: with the
// operands, the trees of all rows of an INSERT would stay in memory.
type chain struct {
	call  *Call
	signs []int
}

func concatenation(p *parser, o *operator, _ Expr) Expr {
	c := chain{call: &Call{Name: "concat"}}
	for more := true; more; more = p.accept(o.spelling) {
		c.signs = append(c.signs, p.last-len(o.spelling))
		p.exprAt(o.level + 1)
	}
	p.chains = append(p.chains, c)
	return c.call
}

func (c chain) appendEdits(edits []Edit, sql []byte) []Edit {
	edits = append(edits, Edit{c.call.Pos, c.call.Pos, "concat("})
	for _, pos := range c.signs {
		from := len(bytes.TrimRight(sql[:pos], " "))
		edits = append(edits, Edit{from, pos + len(pipesSign), ","})
	}
	return append(edits, c.call.Append(")"))
}
