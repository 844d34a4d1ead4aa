package translate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// severalTables reports whether a part of FROM is translated to a join.
func severalTables(te syntax.Table) bool {
	switch te := te.(type) {
	case *syntax.TableList:
		return len(te.Tables) > 1 || severalTables(te.Tables[0])
	case *syntax.LateralView:
		return severalTables(te.Left)
	case *syntax.Join:
		return true
	}
	return false
}

// bareJoin is severalTables for what has no parentheses of its own.
func bareJoin(te syntax.Table) bool {
	_, list := te.(*syntax.TableList)
	return !list && severalTables(te)
}

// lateralView gives each row on the left one row for each member of a value. The forms
// with _outer give one row of NULLs for a value that is empty or NULL.
func (t *translator) lateralView(v *syntax.LateralView, sc *scope) (string, error) {
	first := len(sc.joined)
	left, err := t.tableExpr(v.Left, sc)
	if err != nil {
		return "", err
	}
	name, outer := strings.CutSuffix(v.Call.Name, "_outer")
	args, err := t.exprs(v.Call.Args, sc)
	if err != nil {
		return "", err
	}
	cols, err := t.exploded(name, args)
	if err != nil {
		return "", err
	}
	if t.refusal != nil {
		return "", t.refusal
	}
	if len(cols) != len(v.Columns) {
		return "", doriserr.New(doriserr.Analysis, "%s needs %d column names after AS", name, len(cols))
	}
	prefix, host := "__DORIS_VIEW_"+itoa(t.derived), sc.joined[first].sql
	t.derived++
	src := &source{alias: v.Alias, sql: host}
	view := &lateral{
		src: src, before: &source{sql: host}, left: slices.Clone(sc.joined[first:]), joined: severalTables(v.Left), names: map[string]string{},
		list: numbered(placeKind, 2*t.derived), end: numbered(placeKind, 2*t.derived+1),
	}
	var lists, members, joined []string
	for i, c := range cols {
		c.tokens = t.hoistIn(c.tokens, sc)
		if outer {
			c.tokens = "COALESCE(nullif(" + c.tokens + ", []), ['null'])"
		}
		col := &sourceColumn{name: v.Columns[i], sql: quoteName(prefix + "_" + itoa(i)), typ: c.member().typ}
		col.inherited = func() wording { return t.sharedWording(args[0].sql, sc) }
		src.cols = append(src.cols, col)
		members = append(members, "unnest("+c.values()+") AS "+col.sql)
		lists = append(lists, c.values()+" AS l"+itoa(i))
		joined = append(joined, "unnest("+quoteName(prefix+"_LISTS")+".l"+itoa(i)+") AS "+col.sql)
	}
	sc.views = append(sc.views, view)
	// A join on the value would carry its whole text along with each member. So the members
	// become further columns of the table on the left, under its name.
	if !view.joined {
		return "(SELECT *, " + strings.Join(members, ", ") + " FROM " + view.list + left + view.end + ") AS " + host, sc.add(src)
	}
	// Several tables have no one name. DuckDB takes a join on a list by the row's number.
	src.sql, view.before.sql = quoteName(prefix), quoteName(prefix+"_LISTS")
	return left + " CROSS JOIN (SELECT " + strings.Join(lists, ", ") + view.list + ") AS " + view.before.sql +
		" CROSS JOIN (SELECT " + strings.Join(joined, ", ") + ") AS " + src.sql, sc.add(src)
}

// jsonArrayTypes are the types that the functions for JSON arrays give their elements.
var jsonArrayTypes = map[string]value.Type{
	"explode_json_array_int": bigType, "explode_json_array_double": doubleType, "explode_json_array_string": stringType, "explode_json_array_json": jsonType,
}

// exploded returns the columns that a function of LATERAL VIEW makes from its arguments.
func (t *translator) exploded(name string, args []expr) (cols []column, err error) {
	parts := []part{elements}
	switch {
	case name == "explode_split" && len(args) == 2:
		// Unlike split_by_string, it finds one part in an empty text.
		return []column{splitText(expand("(CASE WHEN $2 IS NOT NULL THEN string_split($1, $2) END)", t.text(args[0]), t.text(args[1])))}, nil
	case name == "explode_numbers" && len(args) == 1:
		return []column{{"CAST(range(" + t.count(args[0]) + ") AS VARCHAR[])", intType}}, nil
	case name == "explode_map" && len(args) == 1:
		parts = []part{mapKeys, mapValues}
	case name == "explode_variant_array" && len(args) == 1:
		return []column{variantElements(args[0])}, nil
	case jsonArrayTypes[name].Kind != value.Invalid && len(args) == 1:
		c := column{tokensOf(onlyArray(asJSON(args[0])), elements.name), jsonType}
		switch typ := jsonArrayTypes[name]; typ {
		case jsonType:
		case stringType:
			c = column{c.each(memberOf(expr{sql: "nested_plain(__e)", typ: stringType}, typ)), typ}
		default: // in capitals, the string "true" is no number
			c = column{c.each(memberOf(expr{sql: "if(starts_with(__e, '\"'), upper(nested_plain(__e)), nested_plain(__e))", typ: stringType}, typ)), typ}
		}
		return []column{c}, nil
	case name != "explode" || len(args) != 1:
		return nil, doriserr.New(doriserr.Unsupported, "LATERAL VIEW takes explode(array), explode_map(map), explode_numbers(count), explode_split(text, separator), "+
			"explode_variant_array(variant) or explode_json_array_int, _double, _string and _json(json), not this call of %s", name)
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
