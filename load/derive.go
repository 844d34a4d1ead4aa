package load

import (
	"fmt"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// computed is a column whose expression needs the engine.
type computed struct {
	col int
	Derived
}

// step is one evaluation of expressions over the rows of a batch.
type step struct {
	prog *Program
	// filter and where are the outputs that choose rows, or -1.
	filter, where int
	// derived are the columns that outputs go to.
	derived []derivedColumn
	// twins says which of the program's sources are twins (booleans.go). It is nil if none is.
	twins []bool
}

type derivedColumn struct {
	col, output int
	condition   bool
	// marked is the output of markEmptyBranches, or 0.
	marked int
}

// shown is the part of an expression that an error quotes: a header may have a
// megabyte.
func shown(expr string) string {
	const most = 1000
	if len(expr) <= most {
		return expr
	}
	return string(value.TruncateUTF8([]byte(expr), most)) + "..."
}

// derive looks at the derived columns: constants, defaults and other names for
// source fields are bound at once, the rest is returned.
func (m *Mapping) derive(o *MappingOptions, given []bool) ([]computed, error) {
	var out []computed
	for _, d := range o.Derived {
		col := m.columnOf(d.Column)
		if col < 0 {
			return nil, doriserr.New(doriserr.UnknownColumn, "%s: unknown column %s in table %s: %s=%s", o.Origin, d.Column, m.table.Name, d.Column, shown(d.Expr))
		}
		if given[col] {
			return nil, doriserr.New(doriserr.Analysis, "%s: column %s is given twice", o.Origin, d.Column)
		}
		given[col] = true
		simple, err := m.bindSimple(col, d, o.Now.In(o.Location))
		if err != nil {
			return nil, doriserr.Wrap(doriserr.Analysis, err, "%s: %s=%s", o.Origin, d.Column, shown(d.Expr))
		}
		if !simple {
			out = append(out, computed{col, d})
		}
	}
	return out, nil
}

// bindSimple reports false unless the expression is a source field or its set, DEFAULT, a literal or the
// request's time, as most of those in loads are.
func (m *Mapping) bindSimple(col int, d Derived, now time.Time) (simple bool, err error) {
	if d.Condition {
		return false, nil
	}
	lex := token.Lexer{Src: []byte(d.Expr)}
	first := lex.Next()
	name := (first.Kind == token.Word || first.Kind == token.Quoted) && lex.Next().Kind == token.EOF
	if name && first.IsWord(lex.Src, "DEFAULT") {
		return true, m.fillDefault(col)
	}
	// A field's name may be a reserved word, which does not parse. The compiler reports other errors.
	e, _ := syntax.ParseExpr(d.Expr, false)
	_, literal := e.(*syntax.Literal)
	if field := m.FieldOf(token.Name(lex.Src[first.Pos:first.End])); name && !literal && field >= 0 {
		m.target(field, col)
		return true, nil
	}
	m.findMembers(e)
	if bound := m.bindMaker(col, e); bound {
		return true, nil
	}
	if first.Is(lex.Src, '(') || name && first.IsWord(lex.Src, "NOW") {
		return false, nil // the engine spells these otherwise in a string, and stored rows should agree
	}
	if digits, ok := eval.Numeral(e); ok {
		if literal && first.Is(lex.Src, '+') {
			digits = "+" + digits
		}
		digits = string(value.RoundFor([]byte(digits), value.Decimal, m.types[col].Kind))
		return true, m.constant(col, eval.Text(digits)) // as a field would be: +007 stays so in a string
	}
	if _, call := e.(*syntax.Call); call || literal {
		if v, err := (&eval.Env{Mode: eval.Assignment, Now: now}).Eval(e); err == nil {
			return true, m.constant(col, v)
		}
	}
	return false, nil
}

// constant fills a column with one value.
func (m *Mapping) constant(col int, v eval.Value) error {
	c := &m.table.Columns[col]
	switch {
	case v.Null && !c.TakesNull():
		return doriserr.New(doriserr.Analysis, "column %s is NOT NULL", c.Name)
	case v.Null:
		m.fills = append(m.fills, fill{col: col})
		return nil
	case v.Type.Kind == value.DateTime:
		v.Type.Scale = value.MaxDateTimeScale // a string gets all digits, as from a default
	}
	b := block.New([]value.Type{c.Type})
	date, err := m.convert(b.Col(0), col, value.RoundFor(v.For(c.Type).AppendText(nil), v.Type.Kind, c.Type.Kind), &m.opts)
	if err != nil {
		return err
	}
	if date != nil {
		m.misreadConstants = append(m.misreadConstants, fmt.Sprintf("Column %s: the constant '%.64s' %s. %s.", c.Name, date, shortYearRead, shortYearAdvice))
	}
	b.EndRow()
	m.fills = append(m.fills, fill{col, b.Col(0)})
	return nil
}

// compile makes the steps: one, unless the rows are chosen by a derived column.
func (m *Mapping) compile(o *MappingOptions, list []computed) error {
	if len(list) == 0 && o.Filter == "" && o.Where == "" {
		return nil
	}
	if o.Compile == nil {
		return doriserr.New(doriserr.Internal, "BUG: expressions without a compiler")
	}
	first, err := m.step(o, list, o.Filter, o.Where)
	if err != nil {
		return err
	}
	m.steps = []*step{first}
	if !first.needsDerived() {
		return nil
	}
	if first, err = m.step(o, list, o.Filter, ""); err != nil {
		return err
	}
	second, err := m.step(o, nil, "", o.Where)
	m.steps = []*step{first, second}
	return err
}

// needsDerived reports whether a step's condition uses its own results.
func (s *step) needsDerived() bool {
	return slices.ContainsFunc(s.derived, func(d derivedColumn) bool { return slices.Contains(s.prog.Columns, d.col) })
}

func (m *Mapping) step(o *MappingOptions, list []computed, filter, where string) (*step, error) {
	spec := &ProgramSpec{Sources: slices.Clone(m.sources), Columns: m.table.Stored(), Now: o.Now.In(o.Location)}
	s := &step{filter: -1, where: -1}
	for _, c := range list {
		name := m.table.Columns[c.col].Name
		s.derived = append(s.derived, derivedColumn{col: c.col, output: len(spec.Outputs), condition: c.Condition})
		spec.Outputs = append(spec.Outputs, ProgramOutput{
			Text: c.Expr, Condition: c.Condition, Want: m.types[c.col],
			Wrap: func(err error) error {
				return doriserr.Wrap(doriserr.KindOf(err), err, "%s: %s=%s", o.Origin, name, shown(c.Expr))
			},
			Unknown: func(ref string) error {
				return doriserr.New(doriserr.Analysis, "unknown reference column, column=%s, reference=%s", name, ref)
			},
		})
		if text := m.markEmptyBranches(c); text != "" {
			marked := spec.Outputs[len(spec.Outputs)-1]
			marked.Text = text
			s.derived[len(s.derived)-1].marked = len(spec.Outputs)
			spec.Outputs = append(spec.Outputs, marked)
		}
	}
	if filter != "" {
		s.filter = len(spec.Outputs)
		spec.Outputs = append(spec.Outputs, condition(filter, o.Origin, false))
	}
	if where != "" {
		s.where = len(spec.Outputs)
		spec.Outputs = append(spec.Outputs, condition(where, "Header `where`", true))
	}
	return s, m.compileWithTwins(s, spec, o.Compile)
}

func condition(text, origin string, overColumns bool) ProgramOutput {
	return ProgramOutput{
		Text: text, OverColumns: overColumns, Condition: true,
		Wrap: func(err error) error { return doriserr.Wrap(doriserr.KindOf(err), err, "%s: %s", origin, text) },
		Unknown: func(ref string) error {
			return doriserr.New(doriserr.Analysis, "unknown column reference in where statement, reference=%s", ref)
		},
	}
}
