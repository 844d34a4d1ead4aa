package exec

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/series"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/plan"
	"dorisgo/query/point"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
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

// deleteWhere runs a DELETE in a table without a UNIQUE KEY, and returns the number of affected rows.
func (up *updater) deleteWhere(ctx context.Context, u *boundUpdate, w *output) (int64, error) {
	if predicate := up.storedPredicate(ctx, u); predicate != nil {
		return 0, up.deleteByPredicate(ctx, u, predicate, w)
	}
	deleted, err := up.deleteFound(ctx, u)
	if err != nil {
		return 0, err
	}
	up.warnOfUndeletedHistory(ctx, u)
	return deleted, w.OK(uint64(deleted), w.warnings(), "")
}

// storedPredicate returns the condition of u as a predicate that its tablets can keep, or nil.
func (up *updater) storedPredicate(ctx context.Context, u *boundUpdate) block.Predicate {
	predicate := up.predicateOf(ctx, u, u.stmt.Where)
	// The predicate meets rows before they are aggregated.
	if u.table.Keys == meta.AggregateKeys && u.stmt.Where != nil && slices.ContainsFunc(predicate, func(test block.Term) bool { return !test.Column.Key }) {
		return nil
	}
	if len(block.AppendPredicate(nil, predicate)) > maxPredicateBytes {
		return nil
	}
	return predicate
}

// deleteByPredicate reads no rows, and so reports none as affected, like Doris.
func (up *updater) deleteByPredicate(ctx context.Context, u *boundUpdate, predicate block.Predicate, w *output) error {
	id, t := up.newID(), u.table
	u.env.Changed = nil // its queries are about the stored rows alone
	// The condition has the errors and the warnings that it has in a SELECT.
	query := rowsOf(u, nil, u.stmt.Where)
	query.From = []syntax.Table{&syntax.TableName{DB: u.db, Name: t.Name, Alias: u.stmt.Target.Alias}}
	if _, err := up.translateFor(ctx, u, query); err != nil {
		return err
	}
	if err := series.CheckDelete(up.srv.Admin.Catalog.View, t, predicate); err != nil {
		return err
	}
	item := &bepb.LoadItem{
		RequestId: id[:], TableId: t.ID, SchemaVersion: t.SchemaVersion, Label: txn.InsertLabel(id),
		Block: block.AppendEncoded(nil, block.New(t.Types())), Delete: block.AppendPredicate(nil, predicate), Partitions: u.stmt.Target.Partitions,
	}
	if _, err := t.Named(item.Partitions); err != nil {
		return err
	}
	if up.txns.inTransaction() {
		return w.acknowledge(up.deleteAtCommit(ctx, u, predicate))
	}
	if err := up.srv.Admin.Histories.Await(ctx, t); err != nil {
		return err
	}
	if t.IsHistory && len(item.Partitions) == 0 {
		return up.deleteFromHistory(ctx, u, query, item, w)
	}
	return up.sendDelete(ctx, u, item, w)
}

// deleteAtCommit adds a DELETE to the transaction. The commit fails if the stored rows that match have changed
// meanwhile, since the predicate would remove rows that the statement never saw.
func (up *updater) deleteAtCommit(ctx context.Context, u *boundUpdate, predicate block.Predicate) error {
	if err := up.joinWithDelete(u); err != nil {
		return err
	}
	tr, err := up.translateFor(ctx, u, rowsOf(u, columnNames(u.table), u.stmt.Where))
	if err != nil {
		return err
	}
	before := up.txns.open.Mark()
	err = up.holdRows(ctx, u, tr, dispatch.Sink{Block: func(*block.Block) error { return nil }})
	if err == nil {
		err = up.txns.open.Delete(change.Delete{Table: u.table, Predicate: predicate}, nil)
	}
	if err != nil {
		up.txns.open.Rewind(before)
		return err
	}
	up.warnOfUndeletedHistory(ctx, u)
	return nil
}

// joinWithDelete makes a DELETE part of the transaction, if it can be.
func (up *updater) joinWithDelete(u *boundUpdate) error {
	switch t := u.table; {
	case len(u.stmt.Target.Partitions) > 0:
		return up.txns.leave("a DELETE with PARTITION from " + modelName(t))
	case t.IsHistory || t.HoldsSeries():
		return up.txns.leave("a DELETE from " + t.Name)
	case up.srv.Catalog.FeatureLevel() < meta.TxnDeleteLevel:
		return up.txns.leave("until the cluster's upgrade is finished, a DELETE from " + modelName(t))
	}
	up.txns.join()
	return nil
}

// holdRows runs a query of the table of u, and has the commit check that its result is still the same.
func (up *updater) holdRows(ctx context.Context, u *boundUpdate, tr *translate.Translated, out dispatch.Sink) error {
	return up.reader.withQueryForWrite(ctx, up.newID(), tr, func(r *dispatch.Query) error {
		return up.txns.readAndHold(ctx, r, []*meta.Table{u.table}, out, "the rows of "+u.table.Name+" that its DELETE matches")
	})
}

// rowsOf selects some columns, or else a constant, for the rows of the table of u that meet a condition.
func rowsOf(u *boundUpdate, columns []string, where syntax.Expr) *syntax.Select {
	query := selectOf()
	for _, name := range columns {
		query.Items = append(query.Items, &syntax.Item{Expr: &syntax.Column{Name: name}})
	}
	if columns == nil {
		query = selectOf(&syntax.Literal{Kind: syntax.Integer, Value: "1"})
	}
	query.With = u.stmt.With
	query.From = u.stmt.From
	query.Where = where
	return query
}

// columnNames includes the hidden columns.
func columnNames(t *meta.Table) (names []string) {
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	return names
}

func (up *updater) sendDelete(ctx context.Context, u *boundUpdate, item *bepb.LoadItem, w *output) error {
	reply, err := up.loader.send(ctx, u.table, item)
	err = cmp.Or(err, up.srv.Admin.AwaitErasure(ctx, up.user, u.table)) // a DELETE that was killed may have been committed
	if err != nil {
		return err
	}
	up.warnOfUndeletedHistory(ctx, u)
	return up.loader.answer(&receipt{id: [16]byte(item.RequestId), db: u.db, table: u.table.Name}, reply, w)
}

// predicateOf returns a condition on the table of u as a predicate, or nil if it is more than tests of columns.
func (up *updater) predicateOf(ctx context.Context, u *boundUpdate, where syntax.Expr) block.Predicate {
	if where == nil {
		return block.AllRows()
	}
	from := point.From{DB: u.db, Alias: u.stmt.Target.Alias, Table: u.table}
	return point.Predicate(from, where, up.vars.Location(), func(e syntax.Expr) *block.Column { return up.valueOf(ctx, u, e) })
}

// perRow lists the functions whose value differs from row to row.
var perRow = []string{"rand", "random", "uuid", "uuid_numeric", "sleep"}

func variesByRow(e syntax.Expr) bool {
	return syntax.Contains(e, func(c *syntax.Call) bool { return slices.Contains(perRow, c.Name) })
}

// valueOf evaluates an operand that depends on no row, such as curdate() or @v. It returns nil for other operands.
func (up *updater) valueOf(ctx context.Context, u *boundUpdate, e syntax.Expr) *block.Column {
	if variesByRow(e) {
		return nil
	}
	tr, err := up.translator.translate(ctx, []byte(e.Source().Text), selectOf(e), u.env)
	if err != nil || !tr.NoTable {
		return nil
	}
	out := up.reader.newBuffer(1, change.MaxBytes)
	defer out.Release()
	out.rows = tr.Constant
	if tr.Constant == nil {
		err = up.srv.Dispatch.Read(ctx, &dispatch.Query{Query: plan.Query{ID: queryID(up.newID()), Statement: tr}}, out.sink())
	}
	if err != nil || out.rows.Rows() != 1 {
		return nil
	}
	return out.rows.Col(0)
}
