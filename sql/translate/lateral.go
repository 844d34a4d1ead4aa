package translate

import (
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

// lateralMark is the table and the function that rewrite makes of LATERAL VIEW.
const lateralMark = "__lateral"

// lateral turns "LATERAL VIEW f(x) v AS c" into "JOIN __lateral ON __lateral(f(x), v, c)".
// toks[i] is a LATERAL.
func (r *rewriter) lateral(i int) {
	if i+3 >= len(r.toks) || !r.toks[i+1].is("VIEW") || r.toks[i+3].text != "(" || r.pairs[i+3] == 0 {
		return
	}
	shut := r.pairs[i+3]
	last := shut + 3
	if last >= len(r.toks) || !r.toks[shut+2].is("AS") {
		return
	}
	// After any other function a comma begins the next table.
	if strings.HasPrefix(strings.ToLower(r.toks[i+2].text), "explode_map") && last+2 < len(r.toks) && r.toks[last+1].text == "," {
		last += 2
	}
	r.replace(r.toks[i].start, r.toks[i].end, "JOIN")
	r.replace(r.toks[i+1].start, r.toks[i+1].end, lateralMark+" ON "+lateralMark+"(")
	r.insert(r.toks[shut].end, ", ")
	r.replace(r.toks[shut+2].start, r.toks[shut+2].end, ",")
	r.insert(r.toks[last].end, ")")
	if last+1 == len(r.toks) || !r.toks[last+1].is("ON") && !r.toks[last+1].is("USING") {
		return
	}
	// The view belongs to the right side of a join.
	for j := i - 1; j > 0 && !r.toks[j].is("ON") && !r.toks[j].is("USING") && r.toks[j].text != "("; j-- {
		switch {
		case r.toks[j].is("JOIN"):
			r.insert(r.toks[j+1].start, " (")
			r.insert(r.toks[last].end, ")")
			return
		case r.toks[j].text == ")":
			j = r.pairs[j]
		}
	}
}

// lateralOf is the arguments of the mark of a LATERAL VIEW, nil for another join.
func lateralOf(j *sqlparser.JoinTableExpr) []sqlparser.Expr {
	if j.Condition == nil {
		return nil
	}
	if f, ok := j.Condition.On.(*sqlparser.FuncExpr); ok && f.Name.Lowered() == lateralMark && len(f.Exprs) >= 3 {
		return f.Exprs
	}
	return nil
}

// severalTables reports whether a part of FROM is translated to a join.
func severalTables(te sqlparser.TableExpr) bool {
	switch te := te.(type) {
	case *sqlparser.ParenTableExpr:
		return len(te.Exprs) > 1 || severalTables(te.Exprs[0])
	case *sqlparser.JoinTableExpr:
		return lateralOf(te) == nil || severalTables(te.LeftExpr)
	}
	return false
}

// lateralView gives each row on the left one row for each member of a value. The forms
// with _outer give one row of NULLs for a value that is empty or NULL.
func (t *translator) lateralView(leftExpr sqlparser.TableExpr, view []sqlparser.Expr, sc *scope) (string, error) {
	first := len(sc.joined)
	left, err := t.tableExpr(leftExpr, sc)
	if err != nil {
		return "", err
	}
	var names []string
	for _, e := range view[1:] {
		n, ok := e.(*sqlparser.ColName)
		if !ok {
			return "", doriserr.New(doriserr.Parse, "LATERAL VIEW needs a name, not %s", nodeName(e))
		}
		names = append(names, n.Name.String())
	}
	call, ok := view[0].(*sqlparser.FuncExpr)
	if !ok {
		return "", unsupported("LATERAL VIEW %s", nodeName(view[0]))
	}
	name, outer := strings.CutSuffix(call.Name.Lowered(), "_outer")
	args, err := t.exprs(call.Exprs, sc)
	if err != nil {
		return "", err
	}
	cols, err := t.exploded(name, args)
	if err != nil {
		return "", err
	}
	if len(cols) != len(names)-1 {
		return "", doriserr.New(doriserr.Analysis, "%s needs %d column names after AS", name, len(cols))
	}
	prefix, host := "__DORIS_VIEW_"+itoa(t.derived), sc.joined[first].sql
	t.derived++
	src := &source{alias: names[0], sql: host}
	var lists, members, joined []string
	for i, c := range cols {
		if outer {
			c.tokens = "COALESCE(nullif(" + c.tokens + ", []), ['null'])"
		}
		col := &sourceColumn{name: names[i+1], sql: quoteName(prefix + "_" + itoa(i)), typ: c.member().typ}
		src.cols = append(src.cols, col)
		members = append(members, "unnest("+c.values()+") AS "+col.sql)
		lists = append(lists, c.values()+" AS l"+itoa(i))
		joined = append(joined, "unnest("+quoteName(prefix+"_LISTS")+".l"+itoa(i)+") AS "+col.sql)
	}
	// A join on the value would carry its whole text along with each member. So the members
	// become further columns of the table on the left, under its name.
	if !severalTables(leftExpr) {
		return "(SELECT *, " + strings.Join(members, ", ") + " FROM " + left + ") AS " + host, sc.add(src)
	}
	// Several tables have no one name. DuckDB takes a join on a list by the row's number.
	src.sql = quoteName(prefix)
	return left + " CROSS JOIN (SELECT " + strings.Join(lists, ", ") + ") AS " + quoteName(prefix+"_LISTS") +
		" CROSS JOIN (SELECT " + strings.Join(joined, ", ") + ") AS " + src.sql, sc.add(src)
}

// exploded returns the columns that a function of LATERAL VIEW makes from its arguments.
func (t *translator) exploded(name string, args []expr) (cols []column, err error) {
	parts := []part{elements}
	switch {
	case name == "explode_split" && len(args) == 2:
		if args[0], err = t.apply("split_by_string", args); err != nil {
			return nil, err
		}
	case name == "explode_numbers" && len(args) == 1:
		return []column{{"CAST(range(" + t.count(args[0]) + ") AS VARCHAR[])", intType}}, nil
	case name == "explode_map" && len(args) == 1:
		parts = []part{mapKeys, mapValues}
	case name != "explode" || len(args) != 1:
		return nil, doriserr.New(doriserr.Unsupported, "LATERAL VIEW takes explode(array), explode_map(map), explode_numbers(count) or explode_split(text, separator), not this call of %s", name)
	}
	for _, p := range parts {
		c, err := p.of(args[0])
		if err != nil {
			return nil, err
		}
		cols = append(cols, c)
	}
	return cols, nil
}
