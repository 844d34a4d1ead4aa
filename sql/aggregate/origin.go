package aggregate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// origin is the function.Origin of a call that gives values of its first argument, or nil.
func (c Call) origin(rules *function.Translator, args []operand) *function.Origin {
	switch c.Name {
	case "collect_list", "collect_set", "array_agg":
		rest := slices.Clone(args[1:])
		return rules.ElementsOrigin(args[:1], func(t *function.Translator, a []operand) (operand, error) { return c.Translate(t, append(a, rest...)) })
	case "min", "max", "min_by", "max_by", "any_value", "first_value", "last_value", "nth_value", "lag", "lead":
	default:
		return nil
	}
	o := args[0].Origin()
	if o == nil || args[0].Class() == function.NestedClass {
		return nil
	}
	sort, quiet, args := *o, rules.Quiet(), slices.Clone(args)
	var otherwise *function.Origin
	if len(args) == 3 { // the default of lag or lead
		otherwise = function.Possible(args[2])
		sort.Partial = sort.Partial || otherwise == nil || otherwise.Partial
		sort.Checked = sort.Checked || otherwise != nil && otherwise.Checked
	}
	return sort.From(func() operand {
		shown := args[0]
		args[0] = o.Instant()
		none := expr.SQL("make_timestamp($1)", value.MinDateTime-1)
		if o.FallsBack() { // a call that skips NULLs must skip the same rows
			args[0].Node = expr.SQL("COALESCE($1, CASE WHEN $2 IS NOT NULL THEN $3 END)", args[0].Node, shown.Node, none)
		}
		switch {
		case c.Name == "min" || c.Name == "max": // the instant of the value that is shown
			key := function.Typed(function.StringType, "($1 || CAST($2 AS VARCHAR))", function.AsText(shown), args[0].Node)
			c.Name, c.Distinct, args = c.Name+"_by", false, append(args, key.Meaning(expr.Node{Kind: expr.Part}))
		case otherwise != nil:
			args[2] = otherwise.Instant()
		case len(args) == 3:
			args[2] = function.Null
		}
		x, _ := c.Translate(quiet, args) // it has accepted the local times
		if o.FallsBack() {
			x.Node = expr.SQL("(CASE WHEN $1 <> $2 THEN $1 END)", x.Node, none)
		}
		return x
	})
}
