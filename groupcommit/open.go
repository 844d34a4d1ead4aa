package groupcommit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// errNoWAL tells async loads that no file could be made: they go sync.
var errNoWAL = errors.New("no WAL file can be created")

// noWALPause is how long async loads run as sync after that.
const noWALPause = time.Second

// minLifetime is the least time for which a group may take loads, whatever its
// interval: its begin may take a while.
const minLifetime = 5 * time.Second

// opening is a group that begins, for which loads wait.
type opening struct {
	*batch
	// request makes repeats of its begin one begin.
	request [16]byte
	// closes is when the group's lifetime ends: a TRUNCATE counts on it that no load
	// joins later.
	closes time.Time
	// unsure: a begin got no answer, it may have taken effect.
	unsure bool

	// table.mu guards how many loads wait and why they do.
	waiters int
	lastErr error

	// ready is closed when the group has begun, or err says why it has not.
	ready chan struct{}
	err   error
}

// newOpening is the next group of the table. t.mu is held.
func (t *table) newOpening(tb *meta.Table, async bool) *opening {
	o := &opening{ready: make(chan struct{})}
	_, _ = io.ReadFull(t.m.opts.Rand, o.request[:]) // does not fail, see Options
	o.batch = &batch{group: t.newGroup(tb, async, txn.GroupLabel(o.request))}
	if async && tb.Ordered() {
		o.ticket.prev, t.last = t.last, o.ticket
	}
	return o
}

// launch begins the group that takes loads after those that are open. t.mu is held.
func (t *table) launch(tb *meta.Table, k key) {
	o := t.newOpening(tb, k.async)
	t.opening[k] = o
	t.m.wg.Go(func() {
		o.err = o.begin()
		t.mu.Lock()
		wanted := t.opening[k] == o
		if wanted {
			delete(t.opening, k)
		}
		wanted = wanted && o.mirrorErr() == nil
		if wanted && o.err == nil {
			t.addSpare(k, o.batch, o.closes)
		}
		t.sealEarly()
		t.mu.Unlock()
		close(o.ready)
		switch {
		case o.err != nil:
			o.abandon()
		case !wanted:
			o.reason = SealAsked
			o.run()
		}
	})
}

// begin makes the WAL file and begins the transaction, in this order: a group that
// the cluster knows without a WAL has lost it.
func (o *opening) begin() error {
	defer close(o.ticket.begun)
	if o.async {
		if err := o.createLog(); err != nil {
			return err
		}
	}
	switch err := o.beginTxn(); {
	case o.async && o.tbl.Ordered() && doriserr.Is(err, doriserr.Blocked):
		return o.t.pauseAsync(errElsewhere)
	case err != nil:
		return notBegun(err)
	}
	if o.mirror != nil {
		o.mirror.Begun(time.Until(o.closes))
	}
	return nil
}

// noFile is pauseAsync for a file that could not be made.
func (t *table) noFile(err error) error { return t.pauseAsync(fmt.Errorf("%w: %w", errNoWAL, err)) }

// pauseAsync has async loads run as sync for noWALPause, and returns why.
func (t *table) pauseAsync(why error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noWAL, t.whyNoWAL = time.Now(), why
	return why
}

func (o *opening) createLog() (err error) {
	m := o.t.m
	h := &wal.Header{
		ClusterID: m.opts.ClusterID, MetaEpoch: m.opts.MetaEpoch, BackendUUID: m.opts.BackendUUID, BackendID: m.opts.BackendID,
		Label: o.label, DBID: o.tbl.DBID, TableID: o.tbl.ID, TableEpoch: o.tbl.Epoch, SchemaVersion: o.tbl.SchemaVersion,
		Ordered: o.tbl.Ordered(), Columns: o.tbl.Stored(), CreatedMs: time.Now().UnixMilli(),
	}
	if m.opts.Cluster != nil && m.opts.Present(o.tbl).WALReplicas() > 1 {
		return o.createBoth(h)
	}
	if o.log, err = m.wals.Create(m.ctx, h, o.logDied); err != nil {
		return o.t.noFile(err)
	}
	return nil
}

// beginTxn asks for a transaction until there is a decision. It gives up if no load is
// left that waits for it and no earlier call can have begun it.
func (o *opening) beginTxn() error {
	m := o.t.m
	if prev := o.ticket.prev; prev != nil {
		select {
		case <-prev.begun:
		case <-m.running.Done():
			return errStopping
		}
	}
	r := BeginRequest{Table: o.tbl, Async: o.async, RequestID: o.request, Label: o.label, Lifetime: max(2*o.tbl.GroupInterval(), minLifetime)}
	if o.async && o.tbl.Ordered() {
		r.Lifetime = minLifetime // all writers of the table wait this long if the backend dies
	}
	if o.mirror != nil {
		r.Witness = witness.Holder{ID: o.witness.ID, BootEpoch: o.mirror.BootEpoch()}
	}
	for b := newBackoff(); ; {
		if err := o.mirrorErr(); err != nil {
			// The witness may have removed its file: nobody must count on it.
			return fmt.Errorf("%w: %w", errNextGroup, err)
		}
		if !o.unsure {
			o.closes = time.Now().Add(r.Lifetime)
		}
		ctx, cancel := context.WithTimeout(m.ctx, callTimeout)
		tx, err := m.sink.Begin(ctx, r)
		cancel()
		if err == nil {
			o.txn = tx
			o.txnID.Store(tx.ID)
			return nil
		}
		o.unsure = o.unsure || errors.Is(err, ErrUnanswered)
		if o.refusedForWitness(err) {
			return fmt.Errorf("%w: %w", errNextGroup, err)
		}
		if doriserr.Decided(err) || doriserr.Is(err, doriserr.NotAdmitted) {
			return err
		}
		o.unsure = o.unsure || !notInLog(err)
		o.t.mu.Lock()
		o.lastErr = err
		o.t.mu.Unlock()
		if !b.Wait(m.running) {
			return errStopping
		}
		o.t.mu.Lock()
		wanted := o.waiters > 0
		o.t.mu.Unlock()
		if !o.unsure && !wanted {
			return err
		}
	}
}

// refusedForWitness reports whether a begin failed for a reason that the next group will not have.
func (o *opening) refusedForWitness(err error) bool {
	if o.mirror != nil && doriserr.Is(err, doriserr.Conflict) {
		o.t.m.avoid(o.witness, err)
		return true
	}
	return o.mirror != nil && doriserr.Is(err, doriserr.TxnState)
}

// abandon leaves the table as if the group had never been.
func (o *opening) abandon() {
	o.resolve(Outcome{}, o.err)
	closeOnce(o.ticket.decided)
	o.closeLog()
	if o.unsure && o.async {
		o.parkUnused()
		return
	}
	o.dismissWitness()
	o.removeLog()
	o.t.forget(o.group)
}

// await waits until the group has begun.
func (o *opening) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	var err error
	select {
	case <-o.ready:
		err = o.err
	case <-o.t.m.running.Done():
		err = errStopping
	case <-ctx.Done():
		o.t.mu.Lock()
		err = notJoined(ctx, "a group of table "+o.t.name, o.lastErr)
		o.t.mu.Unlock()
	}
	o.t.mu.Lock()
	o.waiters--
	o.t.mu.Unlock()
	return err
}
