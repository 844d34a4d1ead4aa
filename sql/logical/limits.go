package logical

import (
	"slices"
	"strings"
	"time"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// oneValue reports whether no more than one value of a type equals a literal, and that
// value has the literal's text. Several texts equal a number, and several large integers a
// floating one.
func oneValue(t value.Type, l *expr.Literal) bool {
	switch function.ClassOf(t) {
	case function.TextClass:
		return l.String && t != function.VariantType
	case function.IntegerClass, function.DecimalClass:
		return !l.Hex && len(l.Text) <= value.MaxDecimalPrecision && strings.Trim(l.Text, "-.0123456789") == ""
	case function.DateClass:
		_, day := time.Parse(time.DateOnly, l.Text)
		_, withTime := time.Parse(time.DateTime, l.Text)
		return l.String && (day == nil || withTime == nil)
	}
	return false
}

// noteValues notes which values a filter leaves to a column.
func (r *TableRef) noteValues(f *expr.Node) {
	x, lits := among(f)
	if x == nil || len(lits) > MaxLookups {
		return
	}
	i, ok := r.ColumnIndex(x)
	if !ok {
		return
	}
	texts := []string{}
	for _, l := range lits {
		if !oneValue(x.Type, l) {
			return
		}
		texts = append(texts, l.Text)
	}
	if r.Among == nil {
		r.Among = map[int][]string{}
	}
	if old, ok := r.Among[i]; !ok || len(texts) < len(old) {
		r.Among[i] = texts
	}
}

// noteLimits notes the limits that a filter sets to the partition columns.
func (r *TableRef) noteLimits(f *expr.Node) {
	below := func(low, high int, strict bool) {
		r.noteLimit(f.Args[low], f.Args[high], partition.Limit{Strict: strict})
		r.noteLimit(f.Args[high], f.Args[low], partition.Limit{Strict: strict, Lower: true})
	}
	switch op := syntax.Op(f.Name); {
	case f.Kind == expr.Between && function.ClassOf(f.Args[1].Type) == function.ClassOf(f.Args[2].Type):
		below(1, 0, false)
		below(0, 2, false)
	case f.Kind != expr.Compare:
	case op == syntax.Less, op == syntax.LessEqual:
		below(0, 1, op == syntax.Less)
	case op == syntax.Greater, op == syntax.GreaterEqual:
		below(1, 0, op == syntax.Greater)
	case op == syntax.Equal:
		below(0, 1, false)
		below(1, 0, false)
	}
}

func (r *TableRef) noteLimit(x, constant *expr.Node, limit partition.Limit) {
	i, ok := r.ColumnIndex(x)
	l, c := constant.Literal(), function.ClassOf(x.Type)
	if !ok || l == nil || !slices.Contains(r.Table.Partitioning.Columns, i) || c != function.ClassOf(constant.Type) || c != function.DateClass && (c != function.IntegerClass || !oneValue(x.Type, l)) {
		return
	}
	if r.Limits == nil {
		r.Limits = map[int][]partition.Limit{}
	}
	limit.Text = l.Text
	r.Limits[i] = append(r.Limits[i], limit)
}
