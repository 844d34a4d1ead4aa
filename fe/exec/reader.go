package exec

import (
	"context"
	"sync"

	"dorisgo/block"
	"dorisgo/fe/access"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// reader runs translated queries for all kinds of statements. It waits for the writes that a query must see,
// and adds the rows that only this frontend has: those of information_schema and of the open transaction.
type reader struct {
	*caller
	translator *translator
	txns       *transactions
	written    *dispatch.OwnWrites
	budget     *mysql.Budget
}

// awaitWrites waits until this frontend shows the writes that read_own_writes and read_after_txn ask for.
// Call it after catching up and before reading the tables.
func (rd *reader) awaitWrites(ctx context.Context, tables ...*meta.Table) error {
	r := rd.vars.Reads()
	return rd.written.Await(ctx, &r, tables...)
}

// awaitAll waits for the writes of every client, if read_own_writes asks for that. It is for queries whose rows go
// to the client. Statements that write have awaitAcknowledged, and may hold a table lease that later groups wait for.
func (rd *reader) awaitAll(ctx context.Context, tables ...*meta.Table) error {
	r := rd.vars.Reads()
	if !r.All {
		return nil
	}
	return rd.srv.Dispatch.AwaitAll(ctx, r.Timeout, tables...)
}

// storedTables returns the tables that a query reads, including those behind its views.
func storedTables(tr *translate.Translated) []*meta.Table {
	tables := make([]*meta.Table, 0, 8)
	for _, ref := range tr.Tables {
		if ref.Files == nil && !access.IsSchema(ref.DB) {
			tables = append(tables, ref.Table)
		}
	}
	return tables
}

// read runs a query on backends.
func (rd *reader) read(ctx context.Context, id [16]byte, tr *translate.Translated, out dispatch.Sink) error {
	return rd.withQuery(ctx, id, tr, func(r *dispatch.Query) error { return rd.srv.Dispatch.Read(ctx, r, out) })
}

// readForWrite runs a query whose result the statement stores.
func (rd *reader) readForWrite(ctx context.Context, id [16]byte, tr *translate.Translated, out dispatch.Sink) error {
	return rd.withQueryForWrite(ctx, id, tr, func(r *dispatch.Query) error { return rd.srv.Dispatch.Read(ctx, r, out) })
}

// withQueryForWrite waits for the acknowledged rows of all clients, and then calls withQuery.
func (rd *reader) withQueryForWrite(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) error {
	if err := rd.awaitAcknowledged(ctx, storedTables(tr)...); err != nil {
		return err
	}
	return rd.withQuery(ctx, id, tr, use)
}

// withQueryForClient calls awaitAll, and then withQuery.
func (rd *reader) withQueryForClient(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) error {
	if err := rd.awaitAll(ctx, storedTables(tr)...); err != nil {
		return err
	}
	return rd.withQuery(ctx, id, tr, use)
}

// withQuery waits for the writes that a query must see, and then calls withQueryNow.
func (rd *reader) withQuery(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) error {
	if err := rd.awaitWrites(ctx, storedTables(tr)...); err != nil {
		return err
	}
	return rd.withQueryNow(ctx, id, tr, use)
}

// withQueryNow prepares a query for backends, and passes it to use. The query is valid until use returns.
func (rd *reader) withQueryNow(ctx context.Context, id [16]byte, tr *translate.Translated, use func(*dispatch.Query) error) (err error) {
	r, memory := rd.newQuery(ctx, id, tr), &mysql.Share{Budget: rd.budget}
	defer memory.Release()
	r.Blocks, err = rd.schemaBlocks(ctx, tr, memory)
	if err == nil {
		err = rd.addUncommitted(ctx, r, memory)
	}
	if err == nil {
		err = use(r)
	}
	rd.warnShortYear(r.ShortYear)
	return err
}

// newQuery returns the request to run a translation on backends.
func (cl *caller) newQuery(ctx context.Context, id [16]byte, tr *translate.Translated) *dispatch.Query {
	counts := sync.OnceValue(func() map[int64]int64 { return cl.srv.Dispatch.ReportedRows(ctx, tr) })
	cl.visits.Hidden = cl.visits.Hidden || tr.Hidden
	return &dispatch.Query{Visits: &cl.visits, Query: plan.Query{
		ID: queryID(id), Statement: tr, User: cl.vars.User, GatherLimit: cl.vars.Int("query_gather_limit_bytes"),
		Rows: func(table int64) int64 { return counts()[table] },
	}}
}

// addUncommitted gives a query the rows of the open transaction.
func (rd *reader) addUncommitted(ctx context.Context, r *dispatch.Query, memory *mysql.Share) error {
	for i := range r.Statement.Tables {
		ref := &r.Statement.Tables[i]
		if !ref.Uncommitted {
			continue
		}
		rows, err := rd.txns.open.Uncommitted(ctx, ref.Table)
		if err == nil {
			rows, err = rows.Project(ref.Table.Stored(), ref.Stored())
		}
		if err == nil {
			err = memory.Take(rows.Bytes())
		}
		if err != nil {
			return err
		}
		if r.Blocks == nil {
			r.Blocks = map[int][][]byte{}
		}
		r.Blocks[i] = [][]byte{block.AppendEncoded(nil, rows)}
	}
	return nil
}

// rowBuffer keeps a result in memory, or fails with change.ErrTooLarge.
type rowBuffer struct {
	mysql.Share
	maxRows, maxBytes int
	rows              *block.Block
}

func (rd *reader) newBuffer(maxRows, maxBytes int) *rowBuffer {
	return &rowBuffer{Share: mysql.Share{Budget: rd.budget}, maxRows: maxRows, maxBytes: maxBytes}
}

func (k *rowBuffer) sink() dispatch.Sink { return dispatch.Sink{Columns: k.columns, Block: k.block} }

func (k *rowBuffer) columns(cols []value.Column) error {
	k.rows = block.New(value.Types(cols))
	return nil
}

func (k *rowBuffer) block(b *block.Block) error {
	if k.rows.Rows()+b.Rows() > k.maxRows || k.Taken()+b.Bytes() > k.maxBytes {
		return change.ErrTooLarge
	}
	if err := k.Take(b.Bytes()); err != nil {
		return err
	}
	k.rows.AppendBlock(b)
	return nil
}
