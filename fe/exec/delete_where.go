package exec

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/series"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/plan"
	"dorisgo/query/point"
	"dorisgo/rpc/bepb"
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

// deleteWhere runs a DELETE in a table without a UNIQUE KEY. It stores the condition,
// and reports no row as affected, like Doris.
func (up *updater) deleteWhere(ctx context.Context, u *boundUpdate, w *output) error {
	id, t := up.newID(), u.table
	u.env.Changed = nil // its queries are about the stored rows alone
	// The condition has the errors and the warnings that it has in a SELECT.
	query := selectOf(&syntax.Literal{Kind: syntax.Integer, Value: "1"})
	query.From, query.Where = []syntax.Table{&syntax.TableName{DB: u.db, Name: t.Name, Alias: u.stmt.Target.Alias}}, u.stmt.Where
	if _, err := up.translateFor(ctx, u, query); err != nil {
		return err
	}
	predicate := up.predicateOf(ctx, u)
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
	if err := series.CheckDelete(up.srv.Admin.Catalog.View, t, predicate); err != nil {
		return err
	}
	item := &bepb.LoadItem{
		RequestId: id[:], TableId: t.ID, SchemaVersion: t.SchemaVersion, Label: txn.InsertLabel(id),
		Block: block.AppendEncoded(nil, block.New(t.Types())), Delete: block.AppendPredicate(nil, predicate), Partitions: u.stmt.Target.Partitions,
	}
	if len(item.Delete) > maxPredicateBytes {
		return doriserr.New(doriserr.ExceededLimit, "the values of the condition take more than %d KiB: split the DELETE", maxPredicateBytes>>10)
	}
	if _, err := t.Named(item.Partitions); err != nil {
		return err
	}
	if up.txns.inTransaction() {
		return w.acknowledge(up.deleteAtCommit(ctx, u, query, predicate))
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
func (up *updater) deleteAtCommit(ctx context.Context, u *boundUpdate, matching *syntax.Select, predicate block.Predicate) error {
	t := u.table
	switch {
	case len(u.stmt.Target.Partitions) > 0:
		return up.txns.leave("a DELETE with PARTITION from " + modelName(t))
	case t.IsHistory || t.HoldsSeries():
		return up.txns.leave("a DELETE from " + t.Name)
	case up.srv.Catalog.FeatureLevel() < meta.TxnDeleteLevel:
		return up.txns.leave("until the cluster's upgrade is finished, a DELETE from " + modelName(t))
	}
	query := selectOf()
	for _, c := range t.Visible() {
		query.Items = append(query.Items, &syntax.Item{Expr: &syntax.Column{Name: c.Name}})
	}
	query.From, query.Where = matching.From, matching.Where
	tr, err := up.translateFor(ctx, u, query)
	if err != nil {
		return err
	}
	up.txns.join()
	before := up.txns.open.Mark()
	err = up.reader.withQueryForWrite(ctx, up.newID(), tr, func(r *dispatch.Query) error {
		discard := dispatch.Sink{Block: func(*block.Block) error { return nil }}
		return up.txns.readAndHold(ctx, r, []*meta.Table{t}, discard, "the rows of "+t.Name+" that its DELETE matches")
	})
	if err == nil {
		err = up.txns.open.Delete(change.Delete{Table: t, Predicate: predicate})
	}
	if err != nil {
		up.txns.open.Rewind(before)
		return err
	}
	up.warnOfUndeletedHistory(ctx, u)
	return nil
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

// predicateOf returns the condition of u as a predicate, or nil if the condition is more than tests of columns.
func (up *updater) predicateOf(ctx context.Context, u *boundUpdate) block.Predicate {
	if u.stmt.Where == nil {
		return block.AllRows()
	}
	from := point.From{DB: u.db, Alias: u.stmt.Target.Alias, Table: u.table}
	return point.Predicate(from, u.stmt.Where, up.vars.Location(), func(e syntax.Expr) *block.Column { return up.valueOf(ctx, u, e) })
}

// perRow lists the functions whose value differs from row to row.
var perRow = []string{"rand", "random", "uuid", "uuid_numeric", "sleep"}

// valueOf evaluates an operand that depends on no row, such as curdate() or @v. It returns nil for other operands.
func (up *updater) valueOf(ctx context.Context, u *boundUpdate, e syntax.Expr) *block.Column {
	if syntax.Contains(e, func(c *syntax.Call) bool { return slices.Contains(perRow, c.Name) }) {
		return nil
	}
	tr, err := up.translator.translate(ctx, []byte(e.Source().Text), selectOf(e), u.env)
	if err != nil || !tr.NoTable {
		return nil
	}
	out := up.reader.newBuffer(1, change.MaxBytes)
	defer out.release()
	out.rows = tr.Constant
	if tr.Constant == nil {
		err = up.srv.Dispatch.Read(ctx, &dispatch.Query{Query: plan.Query{ID: queryID(up.newID()), Statement: tr}}, out.sink())
	}
	if err != nil || out.rows.Rows() != 1 {
		return nil
	}
	return out.rows.Col(0)
}
