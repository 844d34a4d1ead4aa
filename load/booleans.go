package load

import (
	"slices"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Expressions get their fields as texts, so JSON's true is either "1" or "true" to them, depending on the
// field's column. A comparison with the other spelling would never hold. It gets a twin of the field
// instead: one more source of the program, in which booleans are spelled the other way.

// False and True are JSON's booleans in a field that does not TakesWords. Like Missing, they are told by identity.
var False, True = []byte{'0'}, []byte{'1'}

var falseWord, trueWord = []byte("false"), []byte("true")

const twinSuffix = " (respelled)"

// TakesWords reports whether source field i gets JSON's true and false as they are written.
func (m *Mapping) TakesWords(i int) bool {
	t := m.FieldType(i)
	return t.IsVar() || t.Kind == value.Boolean
}

// twinOf is the text of a field's twin.
func (m *Mapping) twinOf(field int, text []byte) []byte {
	switch words := m.TakesWords(field); {
	case words && string(text) == "true":
		return True
	case words && string(text) == "false":
		return False
	case len(text) == 1 && &text[0] == &True[0]:
		return trueWord
	case len(text) == 1 && &text[0] == &False[0]:
		return falseWord
	}
	return text
}

// compileWithTwins sets the step's program, whose Sources and Uses name a twin by its field.
func (m *Mapping) compileWithTwins(s *step, spec *ProgramSpec, compile Compile) (err error) {
	needed, n := false, len(m.sources)
	for i := range spec.Outputs {
		if o := &spec.Outputs[i]; m.jsonStrings && !o.OverColumns {
			text := m.withTwins(o.Text)
			o.Text, needed = text, needed || text != o.Text
		}
	}
	for f := 0; needed && f < n; f++ {
		spec.Sources = append(spec.Sources, m.FieldName(f)+twinSuffix)
	}
	if s.prog, err = compile(spec); err != nil || !needed {
		return err
	}
	fieldsOf := func(sources []int) (fields []int) {
		for _, f := range sources {
			fields = append(fields, f%n)
		}
		return fields
	}
	for _, f := range s.prog.Sources {
		s.twins = append(s.twins, f >= n)
	}
	s.prog = new(*s.prog) // other loads share it
	s.prog.Sources, s.prog.Uses = fieldsOf(s.prog.Sources), slices.Clone(s.prog.Uses)
	for i, o := range spec.Outputs {
		if !o.OverColumns {
			s.prog.Uses[i] = fieldsOf(s.prog.Uses[i])
		}
	}
	return nil
}

// withTwins rewrites an expression so that its comparisons use twins where they need them.
func (m *Mapping) withTwins(text string) string {
	e, err := syntax.ParseExpr(text, false)
	if err != nil {
		return text // the compiler reports it
	}
	var edits []syntax.Edit
	syntax.Walk(e, func(n syntax.Node) bool {
		var c comparison
		for _, operand := range compared(n) {
			before := len(c.names)
			c.add(operand)
			if before > 0 && len(c.names) > before {
				return true // fields are compared with each other as they are
			}
		}
		for _, name := range c.names {
			if f := m.FieldOf(name.Name); f >= 0 && c.words != c.digits {
				if c.words && !m.TakesWords(f) || c.digits && m.FieldType(f).Kind == value.Boolean {
					edits = append(edits, name.Replace(string(token.AppendName(nil, name.Name+twinSuffix))))
				}
			}
		}
		return true
	})
	return string(syntax.Edited(text, edits))
}

var equalities = []syntax.Op{
	syntax.Equal, syntax.NotEqual, syntax.NullSafeEqual, syntax.In, syntax.NotIn,
	syntax.Like, syntax.NotLike, syntax.ILike, syntax.NotILike, syntax.Regexp, syntax.NotRegexp,
}

// compared are the operands of a node that tests for equality.
func compared(n syntax.Node) (operands []syntax.Expr) {
	if b, ok := n.(*syntax.Binary); ok && slices.Contains(equalities, b.Op) {
		return []syntax.Expr{b.Left, b.Right}
	}
	if c, ok := n.(*syntax.Case); ok && c.Subject != nil {
		for _, w := range c.Whens {
			operands = append(operands, w.Cond)
		}
		return append(operands, c.Subject)
	}
	return nil
}

// comparison has the names in some operands, and the spellings of their constants.
type comparison struct {
	names         []*syntax.Column
	words, digits bool
}

// keepSpelling are the functions that pass a boolean on as a word or a digit, whichever it was.
var keepSpelling = []string{"lower", "lcase", "upper", "ucase", "trim", "coalesce", "ifnull", "nvl"}

func (c *comparison) add(operands ...syntax.Expr) {
	for _, e := range operands {
		switch e := e.(type) {
		case *syntax.Column:
			if e.Table == "" {
				c.names = append(c.names, e)
			}
		case *syntax.Literal:
			c.words = c.words || strings.EqualFold(e.Value, "true") || strings.EqualFold(e.Value, "false")
			c.digits = c.digits || e.Value == "1" || e.Value == "0"
		case *syntax.Tuple:
			c.add(e.Items...)
		case *syntax.Cast:
			if e.Type.IsVar() {
				c.add(e.X)
			}
		case *syntax.Call:
			if slices.Contains(keepSpelling, e.Name) {
				c.add(e.Args...)
			}
		}
	}
}
