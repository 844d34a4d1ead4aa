package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// frameOf translates a frame; nil is the default one.
func frameOf(f *syntax.Frame, offset func(syntax.Bound) *expr.Node) *expr.Node {
	if f == nil {
		return nil
	}
	from, until := f.Start.Kind, f.End.Kind
	refuse := func(why string) *expr.Node {
		panic(refusal(doriserr.Analysis, "WindowFrame %s", why))
	}
	switch {
	case from == syntax.UnboundedFollowing:
		return refuse("in any window function cannot use UNBOUNDED FOLLOWING as left boundary")
	case until == syntax.UnboundedPreceding:
		return refuse("in any window function cannot use UNBOUNDED PRECEDING as right boundary")
	case from == syntax.Following && until != syntax.Following && until != syntax.UnboundedFollowing:
		return refuse("with FOLLOWING left boundary requires UNBOUNDED FOLLOWING or FOLLOWING right boundary")
	case until == syntax.Preceding && from != syntax.Preceding && from != syntax.UnboundedPreceding:
		return refuse("with PRECEDING right boundary requires UNBOUNDED PRECEDING or PRECEDING left boundary")
	}
	unit := "ROWS"
	if f.Range {
		unit = "RANGE"
	}
	point := func(p syntax.Bound) *expr.Node {
		if p.Offset == nil {
			return expr.Raw(string(p.Kind))
		}
		return expr.SQL("$1 $2", offset(p), string(p.Kind))
	}
	return expr.SQL("$1 BETWEEN $2 AND $3", unit, point(f.Start), point(f.End))
}

func rowsOffset(p syntax.Bound) *expr.Node {
	l, ok := p.Offset.(*syntax.Literal)
	if !ok || l.Kind != syntax.Integer {
		panic(refusal(doriserr.Analysis, "BoundOffset of ROWS WindowFrame must be an Integer"))
	}
	n, err := strconv.ParseInt(l.Value, 10, 64)
	if err != nil {
		panic(refusal(doriserr.Analysis, "BoundOffset of ROWS WindowFrame is out of range: %s", l.Value))
	}
	return expr.SQL("$1", n)
}

// rangeKey is the sort key of a RANGE frame, with room to add an offset.
func rangeKey(key *expr.Node) *expr.Node {
	typ := key.Type
	switch class := function.ClassOf(typ); {
	case class == function.DateClass, class == function.TimeClass, typ.Kind == value.LargeInt:
	case class == function.FloatClass:
		typ = value.Type{Kind: value.Double}
	case class.Numeric(), class == function.BooleanClass:
		precision, scale := eval.Digits(typ)
		typ = function.DecimalType(max(precision, function.NarrowDigits+1), scale) // the engine widens no sum beyond 64 bits
	default:
		panic(refusal(doriserr.Analysis, "a RANGE frame with an offset must be ordered by a number, a date or a time: cast the ORDER BY expression"))
	}
	return expr.SQL("CAST($1 AS $2)", key, typ)
}

// frameKey is what a RANGE frame measures its offsets in. Days are counted between the dates of instants
// that begin days, since a day may begin at 01:00, or be skipped.
func (b *binder) frameKey(key *expr.Node, f *syntax.Frame) *expr.Node {
	inDays := func(p syntax.Bound) bool {
		interval, ok := p.Offset.(*syntax.Call)
		return p.Offset == nil || ok && function.CountsDays(interval.Unit)
	}
	if !key.Type.IsInstant() || !inDays(f.Start) || !inDays(f.End) || !beginsDay(key) {
		return key
	}
	date := function.DateOf(function.Value{Node: key, Type: key.Type, Zone: b.env.Now.Location()})
	return date.Meaning(expr.Node{Kind: expr.Cast, Args: []*expr.Node{key}}).Node
}

// beginsDay reports whether a node is a time that was rounded to a day or a longer period, here or in a derived table.
func beginsDay(n *expr.Node) bool {
	if c := logical.ColumnOf(n); c != nil {
		return c.Query != nil && beginsDay(c.Query.Items[c.Index].Node)
	}
	if n.Kind != expr.Call || n.Zone != nil {
		return false
	}
	if n.Name == "date_trunc" {
		return slices.ContainsFunc(n.Args, func(unit *expr.Node) bool {
			return unit.Literal() != nil && function.CountsDays(strings.ToLower(unit.Literal().Text))
		})
	}
	unit, isFloor := strings.CutSuffix(n.Name, "_floor")
	return isFloor && function.CountsDays(unit) && (len(n.Args) == 1 || len(n.Args) == 2 && function.ClassOf(n.Args[1].Type).Numeric())
}

// rangeOffset is the distance from a sort key to an end of its frame, which may lie back from it.
func (b *binder) rangeOffset(e syntax.Expr, sortKey *expr.Node, back bool, sc *scope) *expr.Node {
	key := sortKey.Type
	class := function.ClassOf(key)
	interval, isInterval := e.(*syntax.Call)
	if isInterval != (class == function.DateClass || class == function.TimeClass) {
		panic(refusal(doriserr.Analysis, "%s is not a valid offset for a RANGE frame ordered by %s: use an interval such as INTERVAL 5 MINUTE for dates and times, and a number for numeric types", e.Brief(), key))
	}
	if isInterval {
		e = interval.Args[0]
	}
	if _, param := e.(*syntax.Param); param && b.env.Params {
		e = &syntax.Literal{Kind: syntax.Integer, Value: "0"}
	}
	n := b.rules.Number(b.expr(e, sc))
	count, err := strconv.ParseFloat(function.LiteralText(n), 64)
	switch {
	case err != nil, !(count >= 0):
		panic(refusal(doriserr.Analysis, "the offset of a RANGE frame must be a literal number that is not negative, not %s", e.Brief()))
	case !isInterval:
		return n.Node
	case class == function.TimeClass:
		return expr.SQL("epoch_us($1)", must(function.Interval(count, interval.Unit)))
	}
	if key.IsInstant() && function.CountsDays(interval.Unit) && !value.IsUTC(b.env.Now.Location()) {
		return must(b.rules.CalendarDistance(function.Value{Node: sortKey, Type: key}, n, interval.Unit, back))
	}
	return must(function.Interval(count, interval.Unit))
}
