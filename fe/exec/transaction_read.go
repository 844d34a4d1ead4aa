package exec

import (
	"context"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/change"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/sql/translate"
)

// hasWritten reports whether the open transaction has written to a table.
func (s *Session) hasWritten(t *meta.Table) bool { return s.txn != nil && s.txn.Changed(t) }

// addUncommitted gives a query the rows of the open transaction. The caller gives size back
// to the budget.
func (s *Session) addUncommitted(ctx context.Context, r *dispatch.Query, size *int) error {
	for i := range r.Statement.Tables {
		ref := &r.Statement.Tables[i]
		if !ref.Uncommitted {
			continue
		}
		rows, err := s.txn.Uncommitted(ctx, ref.Table)
		if err == nil {
			rows, err = rows.Project(ref.Table.Stored(), ref.Stored())
		}
		if err == nil {
			err = s.info.Budget.Take(rows.Bytes())
		}
		if err != nil {
			return err
		}
		if *size += rows.Bytes(); r.Blocks == nil {
			r.Blocks = map[int][][]byte{}
		}
		r.Blocks[i] = [][]byte{block.AppendEncoded(nil, rows)}
	}
	return nil
}

// mayLock prepares a table for SELECT ... FOR UPDATE, whose commit holds up its writers.
func (s *Session) mayLock(ctx context.Context, db string, t *meta.Table) error {
	if err := s.user.Check("UPDATE", meta.Scope{DB: db, Table: t.Name}); err != nil {
		return err
	}
	return s.awaitAcknowledged(ctx, t)
}

// readOwnPoints is readPoints through the open transaction.
func (s *Session) readOwnPoints(ctx context.Context, q pointQuery, lock bool) (ok bool, err error) {
	if err := s.user.CatchUp(ctx); err != nil || s.barred(q) || q.Read.Keys == nil {
		return false, err
	}
	t := q.plan.Table
	if err := s.awaitWrites(ctx, t); err != nil {
		return false, err
	}
	if lock {
		if err := s.mayLock(ctx, q.plan.DB, t); err != nil {
			return false, err
		}
	}
	rows, err := s.txn.Read(ctx, t, q.Read.Keys, lock)
	if err == nil {
		q.Read.Rows, err = rows.Project(t.Stored(), q.Read.Columns)
	}
	return err == nil, err
}

// readLocking runs a SELECT ... FOR UPDATE, and has the commit run it again.
func (s *Session) readLocking(ctx context.Context, r *dispatch.Query, out dispatch.Sink) error {
	tables, err := s.lockedTables(ctx, r.Statement)
	if err != nil {
		return err
	}
	size := change.TranslationFactor * len(r.Statement.SQL)
	for _, blocks := range r.Blocks {
		size += len(blocks[0])
	}
	var sum uint64
	first := dispatch.Sink{Columns: out.Columns, Block: func(b *block.Block) error {
		sum += digest(b)
		return out.Block(b)
	}}
	check := change.Check{Tables: tables, Verify: func(ctx context.Context) error {
		left := sum
		again := dispatch.Sink{Block: func(b *block.Block) error {
			left -= digest(b)
			return nil
		}}
		r.ID = queryID(s.newID())
		if err := s.srv.Dispatch.Read(ctx, r, again); err != nil || left == 0 {
			return err
		}
		return change.Lost("another one changed the result of its SELECT ... FOR UPDATE")
	}}
	before := s.txn.Mark()
	if err := s.txn.Require(check, size); err != nil {
		return err
	}
	if err = s.srv.Dispatch.Read(ctx, r, first); err != nil {
		s.txn.Rewind(before)
	}
	return err
}

func (s *Session) lockedTables(ctx context.Context, tr *translate.Translated) (tables []*meta.Table, err error) {
	for _, ref := range tr.Tables {
		if ref.Files != nil || access.IsSchema(ref.DB) {
			return nil, doriserr.New(doriserr.Unsupported, "FOR UPDATE is not supported on files and %s", meta.InformationSchema)
		}
		if err := s.mayLock(ctx, ref.DB, ref.Table); err != nil {
			return nil, err
		}
		tables = append(tables, ref.Table)
	}
	return tables, nil
}

// digest hashes rows regardless of their order: the digests of blocks add up.
func digest(b *block.Block) uint64 {
	ids := make([]int32, b.NumCols())
	for i := range ids {
		ids[i] = int32(i)
	}
	return b.SumRows(ids)
}
