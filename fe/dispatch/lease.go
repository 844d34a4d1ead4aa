package dispatch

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
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	// leaseTime is how long the writers of a table wait for a frontend that died with its lease.
	leaseTime = 5 * time.Second
	// leaseRenewal is the time between renewals of a lease.
	leaseRenewal = time.Second
	// leaseTries is how many leases a change gets. The pause before each grows by leasePause.
	leaseTries = 5
	leasePause = 50 * time.Millisecond
)

// LeaseRequest describes a change that reads before it writes, or writes several tables.
type LeaseRequest struct {
	// Read are the tables that it reads and may write, Blind those that it only writes.
	Read, Blind []*meta.Table
	// Label is the client's, if there is one.
	Label string
	// TokenTable, unless it is nil, is the table that the tokens of Lease.Claim belong to.
	TokenTable *meta.Table
	// Visible bounds the wait for its own rows to become visible, and Earlier that for earlier
	// ones; if it is 0, Visible does.
	Visible, Earlier time.Duration
}

// Lease is one attempt at a change: a transaction during which nobody else commits into the
// tables that it reads. It belongs to one goroutine.
type Lease struct {
	d       *Dispatcher
	request *fepb.BeginRequest
	commit  fepb.CommitRequest
	// catalog and attempt are those of bepb.Turn.
	catalog, attempt uint64
	rows             []tableRows
	// avoid are the backends that failed to write for this change.
	avoid  map[int64]bool
	budget *waitBudget
	// earlier are the commits into its tables that were not visible at its begin, if it has several.
	earlier []*txn.Txn
}

type tableRows struct {
	table *meta.Table
	rows  *block.Block
	// deletes are encoded predicates.
	deletes [][]byte
	// stored says that the table already has the rows.
	stored bool
}

// retryable is the failure of a lease that stored nothing, where another lease may succeed.
type retryable struct{ error }

// WithLease commits what compute writes, in all tables or in none. While compute runs, this
// frontend's visible versions of r.Read do not change, and hold all that was acknowledged
// before the call. compute runs again only if its last result can never be committed.
//
// After an error of kind Unknown the rows may be stored. After any other they are not.
func (d *Dispatcher) WithLease(ctx context.Context, r LeaseRequest, compute func(context.Context, *Lease) error) (*bepb.LoadReply, error) {
	avoid, visible := map[int64]bool{}, max(r.Visible, time.Second)
	p := &waitBudget{left: cmp.Or(r.Earlier, visible), hold: leaseHold}
	for try := 1; ; try++ {
		l := &Lease{d: d, request: r.begin(d.Cluster.Host, p.left), attempt: 1, avoid: avoid, budget: p}
		l.commit.WaitVisibleMs = visible.Milliseconds()
		reply, err := l.run(ctx, compute)
		failed, again := errors.AsType[retryable](err)
		if !again {
			return reply, err
		}
		if errors.Is(failed.error, errNotVisible) {
			if err := p.await(ctx, d.Catalog, p.left, l.earlierVisible); err != nil {
				return nil, unstored(ctx, err)
			}
			try-- // the budget bounds these
			continue
		}
		if try == leaseTries {
			return nil, failed.error
		}
		d.Logger.Info("retrying a change", "label", l.request.Label, "err", err)
		if !retry.Sleep(ctx, time.Duration(try-1)*leasePause) {
			return nil, failed.error
		}
	}
}

// begin asks for a new transaction, which belongs to the database of the first table.
func (r *LeaseRequest) begin(host string, wait time.Duration) *fepb.BeginRequest {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	tables := slices.Concat(r.Read, r.Blind)
	b := &fepb.BeginRequest{
		RequestId: id[:], DbId: tables[0].DBID, TableId: tables[0].ID, SchemaVersion: tables[0].SchemaVersion, Label: cmp.Or(r.Label, txn.InsertLabel(id)),
		TimeoutMs: leaseTime.Milliseconds(), WaitMs: max(wait.Milliseconds(), 1), Source: int32(txn.InsertStreaming), Coordinator: "FE: " + host,
	}
	if t := r.TokenTable; t != nil {
		b.DbId, b.TableId, b.SchemaVersion, b.TableEpoch = t.DBID, t.ID, t.SchemaVersion, t.Epoch
		tables = append(tables, t)
	}
	for i, t := range tables {
		if !slices.ContainsFunc(b.Uses, func(u *fepb.Use) bool { return u.TableId == t.ID && u.SchemaVersion == t.SchemaVersion }) {
			b.Uses = append(b.Uses, &fepb.Use{TableId: t.ID, SchemaVersion: t.SchemaVersion, Read: i < len(r.Read)})
		}
	}
	return b
}

func (l *Lease) run(ctx context.Context, compute func(context.Context, *Lease) error) (*bepb.LoadReply, error) {
	if err := l.begin(ctx); err != nil {
		return nil, unstored(ctx, err)
	}
	if err := l.prepare(ctx, compute); err != nil {
		if failed := l.abort(ctx, err); failed != nil {
			l.d.Logger.Warn("cannot release a table lease, it will expire", "txn_id", l.commit.TxnId, "err", failed)
			return nil, unstored(ctx, withoutRetry(err)) // its label is not free yet
		}
		return nil, unstored(ctx, err)
	}
	out, err := l.decide(ctx)
	if err != nil {
		return nil, err
	}
	reply := &bepb.LoadReply{Label: l.request.Label, TxnId: l.commit.TxnId, State: out.State, Index: out.Index}
	if err := l.d.Catalog.WaitApplied(ctx, out.Index); err != nil {
		l.d.Logger.Warn("answered a change before it is visible on this frontend", "label", reply.Label, "err", err)
	}
	return reply, nil
}

// refusal makes an answer of the log retryable if the lease expired, or partitions or replicas changed.
func refusal(err error) error {
	if doriserr.Is(err, doriserr.Conflict) || doriserr.Is(err, doriserr.FewReplicas) {
		return retryable{err}
	}
	return err
}

func withoutRetry(err error) error {
	if failed, ok := errors.AsType[retryable](err); ok {
		return failed.error
	}
	return err
}

// unstored words the failure of a lease that will never be committed.
func unstored(ctx context.Context, err error) error {
	switch {
	case ctx.Err() != nil:
		return NotStored(ctx.Err())
	case doriserr.Is(err, doriserr.Unknown):
		return doriserr.New(doriserr.Internal, "no rows were changed: %s", err)
	}
	return err
}

// mayHold keeps leases from a sick frontend, which would hold up the writers on all others.
func (l *Lease) mayHold() error {
	if l.d.Unfit == nil {
		return nil
	}
	return l.d.Unfit()
}

func (l *Lease) begin(ctx context.Context) error {
	if l.mayHold() != nil {
		retry.Sleep(ctx, leaseRenewal) // a frontend takes a moment to notice that an outage is over
		if err := l.mayHold(); err != nil {
			return err
		}
	}
	// A statement that is killed still waits a moment for the answer, or a lease that it
	// has just got would hold up the table until it expires.
	asking, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(leaseRenewal, cancel) })()
	reply, err := peer.Ask(asking, l.d.Leader(), fepb.FrontendClient.Begin, l.request)
	if err != nil {
		return refusal(err)
	}
	if reply.ExistingState != 0 {
		return &txn.LabelUsed{Label: reply.Label, TxnID: reply.TxnId, State: txn.State(reply.ExistingState)}
	}
	l.commit.TxnId = reply.TxnId
	return nil
}

// prepare brings the rows to the replicas, and keeps the lease meanwhile.
func (l *Lease) prepare(ctx context.Context, compute func(context.Context, *Lease) error) error {
	ctx, end := context.WithCancelCause(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer end(nil)
	renewing.Go(func() { end(l.renew(ctx)) })
	err := l.awaitBases(ctx)
	if err == nil {
		err = compute(ctx, l)
	}
	if err == nil {
		err = l.send(ctx)
	}
	if err == nil {
		err = l.awaitEarlier(ctx)
	}
	return cmp.Or(context.Cause(ctx), err)
}

// renew keeps the lease until ctx ends or the lease is lost.
func (l *Lease) renew(ctx context.Context) error {
	for retry.Sleep(ctx, leaseRenewal) {
		if err := l.mayHold(); err != nil {
			return err
		}
		if _, err := peer.Ask(ctx, l.d.Leader(), fepb.FrontendClient.Begin, l.request); doriserr.Decided(err) {
			return refusal(err)
		}
	}
	return nil
}

// Write adds whole rows of one of the lease's tables. Later rows win.
func (l *Lease) Write(table *meta.Table, rows *block.Block) {
	if rows.Rows() > 0 {
		l.of(table).rows.AppendBlock(rows)
	}
}

// Delete removes rows from a table without a UNIQUE KEY that the lease reads. It spares all rows of Write,
// and adds says whether any of those are new.
func (l *Lease) Delete(table *meta.Table, p block.Predicate, adds bool) {
	r := l.of(table)
	r.deletes = append(r.deletes, block.AppendPredicate(nil, p))
	r.stored = !adds
}

// Removes records in the commit which rows a table loses by a predicate: all under it, or those of removed unless that is nil.
func (l *Lease) Removes(table *meta.Table, p, removed block.Predicate) {
	if removed != nil {
		p = removed
	}
	l.commit.Deletions = append(l.commit.Deletions, &fepb.Deletion{TableId: table.ID, Predicate: block.AppendPredicate(nil, p)})
}

// Claim makes the commit take tokens. After the FSM time beginBy, another attempt may have stored them and been forgotten.
func (l *Lease) Claim(tokens []txn.Token, beginBy int64) (err error) {
	for _, t := range tokens {
		l.commit.Tokens = txn.Tokens(l.commit.Tokens).Append(t)
	}
	l.d.Catalog.View(func(st *meta.State) {
		if len(tokens) > 0 && st.Clock() > beginBy {
			err = doriserr.New(doriserr.ExceededLimit, "the change was held up for more than %d s and was not stored: send it again with the same token", txn.TokenDelayMs/1000)
		}
	})
	return err
}

func (l *Lease) of(table *meta.Table) *tableRows {
	i := slices.IndexFunc(l.rows, func(r tableRows) bool { return r.table.ID == table.ID })
	if i < 0 {
		i, l.rows = len(l.rows), append(l.rows, tableRows{table: table, rows: block.New(table.Types())})
	}
	return &l.rows[i]
}

// NextAttempt is for a backend that writes the result of a query under the lease. A lease has one
// such query at most, and no other rows or predicates for that table.
func (l *Lease) NextAttempt() *bepb.Turn {
	l.attempt++
	return l.forBackend()
}

// Wrote adds what the last attempt wrote to the commit.
func (l *Lease) Wrote(reply *bepb.LoadReply, filtered int) error {
	l.commit.FilteredRows = int64(filtered)
	return l.note(reply)
}

func (l *Lease) forBackend() *bepb.Turn {
	return &bepb.Turn{TxnId: l.commit.TxnId, Attempt: l.attempt, CatalogIndex: l.catalog}
}

// send has a backend store the rows of Write on their replicas.
func (l *Lease) send(ctx context.Context) error {
	if len(l.rows) == 0 {
		return nil
	}
	for _, r := range l.rows {
		// An assignment may have put an id above the counter.
		if _, err := l.d.IDs.Fill(ctx, r.table, r.rows, false); err != nil {
			return err
		}
	}
	be, err := l.d.route(aim{zone: l.d.Zone}, l.avoid)
	if err != nil {
		return err
	}
	replies := make([]*bepb.LoadReply, len(l.rows))
	var g errgroup.Group
	for i, r := range l.rows {
		item := &bepb.LoadItem{
			RequestId: l.request.RequestId, Turn: l.forBackend(), TableId: r.table.ID, SchemaVersion: r.table.SchemaVersion,
			Block: block.AppendEncoded(nil, r.rows), Deletes: r.deletes, Stored: r.stored,
		}
		g.Go(func() (err error) {
			replies[i], err = l.d.Backends.Load(ctx, be, item)
			return err
		})
	}
	if err = g.Wait(); unreachable(err) || doriserr.Is(err, doriserr.NotAdmitted) {
		l.avoid[be.ID] = true
		return retryable{doriserr.New(doriserr.NoBackend, "no rows were changed: backend %d could not write them: %s", be.ID, err)}
	}
	if err != nil {
		return err
	}
	return l.note(replies...)
}

// note adds what backends wrote to the commit.
func (l *Lease) note(replies ...*bepb.LoadReply) error {
	for _, reply := range replies {
		var part fepb.CommitRequest
		if err := proto.Unmarshal(reply.GetWritten(), &part); err != nil {
			return fmt.Errorf("cannot read what a backend wrote: %w", err)
		}
		l.commit.Partitions = append(l.commit.Partitions, part.Partitions...)
		l.commit.LoadedRows += part.LoadedRows
	}
	return nil
}

// decide commits the lease. Only an abort proves a failure: a commit that was refused or not
// answered may have another attempt on its way.
func (l *Lease) decide(ctx context.Context) (*fepb.CommitReply, error) {
	out, err := peer.Ask(ctx, l.d.Leader(), fepb.FrontendClient.Commit, &l.commit)
	if len(out.GetTaken()) > 0 {
		err = doriserr.New(doriserr.Deadlock, "another transaction has just stored the same group_commit_token; try restarting transaction")
	}
	if err == nil {
		return out, nil
	}
	switch failed := l.abort(ctx, err); {
	case doriserr.Is(failed, doriserr.TxnState):
		if out, err = peer.Ask(ctx, l.d.Leader(), fepb.FrontendClient.Commit, &l.commit); err != nil {
			out = &fepb.CommitReply{State: int32(txn.Committed)} // the abort's refusal said so
		}
		return out, nil
	case failed != nil:
		var db string
		l.d.Catalog.View(func(st *meta.State) { db = st.TxnScope(&txn.Txn{DBID: l.request.DbId}).DB })
		return nil, WithLookup(doriserr.New(doriserr.Unknown, "the outcome of the change is unknown: %s", err), db, l.request.Label)
	}
	return nil, unstored(ctx, refusal(err))
}

// abort ends the lease although its statement's time may be up.
func (l *Lease) abort(ctx context.Context, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaseTime)
	defer cancel()
	// The text of the error may quote rows, which those who list transactions need not be allowed to read.
	reason := "the statement failed: " + doriserr.KindOf(withoutRetry(why)).String()
	_, err := peer.Ask(ctx, l.d.Leader(), fepb.FrontendClient.Abort, &fepb.AbortRequest{TxnId: l.commit.TxnId, Reason: reason})
	return err
}
