package exec

import (
	"context"

	"dorisgo/fe/access"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/sql/translate"
)

// awaitWrites comes between catching up and reading tables: it waits until the writes that
// read_own_writes and read_after_txn name are visible here.
func (s *Session) awaitWrites(ctx context.Context, tables ...*meta.Table) error {
	r := s.vars.Reads()
	return s.written.Await(ctx, &r, tables...)
}

// awaitWritesFor is awaitWrites for the tables of a query.
func (s *Session) awaitWritesFor(ctx context.Context, tr *translate.Translated) error {
	return s.awaitWrites(ctx, storedTables(tr)...)
}

// awaitAcknowledged comes between catching up and reading tables for a statement that stores what
// it finds. Such a one must see every client's rows, whatever read_own_writes is.
func (s *Session) awaitAcknowledged(ctx context.Context, tables ...*meta.Table) error {
	return s.srv.Dispatch.AwaitAcknowledged(ctx, s.visibleWait(), tables...)
}

// readForWrite runs a query whose result the statement stores.
func (s *Session) readForWrite(ctx context.Context, id [16]byte, tr *translate.Translated, out dispatch.Sink) error {
	if err := s.awaitAcknowledged(ctx, storedTables(tr)...); err != nil {
		return err
	}
	return s.withQuery(ctx, id, tr, func(r *dispatch.Query) error { return s.srv.Dispatch.Read(ctx, r, out) })
}

// storedTables are the tables that a query reads, those behind its views included.
func storedTables(tr *translate.Translated) []*meta.Table {
	tables := make([]*meta.Table, 0, 8)
	for _, ref := range tr.Tables {
		if ref.Files == nil && !access.IsSchema(ref.DB) {
			tables = append(tables, ref.Table)
		}
	}
	return tables
}

// mayWait reports whether a read by key may have to wait for writes first.
func (s *Session) mayWait(q pointQuery) bool {
	r := s.vars.Reads()
	return len(s.written.Unseen(&r, q.plan.Table)) > 0
}
