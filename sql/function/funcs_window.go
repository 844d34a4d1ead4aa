package function

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
)

var windowFuncs = map[string]entry{
	"row_number":   bare(BigType, "row_number()"),
	"rank":         bare(BigType, "rank()"),
	"dense_rank":   bare(BigType, "dense_rank()"),
	"percent_rank": bare(doubleType, "percent_rank()"),
	"cume_dist":    bare(doubleType, "cume_dist()"),
	"ntile": takes(1, 1, func(_ *Translator, a []Value) (Value, error) {
		if !constantCount(a[0], 1) {
			return Value{}, doriserr.New(doriserr.Analysis, "The parameter of NTILE must be a constant positive integer")
		}
		return Typed(BigType, "ntile($1)", a[0].Node), nil
	}),
	"lag":         takes(1, 3, neighbour("lag")),
	"lead":        takes(1, 3, neighbour("lead")),
	"first_value": takes(1, 2, edge("first_value")).with(framed),
	"last_value":  takes(1, 2, edge("last_value")).with(framed),
	"nth_value": takes(2, 2, func(_ *Translator, a []Value) (Value, error) {
		if !constantCount(a[1], 1) {
			return Value{}, doriserr.New(doriserr.Analysis, "The offset parameter of NTH_VALUE must be a constant positive integer")
		}
		return a[0].With(expr.SQL("nth_value($1, $2)", a[0].Node, a[1].Node)), nil
	}).with(framed),
}

// constantCount reports whether e is a literal integer of at least least.
func constantCount(e Value, least int64) bool {
	if e.Literal == nil || e.Class() != IntegerClass {
		return false
	}
	n, err := strconv.ParseInt(e.Literal.Text, 10, 64)
	return err == nil && n >= least
}

// neighbour is lag or lead: the value some rows away, or else a default.
func neighbour(name string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		offset := expr.Raw("1")
		if len(a) > 1 {
			if !constantCount(a[1], 0) {
				return Value{}, doriserr.New(doriserr.Analysis, "The offset parameter of %s must be a constant positive integer", strings.ToUpper(name))
			}
			offset = a[1].Node
		}
		vals := []Value{a[0]}
		if len(a) == 3 {
			vals = append(vals, a[2])
			if c := a[0].Class(); a[2].Class() == TextClass && c != TextClass && c != NullClass && c != UnknownClass {
				var err error
				if vals[1], err = t.Cast(a[2], a[0].Type); err != nil {
					return Value{}, err
				}
			}
		}
		typ := Unify(vals)
		// The engine casts the default to the type of the value.
		switch x := vals[0]; {
		case x.Null && !typ.Null:
			vals[0] = NullOf(typ.Type)
		case x.Class().Numeric() && x.Class() == typ.Class() && x.Type != typ.Type:
			vals[0].Node = Convert(x, typ.Type)
		}
		return typ.With(expr.SQL("$1($2)", name, slices.Insert(NodesOf(vals), 1, offset))), nil
	}
}

// edge is first_value or last_value; a second argument says whether to skip NULLs.
func edge(name string) rule {
	return func(_ *Translator, a []Value) (Value, error) {
		skip := ""
		if len(a) == 2 {
			switch l := a[1].Node.Literal(); {
			case l != nil && *l == expr.Literal{Text: "1"}:
				skip = " IGNORE NULLS"
			case l != nil && *l == expr.Literal{Text: "0"}:
			default:
				return Value{}, doriserr.New(doriserr.Analysis, "The second parameter of %s must be a constant or a constant expression, and the result of the calculated constant or constant expression must be true or false.", name)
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

// CallOver translates a call of a function that needs a window.
func (t *Translator) CallOver(name string, args []Value, w Window) (Value, error) {
	if name == "dense_rank" && len(w.Keys)+len(args) == 0 {
		name = "rank" // both are 1, and DuckDB's dense_rank can crash the process in such a window
	}
	if !Is(name, framed) {
		w.Frame = nil
	}
	x, err := t.Call(name, args)
	x.Node = w.over(x.Node)
	return x, err
}
