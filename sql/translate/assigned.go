package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// An UPDATE would wipe out the old value without a word where a conversion gives NULL. So it fails there
// instead, unless the statement says that NULL is meant: by TRY_CAST, by ifnull, or in a condition.

// assign notes the nodes of a column's new value whose NULL may become that value.
func (t *translator) assign(e syntax.Expr, column string) {
	t.assigned[e] = column
	for _, arg := range valueArgs(e) {
		t.assign(arg, column)
	}
}

// valueArgs are the arguments of a node that pass their NULL on.
func valueArgs(e syntax.Expr) (args []syntax.Expr) {
	switch e := e.(type) {
	case *syntax.Cast:
		if !e.Try {
			return []syntax.Expr{e.X}
		}
	case *syntax.Unary:
		if e.Op == syntax.Minus {
			return []syntax.Expr{e.X}
		}
	case *syntax.Binary:
		if slices.Contains([]syntax.Op{syntax.Add, syntax.Sub, syntax.Mul, syntax.Div, syntax.IntDiv, syntax.Mod}, e.Op) {
			return []syntax.Expr{e.Left, e.Right}
		}
	case *syntax.Case:
		for _, w := range e.Whens {
			args = append(args, w.Then)
		}
		if e.Else != nil {
			args = append(args, e.Else)
		}
	case *syntax.Call:
		switch {
		case e.Name == "if" && len(e.Args) == 3:
			return e.Args[1:]
		case e.Name == "nullif" && len(e.Args) == 2:
			return e.Args[:1]
		case !branches(e) && !takesLambda(e) && e.Name != "isnull" && !strings.HasSuffix(e.Name, "null_or_empty"):
			return e.Args
		}
	}
	return args
}

// guarded is x, which node e of a new value has become, in a form that fails where e converts a value to NULL.
func (t *translator) guarded(e syntax.Expr, x expr) expr {
	column := t.assigned[e]
	if column == "" || x.typ.Kind == value.Invalid || x.lit != nil || x.digits != "" {
		return x
	}
	var operands []expr
	var given, shown []string
	for _, arg := range valueArgs(e) {
		o := expr{sql: t.sqls[arg], typ: t.types[t.sqls[arg]]}
		if l, ok := arg.(*syntax.Literal); ok {
			o, _ = t.literal(l) // it was translated before
		}
		if t.volatiles[o.sql] {
			return x
		}
		if o.lit == nil || operands == nil {
			shown = append(shown, asText(o))
		}
		operands, given = append(operands, o), append(given, "trim("+asText(o)+") <> ''") // a blank text says NULL, as in a load
	}
	lost := t.conversionLoses(e, operands)
	if lost == "" {
		return x
	}
	message := quote("cannot compute the new value of column '"+column+"' from '") + " || left(concat_ws(', ', " + strings.Join(shown, ", ") + "), 64) || " +
		quote("': correct the value, or use TRY_CAST to store NULL")
	if members := lostMembers(operands[0], x); members != "" {
		x.sql = "CASE WHEN " + members + " IS NULL THEN " + x.sql + " END"
	}
	return x.with("COALESCE(" + x.sql + ", CASE WHEN " + strings.Join(append(given, lost), " AND ") + " THEN " + t.failure(message) + " END)")
}

// conversionLoses is the condition under which a node's NULL comes of a conversion, although
// all operands have a value. It is "" if the node converts nothing.
func (t *translator) conversionLoses(e syntax.Expr, operands []expr) string {
	switch e := e.(type) {
	case *syntax.Cast:
		if !e.Try {
			return "TRUE"
		}
	case *syntax.Call:
		_, number := mathFuncs[e.Name]
		_, rounded := roundFuncs[e.Name]
		if number && e.Name != "conv" || rounded {
			return t.anyNotNumber(operands)
		}
		if len(operands) > 0 && operands[0].class() == text && (e.Unit != "" || isReader(e.Name)) {
			return "TRUE"
		}
	case *syntax.Binary, *syntax.Unary:
		return t.anyNotNumber(operands)
	}
	return ""
}

// anyNotNumber is true if a text among some values is not a number, and "" if there is no text.
func (t *translator) anyNotNumber(vals []expr) string {
	var tests []string
	for _, x := range vals {
		if x.class() == text {
			tests = append(tests, t.number(x).sql+" IS NULL")
		}
	}
	if tests == nil {
		return ""
	}
	return joinedBy(" OR ", tests)
}
