package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/printer"
	"dorisgo/value"
)

// The engine takes far longer to plan a small statement than to run it. So a Formula keeps the statement's values
// apart from its SQL, and statements that differ only in those share a plan. The values are taken out last, when the
// rules have seen them. A rule that depends on a value thus gives other SQL, as does another time zone or schema.

// Formula is a SELECT that computes each row of one relation by itself.
type Formula struct {
	// SQL reads the relation FormulaRelation. That has the Columns of a table, and then one
	// for each of Constants, named by ConstantName.
	SQL       string
	Columns   []value.Column
	Constants []*expr.Bindable
	// Types are the hints of Translated.Columns.
	Types []value.Type
}

// FormulaRelation is what a Formula reads.
const FormulaRelation = "__rows"

const (
	constantPrefix = "__constant"
	// maxFormulaBytes bounds the SQL of a Formula. A longer statement is rarely repeated, and its plan is large.
	maxFormulaBytes = 64 << 10
)

// ConstantName is the column that holds Formula.Constants[i]. The name has its type, so that the SQL tells all shapes apart.
func ConstantName(i int, b *expr.Bindable) string {
	return constantPrefix + strconv.Itoa(i) + "_" + ConstantType(b).EngineName()
}

// ConstantType is the type of a constant's column. The engine itself reads all other types from their texts, as it does literals.
func ConstantType(b *expr.Bindable) value.Type {
	if b.Type == function.IntType || b.Type == function.BigType {
		return b.Type
	}
	return function.StringType
}

// Formula returns the select list and the WHERE of a statement that reads one table row by row, and else nil. With exactTypes,
// integers stay in the SQL: the engine gives such a literal the type of what stands beside it, which a client would see.
func (tr *Translated) Formula(exactTypes bool) *Formula {
	q := tr.query
	if len(tr.Tables) != 1 || !q.ReadsRowByRow() || q.Qualify != nil || tr.Sleep > 0 {
		return nil
	}
	columns := tr.Tables[0].Stored()
	if slices.ContainsFunc(columns, func(c value.Column) bool { return strings.HasPrefix(strings.ToLower(c.Name), constantPrefix) }) {
		return nil
	}
	items, types := make([]*expr.Node, len(q.Items)), make([]value.Type, len(q.Items))
	for i := range q.Items {
		items[i], types[i] = q.Items[i].Converted(), tr.Columns[i].Type
	}
	f := &Formula{Columns: columns, Types: types}
	where := expr.Optional(" WHERE $1", expr.Join(q.Where, " AND "))
	return f.print(expr.SQL("SELECT $1 FROM "+FormulaRelation+" AS $2$3", items, expr.Ident(tr.Tables[0].Name), where), exactTypes)
}

// ItemFormulas returns a Formula without Columns for each item of a statement that is a select list and
// no more. It returns nil if one of them is more than an expression.
func (tr *Translated) ItemFormulas() []*Formula {
	q := tr.query
	if q.From != nil || q.Grouped {
		return nil
	}
	formulas := make([]*Formula, len(q.Items))
	for i := range q.Items {
		f, item := &Formula{Types: []value.Type{tr.Columns[i].Type}}, q.Items[i].Converted()
		if f.print(expr.SQL("SELECT $1 FROM "+FormulaRelation, item), false) == nil {
			return nil
		}
		if f.Constants == nil {
			f.Constants = []*expr.Bindable{{Type: function.StringType}} // the relation needs a column to have rows
		}
		formulas[i] = f
	}
	return formulas
}

// print fills in SQL and Constants. It returns f, or nil if the statement is too large or reads other rows.
func (f *Formula) print(statement *expr.Node, exactTypes bool) *Formula {
	var spelled []string
	p := printer.Printer{Limit: maxFormulaBytes, Bind: func(b *expr.Bindable) string {
		if exactTypes && function.ClassOf(b.Type) == function.IntegerClass {
			return ""
		}
		if i := slices.Index(f.Constants, b); i >= 0 {
			return spelled[i]
		}
		sql := ConstantName(len(spelled), b)
		if ConstantType(b) != b.Type {
			sql = "CAST(" + sql + " AS " + b.Type.EngineName() + ")"
		}
		spelled = append(spelled, sql)
		f.Constants = append(f.Constants, b)
		return sql
	}}
	if !statement.IsScalar() {
		return nil
	}
	f.SQL = p.Print(statement)
	if p.Check() != nil {
		return nil
	}
	return f
}
