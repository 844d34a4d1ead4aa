package syntax

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// AsofForm shows the syntax in messages.
const AsofForm = "FROM a ASOF [LEFT | INNER] JOIN b MATCH_CONDITION(a.time >= b.time) ON a.id = b.id"

// atAsof reports whether ASOF comes next, and then a join.
func (p *parser) atAsof() bool {
	at := p.cursor
	found := p.accept("ASOF") && p.isAny("JOIN", "INNER", "LEFT", "RIGHT", "FULL", "NATURAL")
	p.cursor = at
	return found
}

// asofUse is what a statement does with the word asof.
type asofUse struct {
	// Once the statement is scanned, qualifies says that it has asof.x, and matches that it has a MATCH_CONDITION.
	scanned, qualifies, matches bool
	// aliasEnd is the end of the last asof that was taken for an alias in front of a join.
	aliasEnd int
}

// asofIsAlias decides on the asof between a table and a join. It is a keyword only in a statement with a MATCH_CONDITION.
func (p *parser) asofIsAlias() bool {
	u := &p.asof
	if !u.scanned {
		l, before := p.lex, token.Token{}
		l.Pos, u.scanned = p.base, true
		for k := l.Next(); k.Kind != token.EOF; before, k = k, l.Next() {
			database := before.IsWord(l.Src, "FROM") || before.IsWord(l.Src, "JOIN")
			u.qualifies = u.qualifies || !database && l.Peek().Is(l.Src, '.') && strings.EqualFold(token.Name(l.Src[k.Pos:k.End]), "asof")
			u.matches = u.matches || k.IsWord(l.Src, "MATCH_CONDITION") && l.Peek().Is(l.Src, '(')
		}
	}
	if !u.matches {
		u.aliasEnd = p.tok.End
	}
	return !u.matches
}

// asofJoin reads the ASOF JOIN that follows left, which began at start.
func (p *parser) asofJoin(start int, left Table) *Join {
	p.expect("ASOF")
	j := &Join{Left: left, Kind: LeftJoin}
	if !p.accept("JOIN") {
		j.Kind = p.joinKind(false)
	}
	require := func(ok bool, what string) {
		if !ok {
			p.fail(doriserr.Parse, "ASOF JOIN must %s: write %s. If asof is an alias, put AS before it", what, AsofForm)
		}
	}
	require(j.Kind == LeftJoin || j.Kind == InnerJoin, "be a LEFT or an INNER join")
	p.joinHint()
	right := p.tok.Pos
	j.Right = p.viewsOf(right, p.simpleTable(), p.lateralViews())
	require(p.accept("MATCH_CONDITION", "("), "specify MATCH_CONDITION")
	j.Match = p.expr()
	p.expect(")")
	p.joinCondition(j)
	j.Span = p.span(start)
	return j
}
