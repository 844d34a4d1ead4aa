package autoid

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	View(f func(*meta.State))
	ReadIndex(ctx context.Context, strong bool) (uint64, error)
	Term() uint64
}

// Counters counts for all tables while its node leads. It is safe for concurrent use.
type Counters struct {
	Node Node

	mu     sync.Mutex
	tables map[int64]*counter
	// term is the last one in which a counter was used, and termBegan the time of its first use.
	term      uint64
	termBegan time.Time
}

type counter struct {
	// lock guards the other fields. It is held while a range is reserved.
	lock *semaphore.Weighted
	// last is the highest id in use, as long as term lasts.
	last int64
	term uint64
	fence
}

// Take skips the ids through r.Above and gives out the next r.Count. A repeated request
// only leaves a gap. On a frontend that does not lead the error is NotLeader.
func (cs *Counters) Take(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
	c := cs.counter(r.TableId)
	if err := c.lock.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer c.lock.Release(1)
	term := cs.Node.Term()
	// A deposed leader does not know which explicit ids its successor has let in.
	if _, err := cs.Node.ReadIndex(ctx, false); err != nil {
		return nil, err
	}
	t := cs.table(r.TableId)
	if t == nil || t.AutoColumn() < 0 {
		return nil, doriserr.New(doriserr.SchemaChanged, "table %d or its AUTO_INCREMENT column was dropped", r.TableId)
	}
	if c.term != term {
		c.term, c.last = term, t.AutoReserved
		c.inherit(cs.Node, t, cs.began(term))
	}
	if r.Checked {
		if contested, err := c.contests(ctx, cs.Node, t.ID, r.Lowest, r.Above); contested || err != nil {
			return &fepb.TakeIDsReply{Contested: contested}, err
		}
	}
	used, limit := max(c.last, r.Above, t.AutoStart-1), t.MaxAutoID()
	if used > limit-r.Count {
		return nil, doriserr.New(doriserr.OutOfRange, "AUTO_INCREMENT column %s of table %s has no ids left above %d: give it a wider type",
			t.Columns[t.AutoColumn()].Name, t.Name, used)
	}
	last := used + r.Count
	if last > t.AutoReserved {
		if _, err := cs.Node.Propose(ctx, &meta.ReserveIDs{TableID: t.ID, Through: last + spare(last, limit)}); err != nil {
			return nil, err
		}
	}
	if cs.Node.Term() != term {
		return nil, doriserr.New(doriserr.NotLeader, "the leader changed while it gave out ids")
	}
	c.last = last
	if r.Count > 0 && !r.Checked {
		c.issued = issue{last, time.Now()}
	}
	return &fepb.TakeIDsReply{Last: last}, nil
}

func (cs *Counters) began(term uint64) time.Time {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.term != term {
		cs.term, cs.termBegan = term, time.Now()
	}
	return cs.termBegan
}

// spare is how many ids are reserved ahead. A new leader skips them, so small tables and
// narrow columns get few.
func spare(last, limit int64) int64 {
	return min(max(last/8, 1000), 1_000_000, (limit-last)/64)
}

func (cs *Counters) table(id int64) (t *meta.Table) {
	cs.Node.View(func(s *meta.State) { t = s.Table(id) })
	return t
}

// counter finds or makes a table's counter. Those of dropped tables stay: a table may be
// recovered, and must never have two.
func (cs *Counters) counter(table int64) *counter {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.tables == nil {
		cs.tables = map[int64]*counter{}
	}
	if cs.tables[table] == nil {
		cs.tables[table] = &counter{lock: semaphore.NewWeighted(1)}
	}
	return cs.tables[table]
}
