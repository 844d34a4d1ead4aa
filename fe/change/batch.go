package change

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// memberTime is how long a batch computes for one member before it continues without it.
const memberTime = time.Second

// member is a request on its way through a batch.
type member struct {
	Request
	ctx    context.Context
	tables map[int64]*table
	// state decides the race between a client that gives up and the batch that takes its rows.
	state atomic.Int32
	// batch is set under Batcher.mu. counts, err and slow are the batch's until it closes done.
	batch  *batch
	counts Counts
	err    error
	slow   bool
	done   chan struct{}
}

const (
	undecided = iota
	included
	withdrawn
)

func newMember(ctx context.Context, r Request) *member {
	m := &member{Request: r, ctx: ctx, tables: map[int64]*table{}, done: make(chan struct{})}
	for _, s := range r.Steps {
		m.tables[s.table.ID] = s.table
	}
	return m
}

// result prefers the error of the batch: the member's own may be about a row that was never stored.
func (m *member) result() (Counts, *bepb.LoadReply, error) {
	if m.batch.err != nil {
		return Counts{}, nil, m.batch.err
	}
	return m.counts, m.batch.reply, m.err
}

// again reports whether the member runs once more, alone: it was too slow, or its batch has not
// waited to the end, or failed by what may be another member's fault. Others then wait for it
// at the leader, which bounds that wait.
func (m *member) again() bool {
	err := m.batch.err
	if err == nil {
		return m.slow
	}
	return doriserr.Is(err, doriserr.Blocked) || len(m.batch.members) > 1 && !doriserr.Is(err, doriserr.Unknown)
}

// batch is requests that become one transaction.
type batch struct {
	members     []*member
	tables      map[int64]*table
	keys, bytes int
	// alone says that the batch runs outside the Batcher's queue, where nobody waits for it.
	alone bool
	// earlier is Lease.Earlier.
	earlier time.Duration
	// deadline is the latest of any member.
	deadline time.Time
	// left counts the members that gave up, under Batcher.mu. The last one calls cancel.
	left   int
	cancel context.CancelFunc
	// awaited counts the requests that have yet to come before returned is closed, under Batcher.mu. It is 0 until the batch has ended.
	awaited  int
	returned chan struct{}

	reply *bepb.LoadReply
	err   error
}

func newBatch(first *member) *batch {
	b := &batch{tables: map[int64]*table{}, earlier: batchWait}
	b.add(first)
	return b
}

func (b *batch) add(m *member) {
	m.batch, b.members = b, append(b.members, m)
	maps.Copy(b.tables, m.tables)
	if end, _ := m.ctx.Deadline(); end.After(b.deadline) {
		b.deadline = end
	}
	for _, s := range m.Steps {
		if b.bytes += s.size; s.first != nil {
			b.bytes += s.first.wrote.Bytes()
		}
		if s.keys != nil {
			b.keys += len(s.keys.ids)
		}
	}
}

// noteArrival counts a new request for the batch's tables.
func (b *batch) noteArrival() {
	if b.awaited == 0 {
		return
	}
	b.awaited--
	if b.awaited == 0 {
		close(b.returned)
	}
}

// fill adds the members that share a table with the batch and need none that is taken.
func (b *batch) fill(waiting []*member, taken map[int64]bool) {
	for known := 0; known < len(b.tables); {
		known = len(b.tables)
		for _, m := range waiting {
			if m.batch == nil && uses(m, b.tables) && !uses(m, taken) && b.fits(m) {
				b.add(m)
			}
		}
	}
}

func (b *batch) fits(m *member) bool {
	for id, t := range m.tables {
		if own := b.tables[id]; own != nil && own.SchemaVersion != t.SchemaVersion {
			return false
		}
	}
	return b.keys < batchKeys && b.bytes < batchBytes && m.Visible == b.members[0].Visible
}

func (b *batch) run(ctx context.Context, store Store) {
	lease, keys := b.plan()
	b.reply, b.err = store.UnderLease(ctx, lease, func(ctx context.Context, write func(*meta.Table, *block.Block)) error {
		rows, err := readView(ctx, store, keys)
		if err != nil {
			return err
		}
		if b.alone {
			return b.members[0].run(ctx, rows, write) // a failure must not use up its label
		}
		for _, m := range b.members {
			share, cancel := context.WithTimeout(ctx, memberTime)
			m.err = m.run(share, rows, write)
			m.slow = m.err != nil && share.Err() != nil
			cancel()
		}
		return ctx.Err()
	})
}

// plan collects the tables, and the keys that are read of each.
func (b *batch) plan() (Lease, map[int64]*keySet) {
	lease, keys := Lease{Label: b.members[0].Label, Earlier: b.earlier, Visible: b.members[0].Visible, Claim: b.members[0].Claim}, map[int64]*keySet{}
	lease.Adds = map[int64]bool{}
	for _, m := range b.members {
		for _, c := range m.Checks {
			lease.Read = append(lease.Read, c.Tables...)
		}
		for _, s := range m.Steps {
			if s.deletes != nil {
				lease.Deletes = append(lease.Deletes, *s.deletes)
			} else {
				lease.Adds[s.table.ID] = true
			}
			if s.keys == nil {
				continue
			}
			if keys[s.table.ID] == nil {
				keys[s.table.ID], lease.Read = s.table.newKeys(), append(lease.Read, s.table.Table)
			}
			keys[s.table.ID].addAll(s.keys.values)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(b.tables)) {
		if keys[id] == nil {
			lease.Blind = append(lease.Blind, b.tables[id].Table)
		}
	}
	return lease, keys
}

// run applies all of a member's steps to the view and writes their rows, or does neither.
func (m *member) run(lease context.Context, v *view, write func(*meta.Table, *block.Block)) (err error) {
	defer func() {
		if p := recover(); p != nil { // no connection is above this goroutine to catch it
			err = fmt.Errorf("BUG: a statement panicked: %v", p)
		}
		v.finish(err == nil)
	}()
	ctx, cancel := context.WithCancel(m.ctx)
	defer cancel()
	defer context.AfterFunc(lease, cancel)()
	for _, c := range m.Checks {
		if err := c.Verify(ctx); err != nil {
			return err
		}
	}
	outcomes := make([]*outcome, len(m.Steps))
	for i, s := range m.Steps {
		if outcomes[i], err = s.run(ctx, v.get(s.keys)); err != nil {
			return err
		}
		v.put(s.table, outcomes[i].wrote)
	}
	rows, err := surviving(m.Steps, func(i int) *block.Block { return outcomes[i].wrote })
	if err != nil {
		return err
	}
	if m.state.CompareAndSwap(undecided, included); m.state.Load() == withdrawn {
		return m.ctx.Err()
	}
	m.counts = Counts{}
	for i, o := range outcomes {
		m.counts.add(o.total())
		if rows[i].Rows() > 0 {
			write(m.Steps[i].table.Table, rows[i])
		}
	}
	return nil
}
