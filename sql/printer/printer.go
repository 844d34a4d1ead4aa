// Package printer writes the nodes of package expr as SQL for DuckDB. Nothing reads that text but the
// engine: what a caller needs to know of it, the printer notes while it writes.
package printer

import (
	"cmp"
	"math"
	"strings"

	"dorisgo/sql/expr"
)

// Nothing interrupts the engine while it plans, so SQL that would take it more than a few seconds is
// refused. The numbers were measured with DuckDB 1.5.6, and hold for 2.0 within a factor of three.
const (
	// maxEffort bounds the operators and calls. The planner's time for one grows with the square of
	// its depth, so at depth n it counts 1 + n²/unit times.
	maxEffort = 1 << 16
	unit      = 36 * 36
	// subqueryEffort is what each copy of a subquery counts.
	subqueryEffort = 32
)

// Printer writes one statement or expression.
type Printer struct {
	// Limit is the length at which it gives up.
	Limit int
	// Resolve returns what stands for the Ref of an expr.Reference: a name or a query.
	Resolve func(ref any) *expr.Node
	// Folded has the literals that are written in place of constant expressions.
	Folded map[expr.ID]*expr.Node
	// Mark, if it is set, learns where each accumulator with a Ref was written.
	Mark func(ref any, pos, end int)
	// Bind, if it is set, returns the SQL that stands for a value, or "" to have it spelled.
	Bind func(*expr.Bindable) string

	out    strings.Builder
	effort int
}

// String is the SQL of an expression without subqueries.
func String(n *expr.Node) string { return (&Printer{Limit: math.MaxInt}).Print(n) }

// Print returns the SQL of a node. It is incomplete if it is longer than the limit.
func (p *Printer) Print(n *expr.Node) string {
	p.out.Grow(max(0, min(n.Size()*3/2, p.Limit)))
	p.write(n, 0)
	return p.out.String()
}

// Check refuses what was printed if it is too long, or too much for the engine's planner.
func (p *Printer) Check() error {
	switch {
	case p.out.Len() > p.Limit:
		return expr.TooComplex("subqueries and functions are repeated too often")
	case p.effort > maxEffort*unit:
		return expr.TooComplex("its operators and calls count as %d, more than %d: shorten long chains such as a + b + …, "+
			"or join a table in place of a long list of conditions", p.effort/unit, maxEffort)
	}
	return nil
}

func (p *Printer) write(n *expr.Node, depth int) {
	if n == nil || p.out.Len() > p.Limit {
		return
	}
	if b, ok := n.Ref.(*expr.Bindable); ok && p.Bind != nil {
		if sql := p.Bind(b); sql != "" {
			p.out.WriteString(sql)
			return
		}
	}
	switch n.Kind {
	case expr.Word:
		p.out.WriteString(n.Name)
	case expr.Text:
		p.text(n.Name)
	case expr.Identifier:
		p.identifier(n.Name)
	case expr.Form:
		p.form(cmp.Or(p.Folded[n.ID()], n), depth)
	case expr.List:
		p.list(n, depth)
	case expr.Reference:
		target := p.Resolve(n.Ref)
		if target.Kind != expr.Identifier {
			p.effort += subqueryEffort * unit
		}
		p.write(target, depth)
	case expr.Accumulator:
		pos := p.out.Len()
		p.write(n.Body(), depth)
		if n.Ref != nil && p.Mark != nil {
			p.Mark(n.Ref, pos, p.out.Len())
		}
	default:
		p.write(n.Body(), depth)
	}
}

func (p *Printer) form(n *expr.Node, depth int) {
	args, layout := n.Parts()
	if n.Has(expr.Columns|expr.References) || n.Uses(0) || n.Lambdas() > 0 { // constants are cheap
		p.effort += layout.Calls * (unit + depth*depth)
	}
	if layout.IsCase {
		depth = 0 // the search for common subexpressions, which is what takes the time, stops here
	}
	for _, h := range layout.Holes {
		p.out.WriteString(h.Before)
		p.write(args[h.Arg], depth+h.Depth)
	}
	p.out.WriteString(layout.End)
}

func (p *Printer) list(n *expr.Node, depth int) {
	parts, _ := n.Parts()
	p.write(parts[0], depth)
	for _, part := range parts[1:] {
		if n.Name == " || " { // a chain is as deep as it is long
			depth++
			p.effort += depth * depth
		}
		p.out.WriteString(n.Name)
		p.write(part, depth)
	}
}

// text takes NUL from a function, since the engine's parser ends there.
func (p *Printer) text(s string) {
	s = strings.ReplaceAll(s, "'", "''")
	if strings.IndexByte(s, 0) < 0 {
		p.enclose("'", s, "'")
	} else {
		p.enclose("('", strings.ReplaceAll(s, "\x00", "' || chr(0) || '"), "')")
	}
}

// identifier avoids NUL too, and the empty name, which the engine does not take.
func (p *Printer) identifier(s string) {
	s = cmp.Or(strings.ReplaceAll(s, "\x00", ""), " ")
	p.enclose(`"`, strings.ReplaceAll(s, `"`, `""`), `"`)
}

func (p *Printer) enclose(opening, s, closing string) {
	p.out.WriteString(opening)
	p.out.WriteString(s)
	p.out.WriteString(closing)
}
