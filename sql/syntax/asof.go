package syntax

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

const asofForm = "FROM a ASOF [LEFT | INNER] JOIN b MATCH_CONDITION(a.time >= b.time) ON a.id = b.id"

// atAsof reports whether ASOF comes next, and then a join.
func (p *parser) atAsof() bool {
	at := p.cursor
	found := p.accept("ASOF") && p.isAny("JOIN", "INNER", "LEFT", "RIGHT", "FULL", "NATURAL")
	p.cursor = at
	return found
}

// qualifiesByAsof reports whether the statement names a column as asof.x, and has no MATCH_CONDITION. Only then
// is the word an alias in front of a join: another system's ASOF JOIN would silently become a plain one.
func (p *parser) qualifiesByAsof() bool {
	if p.asofAlias == nil {
		l, before := p.lex, token.Token{}
		l.Pos = p.base
		qualifies, matches := false, false
		for k := l.Next(); k.Kind != token.EOF; before, k = k, l.Next() {
			database := before.IsWord(l.Src, "FROM") || before.IsWord(l.Src, "JOIN")
			qualifies = qualifies || !database && l.Peek().Is(l.Src, '.') && strings.EqualFold(token.Name(l.Src[k.Pos:k.End]), "asof")
			matches = matches || k.IsWord(l.Src, "MATCH_CONDITION") && l.Peek().Is(l.Src, '(')
		}
		p.asofAlias = new(qualifies && !matches)
	}
	return *p.asofAlias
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
			p.fail(doriserr.Parse, "ASOF JOIN must %s: write %s. If asof is an alias, put AS before it", what, asofForm)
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
