package exec

import (
	"context"

	"dorisgo/sql/ddl"
)

// catchUp comes before the session reads the state, privileges included, so that it sees
// what was acknowledged before, on whatever FE.
func (s *Session) catchUp(ctx context.Context) error {
	return s.srv.Node.CatchUp(ctx, s.vars.Bool("enable_strong_consistency_read"))
}

// prove is catchUp for labels: a client that does not find his loads again.
func (s *Session) prove(ctx context.Context) error { return s.srv.Node.CatchUp(ctx, true) }

// tryCatchUp is catchUp for what has to work without a leader.
func (s *Session) tryCatchUp(ctx context.Context) error { return s.srv.Node.TryCatchUp(ctx) }

// catchUpFor makes the state as current as a statement needs it.
func (s *Session) catchUpFor(ctx context.Context, stmt ddl.Statement) error {
	switch st := stmt.(type) {
	case *ddl.Set, *ddl.Begin, *ddl.Commit, *ddl.Rollback, *ddl.Savepoint, *ddl.LockTables, *ddl.UnlockTables, *ddl.Sync, *ddl.Switch, *ddl.Kill, *ddl.Explain:
		return nil
	case *ddl.Use, *ddl.Describe:
		return s.catchUp(ctx)
	case *ddl.Show:
		if wait := showForms[st.Kind].catchUp; wait != nil {
			return wait(s, ctx)
		}
		return nil
	}
	// The log checks again what changes it, and waits for a leader.
	return s.srv.Node.TryCatchUp(ctx)
}
