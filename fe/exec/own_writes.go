package exec

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
)

// ownWrites are a session's transactions that it has not seen visible. The last one does not
// stand for the others: a later group may be visible first.
type ownWrites struct {
	list []ownWrite
	// pruneAt is the length at which those that are visible are dropped.
	pruneAt int
}

type ownWrite struct {
	txnID int64
	// late is why a statement stopped waiting for it. Later statements do not wait again.
	late error
}

func (o *ownWrites) find(txnID int64) int {
	return slices.IndexFunc(o.list, func(w ownWrite) bool { return w.txnID == txnID })
}

// prune drops the transactions that are visible.
func (o *ownWrites) prune(st *meta.State) {
	o.list = slices.DeleteFunc(o.list, func(w ownWrite) bool {
		t, err := holdsUp(st, w.txnID)
		return t == nil && err == nil
	})
	o.pruneAt = 2*len(o.list) + 8
}

// wrote notes a load that was acknowledged. It does so whatever read_own_writes is: that
// may be set afterwards, or for one statement.
func (s *Session) wrote(reply *bepb.LoadReply) {
	o := &s.written
	if reply.GetTxnId() == 0 || txn.State(reply.State) == txn.Visible || o.find(reply.TxnId) >= 0 {
		return
	}
	if len(o.list) >= o.pruneAt {
		s.srv.Node.View(o.prune)
	}
	o.list = append(o.list, ownWrite{txnID: reply.TxnId})
}

// reads is what the current statement waits for, by the session's variables and its own hints.
func (s *Session) reads() (session.Reads, error) {
	if !token.MayHaveHint(s.text) {
		return s.vars.Reads(), nil
	}
	r := s.vars.Reads()
	for name, value := range token.SetVars(s.text, s.vars.NoBackslashEscapes()) {
		if err := r.Hint(name, value); err != nil {
			return r, err
		}
	}
	return r, nil
}

// unseen are the transactions that r asks for, that wrote one of the tables, and whose
// rows this frontend does not show.
func (s *Session) unseen(r *session.Reads, tables ...*meta.Table) (ids []int64) {
	if len(r.After) == 0 && (!r.Own || len(s.written.list) == 0) || len(tables) == 0 {
		return nil
	}
	read := func(u txn.Use) bool {
		return slices.ContainsFunc(tables, func(t *meta.Table) bool { return t.ID == u.TableID })
	}
	s.srv.Node.View(func(st *meta.State) {
		add := func(id int64) {
			if t := st.Txn(id); t != nil && !slices.ContainsFunc(t.Tables(), read) || slices.Contains(ids, id) {
				return
			}
			if t, err := holdsUp(st, id); t != nil || err != nil {
				ids = append(ids, id)
			}
		}
		for _, id := range r.After {
			add(id)
		}
		if r.Own {
			s.written.prune(st)
			for _, w := range s.written.list {
				add(w.txnID)
			}
		}
	})
	return ids
}

// awaitWrites comes between catching up and reading tables: it waits until the writes that
// read_own_writes and read_after_txn name are visible here.
func (s *Session) awaitWrites(ctx context.Context, tables ...*meta.Table) error {
	r, err := s.reads()
	if err != nil {
		return err
	}
	var awaited []*watch
	for _, id := range s.unseen(&r, tables...) {
		if i := s.written.find(id); lenient(&r, id) && s.written.list[i].late != nil {
			s.warnOnce(s.written.list[i].late)
			continue
		}
		awaited = append(awaited, s.srv.watch(id)) // all of them first: their backends work at the same time
	}
	if awaited == nil {
		return nil
	}
	defer func() {
		for _, w := range awaited {
			s.srv.unwatch(w)
		}
	}()
	bound, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	for _, w := range awaited {
		select {
		case <-w.done:
		case <-bound.Done():
		}
		var why error
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case w.ended():
			why = w.err
		default:
			why = doriserr.New(doriserr.Blocked, "the rows of transaction %d did not become visible within %s, see read_own_writes_timeout_ms", w.id, r.Timeout)
		}
		if why == nil {
			continue
		}
		s.written.giveUp(w.id, why)
		if !lenient(&r, w.id) {
			return why
		}
		s.warnOnce(why)
	}
	return nil
}

// lenient reports whether a statement may run without the rows of a transaction.
func lenient(r *session.Reads, id int64) bool { return !r.Strict && !slices.Contains(r.After, id) }

// giveUp notes why a statement did not get the rows of a transaction. If they will never
// come, the session reports that once.
func (o *ownWrites) giveUp(txnID int64, why error) {
	switch i := o.find(txnID); {
	case i < 0:
	case doriserr.Is(why, doriserr.Blocked):
		o.list[i].late = why
	default:
		o.list = slices.Delete(o.list, i, i+1)
	}
}

// warnOnce is for a statement that may ask several times.
func (s *Session) warnOnce(why error) {
	if text := why.Error(); !slices.Contains(s.warnings, text) {
		s.warn(text)
	}
}

// awaitWritesFor is awaitWrites for the tables of a query, those behind its views included.
func (s *Session) awaitWritesFor(ctx context.Context, tr *translate.Translated) error {
	tables := make([]*meta.Table, 0, 8)
	for _, ref := range tr.Tables {
		if ref.Files == nil && !virtualDB(ref.DB) {
			tables = append(tables, ref.Table)
		}
	}
	return s.awaitWrites(ctx, tables...)
}

// mayWait reports whether a read by key may have to wait for writes first.
func (s *Session) mayWait(q pointQuery) bool {
	r := s.vars.Reads()
	return token.MayHaveHint(q.sql) || len(s.unseen(&r, q.plan.Table)) > 0
}
