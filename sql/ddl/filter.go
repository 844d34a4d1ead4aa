package ddl

import (
	"math/big"
	"slices"
	"strings"

	"dorisgo/sql/eval"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// Filter is the WHERE of a SHOW statement: comparisons of columns with literals. It is not
// evaluated as SQL is, since the cells of SHOW are texts without a type, and their case is ignored.
type Filter struct {
	// Op is And, Or or Not of Args. Otherwise it compares Column with Values: one, the list of
	// In, or none for IsNull.
	Op     syntax.Op
	Args   []*Filter
	Column string
	Values []string
}

// orders has for each comparison the results of compareText that pass it.
var orders = map[syntax.Op][]int{
	syntax.Equal: {0}, syntax.In: {0}, syntax.NotEqual: {-1, 1},
	syntax.Less: {-1}, syntax.LessEqual: {-1, 0}, syntax.Greater: {1}, syntax.GreaterEqual: {0, 1},
}

var negations = map[syntax.Op]syntax.Op{syntax.NotIn: syntax.In, syntax.NotLike: syntax.Like, syntax.IsNotNull: syntax.IsNull}

func (p *parser) filter() *Filter {
	cond, err := syntax.ReadExpr(&p.Lexer)
	p.Must(err)
	return p.filterOf(cond)
}

func (p *parser) filterOf(cond syntax.Expr) *Filter {
	switch e := cond.(type) {
	case *syntax.Logic:
		f := &Filter{Op: e.Op}
		for _, arg := range e.Args {
			f.Args = append(f.Args, p.filterOf(arg))
		}
		return f
	case *syntax.Unary:
		if e.Op == syntax.Not {
			return &Filter{Op: e.Op, Args: []*Filter{p.filterOf(e.X)}}
		} else if e.Op == syntax.IsNull || e.Op == syntax.IsNotNull {
			return p.comparison(e.X, e.Op)
		}
	case *syntax.Binary:
		if list, ok := e.Right.(*syntax.Tuple); ok && (e.Op == syntax.In || e.Op == syntax.NotIn) {
			return p.comparison(e.Left, e.Op, list.Items...)
		} else if orders[e.Op] != nil || e.Escape == nil && (e.Op == syntax.Like || e.Op == syntax.NotLike) {
			return p.comparison(e.Left, e.Op, e.Right)
		}
	}
	p.Wrong(tokenOf(cond), "a comparison of a column with a literal")
	return nil
}

func (p *parser) comparison(column syntax.Expr, op syntax.Op, operands ...syntax.Expr) *Filter {
	if positive, ok := negations[op]; ok {
		return &Filter{Op: syntax.Not, Args: []*Filter{p.comparison(column, positive, operands...)}}
	}
	f := &Filter{Op: op, Column: column.Source().Text}
	if c, ok := column.(*syntax.Column); ok {
		f.Column = c.Name
	} else if t := (&token.Lexer{Src: []byte(f.Column)}).Next(); t.Kind != token.Word || t.End < len(f.Column) {
		// A single word is a name whatever else it may mean: SHOW COLUMNS has Null and Default.
		p.Wrong(tokenOf(column), "identifier")
	}
	for _, e := range operands {
		f.Values = append(f.Values, p.operand(e))
	}
	return f
}

// operand is the text of a literal.
func (p *parser) operand(e syntax.Expr) string {
	sign, unsigned := "", e
	if u, ok := e.(*syntax.Unary); ok && u.Op == syntax.Minus {
		sign, unsigned = "-", u.X
	}
	switch l, ok := unsigned.(*syntax.Literal); {
	case !ok:
	case l.Kind == syntax.Integer, l.Kind == syntax.Decimal, l.Kind == syntax.Float, l.Kind == syntax.String && sign == "":
		return sign + l.Value
	case l.Kind == syntax.Bool && sign == "":
		return l.Text
	}
	p.Wrong(tokenOf(e), "literal")
	return ""
}

// tokenOf lets an error point at a node.
func tokenOf(n syntax.Node) token.Token {
	return token.Token{Kind: token.Word, Pos: n.Source().Pos, End: n.Source().End()}
}

// Match reports whether a row passes the filter. get gives the text of a column
// by its name, to be matched without case; ok is false for one that the row
// lacks or has NULL in, which only IS NULL matches. Equality knows no case, as in MySQL's
// default collation; order is that of numbers if both sides are numbers.
func (f *Filter) Match(get func(column string) (text string, ok bool)) bool {
	switch f.Op {
	case syntax.Or:
		return slices.ContainsFunc(f.Args, func(arg *Filter) bool { return arg.Match(get) })
	case syntax.And:
		return !slices.ContainsFunc(f.Args, func(arg *Filter) bool { return !arg.Match(get) })
	case syntax.Not:
		return !f.Args[0].Match(get)
	}
	switch v, ok := get(f.Column); {
	case !ok:
		return f.Op == syntax.IsNull
	case f.Op == syntax.Like:
		return eval.Like(f.Values[0], v)
	default:
		return slices.ContainsFunc(f.Values, func(w string) bool { return slices.Contains(orders[f.Op], compareText(v, w)) })
	}
}

// Columns appends the names of all columns of the filter.
func (f *Filter) Columns(dst []string) []string {
	if f.Args == nil {
		return append(dst, f.Column)
	}
	for _, arg := range f.Args {
		dst = arg.Columns(dst)
	}
	return dst
}

// Equal is the value that the filter demands of a column by "=" alone or
// within ANDs, as SHOW TRANSACTION WHERE label = 'x' needs it.
func (f *Filter) Equal(column string) (string, bool) {
	if f.Op == syntax.Equal && strings.EqualFold(f.Column, column) {
		return f.Values[0], true
	}
	for i := 0; f.Op == syntax.And && i < len(f.Args); i++ {
		if v, ok := f.Args[i].Equal(column); ok {
			return v, true
		}
	}
	return "", false
}

// maxNumber bounds the texts that are compared as numbers.
const maxNumber = 64

func compareText(a, b string) int {
	if len(a) <= maxNumber && len(b) <= maxNumber && isDigits(a) && isDigits(b) {
		x, _ := new(big.Int).SetString(a, 10)
		y, _ := new(big.Int).SetString(b, 10)
		return x.Cmp(y)
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}

func isDigits(s string) bool {
	s = strings.TrimPrefix(s, "-")
	return s != "" && strings.Trim(s, "0123456789") == ""
}
