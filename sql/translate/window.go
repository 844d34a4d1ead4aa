package translate

import (
	"slices"
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

// overMark is the function that rewrite makes of OVER.
const overMark = "__over"

// qualifyMark is the window that rewrite makes of QUALIFY.
const qualifyMark = "__qualify"

// qualify translates QUALIFY, the condition after window functions, and takes it off the
// named windows.
func (t *translator) qualify(sc *scope) (string, error) {
	i := slices.IndexFunc(sc.named, func(w *sqlparser.WindowDefinition) bool { return w.Name.EqualString(qualifyMark) })
	if i < 0 || len(sc.named[i].WindowSpec.OrderClause) != 1 {
		return "", nil
	}
	cond := sc.named[i].WindowSpec.OrderClause[0].Expr
	sc.mode = aliasLast
	defer func() { sc.mode = noAlias }()
	return t.condition(cond, sc)
}

// windowed takes f(x) OVER (...) apart; f is nil if n is something else.
func windowed(n sqlparser.SQLNode) (f sqlparser.Expr, over *sqlparser.OverClause) {
	e, ok := n.(*sqlparser.FuncExpr)
	if !ok || e.Name.Lowered() != overMark || len(e.Exprs) != 2 {
		return nil, nil
	}
	c, ok := e.Exprs[1].(*sqlparser.CountStar)
	if !ok || c.OverClause == nil {
		return nil, nil
	}
	return e.Exprs[0], c.OverClause
}

// walkWindow visits what the window function f reads: arguments, and the window's keys.
func walkWindow(visit sqlparser.Visit, f sqlparser.Expr, over *sqlparser.OverClause) error {
	var args []sqlparser.Expr
	switch f := f.(type) {
	case *sqlparser.FuncExpr:
		args = f.Exprs
	case sqlparser.AggrFunc:
		args = f.GetArgs()
	}
	for _, a := range args {
		if err := sqlparser.Walk(visit, a); err != nil {
			return err
		}
	}
	return sqlparser.Walk(visit, over)
}

// windowFunc is a function that needs OVER.
type windowFunc struct {
	function
	// framed says that it looks at the frame and not at the whole partition.
	framed bool
}

var windowFuncs = map[string]windowFunc{
	"row_number":   {function: function{0, 0, plain("row_number", bigType, nil)}},
	"rank":         {function: function{0, 0, plain("rank", bigType, nil)}},
	"dense_rank":   {function: function{0, 0, plain("dense_rank", bigType, nil)}},
	"percent_rank": {function: function{0, 0, plain("percent_rank", doubleType, nil)}},
	"cume_dist":    {function: function{0, 0, plain("cume_dist", doubleType, nil)}},
	"ntile": {function: function{1, 1, func(_ *translator, a []expr) (expr, error) {
		if !constantCount(a[0], 1) {
			return expr{}, doriserr.New(doriserr.Analysis, "The parameter of NTILE must be a constant positive integer")
		}
		return result(bigType, "ntile(", a[0].sql, ")")
	}}},
	"lag":         {function: function{1, 3, neighbour("lag")}},
	"lead":        {function: function{1, 3, neighbour("lead")}},
	"first_value": {function{1, 2, edge("first_value")}, true},
	"last_value":  {function{1, 2, edge("last_value")}, true},
	"nth_value": {function{2, 2, func(_ *translator, a []expr) (expr, error) {
		if !constantCount(a[1], 1) {
			return expr{}, doriserr.New(doriserr.Analysis, "The offset parameter of NTH_VALUE must be a constant positive integer")
		}
		return a[0].with("nth_value(" + a[0].sql + ", " + a[1].sql + ")"), nil
	}}, true},
}

// constantCount reports whether e is a literal integer of at least least.
func constantCount(e expr, least int64) bool {
	if e.lit == nil || e.class() != integer {
		return false
	}
	n, err := strconv.ParseInt(e.lit.text, 10, 64)
	return err == nil && n >= least
}

// neighbour is lag or lead: the value some rows away, or else a default.
func neighbour(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		offset := "1"
		if len(a) > 1 {
			if !constantCount(a[1], 0) {
				return expr{}, doriserr.New(doriserr.Analysis, "The offset parameter of %s must be a constant positive integer", strings.ToUpper(name))
			}
			offset = a[1].sql
		}
		vals := []expr{a[0]}
		if len(a) == 3 {
			vals = append(vals, a[2])
			if c := a[0].class(); a[2].class() == text && c != text && c != null && c != unknown {
				var err error
				if vals[1], err = t.castTo(a[2], a[0].typ); err != nil {
					return expr{}, err
				}
			}
		}
		typ := unify(vals)
		// The engine casts the default to the type of the value.
		switch x := vals[0]; {
		case x.null && !typ.null:
			vals[0] = nullOf(typ.typ)
		case x.class().numeric() && x.class() == typ.class() && x.typ != typ.typ:
			vals[0].sql = convert(x, typ.typ)
		}
		args := vals[0].sql + ", " + offset
		if len(a) == 3 {
			args += ", " + vals[1].sql
		}
		return typ.with(name + "(" + args + ")"), nil
	}
}

// edge is first_value or last_value; a second argument says whether to skip NULLs.
func edge(name string) func(*translator, []expr) (expr, error) {
	return func(_ *translator, a []expr) (expr, error) {
		skip := ""
		if len(a) == 2 {
			switch unmark.Replace(a[1].sql) {
			case "TRUE":
				skip = " IGNORE NULLS"
			case "FALSE":
			default:
				return expr{}, doriserr.New(doriserr.Analysis, "The second parameter of %s must be a constant or a constant expression, and the result of the calculated constant or constant expression must be true or false.", name)
			}
		}
		return a[0].with(name + "(" + a[0].sql + skip + ")"), nil
	}
}

// window translates f OVER (...).
func (t *translator) window(f sqlparser.Expr, over *sqlparser.OverClause, sc *scope) (expr, error) {
	name, args := "", []sqlparser.Expr(nil)
	switch f := f.(type) {
	case *sqlparser.FuncExpr:
		name, args = f.Name.Lowered(), f.Exprs
	case sqlparser.AggrFunc:
		name = strings.ToLower(f.AggrName())
	}
	if !sc.windowsHere {
		return expr{}, doriserr.New(doriserr.Analysis, "You cannot use the window function '%s' in this context.", name)
	}
	sc.windowsHere = false // not within each other
	defer func() { sc.windowsHere = true }()
	spec, err := sc.window(over)
	if err != nil {
		return expr{}, err
	}
	keys, err := t.windowKeys(spec, sc)
	if err != nil {
		return expr{}, err
	}
	frame, err := frameOf(spec)
	if err != nil {
		return expr{}, err
	}
	if w, ok := windowFuncs[name]; ok {
		if name == "dense_rank" && keys == "" {
			// Both are 1, and DuckDB's dense_rank can crash the process in such a window.
			w = windowFuncs["rank"]
		}
		a, err := t.exprs(args, sc)
		if err != nil {
			return expr{}, err
		}
		e, err := w.apply(t, name, a)
		if err != nil {
			return expr{}, err
		}
		if !w.framed {
			frame = ""
		}
		e.sql += " OVER (" + strings.TrimSpace(keys+frame) + ")"
		return e, nil
	}
	if _, ok := f.(sqlparser.AggrFunc); !ok && !isAggregate(name) {
		return expr{}, doriserr.New(doriserr.Analysis, "%s is not a window function", nodeName(f))
	}
	t.over = " OVER (" + strings.TrimSpace(keys+frame) + ")"
	defer func() { t.over = "" }()
	return t.node(f, sc)
}

// windowKeys are PARTITION BY and ORDER BY. A literal means no column and orders nothing.
func (t *translator) windowKeys(spec *sqlparser.WindowSpecification, sc *scope) (string, error) {
	var partition, order []string
	for _, p := range spec.PartitionClause {
		e, err := t.expr(p, sc)
		if err != nil {
			return "", err
		}
		if e.lit == nil && !e.null {
			partition = append(partition, e.sql)
		}
	}
	sc.windows = append(sc.windows, partition)
	for _, o := range spec.OrderClause {
		key, way := sortKey(o)
		e, err := t.expr(key, sc)
		if err == nil {
			err = scalars("ORDER BY", e)
		}
		if err != nil {
			return "", err
		}
		if e.lit == nil && !e.null {
			order = append(order, e.sql+way)
		}
	}
	var sb strings.Builder
	if partition != nil {
		sb.WriteString(" PARTITION BY " + strings.Join(partition, ", "))
	}
	if order != nil {
		sb.WriteString(" ORDER BY " + strings.Join(order, ", "))
	}
	return sb.String(), nil
}

// window is what an OVER clause says, together with the named windows that it mentions.
func (s *scope) window(over *sqlparser.OverClause) (*sqlparser.WindowSpecification, error) {
	if over.WindowSpec == nil {
		return s.namedWindow(over.WindowName, 0)
	}
	return s.inherit(over.WindowSpec, "<unnamed window>", 0)
}

func (s *scope) namedWindow(name sqlparser.IdentifierCI, depth int) (*sqlparser.WindowSpecification, error) {
	i := slices.IndexFunc(s.named, func(w *sqlparser.WindowDefinition) bool { return w.Name.Equal(name) })
	switch {
	case i < 0:
		return nil, doriserr.New(doriserr.Analysis, "Window name '%s' is not defined.", name.String())
	case depth > len(s.named):
		return nil, doriserr.New(doriserr.Analysis, "There is a circularity in the window dependency graph.")
	}
	return s.inherit(s.named[i].WindowSpec, name.String(), depth)
}

// maxWindows is MySQL's limit too.
const maxWindows = 127

// namedWindows are the windows of a WINDOW clause.
func namedWindows(s *sqlparser.Select) (out sqlparser.WindowDefinitions, err error) {
	for _, list := range s.Windows {
		for _, w := range list.Windows {
			if slices.ContainsFunc(out, func(o *sqlparser.WindowDefinition) bool { return o.Name.Equal(w.Name) }) {
				return nil, doriserr.New(doriserr.Analysis, "Window '%s' is defined twice.", w.Name.String())
			}
			if out = append(out, w); len(out) > maxWindows {
				return nil, doriserr.New(doriserr.Analysis, "Too many windows in SELECT; %d can be named at most", maxWindows)
			}
		}
	}
	return out, nil
}

// inherit adds to a window what it takes from the one that it names.
func (s *scope) inherit(w *sqlparser.WindowSpecification, name string, depth int) (*sqlparser.WindowSpecification, error) {
	if w.Name.IsEmpty() {
		return w, nil
	}
	base, err := s.namedWindow(w.Name, depth+1)
	if err != nil {
		return nil, err
	}
	switch {
	case w.PartitionClause != nil:
		return nil, doriserr.New(doriserr.Analysis, "A window which depends on another cannot define partitioning.")
	case base.FrameClause != nil:
		return nil, doriserr.New(doriserr.Analysis, "Window '%s' has a frame definition, so cannot be referenced by another window.", w.Name.String())
	case base.OrderClause != nil && w.OrderClause != nil:
		return nil, doriserr.New(doriserr.Analysis, "Window '%s' cannot inherit '%s' since both contain an ORDER BY clause.", name, w.Name.String())
	}
	out := &sqlparser.WindowSpecification{PartitionClause: base.PartitionClause, OrderClause: base.OrderClause, FrameClause: w.FrameClause}
	if w.OrderClause != nil {
		out.OrderClause = w.OrderClause
	}
	return out, nil
}

// frameOf translates a frame; "" is the default one.
func frameOf(spec *sqlparser.WindowSpecification) (string, error) {
	f := spec.FrameClause
	if f == nil {
		return "", nil
	}
	end := f.End
	if end == nil {
		end = &sqlparser.FramePoint{Type: sqlparser.CurrentRowType}
	}
	from, until := f.Start.Type, end.Type
	refuse := func(why string) (string, error) { return "", doriserr.New(doriserr.Analysis, "WindowFrame %s", why) }
	switch {
	case from == sqlparser.UnboundedFollowingType:
		return refuse("in any window function cannot use UNBOUNDED FOLLOWING as left boundary")
	case until == sqlparser.UnboundedPrecedingType:
		return refuse("in any window function cannot use UNBOUNDED PRECEDING as right boundary")
	case from == sqlparser.ExprFollowingType && until != sqlparser.ExprFollowingType && until != sqlparser.UnboundedFollowingType:
		return refuse("with FOLLOWING left boundary requires UNBOUNDED FOLLOWING or FOLLOWING right boundary")
	case until == sqlparser.ExprPrecedingType && from != sqlparser.ExprPrecedingType && from != sqlparser.UnboundedPrecedingType:
		return refuse("with PRECEDING right boundary requires UNBOUNDED PRECEDING or PRECEDING left boundary")
	case f.Unit == sqlparser.FrameRangeType && (f.Start.Expr != nil || end.Expr != nil):
		return refuse("with RANGE must use both UNBOUNDED boundary or one UNBOUNDED boundary and one CURRENT ROW")
	}
	a, err := framePoint(f.Start)
	if err != nil {
		return "", err
	}
	b, err := framePoint(end)
	if err != nil {
		return "", err
	}
	unit := " ROWS"
	if f.Unit == sqlparser.FrameRangeType {
		unit = " RANGE"
	}
	return unit + " BETWEEN " + a + " AND " + b, nil
}

func framePoint(p *sqlparser.FramePoint) (string, error) {
	word := map[sqlparser.FramePointType]string{
		sqlparser.CurrentRowType: "CURRENT ROW", sqlparser.UnboundedPrecedingType: "UNBOUNDED PRECEDING",
		sqlparser.UnboundedFollowingType: "UNBOUNDED FOLLOWING", sqlparser.ExprPrecedingType: " PRECEDING", sqlparser.ExprFollowingType: " FOLLOWING",
	}[p.Type]
	if p.Expr == nil {
		return word, nil
	}
	l, ok := p.Expr.(*sqlparser.Literal)
	if !ok || l.Type != sqlparser.IntVal {
		return "", doriserr.New(doriserr.Analysis, "BoundOffset of ROWS WindowFrame must be an Integer")
	}
	n, err := strconv.ParseInt(l.Val, 10, 64)
	if err != nil {
		return "", doriserr.New(doriserr.Analysis, "BoundOffset of ROWS WindowFrame is out of range: %s", l.Val)
	}
	return strconv.FormatInt(n, 10) + word, nil
}
