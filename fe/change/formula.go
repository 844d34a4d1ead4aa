package change

import (
	"context"
	"errors"
	"io"
	"slices"

	"dorisgo/block"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/query/point"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// formula is a condition and assignments that depend on one row alone.
type formula struct {
	*target
	set []assignment
	// cond is what package point understands of the condition; nil for all rows.
	cond *point.Condition
	// The engine runs query for the rows that pass cond, by way of a cached program if there is one. Without a query, quick does the same.
	query   *translate.Translated
	program *translate.Formula
	quick   []quick
	size    int
}

// TranslationFactor is about how much more memory a translated query takes than its text.
const TranslationFactor = 100

// itemText is about the length of an item of a select list without its expression.
const itemText = 32

// newFormula compiles for rows of input, whose first columns are the table's. cond is what
// package point made of where; both are nil for all rows.
func (g *target) newFormula(input *meta.Table, set []assignment, where syntax.Expr, cond *point.Condition) (*formula, error) {
	f, text := &formula{target: g, set: set, cond: cond}, 0
	if where != nil {
		text = len(where.Source().Text)
	}
	for _, a := range set {
		text += len(a.expr.Source().Text)
		if q, ok := newQuick(a.expr, input, g.alias, g.SQL.Now, g.Columns[a.column].Type); ok {
			f.quick = append(f.quick, q)
		}
	}
	if len(f.quick) == len(set) && (cond == nil || cond.Exact) {
		f.size = 2*text + len(set)*columnBytes
		return f, nil
	}
	if g.tooLong {
		return nil, syntax.ErrTooLong
	}
	if cond != nil && cond.Exact {
		where = nil // its keys would give each statement another shape
	}
	q := &syntax.Select{Items: g.selectList(g.keyCols, set), From: []syntax.Table{&syntax.TableName{DB: g.db, Name: g.Name, Alias: g.alias}}, Where: where}
	env := *g.SQL
	env.Catalog, env.Changed, env.AnyGrouped = translate.Tables{g.Name: input}, nil, false
	var err error
	if f.query, err = translate.Query(q, &env); err != nil {
		return nil, err
	}
	for _, w := range f.query.Warnings {
		g.warn(w)
	}
	f.program = f.query.Formula(false)
	f.size = TranslationFactor * (text + len(q.Items)*itemText)
	return f, nil
}

// apply computes what rows with distinct keys become: none, if they fail the condition.
func (f *formula) apply(ctx context.Context, rows []row) (next []row, err error) {
	if f.query != nil {
		return f.ask(ctx, rows)
	}
	next, dst := make([]row, len(rows)), block.New(f.types)
	for i, r := range rows {
		if !f.mayMatch(r) {
			continue
		}
		if next[i], err = f.appendInPlace(dst, r, func(n int) (cell, error) { return f.quick[n].eval(r) }); err != nil {
			return nil, err
		}
	}
	return next, nil
}

func (f *formula) mayMatch(r row) bool {
	return r.exists() && (f.cond == nil || f.cond.Matches(r.b, nil, r.i))
}

// appendInPlace is appendAssigned for a row that must keep its key.
func (f *formula) appendInPlace(dst *block.Block, old row, value func(int) (cell, error)) (row, error) {
	next, err := f.appendAssigned(dst, old, f.set, value)
	if err == nil && !f.sameKey(old, next) {
		return row{}, errKeyChanged
	}
	return next, err
}

// ask is apply by the engine.
func (f *formula) ask(ctx context.Context, rows []row) ([]row, error) {
	next := make([]row, len(rows))
	if !slices.ContainsFunc(rows, f.mayMatch) {
		return next, nil
	}
	input, places := block.New(f.query.Tables[0].Table.Types()), map[string]int{}
	for i, r := range rows {
		if f.mayMatch(r) {
			places[f.keyOf(r.appendTo(input))] = i
		}
	}
	result, err := f.evaluate(ctx, input)
	if err != nil {
		return nil, err
	}
	keys, err := f.leading(result, f.keyCols)
	if err != nil {
		return nil, err
	}
	dst := block.New(f.types)
	for n, id := range f.newKeys().addAll(keys).ids {
		i := places[id]
		if next[i], err = f.appendInPlace(dst, rows[i], cellsFrom(row{result, n}, len(f.keyCols))); err != nil {
			return nil, err
		}
	}
	return next, nil
}

func (f *formula) evaluate(ctx context.Context, input *block.Block) (*block.Block, error) {
	ref := &f.query.Tables[0]
	input, err := input.Project(ref.Table.Stored(), ref.Stored())
	if err != nil {
		return nil, err
	}
	ctx = share.WithUser(ctx, f.User)
	if result := f.Programs.Run(ctx, f.program, input); result != nil {
		return result, nil
	}
	engine, err := f.Engine()
	if err != nil {
		return nil, err
	}
	q := &duck.Query{SQL: f.query.SQL, Tables: []duck.TableInput{{Name: ref.Name, Columns: ref.Stored(), Blocks: []*block.Block{input}}}}
	for _, c := range f.query.Columns {
		q.Types = append(q.Types, c.Type)
	}
	rows, err := engine.Query(ctx, q)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for result := block.New(value.Types(rows.Columns())); result.Bytes() <= MaxBytes; {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			f.conv.Doubted(rows.ShortYear())
			return result, nil
		}
		if err != nil {
			return nil, err
		}
		result.AppendBlock(b)
	}
	return nil, ErrTooLarge
}

// leading converts the first columns of a result, which are these of the table, to their own types.
func (g *target) leading(result *block.Block, columns []int) (*block.Block, error) {
	types := make([]value.Type, len(columns))
	for n, c := range columns {
		types[n] = g.types[c]
	}
	out := block.New(types)
	for n, c := range columns {
		for i := range result.Rows() {
			if err := g.conv.Assign(out.Col(n), c, result.Col(n), i); err != nil {
				return nil, err
			}
		}
	}
	out.EndRows(result.Rows())
	return out, nil
}

func cellsFrom(r row, first int) func(int) (cell, error) {
	return func(n int) (cell, error) { return cell{r.b.Col(first + n), r.i}, nil }
}
