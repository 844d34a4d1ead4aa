package exec

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
)

// transaction holds the changes between BEGIN and COMMIT, or since the last COMMIT with
// autocommit off. Nothing of it leaves the FE before COMMIT.
type transaction struct {
	change.Txn
	terms
	// id is the request of its first try as a load. It makes the label, unless the client names one.
	id [16]byte
	// savepoints are in the order in which they were set.
	savepoints []savepoint
	// begun is false for a transaction that a statement has opened because autocommit is off.
	begun, readOnly bool
}

// terms say how a transaction is committed.
type terms struct {
	// named is the label that the client chose, if any.
	named string
	// mode and plan serve a transaction that only inserts into one table, and so is a load.
	// Without BEGIN its mode is that of a single INSERT.
	mode meta.CommitMode
	plan cachedTarget
}

// savepoint is what a transaction was when it was set.
type savepoint struct {
	name  string
	terms terms
	mark  change.Mark
}

// savepointBytes is about the memory of a savepoint.
const savepointBytes = 256

func (s *Session) openTransaction(id [16]byte, how terms) {
	s.txn = &transaction{Txn: change.Txn{Reader: changeStore{s.srv}, Budget: s.info.Budget}, terms: how, id: id}
}

func (t *transaction) label() string { return cmp.Or(t.named, txn.InsertLabel(t.id)) }

func (t *transaction) info() string {
	return "{'label':'" + t.label() + "', 'status':'PREPARE', 'txnId':''}"
}

// labeled runs a statement that may bring a label for the transaction.
func (t *transaction) labeled(label string, run func() error) error {
	if label != "" && t.named != "" {
		return doriserr.New(doriserr.Analysis, "the transaction already has label [%s]", t.named)
	}
	if err := run(); err != nil {
		return err
	}
	t.named = cmp.Or(t.named, label)
	return nil
}

func (s *Session) begin(ctx context.Context, id [16]byte, st *ddl.Begin, w *output) error {
	if err := s.commitOpen(ctx, w); err != nil {
		return err
	}
	s.openTransaction(id, terms{named: st.Label})
	s.txn.begun, s.txn.readOnly = true, st.ReadOnly
	return w.OK(0, 0, s.txn.info())
}

// joinTransaction reports whether a statement becomes part of a transaction, which it opens
// if autocommit is off.
func (s *Session) joinTransaction() bool {
	if s.txn == nil && !s.vars.Autocommit() {
		s.openTransaction(s.newID(), terms{mode: meta.AsyncMode})
	}
	return s.txn != nil
}

// noticeDbt gives a session of dbt the autocommit of Doris. Its adapter turns autocommit off and
// never commits, so it would lose its rows without an error. dbt puts this comment before its statements.
func (s *Session) noticeDbt(sql []byte) {
	if !s.vars.Autocommit() && s.txn == nil && bytes.HasPrefix(sql, []byte(`/* {"app": "dbt"`)) {
		_ = s.vars.Set(session.ImplicitTransactions, session.Int(0)) // the variable takes this value
	}
}

func (s *Session) addToTransaction(c *cachedTarget, label string, mode meta.CommitMode, rows *block.Block, res *insert.Result, w *output) error {
	t := s.txn
	if err := t.labeled(label, func() error { return t.Insert(c.table, rows) }); err != nil {
		return err
	}
	if t.mode = min(t.mode, mode); rows.Rows() > 0 {
		t.plan = *c
	}
	return w.OK(uint64(res.Loaded), uint64(max(res.Filtered, len(s.user.Warnings))), t.info())
}

// sendTransaction ends the open transaction by committing it. An empty one has no reply;
// loaded is the rows of one that was a load.
func (s *Session) sendTransaction(ctx context.Context, w *output) (reply *bepb.LoadReply, loaded int, err error) {
	t := s.txn
	defer s.endTransaction()
	if t == nil || t.Empty() {
		return nil, 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.vars.InsertTimeout())
	defer cancel()
	table, rows := t.Load()
	if table == nil {
		ctx, end := w.UntilGone(ctx)
		defer end()
		r := t.Request()
		r.Label, r.Visible = t.named, s.visibleWait()
		if _, reply, err = s.srv.changes.Commit(ctx, r); doriserr.Is(err, doriserr.SchemaChanged) {
			err = change.Lost("%s", err)
		}
		return reply, 0, err
	}
	for id := t.id; ; id = s.newID() {
		reply, err = s.sendAsLoad(ctx, id, table, rows)
		now := s.altered(ctx, table, err)
		if now == nil {
			return reply, rows.Rows(), err
		}
		if err := t.Follow(now); err != nil {
			return nil, 0, err
		}
		table, rows = t.Load()
	}
}

// sendAsLoad sends the rows of a transaction that only inserts into one table.
func (s *Session) sendAsLoad(ctx context.Context, id [16]byte, table *meta.Table, rows *block.Block) (*bepb.LoadReply, error) {
	t := s.txn
	item := &bepb.LoadItem{
		RequestId: id[:], TableId: table.ID, SchemaVersion: table.SchemaVersion, Mode: int32(t.mode),
		Rows: int64(rows.Rows()), Bytes: int64(rows.Bytes()), Block: block.AppendEncoded(nil, rows),
	}
	if t.mode == meta.OffMode {
		item.Label = t.label()
	}
	return s.send(ctx, table, item)
}

func (s *Session) commit(ctx context.Context, id [16]byte, w *output) error {
	t := s.txn
	reply, loaded, err := s.sendTransaction(ctx, w)
	switch {
	case err != nil:
		return err
	case reply == nil:
		return w.OK(0, 0, "")
	case loaded == 0:
		s.written.Add(reply)
		return w.OK(0, 0, fmt.Sprintf("{'label':'%s', 'status':'%s', 'txnId':'%d'}", reply.Label, txn.State(reply.State).String(), reply.TxnId))
	}
	return s.answer(&t.plan, &statement{id: id}, &insert.Result{Loaded: loaded}, reply, w)
}

// commitOpen commits the open transaction before a statement that ends it, as in
// MySQL: BEGIN, SET autocommit=1, and whatever changes the catalog.
func (s *Session) commitOpen(ctx context.Context, w *output) error {
	reply, _, err := s.sendTransaction(ctx, w)
	if err != nil {
		return fmt.Errorf("this statement commits the open transaction first, which failed: %w", err)
	}
	if reply != nil {
		s.written.Add(reply)
	}
	return nil
}

// leaveTransaction comes before a write that can only be committed by itself. Many drivers turn autocommit off unasked,
// so the write may end a transaction that has neither a BEGIN nor changes. Any other transaction refuses the write.
func (s *Session) leaveTransaction(what string) error {
	if s.txn != nil && (s.txn.begun || !s.txn.Empty()) {
		return doriserr.New(doriserr.Unsupported, "%s cannot be part of a transaction: COMMIT or ROLLBACK first", what)
	}
	if !s.vars.Autocommit() {
		s.user.WarnOnce(what + " is committed at once although autocommit is off: ROLLBACK does not undo it")
	}
	s.endTransaction()
	return nil
}

// commitAndLeave is leaveTransaction for a DELETE, which tools made for MySQL send in the middle of their changes.
// Without BEGIN it commits those changes first, since the DELETE may rely on them, as on a copy of its rows.
func (s *Session) commitAndLeave(ctx context.Context, what string, w *output) error {
	if s.txn != nil && !s.txn.begun && !s.txn.Empty() {
		s.user.WarnOnce(what + " commits the open transaction first: ROLLBACK does not undo the earlier statements")
		if err := s.commitOpen(ctx, w); err != nil {
			return err
		}
	}
	return s.leaveTransaction(what)
}

// savepoint sets a savepoint, forgets it, or drops the changes that came after it. Without a
// transaction there is nothing to keep, as in MySQL.
func (s *Session) savepoint(st *ddl.Savepoint, w *output) error {
	set := !st.Back && !st.Forget
	at := -1
	if s.joinTransaction() {
		at = slices.IndexFunc(s.txn.savepoints, func(p savepoint) bool { return strings.EqualFold(p.name, st.Name) })
	}
	t := s.txn
	switch {
	case t == nil && set:
	case set:
		if err := t.Take(savepointBytes + len(st.Name)); err != nil {
			return err
		}
		p := savepoint{st.Name, t.terms, t.Mark()}
		if at >= 0 {
			t.savepoints = slices.Delete(t.savepoints, at, at+1)
		}
		t.savepoints = append(t.savepoints, p)
	case at < 0:
		return doriserr.New(doriserr.Analysis, "SAVEPOINT %s does not exist", st.Name)
	case st.Forget:
		t.savepoints = t.savepoints[:at]
	default:
		t.Rewind(t.savepoints[at].mark)
		t.terms, t.savepoints = t.savepoints[at].terms, t.savepoints[:at+1]
	}
	return w.OK(0, 0, "")
}

// endTransaction forgets the open transaction.
func (s *Session) endTransaction() {
	if s.txn != nil {
		s.txn.Rewind(change.Mark{})
		s.txn = nil
	}
}

// checkWritable refuses a change after START TRANSACTION READ ONLY.
func (s *Session) checkWritable() error {
	if s.txn != nil && s.txn.readOnly {
		return doriserr.New(doriserr.ReadOnlyTxn, "Cannot execute statement in a READ ONLY transaction")
	}
	return nil
}
