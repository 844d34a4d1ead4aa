package ingest

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

const (
	// leaseLevel is the feature level from which the leader serves the leases of backends.
	leaseLevel = 4
	// leaseTime is how long the writers of a table wait for a backend that died with its lease.
	leaseTime, leaseRenewal = 5 * time.Second, time.Second
	// roundTime bounds a round, and roundWait its waits for earlier async rows and for its own to be visible.
	roundTime, roundWait = 45 * time.Second, 15 * time.Second
	// roundBytes is the size from which a round takes no more changes.
	roundBytes = 4 << 20
)

// errLateSchema fails a change that has not run, because its table was altered a moment ago.
var errLateSchema = errors.New("the table's columns have just changed")

// change is a load whose rows depend on those that its table has.
type change struct {
	// compute runs under the lease, maybe on another load's goroutine. It returns the rows, and the last one of each key.
	compute func(context.Context, *round) (*block.Block, rowsByKey, error)
	// tx and err are set before done is closed.
	tx   sink.Txn
	err  error
	done chan struct{}
}

// round is one table lease. The changes that wait for it run one after the other, and share its commit.
type round struct {
	table *meta.Table
	// versions are those of the partitions, which nobody else raises meanwhile.
	versions map[int64]int64
	written  rowsByKey
	changes  []*change
}

// leases runs changes under table leases. It is safe for concurrent use.
type leases struct {
	w      *Writer
	mu     sync.Mutex
	queues map[txn.Use]*changeQueue
}

// changeQueue has the changes for one schema of a table. leases.mu guards it.
type changeQueue struct {
	waiting []*change
	// users counts the calls of run. The one that has sent to turn leads a round.
	users int
	turn  chan struct{}
}

// run returns once a change is committed or has failed.
func (ls *leases) run(ctx context.Context, t *meta.Table, c *change) error {
	use := txn.Use{TableID: t.ID, SchemaVersion: t.SchemaVersion}
	q := ls.join(use, c)
	defer ls.leave(use)
	for {
		select {
		case <-c.done:
			return c.err
		case <-ctx.Done():
			if ls.take(q, c) != nil {
				return ctx.Err()
			}
			<-c.done
			return c.err
		case q.turn <- struct{}{}:
			ls.lead(ctx, t, q, c)
		}
	}
}

func (ls *leases) join(use txn.Use, c *change) *changeQueue {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	q := ls.queues[use]
	if q == nil {
		q = &changeQueue{turn: make(chan struct{}, 1)}
		ls.queues[use] = q
	}
	q.waiting, q.users, c.done = append(q.waiting, c), q.users+1, make(chan struct{})
	return q
}

func (ls *leases) leave(use txn.Use) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.queues[use].users--
	if ls.queues[use].users == 0 {
		delete(ls.queues, use)
	}
}

// take removes a change from the queue. It returns nil if it was not there.
func (ls *leases) take(q *changeQueue, c *change) *change {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	i := slices.Index(q.waiting, c)
	if i < 0 {
		return nil
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return c
}

// lead runs a round, unless the caller's own change is done already, and gives up the turn.
func (ls *leases) lead(ctx context.Context, t *meta.Table, q *changeQueue, own *change) {
	defer func() { <-q.turn }()
	if ls.take(q, own) == nil {
		return
	}
	// A change that comes after the lease was asked for could miss async rows that were acknowledged in between.
	ls.mu.Lock()
	others := slices.Clone(q.waiting)
	ls.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), roundTime) // the others' clients still wait
	defer cancel()
	r := &round{table: t, written: rowsByKey{}, changes: []*change{own}}
	tx, err := ls.w.underLease(ctx, r, func(ctx context.Context) *block.Block {
		rows := block.New(t.Types())
		r.apply(ctx, own, rows)
		for i := 0; i < len(others) && rows.Bytes() < roundBytes; i++ {
			if c := ls.take(q, others[i]); c != nil {
				r.changes = append(r.changes, c)
				r.apply(ctx, c, rows)
			}
		}
		return rows
	})
	if tx.ID == 0 && doriserr.Is(err, doriserr.SchemaChanged) {
		err = errLateSchema
	} else if err != nil && !doriserr.Is(err, doriserr.Unknown) {
		err = errors.New(err.Error()) // no kind may blame one load's rows for it
	}
	for _, c := range r.changes {
		if c.err == nil {
			c.tx, c.err = tx, err
		}
		close(c.done)
	}
}

// apply adds all rows of a change, or none.
func (r *round) apply(ctx context.Context, c *change, all *block.Block) {
	rows, written, err := c.compute(ctx, r)
	if c.err = err; err == nil {
		all.AppendBlock(rows)
		maps.Copy(r.written, written)
	}
}

// underLease commits the rows that compute makes while nobody else commits into the round's table.
func (w *Writer) underLease(ctx context.Context, r *round, compute func(context.Context) *block.Block) (tx sink.Txn, err error) {
	defer doriserr.Catch(w.Logger, &err)
	var id [16]byte
	rand.Read(id[:])
	begin := beginRequest(r.table, id, txn.StreamLabel(id), leaseTime, txn.BackendStreaming)
	begin.Uses, begin.WaitMs = []*fepb.Use{{TableId: r.table.ID, SchemaVersion: r.table.SchemaVersion, Read: true}}, roundWait.Milliseconds()
	begin.TableEpoch = 0 // a lease writes into the partitions as they are at its commit
	if tx, err = w.Sink.Begin(ctx, begin); err != nil {
		return tx, err // one that was begun nevertheless expires
	}
	written, err := w.writeRound(ctx, begin, tx, r, compute)
	if err != nil {
		return tx, w.abort(ctx, tx, err)
	}
	_, err = w.commit(ctx, tx, txn.Token{}, written, 0, roundWait)
	return tx, err
}

// writeRound brings the rows to the replicas, and renews the lease meanwhile.
func (w *Writer) writeRound(ctx context.Context, begin *fepb.BeginRequest, tx sink.Txn, r *round, compute func(context.Context) *block.Block) (_ *sink.Written, err error) {
	held, release := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer release()
	renewing.Go(func() {
		for retry.Sleep(held, leaseRenewal) {
			_, _ = w.Sink.Begin(held, begin) // the commit is refused if the lease was lost
		}
	})
	if r.versions, err = w.Sink.AwaitEarlier(ctx, tx, roundWait); err != nil {
		return nil, err
	}
	r.table = w.placed(ctx, r.table, tx)
	// The bases come first: a partition that the table gains after a change has read it must fail the commit.
	var bases []*fepb.Base
	for _, p := range r.table.Partitions {
		if v := r.versions[p.ID]; v > txn.FirstVersion {
			bases = append(bases, &fepb.Base{PartitionId: p.ID, Version: v})
		}
	}
	written := &sink.Written{}
	if rows := compute(ctx); rows.Rows() > 0 {
		if written, err = w.Sink.Write(ctx, tx, r.table, rows, false); err != nil {
			return nil, err
		}
	}
	written.Bases = bases
	return written, nil
}
