package groupcommit

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// group is one transaction, in async mode with one WAL file, as its loads know it. It
// belongs to what the group is at the time: an opening, a queue that takes loads, a
// batch that is committed, or one that is parked until its replay.
type group struct {
	t      *table
	tbl    *meta.Table
	async  bool
	label  string
	txnID  atomic.Int64 // 0 until it is known
	ticket *ticket
	// draft is nil if the group began before it took loads.
	draft *draft
	// log is its WAL, nil if it has none or an earlier incarnation wrote it.
	log *wal.Writer
	// mirror writes the second copy of log on witness; nil without one.
	mirror  *witness.Mirror
	witness witness.Holder
	// witnessed says of a parked group that its WAL has two copies; table.mu guards it.
	witnessed bool
	// seen has the request ids of its loads, under its number.
	seen   *requests
	number int
	// inLane is the number of its loads while its lane counts it as committing; table.mu guards it.
	inLane int
	// sample is set from then on if it is async.
	sample sample
	// first is when it got a load, and due when its interval ends; zero while it has no rows. table.mu guards them.
	first, due time.Time
	// epoch is that of the table when it took its loads; table.mu guards it.
	epoch uint64

	done    chan struct{} // closed when the others are known
	outcome Outcome
	rows    int // of a group that was committed
	err     error
	// left are the holders of the loads that were left out, by their tokens' keys.
	left map[uint64]*txn.Holder
}

// newGroup is a group that its table remembers until forget. t.mu is held.
func (t *table) newGroup(tb *meta.Table, async bool, label string) *group {
	if n := len(t.seen); n == 0 || time.Since(t.seen[n-1].begun) >= sharedFor {
		t.seen = append(t.seen, newRequests())
	}
	r := t.seen[len(t.seen)-1]
	g := &group{t: t, tbl: tb, epoch: tb.Epoch, async: async, label: label, ticket: newTicket(), seen: r, number: len(r.groups), done: make(chan struct{})}
	r.groups = append(r.groups, g)
	r.left++
	return g
}

// logger names the group in each line.
func (g *group) logger() *slog.Logger {
	return g.t.m.log.With("table", g.tbl.Name, "table_id", g.tbl.ID, "txn_id", g.txnID.Load(), "label", g.label)
}

// resolve makes the outcome known, once.
func (g *group) resolve(out Outcome, err error) {
	if !g.resolved() {
		g.outcome, g.err = out, err
		close(g.done)
	}
}

// resolved reports whether the outcome is known.
func (g *group) resolved() bool { return closed(g.done) }

// committed makes known that the group is COMMITTED or VISIBLE.
func (g *group) committed(out Outcome, rows int64, sealed SealReason, sealedAt time.Time) {
	took := time.Since(sealedAt)
	g.t.m.opts.Committed(sealed, took)
	if count := g.t.m.opts.Count; count != nil {
		g.t.mu.Lock()
		first := g.first
		g.t.mu.Unlock()
		count(g.t.id, first)
	}
	if m := g.t.m; m.log.Enabled(m.ctx, slog.LevelDebug) {
		g.logger().Debug("group committed", "rows", rows, "sealed", sealed, "took", took)
	}
	g.rows = int(rows)
	g.expectReturns(took)
	g.resolve(out, nil)
	g.ticket.prev = nil
	closeOnce(g.ticket.decided)
	g.leaveLane()
}

// abort ends the transaction of a group in which nothing was acknowledged. The
// error is the FSM's refusal, or errStopping if the process stops before it decides.
func (g *group) abort(t Txn, reason string) error {
	m := g.t.m
	for b := newBackoff(); ; {
		ctx, cancel := context.WithTimeout(m.ctx, callTimeout)
		err := m.sink.Abort(ctx, t, reason)
		cancel()
		if err == nil || doriserr.Decided(err) {
			closeOnce(g.ticket.decided)
			return err
		}
		if !b.Wait(m.ctx) {
			return errStopping
		}
	}
}

// closeLog seals the WAL and waits until it is closed; a disk that hangs is waited
// for until the process stops, and no longer than a second then.
func (g *group) closeLog() {
	if g.log == nil {
		return
	}
	g.log.Seal()
	select {
	case <-g.log.Finished():
	case <-g.t.m.ctx.Done():
		g.awaitLog()
	}
}

// awaitLog waits a second for the WAL to be closed, and says whether it holds all
// that was put into it.
func (g *group) awaitLog() bool {
	select {
	case <-g.log.Finished():
		return g.log.Err() == nil
	case <-time.After(time.Second):
		return false
	}
}

// removeFile calls remove until the group's WAL is gone for good; false if the process
// stops first. The start after it will do it.
func (g *group) removeFile(path string, remove func() error) bool {
	g.closeLog()
	m := g.t.m
	for b := newBackoff(); ; {
		err := remove()
		if err == nil {
			return true
		}
		g.logger().Error("cannot remove a WAL file, trying again", "path", path, "err", err)
		if !b.Wait(m.ctx) {
			return false
		}
	}
}
