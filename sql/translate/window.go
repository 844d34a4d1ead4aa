package translate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
)

// window translates f OVER (...).
func (b *binder) window(f *syntax.Call, sc *scope) function.Value {
	name := f.Name
	if !sc.windowsHere {
		panic(refusal(doriserr.Analysis, "You cannot use the window function '%s' in this context.", name))
	}
	sc.windowsHere = false // not within each other
	defer func() { sc.windowsHere = true }()
	over := b.windowClauses(sc.window(f.Over), sc)
	if aggregate.Is(name) {
		return b.aggregateCall(f, &over, sc)
	}
	if !aggregate.NeedsWindow(name) {
		panic(refusal(doriserr.Analysis, "%s is not a window function", callName(f)))
	}
	args := b.exprs(f.Args, sc)
	return must(aggregate.Call{Name: name, Over: &over}.Translate(b.rules, args))
}

// windowClauses are PARTITION BY, ORDER BY and the frame. A literal means no column and orders nothing.
func (b *binder) windowClauses(spec *syntax.Window, sc *scope) aggregate.Window {
	keys := b.exprs(spec.PartitionBy, sc)
	var partition []*expr.Node
	for _, k := range keys {
		if k.Node.Kind != expr.Constant {
			partition = append(partition, k.Node)
		}
	}
	order, offsets := b.sortKeys(spec.OrderBy, sc), rowsOffset
	if f := spec.Frame; f != nil && f.Range && (f.Start.Offset != nil || f.End.Offset != nil) {
		if len(order) != 1 {
			panic(refusal(doriserr.Analysis, "a RANGE frame with an offset needs exactly one ORDER BY expression"))
		}
		key := b.frameKey(order[0].Key, f)
		offsets = func(p syntax.Bound) *expr.Node {
			return b.rangeOffset(p.Offset, key, (p.Kind == syntax.Preceding) != order[0].Desc, sc)
		}
		order[0].Key = rangeKey(key)
	}
	order = slices.DeleteFunc(order, func(o expr.Order) bool { return o.Key.Kind == expr.Constant })
	return aggregate.Window{Keys: sc.AddWindow(partition, order), Frame: frameOf(spec.Frame, offsets)}
}

// window is what an OVER clause says, together with the named windows that it mentions.
func (s *scope) window(over *syntax.Window) *syntax.Window {
	if over.Name != "" {
		return s.namedWindow(over.Name, 0)
	}
	return s.inherit(over, "<unnamed window>", 0)
}

func (s *scope) namedWindow(name string, depth int) *syntax.Window {
	i := slices.IndexFunc(s.named, func(w *syntax.Window) bool { return strings.EqualFold(w.Name, name) })
	switch {
	case i < 0:
		panic(refusal(doriserr.Analysis, "Window name '%s' is not defined.", name))
	case depth > len(s.named):
		panic(refusal(doriserr.Analysis, "There is a circularity in the window dependency graph."))
	}
	return s.inherit(s.named[i], name, depth)
}

// maxWindows is MySQL's limit too.
const maxWindows = 127

// namedWindows checks the windows of a WINDOW clause.
func namedWindows(list []*syntax.Window) []*syntax.Window {
	for i, w := range list {
		if slices.ContainsFunc(list[:i], func(o *syntax.Window) bool { return strings.EqualFold(o.Name, w.Name) }) {
			panic(refusal(doriserr.Analysis, "Window '%s' is defined twice.", w.Name))
		}
		if i == maxWindows {
			panic(refusal(doriserr.Analysis, "Too many windows in SELECT; %d can be named at most", maxWindows))
		}
	}
	return list
}

// inherit adds to a window what it takes from the one that it names.
func (s *scope) inherit(w *syntax.Window, name string, depth int) *syntax.Window {
	if w.Base == "" {
		return w
	}
	base := s.namedWindow(w.Base, depth+1)
	switch {
	case w.PartitionBy != nil:
		panic(refusal(doriserr.Analysis, "A window which depends on another cannot define partitioning."))
	case base.Frame != nil:
		panic(refusal(doriserr.Analysis, "Window '%s' has a frame definition, so cannot be referenced by another window.", w.Base))
	case base.OrderBy != nil && w.OrderBy != nil:
		panic(refusal(doriserr.Analysis, "Window '%s' cannot inherit '%s' since both contain an ORDER BY clause.", name, w.Base))
	}
	out := &syntax.Window{PartitionBy: base.PartitionBy, OrderBy: base.OrderBy, Frame: w.Frame}
	if w.OrderBy != nil {
		out.OrderBy = w.OrderBy
	}
	return out
}
