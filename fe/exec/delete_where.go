package exec

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/plan"
	"dorisgo/query/point"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
)

// maxPredicateBytes bounds a DELETE's condition, which each tablet keeps in memory and each
// scan applies until the rows are gone.
const maxPredicateBytes = 64 << 10

// modelName describes a table without a UNIQUE KEY in a message.
func modelName(t *meta.Table) string {
	if t.Keys == meta.AggregateKeys {
		return "an AGGREGATE KEY table"
	}
	return "a DUPLICATE KEY table"
}

// deleteWhere runs a DELETE in a table without a UNIQUE KEY. It stores the condition and reads
// no row, so it reports none as affected, like Doris.
func (s *Session) deleteWhere(ctx context.Context, u *boundUpdate, w *output) error {
	id, t := s.newID(), u.table
	// The condition has the errors and the warnings that it has in a SELECT.
	query := selectOf(&syntax.Literal{Kind: syntax.Integer, Value: "1"})
	query.From, query.Where = []syntax.Table{&syntax.TableName{DB: u.db, Name: t.Name, Alias: u.stmt.Target.Alias}}, u.stmt.Where
	if _, err := s.translateFor(ctx, u, query); err != nil {
		return err
	}
	predicate := s.predicateOf(ctx, u)
	if predicate == nil {
		return doriserr.New(doriserr.Unsupported, "a DELETE from %s, %s, takes only tests of its columns, joined by AND: "+
			"=, !=, <, <=, >, >=, BETWEEN or [NOT] IN with constants, and IS [NOT] NULL. FLOAT, DOUBLE, JSON, VARIANT and nested columns take only the last, "+
			"string columns only strings, and long numbers must be written without an exponent", t.Name, modelName(t))
	}
	// The predicate meets rows before they are aggregated.
	if t.Keys == meta.AggregateKeys && u.stmt.Where != nil && slices.ContainsFunc(predicate, func(test block.Term) bool { return !test.Column.Key }) {
		return doriserr.New(doriserr.Analysis, "delete predicate on value column only supports Unique table with merge-on-write enabled "+
			"and Duplicate table, but Table[%s] is an Aggregate table.", t.Name)
	}
	item := &bepb.LoadItem{
		RequestId: id[:], TableId: t.ID, SchemaVersion: t.SchemaVersion, Label: txn.InsertLabel(id),
		Block: block.AppendEncoded(nil, block.New(t.Types())), Delete: block.AppendPredicate(nil, predicate), Partitions: u.stmt.Target.Partitions,
	}
	if len(item.Delete) > maxPredicateBytes {
		return doriserr.New(doriserr.ExceededLimit, "the values of the condition take more than %d KiB: split the DELETE", maxPredicateBytes>>10)
	}
	// A DELETE that is refused must leave the transaction open, so all checks come before the commit.
	if _, err := t.Named(item.Partitions); err != nil {
		return err
	}
	if err := s.srv.Admin.AwaitHistory(ctx, t); err != nil {
		return err
	}
	if err := s.commitAndLeave(ctx, "a DELETE from "+modelName(t), w); err != nil {
		return err
	}
	if t.IsHistory && len(item.Partitions) == 0 {
		return s.deleteFromHistory(ctx, u, query, item, w)
	}
	return s.sendDelete(ctx, u, item, w)
}

func (s *Session) sendDelete(ctx context.Context, u *boundUpdate, item *bepb.LoadItem, w *output) error {
	reply, err := s.send(ctx, u.table, item)
	if err != nil {
		return err
	}
	s.warnOfUndeletedHistory(ctx, u)
	return s.answer(&cachedTarget{db: u.db, table: u.table}, &statement{id: [16]byte(item.RequestId)}, &insert.Result{}, reply, w)
}

// predicateOf is the condition of u, nil if it is more than tests of columns.
func (s *Session) predicateOf(ctx context.Context, u *boundUpdate) block.Predicate {
	if u.stmt.Where == nil {
		return block.AllRows()
	}
	from := point.From{DB: u.db, Alias: u.stmt.Target.Alias, Table: u.table}
	return point.Predicate(from, u.stmt.Where, s.vars.Location(), func(e syntax.Expr) *block.Column { return s.valueOf(ctx, u, e) })
}

// perRow are the functions that have no one value in a statement.
var perRow = []string{"rand", "random", "uuid", "uuid_numeric", "sleep"}

// valueOf evaluates an operand of u that depends on no row, such as curdate() or @v. It returns
// nil for any other.
func (s *Session) valueOf(ctx context.Context, u *boundUpdate, e syntax.Expr) *block.Column {
	if syntax.Contains(e, func(c *syntax.Call) bool { return slices.Contains(perRow, c.Name) }) {
		return nil
	}
	tr, err := s.translateTree(ctx, []byte(e.Source().Text), selectOf(e), u.env)
	if err != nil || !tr.NoTable {
		return nil
	}
	out := &rowBuffer{rows: tr.Constant, maxRows: 1, maxBytes: change.MaxBytes, budget: s.info.Budget}
	if tr.Constant == nil {
		err = s.srv.Dispatch.Read(ctx, &dispatch.Query{Query: plan.Query{ID: queryID(s.newID()), Statement: tr}}, out.sink())
		out.budget.Give(out.taken)
	}
	if err != nil || out.rows.Rows() != 1 {
		return nil
	}
	return out.rows.Col(0)
}

// selectOf is a SELECT of expressions.
func selectOf(exprs ...syntax.Expr) *syntax.Select {
	q := &syntax.Select{}
	for _, e := range exprs {
		q.Items = append(q.Items, &syntax.Item{Span: *e.Source(), Expr: e})
	}
	return q
}
