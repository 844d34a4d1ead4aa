package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
)

// Add puts a load into its table's open group and waits for the ack; ctx is the
// load's deadline. A load larger than its table's DataBytes goes alone
// (AddAlone); one without rows joins nothing and is answered at once.
//
// An error of kind Unknown means that the rows may become visible; every other
// error means that they will not, and NotAdmitted, Stopping and ExceededLimit
// that the same request may be sent again.
func (m *Manager) Add(ctx context.Context, l *Load) (Ack, error) {
	if l.Rows == 0 {
		return Ack{Visible: true}, nil
	}
	if err := l.check(); err != nil {
		return Ack{}, err
	}
	t := m.table(l.Table.DBID, l.Table.ID, l.Table.Name)
	if err := t.awaitRecovery(ctx); err != nil {
		return Ack{}, err
	}
	if l.bytes() > int64(l.Table.Props.GroupCommitDataBytes) {
		return m.AddAlone(ctx, l, nil)
	}
	if ack, answered, err := t.commitAtOnce(ctx, l); answered {
		return ack, err
	}
	for {
		if err := t.admitLoad(ctx, l); err != nil {
			return Ack{}, err
		}
		j, err := t.join(ctx, l)
		t.settle(l, &j)
		if err != nil {
			return Ack{}, err
		}
		m.added(l, &j)
		if ack, err := j.Wait(ctx); !j.orphaned() {
			return ack, err
		}
	}
}

// joinTimeout is how long a load waits for a frontend to give it a group, whatever its
// deadline: then its client may go elsewhere.
const joinTimeout = 30 * time.Second

// added tells of a load that has its place.
func (m *Manager) added(l *Load, j *Joined) {
	if j.repeat {
		m.counters.Repeats.Add(1)
		return // it keeps its rows, since the first try may fail
	}
	if l.Joined != nil {
		l.Joined()
	}
	m.counters.Loads.Add(1)
	m.counters.Rows.Add(int64(l.Rows))
}

// Joined is a load that has its place, or the repeat of one.
type Joined struct {
	g        *group
	rows     int          // 0: all of the group's
	pending  *wal.Pending // nil if sync, or on disk for long
	key      uint64       // of its token, or 0
	repeat   bool
	sync     bool // a repeat that wants to see the rows, whatever the first try asked for
	switched SyncReason
	// delay is how long at most the answer to an async load waits for the commit.
	delay time.Duration
}

// join finds the place of a load. Until it returns without an error nothing of
// the load is anywhere.
func (t *table) join(ctx context.Context, l *Load) (Joined, error) {
	async, switched := l.Async, l.Switched
	if async && l.bytes() >= t.m.wals.Available()/10*8 {
		async, switched = false, SyncWALSpace
	}
	for {
		j, wait, err := t.tryJoin(l, async)
		switch {
		case err == nil && wait == nil:
			t.m.counters.countSwitch(switched)
			j.switched = switched
			return j, nil
		case err == nil:
			err = wait.await(ctx)
		}
		switch why := syncReasonOf(err); {
		case err == nil:
		case why != "":
			async, switched = false, why
		case errors.Is(err, errNextGroup) || errors.Is(err, wal.ErrDead) || errors.Is(err, block.ErrFull):
			// That group is sealed; the next one takes the load.
		default:
			return Joined{}, err
		}
	}
}

// tryJoin appends the load to the open group, or says for which one to wait. It decodes the load first, if that is worth it.
func (t *table) tryJoin(l *Load, async bool) (Joined, *opening, error) {
	if l.Block != nil || l.Rows < manyRows || l.bytes() > mostDecodedBytes {
		return t.place(l, async)
	}
	d := decodedLoads.Get().(*decodedLoad)
	d.Load = *l
	_ = d.decode(t.m.log) // queue.append refuses what cannot be read
	j, wait, err := t.place(&d.Load, async)
	d.Load = Load{}
	decodedLoads.Put(d)
	return j, wait, err
}

// place is the part of tryJoin that takes the table's lock.
func (t *table) place(l *Load, async bool) (j Joined, wait *opening, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if j, err := t.repeat(l); j.repeat || err != nil {
		return j, nil, err
	}
	if t.m.stopping() {
		return Joined{}, nil, errStopping
	}
	if limit := t.m.maxWALs.Load(); async && limit > 0 && int64(t.waiting()) >= limit {
		return Joined{}, nil, doriserr.New(doriserr.ExceededLimit, "Too many group commit async WALs for table %s", l.Table.Name)
	}
	if async && !t.noWAL.IsZero() && time.Since(t.noWAL) < noWALPause {
		return Joined{}, nil, t.whyNoWAL
	}
	now := time.Now()
	q, wait := t.queueFor(l, async, now)
	if q == nil {
		wait.waiters++
		return Joined{}, wait, nil
	}
	if err := cmp.Or(q.txn.Admits(l.BeginBy), txn.CheckFence(l.FirstAutoID, q.txn.AutoFence)); err != nil {
		return Joined{}, nil, err
	}
	if q.draft != nil {
		q.draft.AddAutoID(l.FirstAutoID)
	}
	p, err := q.append(l, now)
	if err != nil {
		return Joined{}, nil, err
	}
	if !async && (l.Async || l.Switched != "" || l.Urgent) {
		q.want() // its client expects no wait
	}
	return Joined{g: q.group, rows: l.Rows, pending: p, key: l.Token.Key}, nil, nil
}

// repeat finds an earlier try of the load that can answer it; without one the result is
// zero. t.mu is held.
func (t *table) repeat(l *Load) (Joined, error) {
	id := l.id()
	token := txn.TokenOf(id[:])
	for g, e := range t.find(id) {
		j := Joined{g: g, rows: int(e.rows), key: l.Token.Key, repeat: true, sync: !l.Async}
		switch {
		case j.orphaned(), g.resolved() && g.left[j.key] != nil:
			continue
		case token.Key != 0 && g.epoch < l.Table.Emptied:
			continue // its commit will drop its rows
		case e.sum != token.Sum:
			return Joined{}, (&txn.Holder{TxnID: g.txnID.Load(), Match: txn.OtherRows}).Err()
		case g.log != nil:
			j.pending = g.log.Last() // its frame, or a later one
		case g.async && token.Key != 0 && !g.resolved():
			// An earlier incarnation wrote the record, and may have ended before its fsync.
			continue
		case g.witnessed && (!g.resolved() || g.err != nil):
			// The other copy may lack the record, and be the one that is committed.
			return Joined{}, unknownAsync()
		}
		if j.sync && g.async {
			for q := range t.queues() {
				if q.group == g {
					q.seal(SealAsked)
				}
			}
		}
		return j, nil
	}
	return Joined{}, nil
}

// orphaned reports whether j is a repeat that has to take the place of its first try, which
// failed. With a token that is safe even if the outcome is unknown.
func (j *Joined) orphaned() bool {
	return j.repeat && j.g.resolved() && j.g.err != nil && (j.key != 0 || !doriserr.Is(j.g.err, doriserr.Unknown))
}

// Wait waits for what the load was promised; ctx is the load's deadline.
func (j *Joined) Wait(ctx context.Context) (Ack, error) {
	g, duplicate := j.g, j.repeat && j.key != 0
	if g.async && !j.sync && j.awaitFrame(ctx) {
		if j.delay > 0 {
			j.awaitDelay(ctx)
		}
		return Ack{Label: g.label, TxnID: g.txnID.Load(), Rows: j.rows, Async: true, Duplicate: duplicate}, nil
	}
	select {
	case <-g.done:
	case <-ctx.Done():
		if g.async {
			return Ack{}, unknownAsync()
		}
		return Ack{}, g.unknown()
	}
	if g.err != nil {
		return Ack{}, g.err
	}
	ack := Ack{
		Label: g.label, TxnID: g.txnID.Load(), Rows: cmp.Or(j.rows, g.rows), Switched: j.switched,
		Visible: g.outcome.State == txn.Visible, Index: g.outcome.Index, Duplicate: duplicate,
	}
	if h := g.left[j.key]; h != nil {
		ack.Label, ack.TxnID, ack.Duplicate = h.Label, h.TxnID, true
		return ack, h.Err()
	}
	return ack, nil
}

// awaitFrame waits for the fsync of the load's frame. If the file dies, or the commit or
// the deadline comes first, the group's outcome counts.
func (j *Joined) awaitFrame(ctx context.Context) (durable bool) {
	if j.pending == nil {
		return false // a start has found the frame, but its fsync may have failed, so it may be only in the page cache
	}
	select {
	case <-j.pending.Done():
		return j.pending.Err() == nil
	case <-j.g.done:
	case <-ctx.Done():
	}
	return false
}

// awaitDelay holds back the answer to a load whose rows are safe, but not so long that its client gives up.
func (j *Joined) awaitDelay(ctx context.Context) {
	delay := j.delay
	if deadline, ok := ctx.Deadline(); ok {
		delay = min(delay, time.Until(deadline)/2)
	}
	select {
	case <-j.g.done:
	case <-j.g.ticket.parked:
	case <-time.After(delay):
	case <-ctx.Done():
	}
}

// awaitRecovery waits until the table's WALs of earlier incarnations are taken over:
// until then it is not known which requests were acknowledged.
func (t *table) awaitRecovery(ctx context.Context) error {
	if t.admitted.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	select {
	case <-t.m.scanned:
	case <-t.m.running.Done():
		return errStopping
	case <-ctx.Done():
		return notJoined(ctx, "the scan of the WAL directories", nil)
	}
	if t.admit != nil {
		select {
		case <-t.admit:
		case <-t.m.running.Done():
			return errStopping
		case <-ctx.Done():
			t.mu.Lock()
			defer t.mu.Unlock()
			return notJoined(ctx, "the take-over of the WALs of table "+t.name, t.lastErr)
		}
	}
	t.admitted.Store(true)
	return nil
}
