package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// DefaultRecursionDepth is MySQL's default of cte_max_recursion_depth.
const DefaultRecursionDepth = 1000

// recursion is a subquery of WITH RECURSIVE while it is translated. It is a union of an anchor,
// which gives the first rows and their types, and of steps, which each make further rows of
// those of the previous iteration.
type recursion struct {
	name string
	// sql is what the engine calls the rows of the previous iteration. Behind cols they have
	// the column depth, which counts the iterations.
	sql string
	// cols is nil until the anchor is translated.
	cols []*sourceColumn
	// reads are the mentions of those rows in the present step.
	reads []*source
	// starts are the literals that the columns begin with, "" for other values.
	starts []string
	// rounding tells of a column whose type may undo a step, and so keep the recursion from ending.
	rounding string
}

// mentions reports whether a query reads a table or subquery of that name from outside.
func mentions(q syntax.Query, name string) (found bool) {
	bareTables(q, nil, func(n *syntax.TableName) { found = found || n.Name == name })
	return found
}

// recursive translates a subquery of WITH that reads itself. To the rules the result is a SELECT
// from an opaque table. Only the anchor and the subqueries of steps can run in leaves.
func (t *translator) recursive(c *syntax.CTE, parent *scope) (*query, error) {
	r := &recursion{name: c.Name, sql: quoteName("__r" + itoa(t.derived))}
	t.derived++
	u, ok := c.Query.(*syntax.SetOp)
	if !ok || u.Op != syntax.Union {
		return nil, r.invalid("should contain a UNION")
	}
	anchor, steps, err := r.split(u)
	if err != nil {
		return nil, err
	}
	sc := (&scope{parent: parent, ctes: map[string]*cte{c.Name: {recursion: r}}}).inner()
	q := &query{node: node{volatile: true}}
	if q.with, err = t.withs(u.With, sc); err != nil {
		return nil, err
	}
	first, err := t.anchor(r, anchor, c.Columns, sc)
	if err != nil {
		return nil, err
	}
	next := make([]string, len(steps))
	for i, s := range steps {
		if next[i], err = t.step(r, s, sc); err != nil {
			return nil, err
		}
	}
	q.from = "(" + t.iterate(r, first, strings.Join(next, " UNION ALL "), !u.All) + ") AS " + r.sql
	for _, col := range r.cols {
		q.items = append(q.items, item{expr: expr{sql: r.sql + "." + col.sql, typ: col.typ, declared: true, times: col.times}, name: col.name, named: !col.generated, inherited: col.inherited})
	}
	return q, nil
}

func (r *recursion) invalid(why string) error {
	return doriserr.New(doriserr.Analysis, "Recursive Common Table Expression '%s' %s", r.name, why)
}

func (r *recursion) lacksAnchor() error {
	return r.invalid("should have one or more non-recursive query blocks followed by one or more recursive ones")
}

// split takes the steps off the end of a chain of unions.
func (r *recursion) split(u *syntax.SetOp) (anchor syntax.Query, steps []syntax.Query, err error) {
	for anchor = u; ; {
		in, ok := anchor.(*syntax.SetOp)
		if !ok || in.Op != syntax.Union || in != u && in.With != nil || !mentions(in.Right, r.name) {
			break
		}
		if in.OrderBy != nil || in.Limit != nil {
			return nil, nil, unsupported("ORDER BY or LIMIT over the UNION of a recursive Common Table Expression")
		}
		if in.All != u.All {
			return nil, nil, unsupported("a mix of UNION and UNION ALL before recursive query blocks")
		}
		anchor, steps = in.Left, append(steps, in.Right)
	}
	if steps == nil {
		return nil, nil, r.lacksAnchor()
	}
	slices.Reverse(steps)
	return anchor, steps, nil
}

// anchor sets the columns, and returns the list and the FROM of a SELECT of the first rows.
func (t *translator) anchor(r *recursion, stmt syntax.Query, names []string, sc *scope) (string, error) {
	q, err := t.query(stmt, sc)
	if err != nil {
		return "", err
	}
	if r.cols, err = t.outputs(q, names); err != nil {
		return "", err
	}
	q.wanted = nil // the steps may need any column
	list := make([]string, len(r.cols))
	for i, c := range r.cols {
		if q.items[i].null && c.typ.Kind == value.Invalid {
			return "", r.invalid("takes the type of column '" + c.name + "' from a NULL: write CAST(NULL AS type)")
		}
		r.starts = append(r.starts, literalText(q.items[i].expr))
		c.inherited = func() wording { return t.itemWording(q, i).passedOn() }
		c.of, c.typ, list[i] = nil, growingType(q.items[i].expr), "s."+c.sql
		if c.typ.Kind != value.Invalid {
			list[i] = "CAST(" + list[i] + " AS " + c.typ.EngineName() + ")"
		}
	}
	return strings.Join(list, ", ") + ", CAST(0 AS BIGINT) FROM (" + t.inside(q) + ") AS s", nil
}

// growingType is the type of a column that starts with x. An integer literal is a BIGINT, as in
// MySQL, a fraction has room for more digits before its point, and a text has no length to outgrow.
func growingType(x expr) value.Type {
	switch c := x.class(); {
	case c == integer && !x.declared:
		return wider(x.typ, bigType)
	case c == decimal && !x.declared:
		// With all 38 digits, any product would lose some of its fraction.
		return decimalType(max(narrowDigits, int(x.typ.Precision)+1), int(x.typ.Scale))
	case c == text && !x.typ.IsJSON():
		return stringType
	}
	return x.typ
}

// previous adds the rows of the previous iteration as a source.
func (t *translator) previous(r *recursion, alias string, sc *scope) (string, error) {
	if r.cols == nil {
		return "", r.lacksAnchor()
	}
	t.volatile++ // no other fragment has these rows
	src := t.mention(r.cols, alias)
	r.reads = append(r.reads, src)
	return r.sql + " AS " + src.sql, sc.add(src)
}

// step returns a SELECT of the rows that a step makes, with the depth of those they come from.
// MySQL's restrictions make sure that each comes from exactly one.
func (t *translator) step(r *recursion, stmt syntax.Query, sc *scope) (string, error) {
	outer := t.presentStep
	r.reads, t.presentStep = nil, stmt
	q, err := t.query(stmt, sc)
	t.presentStep = outer
	switch {
	case err != nil:
		return "", err
	case len(q.items) != len(r.cols):
		return "", unevenArms()
	case len(r.reads) != 1 || r.reads[0].in != q:
		return "", r.invalid("must be referenced only once in a recursive query block, and not in any subquery")
	case !slices.Contains(unpadded(q.sources), r.reads[0]):
		return "", r.invalid("must not be on the optional side of an outer, semi or anti join")
	case q.grouped || q.windows != nil:
		return "", r.invalid("can contain neither aggregation nor window functions in recursive query block")
	case q.order != nil || q.limit != "":
		return "", unsupported("ORDER BY or LIMIT in a recursive query block")
	}
	// carry passes something of the previous row on to the SELECT around the step.
	carry := func(sql string, typ value.Type) string {
		q.items = append(q.items, item{expr: expr{sql: sql, typ: typ}})
		return "s.c" + itoa(len(q.items)-1)
	}
	list := make([]string, len(r.cols))
	for i, c := range r.cols {
		x := expr{sql: "s." + c.sql, typ: q.items[i].typ, null: q.items[i].null}
		if c.typ == stringType && x.typ.Kind == value.DateTime {
			if changesForm(r.starts[i], stmt) {
				t.warn("column '" + c.name + "' is a text, and is compared as one, but its later values are not written like '" + r.starts[i] +
					"': cast it to DATE, DATETIME or TIME in the first SELECT")
			}
			// A text such as '2024-02-28' is read as a DATETIME. Some days later it is still a date, as in MySQL.
			wasDate := carry(cmp.Or(q.items[i].dateOnly, lacksTime(r.reads[0].sql+"."+c.sql)), boolType)
			x = expr{sql: expand("(CASE WHEN $1 AND $2 = $3 THEN $4 ELSE $5 END)", wasDate, x.sql, dateOf(x).sql, asText(dateOf(x)), asText(x)), typ: stringType}
		}
		if x.typ.Precision == value.MaxDecimalPrecision && x.typ.Scale < c.typ.Scale && !q.items[i].declared {
			t.warn("the recursion computes column '" + c.name + "' with only " + itoa(int(x.typ.Scale)) + " digits of the fraction: cast it to DOUBLE or a narrower DECIMAL in the first SELECT")
		}
		if rounds(x, expr{typ: c.typ}) {
			r.rounding = "the recursion rounds the values of column '" + c.name + "' to its type " + c.typ.String() + ": to keep more, cast it in the first SELECT"
			t.warn(r.rounding)
		}
		sql, err := t.stored(x, c)
		if err != nil {
			return "", err
		}
		list[i] = sql + " AS " + c.sql
	}
	depth := carry(r.reads[0].sql+".depth", bigType)
	return "SELECT " + strings.Join(list, ", ") + ", " + depth + " AS depth FROM (" + t.inside(q) + ") AS s", nil
}

// lacksTime is SQL that says whether the text of a date is too short to have a time.
func lacksTime(text string) string { return "strlen(" + text + ") <= " + itoa(len(time.DateOnly)) }

// inStep reports whether the SELECT that is being translated is a step of a recursion.
func (t *translator) inStep() bool { return t.presentStep != nil && t.present == t.presentStep }

// daysLater is the dateOnly of a moment that lies whole days from x.
func (t *translator) daysLater(x expr) string {
	if x.class() == text && t.inStep() {
		return lacksTime(unquoted(x).sql)
	}
	return x.dateOnly
}

// changesForm reports whether a step writes its dates in another form than the literal that they start from.
func changesForm(start string, step syntax.Query) bool {
	if _, err := time.Parse(time.DateOnly, start); err == nil {
		return syntax.Contains(step, func(c *syntax.Call) bool {
			return (c.Name == "date_add" || c.Name == "date_sub") && (c.Unit == "hour" || c.Unit == "minute" || c.Unit == "second")
		})
	}
	_, err := time.Parse(time.DateTime, start)
	return err != nil && start != ""
}

// rounds reports whether a column's type is coarser than that of a number or a time.
func rounds(x, to expr) bool {
	switch c := x.class(); {
	case c.numeric():
		return to.exact() && (c == float || x.typ.Scale > to.typ.Scale)
	case c == date, c == clock:
		return c == to.class() && x.typ.Scale > to.typ.Scale || x.typ.Kind == value.DateTime && to.typ.Kind == value.Date
	}
	return false
}

// stored converts the value of a step to its column's type. One that does not fit fails:
// as a NULL it would spoil the rows or end the recursion unnoticed.
func (t *translator) stored(x expr, c *sourceColumn) (string, error) {
	to := expr{typ: c.typ}
	switch {
	case c.typ.Kind == value.Invalid, x.typ == c.typ && !x.null:
		return x.sql, nil
	case x.class() == unknown:
		return convert(x, c.typ), nil
	}
	y, err := t.castTo(x, c.typ)
	if err != nil {
		return "", doriserr.Wrap(doriserr.Analysis, err, "column '%s' takes its type from the first SELECT", c.name)
	}
	fits := y.sql + " IS NOT NULL"
	switch {
	case x.null:
		return y.sql, nil
	case x.class() == date && to.class().numeric():
		fits = "FALSE"
	case x.class() == text && to.class() == integer: // a path such as 1.2 is not the number 1
		fits = y.sql + " = " + t.number(x).sql
	case x.class().numeric() && to.class().numeric(): // it is rounded
		if x.class() == float && to.class() == integer {
			// The engine would round half to even. MySQL does not for a quotient, which is a DECIMAL there.
			x.sql = "round(" + x.sql + ")"
		}
		y.sql = "TRY_" + convert(x, c.typ)
		fits = y.sql + " IS NOT NULL"
	case x.class().numeric() && to.class() == boolean:
		fits = x.sql + " IN (0, 1)"
	case x.class() == nested && to.class() == nested: // a member that does not fit has become null
		nulls := "len(string_split($1, 'null'))"
		fits = expand(nulls, y.sql) + " <= " + expand(nulls, x.sql)
	}
	message := quote("Data truncated for column '"+c.name+"': ") + " || left(" + asText(x) + ", 64) || " +
		quote(" does not fit its type "+c.typ.String()+". Cast the column to a wider type in the first SELECT")
	return "CASE WHEN " + x.sql + " IS NULL OR " + fits + " THEN " + y.sql + " ELSE " + t.failure(message) + " END", nil
}

// iterate is the engine's recursion. With distinct, a row that is known does not come again. The
// engine's own UNION would take it for new, by its depth.
func (t *translator) iterate(r *recursion, first, next string, distinct bool) string {
	names, same := make([]string, len(r.cols)), make([]string, len(r.cols))
	for i, c := range r.cols {
		names[i], same[i] = c.sql, "known."+c.sql+" IS NOT DISTINCT FROM n."+c.sql
	}
	cols, key, word, unknown := strings.Join(names, ", "), "", "SELECT ", ""
	if distinct {
		key, word = " USING KEY ("+cols+")", "SELECT DISTINCT "
		unknown = " WHERE NOT EXISTS (SELECT 1 FROM recurring." + r.sql + " AS known WHERE " + strings.Join(same, " AND ") + ")"
	}
	most := cmp.Or(t.env.RecursionDepth, DefaultRecursionDepth)
	aborted := fmt.Sprintf("Recursive query aborted after %d iterations. Try increasing @@cte_max_recursion_depth to a larger value.", most+1)
	if r.rounding != "" {
		aborted += " It may never end, since " + r.rounding
	}
	depth := fmt.Sprintf("CASE WHEN depth < %d THEN depth + 1 ELSE %s END", most, t.failure(quote(aborted)))
	return "WITH RECURSIVE " + r.sql + " (" + cols + ", depth)" + key + " AS (" + word + first +
		" UNION ALL " + word + cols + ", " + depth + " FROM (" + next + ") AS n" + unknown + ") SELECT " + cols + " FROM " + r.sql
}
