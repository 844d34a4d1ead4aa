package flight

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"

	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// transaction is one that BeginTransaction has begun. Those of BEGIN have no id, and are the executor's alone.
type transaction struct {
	id []byte
	// from is the connection that began it.
	from *link
	// lost says that it ended with an error.
	lost bool
}

var (
	errNoTransaction = doriserr.New(doriserr.TxnNotFound, "the transaction has ended, or belongs to another session")
	errLost          = doriserr.New(doriserr.Deadlock, "the transaction was ended by an earlier error: roll it back")
	errOccupied      = doriserr.New(doriserr.TxnState, "the session is in a transaction, and can have only one: end it, or log in again for another session")
	errTied          = doriserr.New(doriserr.TxnState, "the transaction was rolled back, since this session would end unnoticed with its connection: use the driver's own transactions, a token or cookies")
)

// checkNamed refuses an id that is not that of the open transaction. It needs the session's turn.
func (s *session) checkNamed(id []byte) error {
	if len(id) > 0 && (s.txn == nil || !bytes.Equal(id, s.txn.id)) {
		return errNoTransaction
	}
	return nil
}

// checkTied ends a transaction without an id that an earlier call has left open in a session that is
// tied to its connection. gRPC replaces connections unnoticed: later statements would then commit
// one by one, and COMMIT would succeed without the earlier ones. It needs the session's turn.
func (s *session) checkTied() error {
	s.srv.mu.Lock()
	tied := s.usage.tied
	s.srv.mu.Unlock()
	if !tied || s.txn != nil || !s.local.InTransaction() {
		return nil
	}
	return cmp.Or[error](s.runOwn("ROLLBACK"), errTied)
}

// within runs a statement of the transaction with an id. Without an id it joins one that its own
// connection has begun, as do statements that were prepared earlier. It needs the session's turn.
func (s *session) within(id []byte, from *link, statement func() error) error {
	t := s.txn
	switch err := s.checkNamed(id); {
	case err != nil:
		return err
	case t == nil:
		return statement()
	case len(id) == 0 && from != t.from:
		return errOccupied
	case t.lost:
		return errLost
	}
	err := statement()
	if !s.local.InTransaction() {
		if err == nil { // it has committed, as DDL does
			err = s.runOwn("BEGIN")
		}
		t.lost = err != nil
	}
	return err
}

// runOwn runs a statement that an action stands for. It needs the session's turn.
func (s *session) runOwn(stmt string) error { return s.local.Run([]byte(stmt), &tally{}) }

// inSession calls f as a command of the caller's session.
func inSession(ctx context.Context, f func(context.Context, *session) error) error {
	s, err := sessionOf(ctx)
	if err != nil {
		return err
	}
	return s.do(ctx, func(ctx context.Context) error { return f(ctx, s) })
}

// BeginTransaction implements flightsql.Server.
func (*commands) BeginTransaction(ctx context.Context, _ flightsql.ActionBeginTransactionRequest) ([]byte, error) {
	t := &transaction{id: []byte(rand.Text()), from: callerOf(ctx).link}
	return t.id, inSession(ctx, func(_ context.Context, s *session) error {
		if s.txn != nil || s.local.InTransaction() {
			return errOccupied
		}
		err := s.runOwn("BEGIN")
		if err == nil {
			s.txn = t
		}
		return err
	})
}

// EndTransaction implements flightsql.Server.
func (*commands) EndTransaction(ctx context.Context, r flightsql.ActionEndTransactionRequest) error {
	stmt := map[flightsql.EndTransactionRequestType]string{flightsql.EndTransactionCommit: "COMMIT", flightsql.EndTransactionRollback: "ROLLBACK"}[r.GetAction()]
	if stmt == "" {
		return doriserr.New(doriserr.MalformedPacket, "EndTransaction says neither commit nor rollback")
	}
	return inSession(ctx, func(_ context.Context, s *session) error {
		t := s.txn
		if t == nil || !bytes.Equal(r.GetTransactionId(), t.id) {
			return errNoTransaction
		}
		s.txn = nil
		if t.lost && stmt == "COMMIT" {
			return errLost
		}
		err := s.runOwn(stmt)
		if s.local.InTransaction() {
			s.txn = t // the call was cancelled before the statement began
		}
		return err
	})
}

// BeginSavepoint implements flightsql.Server. The id is the savepoint's name in SQL.
func (*commands) BeginSavepoint(ctx context.Context, r flightsql.ActionBeginSavepointRequest) ([]byte, error) {
	id := []byte(rand.Text())
	return id, savepoint(ctx, r.GetTransactionId(), "SAVEPOINT ", id)
}

// EndSavepoint implements flightsql.Server.
func (*commands) EndSavepoint(ctx context.Context, r flightsql.ActionEndSavepointRequest) error {
	switch r.GetAction() {
	case flightsql.EndSavepointRelease:
		return savepoint(ctx, nil, "RELEASE SAVEPOINT ", r.GetSavepointId())
	case flightsql.EndSavepointRollback:
		return savepoint(ctx, nil, "ROLLBACK TO SAVEPOINT ", r.GetSavepointId())
	}
	return doriserr.New(doriserr.MalformedPacket, "EndSavepoint says neither release nor rollback")
}

func savepoint(ctx context.Context, txn []byte, verb string, id []byte) error {
	from := callerOf(ctx).link
	return inSession(ctx, func(_ context.Context, s *session) error {
		if s.txn == nil {
			return errNoTransaction
		}
		return s.within(txn, from, func() error { return s.runOwn(string(token.AppendName([]byte(verb), string(id)))) })
	})
}
