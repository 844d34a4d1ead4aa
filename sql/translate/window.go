package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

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
			case "TRUE", "1":
				skip = " IGNORE NULLS"
			case "FALSE", "0":
			default:
				return expr{}, doriserr.New(doriserr.Analysis, "The second parameter of %s must be a constant or a constant expression, and the result of the calculated constant or constant expression must be true or false.", name)
			}
		}
		return a[0].with(name + "(" + a[0].sql + skip + ")"), nil
	}
}

// window translates f OVER (...).
func (t *translator) window(f *syntax.Call, sc *scope) (expr, error) {
	name := f.Name
	if !sc.windowsHere {
		return expr{}, doriserr.New(doriserr.Analysis, "You cannot use the window function '%s' in this context.", name)
	}
	sc.windowsHere = false // not within each other
	defer func() { sc.windowsHere = true }()
	spec, err := sc.window(f.Over)
	if err != nil {
		return expr{}, err
	}
	keys, err := t.windowKeys(spec, sc)
	if err != nil {
		return expr{}, err
	}
	sc.orders[keys] = true
	frame, err := frameOf(spec)
	if err != nil {
		return expr{}, err
	}
	if w, ok := windowFuncs[name]; ok {
		if name == "dense_rank" && keys == "" {
			// Both are 1, and DuckDB's dense_rank can crash the process in such a window.
			w = windowFuncs["rank"]
		}
		a, err := t.exprs(f.Args, sc)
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
	if !isAggregate(name) {
		return expr{}, doriserr.New(doriserr.Analysis, "%s is not a window function", callName(f))
	}
	t.over = " OVER (" + strings.TrimSpace(keys+frame) + ")"
	defer func() { t.over = "" }()
	return t.call(f, sc)
}

// windowKeys are PARTITION BY and ORDER BY. A literal means no column and orders nothing.
func (t *translator) windowKeys(spec *syntax.Window, sc *scope) (string, error) {
	var partition, order []string
	for _, p := range spec.PartitionBy {
		e, err := t.expr(p, sc)
		if err != nil {
			return "", err
		}
		if e.lit == nil && !e.null {
			partition = append(partition, e.sql)
		}
	}
	sc.windows = append(sc.windows, partition)
	for _, o := range spec.OrderBy {
		e, err := t.expr(o.Expr, sc)
		if err == nil {
			err = scalars("ORDER BY", e)
		}
		if err != nil {
			return "", err
		}
		if e.lit == nil && !e.null {
			order = append(order, sortKey(e)+direction(o))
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
func (s *scope) window(over *syntax.Window) (*syntax.Window, error) {
	if over.Name != "" {
		return s.namedWindow(over.Name, 0)
	}
	return s.inherit(over, "<unnamed window>", 0)
}

func (s *scope) namedWindow(name string, depth int) (*syntax.Window, error) {
	i := slices.IndexFunc(s.named, func(w *syntax.Window) bool { return strings.EqualFold(w.Name, name) })
	switch {
	case i < 0:
		return nil, doriserr.New(doriserr.Analysis, "Window name '%s' is not defined.", name)
	case depth > len(s.named):
		return nil, doriserr.New(doriserr.Analysis, "There is a circularity in the window dependency graph.")
	}
	return s.inherit(s.named[i], name, depth)
}

// maxWindows is MySQL's limit too.
const maxWindows = 127

// namedWindows checks the windows of a WINDOW clause.
func namedWindows(list []*syntax.Window) ([]*syntax.Window, error) {
	for i, w := range list {
		if slices.ContainsFunc(list[:i], func(o *syntax.Window) bool { return strings.EqualFold(o.Name, w.Name) }) {
			return nil, doriserr.New(doriserr.Analysis, "Window '%s' is defined twice.", w.Name)
		}
		if i == maxWindows {
			return nil, doriserr.New(doriserr.Analysis, "Too many windows in SELECT; %d can be named at most", maxWindows)
		}
	}
	return list, nil
}

// inherit adds to a window what it takes from the one that it names.
func (s *scope) inherit(w *syntax.Window, name string, depth int) (*syntax.Window, error) {
	if w.Base == "" {
		return w, nil
	}
	base, err := s.namedWindow(w.Base, depth+1)
	if err != nil {
		return nil, err
	}
	switch {
	case w.PartitionBy != nil:
		return nil, doriserr.New(doriserr.Analysis, "A window which depends on another cannot define partitioning.")
	case base.Frame != nil:
		return nil, doriserr.New(doriserr.Analysis, "Window '%s' has a frame definition, so cannot be referenced by another window.", w.Base)
	case base.OrderBy != nil && w.OrderBy != nil:
		return nil, doriserr.New(doriserr.Analysis, "Window '%s' cannot inherit '%s' since both contain an ORDER BY clause.", name, w.Base)
	}
	out := &syntax.Window{PartitionBy: base.PartitionBy, OrderBy: base.OrderBy, Frame: w.Frame}
	if w.OrderBy != nil {
		out.OrderBy = w.OrderBy
	}
	return out, nil
}

// frameOf translates a frame; "" is the default one.
func frameOf(spec *syntax.Window) (string, error) {
	f := spec.Frame
	if f == nil {
		return "", nil
	}
	from, until := f.Start.Kind, f.End.Kind
	refuse := func(why string) (string, error) { return "", doriserr.New(doriserr.Analysis, "WindowFrame %s", why) }
	switch {
	case from == syntax.UnboundedFollowing:
		return refuse("in any window function cannot use UNBOUNDED FOLLOWING as left boundary")
	case until == syntax.UnboundedPreceding:
		return refuse("in any window function cannot use UNBOUNDED PRECEDING as right boundary")
	case from == syntax.Following && until != syntax.Following && until != syntax.UnboundedFollowing:
		return refuse("with FOLLOWING left boundary requires UNBOUNDED FOLLOWING or FOLLOWING right boundary")
	case until == syntax.Preceding && from != syntax.Preceding && from != syntax.UnboundedPreceding:
		return refuse("with PRECEDING right boundary requires UNBOUNDED PRECEDING or PRECEDING left boundary")
	case f.Range && (f.Start.Offset != nil || f.End.Offset != nil):
		return refuse("with RANGE must use both UNBOUNDED boundary or one UNBOUNDED boundary and one CURRENT ROW")
	}
	a, err := framePoint(f.Start)
	if err != nil {
		return "", err
	}
	b, err := framePoint(f.End)
	if err != nil {
		return "", err
	}
	unit := " ROWS"
	if f.Range {
		unit = " RANGE"
	}
	return unit + " BETWEEN " + a + " AND " + b, nil
}

func framePoint(p syntax.Bound) (string, error) {
	if p.Offset == nil {
		return string(p.Kind), nil
	}
	l, ok := p.Offset.(*syntax.Literal)
	if !ok || l.Kind != syntax.Integer {
		return "", doriserr.New(doriserr.Analysis, "BoundOffset of ROWS WindowFrame must be an Integer")
	}
	n, err := strconv.ParseInt(l.Value, 10, 64)
	if err != nil {
		return "", doriserr.New(doriserr.Analysis, "BoundOffset of ROWS WindowFrame is out of range: %s", l.Value)
	}
	return strconv.FormatInt(n, 10) + " " + string(p.Kind), nil
}
