package syntax

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// outermost reads a query that is within no other.
func (p *parser) outermost() Query {
	q := p.query(p.tok.Pos, nil)
	c := q.Common()
	if p.ahead("INTO", "OUTFILE") {
		c.Outfile = p.outfile()
	}
	c.Lock = p.lock()
	if c.Lock && p.isAny("SKIP", "INTO") {
		p.refuseLock()
	}
	return q
}

// nestedQuery is query within parentheses.
func (p *parser) nestedQuery(start int, first Query) Query {
	q := p.query(start, first)
	if p.lock() && p.isAny(")", "SKIP") {
		p.refuseLock()
	}
	return q
}

func (p *parser) queryInParens() Query {
	p.expect("(")
	q := p.nestedQuery(p.tok.Pos, nil)
	p.expect(")")
	return q
}

func (p *parser) lock() bool {
	ok := p.accept("FOR", "UPDATE") || p.accept("FOR", "SHARE") || p.accept("LOCK", "IN", "SHARE", "MODE")
	if ok {
		p.accept("NOWAIT")
	}
	return ok
}

func (p *parser) refuseLock() {
	p.unsupported("a locking clause inside a statement, or with SKIP LOCKED,")
}

// atQuery reports whether a keyword comes next that starts a query.
func (p *parser) atQuery() bool {
	return p.isAny("SELECT", "WITH") || p.is("VALUES") && !p.inUpsert
}

// query reads a query from start, or the rest of it if its first operand was read already. Clauses
// around a query in parentheses become that query's, unless it has a LIMIT or WITH that must apply first.
func (p *parser) query(start int, first Query) Query {
	var with *With
	if first == nil {
		with = p.with()
	}
	var chain operands
	q := p.setOps(start, first, false, &chain)
	tail := chain.tail
	if tail == nil {
		tail = p.orderLimit()
	}
	if c := q.Common(); c.Limit != nil && tail != nil || c.With != nil && with != nil {
		at := *q.Source()
		q = &Select{Span: at, Items: []*Item{{Span: at, Expr: &Star{Span: at}}}, From: []Table{&Derived{Span: at, Query: q, Alias: "query"}}}
	}
	c := q.Common()
	if with != nil {
		c.With = with
	}
	if tail != nil {
		c.Limit, c.Offset = tail.Limit, tail.Offset
		if tail.OrderBy != nil {
			c.OrderBy = tail.OrderBy
		}
	}
	p.refuseInto()
	if with != nil || tail != nil {
		*q.Source() = p.span(start)
	}
	return q
}

// orderLimit reads ORDER BY and LIMIT, or returns nil if neither comes next.
func (p *parser) orderLimit() *Clauses {
	if !p.isAny("ORDER", "LIMIT") {
		return nil
	}
	c := &Clauses{OrderBy: p.orderBy(), Limit: p.exprAfter("LIMIT")}
	switch {
	case c.Limit == nil:
	case p.is("BY"):
		p.fail(doriserr.Unsupported, "LIMIT ... BY is not supported: %s", useLatest)
	case p.accept(","):
		c.Offset = c.Limit
		c.Limit = p.expr()
	default:
		c.Offset = p.exprAfter("OFFSET")
	}
	return c
}

func (p *parser) refuseInto() {
	if p.is("INTO") && !p.ahead("INTO", "OUTFILE") {
		p.unsupported("SELECT ... INTO")
	}
}

func (p *parser) with() *With {
	if !p.accept("WITH") {
		return nil
	}
	w := &With{Recursive: p.accept("RECURSIVE")}
	w.CTEs = list(p, func() *CTE {
		cte := &CTE{Name: p.name(), Columns: p.optionalNames()}
		p.expect("AS")
		cte.Query = p.queryInParens()
		return cte
	})
	return w
}

// optionalNames reads (name, …) if that comes next.
func (p *parser) optionalNames() []string {
	if !p.is("(") {
		return nil
	}
	return listInParens(p, p.name)
}

var setOperators = map[string]Op{"UNION": Union, "INTERSECT": Intersect, "EXCEPT": Except, "MINUS": Except}

// setOperator returns the operator between queries that comes next, or "". All but UNION are
// names unless a query follows.
func (p *parser) setOperator() Op {
	op, at := lookup(setOperators, p.word()), p.cursor
	if op == "" || op == Union {
		return op
	}
	if p.next(); !p.isAny("ALL", "DISTINCT", "(") && !p.atQuery() {
		op = ""
	}
	p.cursor = at
	return op
}

// setOps reads queries with operators between them, or with INTERSECT alone, which binds tighter.
func (p *parser) setOps(start int, left Query, intersectOnly bool, chain *operands) Query {
	if left == nil {
		start = p.tok.Pos
		left = p.setOperand(chain)
	}
	for {
		op := p.setOperator()
		if op == "" || intersectOnly && op != Intersect {
			return left
		}
		p.next()
		s := &SetOp{Op: op, All: p.is("ALL"), Left: left}
		p.acceptAny("ALL", "DISTINCT")
		if op == Intersect {
			s.Right = p.setOperand(chain)
		} else {
			s.Right = p.setOps(0, nil, true, chain)
		}
		s.Span, left = p.span(start), s
	}
}

// operands is what the SELECTs of one chain of set operators leave for its end.
type operands struct {
	// ownTails says that one had ORDER BY or LIMIT without parentheses.
	ownTails bool
	// tail has those of the whole chain, if they followed the last SELECT.
	tail *Clauses
}

// setOperand reads an operand of setOps. ORDER BY and LIMIT before an operator are the SELECT's own. In a
// chain that is written so, a LIMIT at the end is the last SELECT's, as in Doris.
func (p *parser) setOperand(chain *operands) Query {
	start, bare := p.tok.Pos, p.is("SELECT")
	q := p.simpleQuery()
	if !bare {
		return q
	}
	tail := p.orderLimit()
	if tail != nil && (p.setOperator() != "" || chain.ownTails && tail.Limit != nil) {
		*q.Common(), *q.Source(), chain.ownTails = *tail, p.span(start), true
	} else {
		chain.tail = tail
	}
	return q
}

// simpleQuery reads a SELECT up to its ORDER BY, VALUES, or a query in parentheses.
func (p *parser) simpleQuery() Query {
	switch start := p.tok.Pos; {
	case p.accept("SELECT"):
		return p.selectQuery(start)
	case p.accept("VALUES"):
		explicit := false
		rows := list(p, func() []Expr {
			if explicit = explicit || p.is("ROW"); explicit {
				p.expect("ROW")
			}
			p.expect("(")
			return p.exprsUntil(")")
		})
		return &Values{Span: p.span(start), Rows: rows}
	case !p.is("("):
		p.wrong("{'SELECT', 'VALUES', '('}")
	}
	return p.queryInParens()
}

func (p *parser) selectQuery(start int) *Select {
	s := &Select{}
	for ; lookup(selectOptions, p.word()) || p.isAny("DISTINCT", "DISTINCTROW"); p.next() {
		s.Distinct = s.Distinct || p.isAny("DISTINCT", "DISTINCTROW")
		s.Dump = s.Dump || p.versioned && p.is("SQL_NO_CACHE")
	}
	if p.is("SQL_CALC_FOUND_ROWS") {
		p.unsupported("SQL_CALC_FOUND_ROWS")
	}
	s.Items = list(p, p.item)
	p.refuseInto()
	if p.accept("FROM") {
		s.From = list(p, p.table)
		if t, ok := s.From[0].(*TableName); ok && len(s.From) == 1 && t.DB == "" && strings.EqualFold(t.Name, "dual") {
			s.From = nil
		}
	}
	s.Where = p.exprAfter("WHERE")
	if p.accept("GROUP") {
		p.expect("BY")
		start := p.tok.Pos
		if p.accept("ALL") {
			s.GroupBy = []Expr{&Star{Span: p.span(start)}}
		} else if s.GroupBy = list(p, p.group); p.accept("WITH", "ROLLUP") {
			s.GroupBy = []Expr{&Call{Span: p.span(start), Name: "rollup", Args: s.GroupBy}}
		}
	}
	s.Having = p.exprAfter("HAVING")
	if p.is("WINDOW") {
		s.Windows = list(p, func() *Window {
			p.accept("WINDOW")
			w := &Window{Name: p.name()}
			p.expect("AS")
			p.window(w)
			return w
		})
	}
	s.Qualify = p.exprAfter("QUALIFY")
	s.Span = p.span(start)
	return s
}

func (p *parser) item() *Item {
	start := p.tok.Pos
	if star := p.star(); star != nil {
		return &Item{Span: star.Span, Expr: star}
	}
	it := &Item{Expr: p.expr()}
	it.Span = p.span(start)
	if p.accept("AS") || p.tok.Kind == token.String || p.isName() && p.setOperator() == "" {
		it.Alias = p.nameOrString()
	}
	return it
}

// star reads [[db.]table.]* [EXCEPT (names)], or returns nil if something else comes next.
func (p *parser) star() *Star {
	var path [3]string
	at := p.cursor
	if !p.accept("*") {
		if p.isName() {
			path = p.path()
		}
		if path[2] == "" || path[0] != "" || !p.accept(".", "*") {
			p.cursor = at
			return nil
		}
	}
	s := &Star{DB: path[1], Table: path[2]}
	if p.accept("EXCEPT", "(") {
		if p.is(")") {
			p.fail(doriserr.Analysis, "EXCEPT must name some columns, and leave others")
		}
		s.Except = list(p, func() string {
			e := p.expr()
			c, ok := e.(*Column)
			if !ok {
				p.unsupported("EXCEPT %s", e.Brief())
			}
			return c.Name
		})
		p.closeList(")")
	}
	s.Span = p.span(at.tok.Pos)
	return s
}

// group reads an item of GROUP BY.
func (p *parser) group() Expr {
	start := p.tok.Pos
	if !p.accept("GROUPING", "SETS") {
		return p.expr()
	}
	sets := listInParens(p, func() Expr {
		if start := p.tok.Pos; p.accept("(", ")") {
			return &Tuple{Span: p.span(start)}
		}
		return p.group()
	})
	return &Call{Span: p.span(start), Name: GroupingSets, Args: sets}
}

// orderBy reads ORDER BY if that comes next.
func (p *parser) orderBy() []Order {
	if !p.accept("ORDER") {
		return nil
	}
	p.expect("BY")
	return list(p, func() Order {
		o := Order{Expr: p.expr()}
		o.Desc = !p.accept("ASC") && p.accept("DESC")
		o.NullsFirst = p.accept("NULLS", "FIRST") || !p.accept("NULLS", "LAST") && !o.Desc
		return o
	})
}

func (p *parser) outfile() *Outfile {
	o := &Outfile{Pos: p.tok.Pos, Format: "csv"}
	p.expect("INTO", "OUTFILE")
	if p.inSecrets = true; p.tok.Kind != token.String {
		p.wrong("a path in quotes")
	}
	if o.URI = p.str(); p.accept("FORMAT") {
		p.expect("AS")
		o.Format = strings.ToLower(p.propertyText("a format"))
	}
	if p.accept("PROPERTIES") {
		o.Properties = p.properties()
	}
	if p.tok.Kind != token.EOF && !p.isAny(";", "FOR", "LOCK") {
		p.wrong("the end of the statement after INTO OUTFILE 'path' [FORMAT AS format] [PROPERTIES (...)]")
	}
	return o
}

// properties reads ("key" = "value", …).
func (p *parser) properties() map[string]string {
	defer func(was bool) { p.inSecrets = was }(p.inSecrets)
	p.inSecrets = true
	props := map[string]string{}
	for p.expect("("); !p.accept(")"); {
		key := strings.ToLower(p.propertyText("a property"))
		p.expect("=")
		if _, twice := props[key]; twice {
			p.fail(doriserr.BadProperty, "property %q is given twice", key)
		}
		if p.tok.Kind == token.Integer {
			props[key] = p.next()
		} else {
			props[key] = p.propertyText("a value")
		}
		if !p.is(")") && !p.accept(",") {
			p.wrong("',' or ')'")
		}
	}
	return props
}

func (p *parser) propertyText(what string) string {
	if p.tok.Kind == token.Word {
		return p.next()
	}
	if p.tok.Kind != token.String {
		p.wrong(what)
	}
	return p.str()
}
