package exec

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/sql/insert"
	"dorisgo/sql/translate"
)

const (
	// turnLease is how long the writers of a table wait for a frontend that died in its turn.
	turnLease = 5 * time.Second
	// turnRenewal is the time between renewals of that lease.
	turnRenewal = time.Second
	// turnTries is how many turns a change gets. The pause before each grows by turnPause.
	turnTries = 5
	turnPause = 50 * time.Millisecond
)

// turnRequest describes a change that reads before it writes, or writes several tables.
type turnRequest struct {
	// read are the tables that it reads and may write, blind those that it only writes.
	read, blind []*meta.Table
	// label is the client's, if there is one.
	label string
	// visible bounds the wait for its own rows to become visible, and earlier that for earlier
	// ones; if it is 0, visible does.
	visible, earlier time.Duration
}

// turn is one attempt at a change: a transaction during which nobody else commits into the
// tables that it reads. It belongs to one goroutine.
type turn struct {
	srv     *Server
	request *fepb.BeginRequest
	commit  fepb.CommitRequest
	// catalog and attempt are those of bepb.Turn.
	catalog, attempt uint64
	rows             []tableRows
	// avoid are the backends that failed to write for this change.
	avoid   map[int64]bool
	allowed *allowance
	// earlier are the commits into its tables that were not visible at its begin, if it has several.
	earlier []*txn.Txn
}

type tableRows struct {
	table *meta.Table
	rows  *block.Block
}

// setback is the failure of a turn that stored nothing, where another turn may succeed.
type setback struct{ error }

// inTurn commits what compute writes, in all tables or in none. While compute runs, this
// frontend's visible versions of r.read stand still, and hold all that was acknowledged
// before the call. compute runs again only if its last result can never be committed.
//
// After an error of kind Unknown the rows may be stored. After any other they are not.
func (s *Server) inTurn(ctx context.Context, r turnRequest, compute func(context.Context, *turn) error) (*bepb.LoadReply, error) {
	avoid, visible := map[int64]bool{}, max(r.visible, time.Second)
	p := &allowance{left: cmp.Or(r.earlier, visible), hold: turnHold}
	for try := 1; ; try++ {
		t := &turn{srv: s, request: r.begin(s.Self.Host, p.left), attempt: 1, avoid: avoid, allowed: p}
		t.commit.WaitVisibleMs = visible.Milliseconds()
		reply, err := t.run(ctx, compute)
		failed, again := errors.AsType[setback](err)
		if !again {
			return reply, err
		}
		if errors.Is(failed.error, errNotVisible) {
			if err := p.await(ctx, s.Node, p.left, t.earlierVisible); err != nil {
				return nil, unstored(ctx, err)
			}
			try-- // the allowance bounds these
			continue
		}
		if try == turnTries {
			return nil, failed.error
		}
		s.Logger.Info("a change is computed again", "label", t.request.Label, "err", err)
		select {
		case <-ctx.Done():
			return nil, failed.error
		case <-time.After(time.Duration(try-1) * turnPause):
		}
	}
}

// awaitAcknowledged returns when this frontend sees the async rows that were acknowledged
// for tables before it last caught up. That takes a turn only if there may be any.
func (s *Server) awaitAcknowledged(ctx context.Context, visible time.Duration, tables ...*meta.Table) error {
	r := turnRequest{visible: visible}
	s.Node.View(func(st *meta.State) {
		for _, t := range tables {
			if st.HasInvisibleRows(t.ID) {
				r.read = append(r.read, t)
			}
		}
	})
	if len(r.read) == 0 {
		return nil
	}
	_, err := s.inTurn(ctx, r, func(context.Context, *turn) error { return nil })
	return err
}

// begin asks for a new transaction, which belongs to the database of the first table.
func (r *turnRequest) begin(host string, wait time.Duration) *fepb.BeginRequest {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	tables := slices.Concat(r.read, r.blind)
	b := &fepb.BeginRequest{
		RequestId: id[:], DbId: tables[0].DBID, TableId: tables[0].ID, Label: cmp.Or(r.label, txn.InsertLabel(id)),
		TimeoutMs: turnLease.Milliseconds(), WaitMs: max(wait.Milliseconds(), 1), Source: int32(txn.InsertStreaming), Coordinator: "FE: " + host,
	}
	for i, t := range tables {
		if !slices.ContainsFunc(b.Uses, func(u *fepb.Use) bool { return u.TableId == t.ID && u.SchemaVersion == t.SchemaVersion }) {
			b.Uses = append(b.Uses, &fepb.Use{TableId: t.ID, SchemaVersion: t.SchemaVersion, Read: i < len(r.read)})
		}
	}
	return b
}

func (t *turn) run(ctx context.Context, compute func(context.Context, *turn) error) (*bepb.LoadReply, error) {
	if err := t.begin(ctx); err != nil {
		return nil, unstored(ctx, err)
	}
	if err := t.prepare(ctx, compute); err != nil {
		if failed := t.abort(ctx, err); failed != nil {
			t.srv.Logger.Warn("cannot end a turn, it will expire", "txn_id", t.commit.TxnId, "err", failed)
			return nil, unstored(ctx, withoutRetry(err)) // its label is not free yet
		}
		return nil, unstored(ctx, err)
	}
	out, err := t.decide(ctx)
	if err != nil {
		return nil, err
	}
	reply := &bepb.LoadReply{Label: t.request.Label, TxnId: t.commit.TxnId, State: out.State, Index: out.Index}
	if err := t.srv.Node.WaitApplied(ctx, out.Index); err != nil {
		t.srv.Logger.Warn("answered a change before it is visible on this frontend", "label", reply.Label, "err", err)
	}
	return reply, nil
}

// refusal makes an answer of the log a setback if the turn expired, or partitions or replicas changed.
func refusal(err error) error {
	if doriserr.Is(err, doriserr.Conflict) || doriserr.Is(err, doriserr.FewReplicas) {
		return setback{err}
	}
	return err
}

func withoutRetry(err error) error {
	if failed, ok := errors.AsType[setback](err); ok {
		return failed.error
	}
	return err
}

// unstored words the failure of a turn that will never be committed.
func unstored(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return notStored(ctx.Err())
	case doriserr.Is(err, doriserr.Unknown):
		return doriserr.New(doriserr.Internal, "no rows were changed: %s", err)
	}
	return err
}

func (t *turn) begin(ctx context.Context) error {
	// A statement that is killed still waits a moment for the answer, or a turn that it
	// has just got would hold up the table for a whole lease.
	asking, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(turnRenewal, cancel) })()
	reply, err := peer.Ask(asking, t.srv.Leader(), fepb.FrontendClient.Begin, t.request)
	if err != nil {
		return refusal(err)
	}
	if reply.ExistingState != 0 {
		return &txn.LabelUsed{Label: reply.Label, TxnID: reply.TxnId, State: txn.State(reply.ExistingState)}
	}
	t.commit.TxnId = reply.TxnId
	return nil
}

// prepare brings the rows to the replicas, and keeps the turn meanwhile.
func (t *turn) prepare(ctx context.Context, compute func(context.Context, *turn) error) error {
	ctx, end := context.WithCancelCause(ctx)
	var keeper sync.WaitGroup
	defer keeper.Wait()
	defer end(nil)
	keeper.Go(func() { end(t.keep(ctx)) })
	err := t.awaitBases(ctx)
	if err == nil {
		err = compute(ctx, t)
	}
	if err == nil {
		err = t.send(ctx)
	}
	if err == nil {
		err = t.awaitEarlier(ctx)
	}
	return cmp.Or(context.Cause(ctx), err)
}

// keep renews the turn until ctx ends or the turn is lost.
func (t *turn) keep(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(turnRenewal):
		}
		if _, err := peer.Ask(ctx, t.srv.Leader(), fepb.FrontendClient.Begin, t.request); doriserr.Decided(err) {
			return refusal(err)
		}
	}
}

// write adds whole rows of one of the turn's tables. Later rows win.
func (t *turn) write(table *meta.Table, rows *block.Block) {
	if rows.Rows() == 0 {
		return
	}
	i := slices.IndexFunc(t.rows, func(r tableRows) bool { return r.table.ID == table.ID })
	if i < 0 {
		i, t.rows = len(t.rows), append(t.rows, tableRows{table, block.New(table.Types())})
	}
	t.rows[i].rows.AppendBlock(rows)
}

// insert has a backend write the result of a query. A turn does so once at most, and has no
// other rows for that table.
func (t *turn) insert(ctx context.Context, s *Session, c *cachedTarget, id [16]byte, now time.Time, tr *translate.Translated) (insert.Result, error) {
	in := &backendInsert{session: s, target: c, now: now}
	err := s.withReading(ctx, id, tr, func(r *reading) error {
		return s.srv.tryPlans(ctx, r, func(p *plan.Plan) (progress, error) {
			t.attempt++
			in.turn = t.forBackend()
			return in.write(ctx, p)
		})
	})
	if err != nil {
		return insert.Result{}, err
	}
	t.commit.FilteredRows = int64(in.result.Filtered)
	return in.result, t.note(in.outcome)
}

func (t *turn) forBackend() *bepb.Turn {
	return &bepb.Turn{TxnId: t.commit.TxnId, Attempt: t.attempt, CatalogIndex: t.catalog}
}

// send has a backend store the rows of write on their replicas.
func (t *turn) send(ctx context.Context) error {
	if len(t.rows) == 0 {
		return nil
	}
	for _, r := range t.rows {
		// An assignment may have put an id above the counter.
		if _, err := t.srv.IDs.Fill(ctx, r.table, r.rows, false); err != nil {
			return err
		}
	}
	be, err := t.srv.Route(nil, false, t.avoid)
	if err != nil {
		return err
	}
	replies := make([]*bepb.LoadReply, len(t.rows))
	var g errgroup.Group
	for i, r := range t.rows {
		item := &bepb.LoadItem{
			RequestId: t.request.RequestId, Turn: t.forBackend(), TableId: r.table.ID, SchemaVersion: r.table.SchemaVersion, Block: block.AppendEncoded(nil, r.rows),
		}
		g.Go(func() (err error) {
			replies[i], err = t.srv.Backends.Load(ctx, be, item)
			return err
		})
	}
	if err = g.Wait(); unreachable(err) || doriserr.Is(err, doriserr.NotAdmitted) {
		t.avoid[be.ID] = true
		return setback{doriserr.New(doriserr.NoBackend, "no rows were changed: backend %d could not write them: %s", be.ID, err)}
	}
	if err != nil {
		return err
	}
	return t.note(replies...)
}

// note adds what backends wrote to the commit.
func (t *turn) note(replies ...*bepb.LoadReply) error {
	for _, reply := range replies {
		var part fepb.CommitRequest
		if err := proto.Unmarshal(reply.GetWritten(), &part); err != nil {
			return fmt.Errorf("cannot read what a backend wrote: %w", err)
		}
		t.commit.Partitions = append(t.commit.Partitions, part.Partitions...)
		t.commit.LoadedRows += part.LoadedRows
	}
	return nil
}

// decide commits the turn. Only an abort proves a failure: a commit that was refused or not
// answered may have another attempt on its way.
func (t *turn) decide(ctx context.Context) (*fepb.CommitReply, error) {
	out, err := peer.Ask(ctx, t.srv.Leader(), fepb.FrontendClient.Commit, &t.commit)
	if err == nil {
		return out, nil
	}
	switch failed := t.abort(ctx, err); {
	case doriserr.Is(failed, doriserr.TxnState):
		if out, err = peer.Ask(ctx, t.srv.Leader(), fepb.FrontendClient.Commit, &t.commit); err != nil {
			out = &fepb.CommitReply{State: int32(txn.Committed)} // as the abort was told
		}
		return out, nil
	case failed != nil:
		var db string
		t.srv.Node.View(func(st *meta.State) { db = st.TxnScope(&txn.Txn{DBID: t.request.DbId}).DB })
		return nil, withLookup(doriserr.New(doriserr.Unknown, "the outcome of the change is unknown: %s", err), db, t.request.Label)
	}
	return nil, unstored(ctx, refusal(err))
}

// abort ends the turn although its statement's time may be up.
func (t *turn) abort(ctx context.Context, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), turnLease)
	defer cancel()
	// The text of the error may quote rows, which those who list transactions need not be allowed to read.
	reason := "the statement failed: " + doriserr.KindOf(withoutRetry(why)).String()
	_, err := peer.Ask(ctx, t.srv.Leader(), fepb.FrontendClient.Abort, &fepb.AbortRequest{TxnId: t.commit.TxnId, Reason: reason})
	return err
}
