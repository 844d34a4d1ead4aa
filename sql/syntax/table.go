package syntax

import (
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// table reads an item of FROM: a table with what is joined to it.
func (p *parser) table() Table {
	p.enter()
	start := p.tok.Pos
	t := p.joins(start, p.simpleTable())
	p.leave()
	return t
}

// joins reads the joins and lateral views that follow left, which began at start.
func (p *parser) joins(start int, left Table) Table {
	for {
		left = p.viewsOf(start, left, p.lateralViews())
		if p.atAsof() {
			left = p.asofJoin(start, left)
			continue
		}
		j := &Join{Left: left, AfterAsof: p.last == p.asof.aliasEnd && !p.asof.qualifies}
		j.Natural = p.accept("NATURAL")
		if j.Natural && !p.isAny("JOIN", "LEFT", "RIGHT") {
			p.wrong("{'JOIN', 'LEFT JOIN', 'RIGHT JOIN'}")
		}
		if j.Kind = p.joinKind(j.Natural); j.Kind == "" {
			return left
		}
		p.joinHint()
		var views []*LateralView
		switch right := p.tok.Pos; {
		case j.Natural:
			j.Right = p.simpleTable()
		case j.Kind != InnerJoin:
			if j.Right = p.table(); !p.atCondition() {
				p.wrong("{'ON', 'USING'}")
			}
		default:
			// Views before the condition are the right side's. Without one they are the whole join's.
			j.Right = p.simpleTable()
			j.Span = p.span(start)
			if views = p.lateralViews(); p.atCondition() {
				j.Right, views = p.viewsOf(right, j.Right, views), nil
			}
		}
		if !j.Natural {
			p.joinCondition(j)
		}
		if views == nil {
			j.Span = p.span(start)
		}
		left = p.viewsOf(start, j, views)
	}
}

func (p *parser) joinHint() { _ = p.accept("[", "BROADCAST", "]") || p.accept("[", "SHUFFLE", "]") }

// joinCondition reads ON or USING if that comes next.
func (p *parser) joinCondition(j *Join) {
	switch {
	case p.accept("USING"):
		j.Using = listInParens(p, p.name)
	case p.atCondition():
		j.On = p.exprAfter("ON")
	}
}

func (p *parser) atCondition() bool {
	return p.is("USING") || p.is("ON") && !p.ahead("ON", "DUPLICATE", "KEY")
}

// joinKind reads the keywords of a join, or returns "" if none comes next.
func (p *parser) joinKind(natural bool) JoinKind {
	kind := InnerJoin
	switch {
	case p.acceptAny("JOIN", "STRAIGHT_JOIN"):
		return kind
	case p.acceptAny("INNER", "CROSS"):
	case p.isAny("LEFT", "RIGHT"), p.atFullJoin():
		kind = JoinKind(strings.ToUpper(p.next()))
		if !p.accept("OUTER") && !natural && p.isAny("SEMI", "ANTI") {
			kind += JoinKind(" " + strings.ToUpper(p.next()))
		}
	default:
		return ""
	}
	p.expect("JOIN")
	return kind
}

func (p *parser) atFullJoin() bool { return p.ahead("FULL", "JOIN") || p.ahead("FULL", "OUTER") }

// lateralViews reads the views that come next. Their left sides are left to viewsOf.
func (p *parser) lateralViews() (views []*LateralView) {
	for start := p.tok.Pos; p.accept("LATERAL"); start = p.tok.Pos {
		p.expect("VIEW")
		if p.is("OUTER") {
			p.unsupported("LATERAL VIEW OUTER, in place of a function such as explode_outer,")
		}
		v := &LateralView{Call: p.call(), Alias: p.name()}
		p.expect("AS")
		v.Columns = []string{p.name()}
		// After any other function a comma begins the next table.
		name := strings.TrimSuffix(v.Call.Name, "_outer")
		if (name == "explode_map" || name == "posexplode") && p.accept(",") {
			v.Columns = append(v.Columns, p.name())
		}
		v.Span = p.span(start)
		views = append(views, v)
	}
	return views
}

// viewsOf stacks views on left, which began at start.
func (p *parser) viewsOf(start int, left Table, views []*LateralView) Table {
	for _, v := range views {
		v.Span = Span{start, p.from(start)[:v.End()-start]}
		v.Left, left = left, v
	}
	return left
}

// simpleTable reads an operand of a join.
func (p *parser) simpleTable() Table {
	start := p.tok.Pos
	switch {
	case p.is("("):
		q, tables := p.queryOrTables()
		return p.enclosedTable(start, q, tables)
	case p.ahead("LATERAL", "("), p.is("JSON_TABLE"):
		p.unsupported("%s", strings.ToUpper(p.word()))
	case !p.isName():
		p.wrong("table")
	case p.peek().Is(p.lex.Src, '('):
		return p.tableFunc()
	}
	t := p.tableName()
	if t.Temporary = p.acceptTemporary(); t.Temporary || p.accept("PARTITION") {
		t.Partitions = listInParens(p, p.name)
	}
	if p.ahead("TABLET", "(") {
		p.next()
		t.Tablets = listInParens(p, p.tabletID)
	}
	t.Alias = p.tableAlias()
	for p.acceptAny("USE", "IGNORE", "FORCE") {
		p.indexHint()
	}
	t.Span = p.span(start)
	return t
}

// acceptTemporary reads TEMPORARY PARTITION. The first word alone is an alias.
func (p *parser) acceptTemporary() bool {
	return p.accept("TEMPORARY", "PARTITION") || p.accept("TEMPORARY", "PARTITIONS")
}

// queryOrTables reads a query or tables in parentheses. Which it is may show only behind inner
// parentheses: ((SELECT 1) UNION SELECT 2) is a query, ((SELECT 1) a JOIN b) is not.
func (p *parser) queryOrTables() (q Query, tables []Table) {
	p.expect("(")
	switch start := p.tok.Pos; {
	case p.atQuery():
		q = p.nestedQuery(start, nil)
	case !p.is("("):
		tables = list(p, p.table)
	default:
		if q, tables = p.queryOrTables(); q != nil && (p.isAny(")", "ORDER", "LIMIT") || p.setOperator() != "") {
			q = p.nestedQuery(start, q)
			break
		}
		q, tables = nil, []Table{p.joins(start, p.enclosedTable(start, q, tables))}
		if p.accept(",") {
			tables = append(tables, list(p, p.table)...)
		}
	}
	p.expect(")")
	return q, tables
}

// enclosedTable makes a table of what queryOrTables has read.
func (p *parser) enclosedTable(start int, q Query, tables []Table) Table {
	if q == nil {
		return &TableList{p.span(start), tables}
	}
	if !p.accept("AS") && !p.atAlias() {
		p.fail(doriserr.Parse, "Every derived table must have its own alias")
	}
	d := &Derived{Query: q, Alias: p.name(), Columns: p.optionalNames()}
	d.Span = p.span(start)
	return d
}

// tableName reads [internal.][db.]table.
func (p *parser) tableName() *TableName {
	at := p.cursor
	path := p.path()
	switch {
	case path[0] == "":
	case p.inChange:
		p.fail(doriserr.Unsupported, "catalog %s is not supported, the only catalog is internal", path[0])
	default:
		p.cursor = at
		p.wrong("[internal.][database.]table")
	}
	return &TableName{Span: p.span(at.tok.Pos), DB: path[1], Name: path[2]}
}

func (p *parser) tabletID() int64 {
	if p.tok.Kind != token.Integer {
		p.wrong("integer")
	}
	text := p.next()
	id, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		p.fail(doriserr.Analysis, "%s is not the id of a tablet", text)
	}
	return id
}

func (p *parser) tableAlias() string {
	if p.accept("AS") || p.tok.Kind == token.String || p.atAlias() {
		return p.nameOrString()
	}
	return ""
}

// atAlias reports whether a name comes next that does not start what follows a table.
func (p *parser) atAlias() bool {
	if p.atAsof() {
		return p.asofIsAlias()
	}
	if !p.is("QUALIFY") {
		return p.isName() && !p.atFullJoin() && !p.ahead("MATCH_CONDITION", "(") && p.setOperator() == ""
	}
	at := p.cursor
	p.next()
	alias := p.tok.Kind == token.EOF || lookup(afterTable, p.word()) && !p.ahead("LEFT", "(") && !p.ahead("RIGHT", "(")
	p.cursor = at
	return alias
}

// afterTable are the tokens before which QUALIFY is an alias.
var afterTable = setOf(`) , ; ON JOIN WHERE LEFT RIGHT FULL INNER CROSS GROUP HAVING QUALIFY ORDER LIMIT UNION INTERSECT EXCEPT MINUS`)

// indexHint passes what follows USE, IGNORE or FORCE.
func (p *parser) indexHint() {
	if !p.acceptAny("INDEX", "KEY") {
		p.wrong("'INDEX'")
	}
	_ = p.accept("FOR", "JOIN") || p.accept("FOR", "ORDER", "BY") || p.accept("FOR", "GROUP", "BY")
	if !p.accept("(", ")") {
		listInParens(p, p.anyName)
	}
}

func (p *parser) tableFunc() Table {
	start, known := p.tok.Pos, p.isAny("S3", "LOCAL", "NUMBERS", "HTTP_STREAM")
	f := &TableFunc{Name: strings.ToLower(p.name())}
	if !known {
		p.refuseForeignFunc(f.Name)
		p.refuseTableFunc(f.Name)
		at := p.cursor
		p.next()
		if p.is(")") || p.peek().Is(p.lex.Src, '=') {
			p.unsupported("table function %s()", f.Name)
		}
		p.cursor = at
		p.wrong("an alias, a join or the next clause")
	}
	if f.Properties = p.properties(); p.is("PARTITION") || p.ahead("TABLET", "(") {
		p.unsupported("PARTITION after %s()", f.Name)
	}
	f.Alias = p.tableAlias()
	f.Span = p.span(start)
	return f
}
