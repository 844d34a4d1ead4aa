package syntax

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

func (p *parser) expr() Expr { return p.exprAt(orLevel) }

// exprAt reads an expression whose operators have at least the level lowest.
func (p *parser) exprAt(lowest level) Expr {
	p.enter()
	var left Expr
	start, highest := p.tok.Pos, unaryLevel
	if lowest <= notLevel && p.accept("NOT") {
		x := p.exprAt(notLevel)
		left, highest = &Unary{p.span(start), Not, x}, notLevel
	} else {
		left = p.operand()
	}
	for o := p.operator(lowest, highest); o != nil; o = p.operator(lowest, highest) {
		left = o.read(p, o, left)
		*left.Source() = p.span(start)
		// A condition is no operand of what binds tighter: a LIKE b + 1 is an error, not (a LIKE b) + 1.
		if o.level == truthLevel || o.level == predicateLevel {
			highest = o.level - 1
		} else if o.level < predicateLevel {
			highest = o.level
		}
	}
	p.leave()
	return left
}

// operator passes the next operator and returns it, if its level is within the bounds.
func (p *parser) operator(lowest, highest level) *operator {
	rows := lookup(operators, p.word())
	if strings.HasPrefix(p.from(p.tok.Pos), "//") {
		p.fail(doriserr.Parse, "syntax error near '//': use DIV to divide integers, and -- for a comment")
	}
	if p.is("||") {
		if p.pipes {
			rows = rows[1:]
		} else {
			rows = rows[:1]
		}
	}
	for i := range rows {
		// The level comes first: each of many open calls would scan the next token, however long.
		if o := &rows[i]; lowest <= o.level && o.level <= highest && !p.atSearchAlias() && p.accept(o.words...) {
			return &o.operator
		}
	}
	return nil
}

func binary(p *parser, o *operator, left Expr) Expr {
	return &Binary{Op: o.op, Left: left, Right: p.exprAt(o.level + 1)}
}

// negated is NOT around a binary operator.
func negated(p *parser, o *operator, left Expr) Expr {
	b := binary(p, o, left)
	*b.Source() = p.span(left.Source().Pos)
	return &Unary{Op: Not, X: b}
}

func postfix(_ *parser, o *operator, left Expr) Expr { return &Unary{Op: o.op, X: left} }

func logic(p *parser, o *operator, left Expr) Expr {
	right := p.exprAt(o.level + 1)
	if chain, ok := left.(*Logic); ok && chain.Op == o.op {
		chain.Args = append(chain.Args, right)
		return chain
	}
	return &Logic{Op: o.op, Args: []Expr{left, right}}
}

func comparison(p *parser, o *operator, left Expr) Expr {
	quantifier := Any
	switch {
	case p.accept("ALL"):
		quantifier = All
	case p.ahead("ANY", "("), p.ahead("SOME", "("):
		p.next()
	default:
		return binary(p, o, left)
	}
	return &Binary{Op: o.op, Left: left, Right: p.subquery(p.tok.Pos, false), Quantifier: quantifier}
}

func in(p *parser, o *operator, left Expr) Expr {
	return &Binary{Op: o.op, Left: left, Right: p.parenthesized()}
}

func between(p *parser, o *operator, left Expr) Expr {
	low := p.exprAt(o.level + 1)
	p.expect("AND")
	return &Between{Not: o.op == Not, X: left, Low: low, High: p.exprAt(o.level)}
}

func like(p *parser, o *operator, left Expr) Expr {
	b := &Binary{Op: o.op, Left: left, Right: p.exprAt(concatLevel)}
	if p.accept("ESCAPE") {
		b.Escape = p.exprAt(concatLevel)
	}
	return b
}

func dateArithmetic(p *parser, o *operator, left Expr) Expr {
	n, unit := p.interval()
	c := &Call{Name: "date_add", Args: []Expr{left, n}, Unit: unit}
	if o.op == Sub {
		c.Name = "date_sub"
	}
	return c
}

func collate(p *parser, o *operator, left Expr) Expr {
	name := p.charset()
	if lower := strings.ToLower(name); lower != "binary" && !strings.HasSuffix(lower, "_bin") {
		p.unsupported("COLLATE %s", name)
	}
	return postfix(p, o, left)
}

func subscript(p *parser, _ *operator, left Expr) Expr {
	var index Expr
	if !p.is(":") {
		index = p.expr()
	}
	if p.is(":") {
		p.fail(doriserr.Unsupported, "a slice of an array is not supported: use subscripts, or LATERAL VIEW explode")
	}
	p.expect("]")
	return &Call{Name: "element_at", Args: []Expr{left, index}}
}

func field(p *parser, _ *operator, left Expr) Expr {
	start := p.tok.Pos
	name := p.anyName()
	return &Call{Name: "struct_element", Args: []Expr{left, &Literal{p.span(start), String, name}}}
}

func arrow(p *parser, o *operator, left Expr) Expr {
	at := p.cursor
	path := p.operand()
	lit, _ := path.(*Literal)
	isPath := at.tok.Kind == token.Param || lit != nil && lit.Kind == String
	if !isPath && o.spelling == "->" {
		p.fail(doriserr.Unsupported, "a lambda can only be the first argument of a function such as array_map, and -> takes a JSON path in quotes")
	}
	_, isColumn := left.(*Column)
	if _, isParam := left.(*LambdaParam); !isColumn && !isParam || !isPath {
		p.cursor = at
		p.wrong("a JSON path in quotes, and a column before " + o.spelling)
	}
	c := &Call{Span: p.span(left.Source().Pos), Name: "json_extract", Args: []Expr{left, path}}
	if o.spelling == "->>" {
		return &Call{Name: "json_unquote", Args: []Expr{c}}
	}
	return c
}

func incompleteIs(p *parser, _ *operator, _ Expr) Expr {
	p.accept("NOT")
	p.wrong("{'NULL', 'TRUE', 'FALSE'}")
	return nil
}

func refused(p *parser, o *operator, _ Expr) Expr {
	p.unsupported("the operator %s", o.spelling)
	return nil
}

// operand reads an expression without operators behind it.
func (p *parser) operand() Expr {
	if lit := p.literal(); lit != nil {
		return lit
	}
	start := p.tok.Pos
	switch kind := p.tok.Kind; {
	case kind == token.Word, kind == token.Quoted:
		return p.named()
	case kind == token.Param:
		p.next()
		p.params++
		return &Param{p.span(start), p.params - 1}
	case kind == token.UserVar, kind == token.SysVar:
		return p.variable()
	case p.is("("):
		return only(p.parenthesized())
	case p.accept("+"): // +a is still a column, and +1 a position
		return p.exprAt(unaryLevel)
	case p.accept("["):
		args := p.exprsUntil("]")
		return &Call{Span: p.span(start), Name: "array", Args: args}
	case p.accept("{"):
		return p.braces(start)
	case p.is(":") && p.peek().Kind == token.Word:
		p.unsupported("a parameter with a name")
	}
	op := prefixes[p.word()]
	if op == "" {
		p.wrong("expression")
	}
	p.next()
	x := p.exprAt(unaryLevel)
	return &Unary{p.span(start), op, x}
}

// named reads an operand that starts with a name or a keyword.
func (p *parser) named() Expr {
	start := p.tok.Pos
	if !p.isName() {
		return p.keywordOperand()
	}
	if param := p.lambdaParam(); param != nil {
		return param
	}
	at := p.cursor
	path := p.path()
	switch {
	case !p.is("("):
		return &Column{p.span(start), path[0], path[1], path[2]}
	case path[1] != "":
		p.unsupported("function %s.%s", path[1], path[2])
	}
	p.cursor = at
	if p.accept("TRY_CAST") {
		return p.cast(start, true)
	}
	if p.setOperator() != "" {
		p.wrong("expression")
	}
	return p.call()
}

// keywordOperand reads an operand that starts with a reserved word.
func (p *parser) keywordOperand() Expr {
	start := p.tok.Pos
	switch {
	case p.accept("CASE"):
		return p.caseExpr(start)
	case p.accept("CAST"):
		return p.cast(start, false)
	case p.accept("CONVERT"):
		return p.convert(start)
	case p.accept("EXISTS"):
		return p.subquery(start, true)
	case p.accept("ROW"):
		items := listInParens(p, p.expr)
		return only(&Tuple{p.span(start), items})
	case p.accept("INTERVAL"):
		n, unit := p.interval()
		p.expect("+")
		date := p.exprAt(concatLevel)
		return &Call{Span: p.span(start), Name: "date_add", Args: []Expr{date, n}, Unit: unit}
	case p.is("DEFAULT") && !p.ahead("DEFAULT", "("), lookup(niladicFuncs, p.word()):
		return p.niladic()
	case p.accept("BINARY"):
		x := p.exprAt(unaryLevel)
		return &Cast{Span: p.span(start), X: x, Type: value.Type{Kind: value.String}}
	case p.ahead("MATCH", "("):
		p.unsupported("MATCH ... AGAINST")
	case !p.peek().Is(p.lex.Src, '('):
		// Outside of queries columns are often named Key or Table, and need no backquotes.
		if (p.inChange || p.inOther) && !lookup(structural, p.word()) {
			return p.column()
		}
	case lookup(reservedFuncs, p.word()), p.is("DEFAULT"), p.inUpsert && p.is("VALUES"):
		return p.call()
	}
	p.wrong("expression")
	return nil
}

// parenthesized reads a *Tuple, which may have one item, or a *Subquery.
func (p *parser) parenthesized() Expr {
	start := p.tok.Pos
	p.expect("(")
	e := p.enclosed()
	p.closeList(")")
	*e.Source() = p.span(start)
	return e
}

// enclosed reads what parenthesized has within the parentheses.
func (p *parser) enclosed() Expr {
	start := p.tok.Pos
	if p.atQuery() {
		q := p.nestedQuery(start, nil)
		return &Subquery{Span: p.span(start), Query: q}
	}
	items := list(p, p.expr)
	// Only now can ((SELECT 1) UNION SELECT 2) be told from ((SELECT 1) + 2).
	if sub, ok := items[0].(*Subquery); ok && len(items) == 1 && sub.Pos == start && !sub.Exists {
		sub.Query = p.nestedQuery(start, sub.Query)
		sub.Span = p.span(start)
		return sub
	}
	return &Tuple{p.span(start), items}
}

// only returns the item of a Tuple of one, and any other expression as it is.
func only(e Expr) Expr {
	if t, ok := e.(*Tuple); ok && len(t.Items) == 1 {
		return t.Items[0]
	}
	return e
}

func (p *parser) subquery(start int, exists bool) *Subquery {
	q := p.queryInParens()
	return &Subquery{p.span(start), q, exists}
}

// exprsUntil reads a list that may be empty, and the sign that closes it.
func (p *parser) exprsUntil(sign string) (items []Expr) {
	if !p.is(sign) {
		items = list(p, p.expr)
	}
	p.closeList(sign)
	return items
}

// braces reads the rest of {k: v, …} or {a, …}.
func (p *parser) braces(start int) Expr {
	c := &Call{Name: "map"}
	if !p.is("}") {
		c.Args = []Expr{p.expr()}
		if !p.is(":") {
			c.Name = "struct"
		}
		for p.acceptAny(",", ":") {
			c.Args = append(c.Args, p.expr())
		}
	}
	p.closeList("}")
	c.Span = p.span(start)
	return c
}

func (p *parser) caseExpr(start int) Expr {
	c := &Case{}
	if !p.is("WHEN") {
		c.Subject = p.expr()
	}
	p.expect("WHEN")
	for more := true; more; more = p.accept("WHEN") {
		cond := p.expr()
		p.expect("THEN")
		c.Whens = append(c.Whens, When{cond, p.expr()})
	}
	c.Else = p.exprAfter("ELSE")
	p.expect("END")
	c.Span = p.span(start)
	return c
}

// exprAfter reads a keyword and an expression, or returns nil if the keyword does not come next.
func (p *parser) exprAfter(keyword string) Expr {
	if !p.accept(keyword) {
		return nil
	}
	return p.expr()
}

// interval reads what follows INTERVAL.
func (p *parser) interval() (n Expr, unit string) {
	n = p.exprAt(bitOrLevel)
	if _, ok := n.(*Tuple); ok {
		p.unsupported("function interval")
	}
	if l, ok := n.(*Literal); ok && l.Kind == String && !lookup(units, p.word()) {
		p.wrong("a unit of time outside the quotes, as in INTERVAL 5 MINUTE")
	}
	return n, p.unit("")
}

// unit reads a unit of time, which may start with a prefix.
func (p *parser) unit(prefix string) string {
	unit := strings.TrimPrefix(strings.ToLower(p.word()), prefix)
	if !lookup(units, unit) {
		p.wrong("a unit of time, such as DAY")
	}
	p.next()
	return unit
}

func (p *parser) variable() Expr {
	start, v := p.tok.Pos, &Variable{User: p.tok.Kind == token.UserVar}
	v.Name = token.Name([]byte(strings.TrimLeft(p.word(), "@")))
	if v.Name == "" {
		p.wrong("the name of a variable")
	}
	scoped := p.isAny("@@GLOBAL", "@@SESSION", "@@LOCAL")
	global := p.is("@@GLOBAL")
	if p.next(); scoped && p.accept(".") {
		v.Name, v.Global = p.anyName(), global
	}
	if !v.User && p.accept(".") {
		v.Name += "." + p.anyName()
	}
	v.Span = p.span(start)
	return v
}
