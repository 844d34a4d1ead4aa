package aggregate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

var windowFuncs = map[string]entry{
	"row_number":   ranking(function.BigType, "row_number()"),
	"rank":         ranking(function.BigType, "rank()"),
	"dense_rank":   ranking(function.BigType, "dense_rank()"),
	"percent_rank": ranking(doubleType, "percent_rank()"),
	"cume_dist":    ranking(doubleType, "cume_dist()"),
	"ntile": takes(1, 1, func(_ *translator, a []operand) (operand, error) {
		if !function.ConstantCount(a[0], 1) {
			return operand{}, doriserr.New(doriserr.Analysis, "The parameter of NTILE must be a constant positive integer")
		}
		return function.Typed(function.BigType, "ntile($1)", a[0].Node), nil
	}),
	"lag":         takes(1, 3, neighbour("lag")),
	"lead":        takes(1, 3, neighbour("lead")),
	"first_value": takes(1, 2, edge("first_value")).inFrame(),
	"last_value":  takes(1, 2, edge("last_value")).inFrame(),
	"nth_value": takes(2, 2, func(_ *translator, a []operand) (operand, error) {
		if !function.ConstantCount(a[1], 1) {
			return operand{}, doriserr.New(doriserr.Analysis, "The offset parameter of NTH_VALUE must be a constant positive integer")
		}
		return a[0].With(expr.SQL("nth_value($1, $2)", a[0].Node, a[1].Node)), nil
	}).inFrame(),
}

// ranking is a function of a row's place in its partition.
func ranking(typ value.Type, call expr.Template) entry {
	return takes(0, 0, func(*translator, []operand) (operand, error) { return function.Typed(typ, call), nil })
}

// neighbour is lag or lead: the value some rows away, or else a default.
func neighbour(name string) rule {
	return func(t *translator, a []operand) (operand, error) {
		offset := expr.Raw("1")
		if len(a) > 1 {
			if !function.ConstantCount(a[1], 0) {
				return operand{}, doriserr.New(doriserr.Analysis, "The offset parameter of %s must be a constant positive integer", strings.ToUpper(name))
			}
			offset = a[1].Node
		}
		vals := []operand{a[0]}
		if len(a) == 3 {
			vals = append(vals, a[2])
			if c := a[0].Class(); a[2].Class() == function.TextClass && c != function.TextClass && c != function.NullClass && c != function.UnknownClass {
				var err error
				if vals[1], err = t.Cast(a[2], a[0].Type); err != nil {
					return operand{}, err
				}
			}
		}
		typ := function.Unify(vals)
		// The engine casts the default to the type of the value.
		switch x := vals[0]; {
		case x.Null && !typ.Null:
			vals[0] = function.NullOf(typ.Type)
		case x.Class().Numeric() && x.Class() == typ.Class() && x.Type != typ.Type:
			vals[0].Node = function.Convert(x, typ.Type)
		}
		return typ.With(expr.SQL("$1($2)", name, slices.Insert(function.NodesOf(vals), 1, offset))), nil
	}
}

// edge is first_value or last_value; a second argument says whether to skip NULLs.
func edge(name string) rule {
	return func(_ *translator, a []operand) (operand, error) {
		skip := ""
		if len(a) == 2 {
			switch l := a[1].Node.Literal(); {
			case l != nil && *l == expr.Literal{Text: "1"}:
				skip = " IGNORE NULLS"
			case l != nil && *l == expr.Literal{Text: "0"}:
			default:
				return operand{}, doriserr.New(doriserr.Analysis, "The second parameter of %s must be a constant or a constant expression, and the result of the calculated constant or constant expression must be true or false.", name)
			}
		}
		return a[0].With(expr.SQL("$1($2$3)", name, a[0].Node, skip)), nil
	}
}

// Window is what follows OVER: PARTITION BY and ORDER BY, if it has them, and a frame or nil.
type Window struct {
	Keys  []*expr.Node
	Frame *expr.Node
}

func (w Window) over(call *expr.Node) *expr.Node {
	clauses := expr.Unique(append(slices.Clone(w.Keys), w.Frame))
	return expr.SQL("$1 OVER ($2)", call, expr.Join(clauses, " ")).With(expr.Windows)
}

// inWindow applies the rule of a function that needs a window.
func (t *translator) inWindow(f entry, args []operand) (operand, error) {
	w := *t.call.Over
	if t.call.Name == "dense_rank" && len(w.Keys) == 0 {
		f = windowFuncs["rank"] // both are 1, and DuckDB's dense_rank can crash the process in such a window
	}
	if !f.framed {
		w.Frame = nil
	}
	x, err := f.build(t, args)
	x.Node = w.over(x.Node)
	return x, err
}
