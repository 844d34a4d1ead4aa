package exec

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/mysql"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
)

// transactions runs BEGIN, COMMIT and savepoints, and holds the open transaction of a session.
type transactions struct {
	*caller
	loader *loader
	budget *mysql.Budget
	// open is nil outside a transaction.
	open *transaction
	// once has the variables that SET TRANSACTION or START TRANSACTION has set for one transaction.
	once map[string]string
}

// transaction holds the changes between BEGIN and COMMIT, or since the last COMMIT with
// autocommit off. Nothing of it leaves the FE before COMMIT.
type transaction struct {
	change.Txn
	terms
	// id identifies the first try to send the transaction as a load, and makes its label unless the client names one.
	id [16]byte
	// savepoints are in the order in which they were set.
	savepoints []savepoint
	// begun is false for a transaction that a statement has opened because autocommit is off.
	begun bool
}

// terms say how a transaction is committed.
type terms struct {
	// named holds the label that the client chose, or "".
	named string
	// mode and plan are for a transaction that only inserts into one table, and so commits as a load.
	// Without BEGIN, the mode is that of a single INSERT.
	mode meta.CommitMode
	plan insertPlan
	// computed says that one of those INSERTs had expressions.
	computed bool
	log      tokenLog
}

// savepoint records the state of a transaction at a SAVEPOINT.
type savepoint struct {
	name  string
	terms terms
	mark  change.Mark
}

// savepointBytes is about the memory of a savepoint.
const savepointBytes = 256

func (tx *transactions) start(id [16]byte, how terms) {
	tx.open = &transaction{Txn: change.Txn{Reader: changeStore{tx.srv}, Budget: tx.budget}, terms: how, id: id}
}

func (t *transaction) label() string { return cmp.Or(t.named, txn.InsertLabel(t.id)) }

func (t *transaction) info() string {
	return "{'label':'" + t.label() + "', 'status':'PREPARE', 'txnId':''}"
}

// runWithLabel runs a statement that may bring a label for the transaction.
func (t *transaction) runWithLabel(label string, run func() error) error {
	if label != "" && t.named != "" {
		return doriserr.New(doriserr.Analysis, "the transaction already has label [%s]", t.named)
	}
	if err := run(); err != nil {
		return err
	}
	t.named = cmp.Or(t.named, label)
	return nil
}

func (tx *transactions) begin(ctx context.Context, id [16]byte, st *ddl.Begin, w *output) error {
	if tx.open != nil {
		if err := tx.commitOpen(ctx, w); err != nil {
			return err
		}
	}
	tx.start(id, terms{named: st.Label})
	tx.open.begun = true
	tx.setOnce(st.Access...)
	return w.OK(0, 0, tx.open.info())
}

// join reports whether a statement becomes part of a transaction. If autocommit is off, join opens one.
func (tx *transactions) join() bool {
	if tx.open == nil && !tx.vars.Autocommit() {
		tx.start(tx.newID(), terms{mode: meta.AsyncMode})
	}
	return tx.open != nil
}

// inTransaction reports whether the client expects that ROLLBACK can undo a statement.
func (tx *transactions) inTransaction() bool { return tx.open != nil || !tx.vars.Autocommit() }

// changes is translate.Env.Changed.
func (tx *transactions) changes(t *meta.Table) (wrote bool, deleted []block.Predicate) {
	if tx.open == nil {
		return false, nil
	}
	return tx.open.Changes(t)
}

// hasWritten reports whether the open transaction has written to a table.
func (tx *transactions) hasWritten(t *meta.Table) bool { return tx.open != nil && tx.open.Changed(t) }

// mayLock checks the privilege for SELECT ... FOR UPDATE, whose commit holds up the table's writers, and waits for their rows.
func (tx *transactions) mayLock(ctx context.Context, db string, t *meta.Table) error {
	if err := tx.user.Check("UPDATE", meta.Scope{DB: db, Table: t.Name}); err != nil {
		return err
	}
	return tx.awaitAcknowledged(ctx, t)
}

func (tx *transactions) addRows(p *insertPlan, st *statement, mode meta.CommitMode, rows *block.Block, res *insert.Result, w *output) error {
	t := tx.open
	if err := t.runWithLabel(p.header.Label, func() error { return t.Insert(p.table, rows) }); err != nil {
		return err
	}
	t.mode = min(t.mode, mode)
	t.computed = t.computed || st.computed
	if rows.Rows() > 0 {
		t.plan = *p
	}
	why := st.noGroup
	if t.begun {
		why = followsBegin
	}
	tx.warnOfNoGroup(why)
	return w.OK(uint64(res.Loaded), uint64(max(res.Filtered, len(tx.user.Warnings))), t.info())
}

// send commits the open transaction and ends it. reply is nil if the transaction is empty. loaded counts the rows
// if the transaction commits as a load.
func (tx *transactions) send(ctx context.Context, w *output) (reply *bepb.LoadReply, loaded int, err error) {
	t := tx.open
	defer tx.end()
	if t == nil || t.Empty() && t.log.table == nil {
		return nil, 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, tx.vars.InsertTimeout())
	defer cancel()
	if t.log.table != nil {
		if err := tx.user.CatchUpToWrite(ctx, false); err != nil {
			return nil, 0, err
		}
	}
	claim, reply, err := tx.claim(ctx, &t.log)
	if reply != nil || err != nil || t.Empty() {
		return reply, 0, err
	}
	table, rows := t.Load()
	// A load has one token at most, and of its own table.
	if table == nil || claim.Table != nil && (len(claim.Tokens) > 1 || claim.Table.ID != table.ID) {
		ctx, end := w.UntilGone(ctx)
		defer end()
		r := t.Request()
		r.Label, r.Visible = t.named, tx.visibleWait()
		_, reply, err = tx.commitChange(ctx, r, &t.log)
		if doriserr.Is(err, doriserr.SchemaChanged) {
			err = change.Lost("%s", err)
		}
		return reply, 0, err
	}
	for id := t.id; ; id = tx.newID() {
		item := newLoad(id, table, rows, t.mode)
		if t.mode == meta.OffMode {
			item.Label = t.label()
		}
		if claim.Table != nil {
			putToken(item, claim.Tokens[0], claim.BeginBy)
		}
		reply, err = tx.loader.send(ctx, table, item)
		now := tx.loader.alteredTable(ctx, table, err)
		if now == nil {
			return reply, rows.Rows(), err
		}
		if err := t.Follow(now); err != nil {
			return nil, 0, err
		}
		table, rows = t.Load()
	}
}

func (tx *transactions) commit(ctx context.Context, id [16]byte, w *output) error {
	t := tx.open
	reply, loaded, err := tx.send(ctx, w)
	switch {
	case err != nil:
		return err
	case reply == nil:
		return w.OK(0, 0, "")
	case loaded == 0 && reply.Duplicate:
		return w.OK(0, 0, fmt.Sprintf("{'label':'%s', 'status':'VISIBLE', 'txnId':'%d', 'token':'true', 'duplicate':'true'}", reply.Label, reply.TxnId))
	case loaded == 0:
		tx.loader.written.Add(reply)
		if t.plan.table != nil && t.mode != meta.OffMode { // the INSERTs alone would have joined a group
			tx.warnOfNoGroup(mixedTransaction)
		}
		return w.OK(0, w.warnings(), fmt.Sprintf("{'label':'%s', 'status':'%s', 'txnId':'%d'}", reply.Label, txn.State(reply.State).String(), reply.TxnId))
	}
	tx.loader.warnOfReloadedHistory(t.plan.header, t.plan.table)
	return tx.loader.answer(&receipt{id: id, db: t.plan.db, table: t.plan.table.Name, rows: insert.Result{Loaded: loaded}, computed: t.computed, hasToken: t.log.table != nil}, reply, w)
}

// commitOpen commits the open transaction before BEGIN, SET autocommit = 1 and changes of the catalog, as MySQL does.
func (tx *transactions) commitOpen(ctx context.Context, w *output) error {
	reply, _, err := tx.send(ctx, w)
	if err != nil {
		return fmt.Errorf("this statement commits the open transaction first, which failed: %w", err)
	}
	tx.loader.written.Add(reply)
	return nil
}

// leave refuses, in a transaction, a write that can only be committed by itself.
func (tx *transactions) leave(what string) error {
	if tx.inTransaction() {
		return doriserr.New(doriserr.Unsupported, "%s cannot be part of a transaction, since ROLLBACK could not undo it: run it outside BEGIN, with autocommit = 1", what)
	}
	return nil
}

// savepoint sets a savepoint, forgets it, or drops the changes that came after it. Without a
// transaction there is nothing to keep, as in MySQL.
func (tx *transactions) savepoint(st *ddl.Savepoint, w *output) error {
	set := !st.Back && !st.Forget
	at := -1
	if joined := tx.join(); joined {
		at = slices.IndexFunc(tx.open.savepoints, func(p savepoint) bool { return strings.EqualFold(p.name, st.Name) })
	}
	t := tx.open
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

// end forgets the open transaction.
func (tx *transactions) end() {
	tx.once = nil
	if tx.open != nil {
		tx.open.Rewind(change.Mark{})
		tx.open = nil
	}
}

func (tx *transactions) setOnce(items ...ddl.SetItem) {
	for _, item := range items {
		if tx.once == nil {
			tx.once = map[string]string{}
		}
		tx.once[item.Name] = item.Value.Text
	}
}

// checkAccess refuses a change of rows or of the catalog that the session's settings rule out.
func (tx *transactions) checkAccess() error {
	access := tx.once[session.ReadOnlyVar]
	if !tx.inTransaction() { // the statement is the next transaction
		tx.once = nil
	}
	if access == "1" || access == "" && tx.vars.ReadOnly() {
		return doriserr.New(doriserr.ReadOnlyTxn, "Cannot execute statement in a READ ONLY transaction")
	}
	return tx.vars.CheckWrite()
}

// checkWritable is checkAccess for a change of rows.
func (tx *transactions) checkWritable() error {
	if tx.inTransaction() && cmp.Or(tx.once[session.IsolationVar], tx.vars.Text(session.IsolationVar)) == session.Serializable {
		return doriserr.New(doriserr.Unsupported, "a SERIALIZABLE transaction cannot write, since COMMIT does not check what a plain SELECT has read: "+
			"use READ COMMITTED, and SELECT ... FOR UPDATE")
	}
	return tx.checkAccess()
}
