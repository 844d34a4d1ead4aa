package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// shrinkTimeout bounds the flushes and merges of one replica.
const shrinkTimeout = 30 * time.Minute

// contents are what one replica of a partition is sure to hold. The zero value says that nothing is known.
type contents struct {
	bytes          int64
	hasRows, empty bool
	// local says that every tablet has answered, and that no answering replica has rows in S3.
	local bool
	// version was visible when the replicas were asked.
	version int64
}

// measurement is what backends have answered about a table.
type measurement struct {
	// table is the one in the catalog after the last answer.
	table *meta.Table
	// of has the contents by partition id.
	of map[int64]contents
	// gap says why some tablet is left out. That can only make retention remove less.
	gap error
}

// errOvertaken leaves a table to the next round of retention.
var errOvertaken = errors.New("the table is still being measured, or has changed meanwhile")

// measuredRule is a rule of retention that depends on what partitions hold.
type measuredRule struct {
	// shrink has the backends first free what they can.
	shrink bool
	// parts are the partitions to measure.
	parts  []*meta.Partition
	decide func(*measurement) (removal, error)
}

// busyPasses is how often a partition that never stops changing is measured at least. Each pass has
// only the writes during the one before to merge.
const busyPasses = 3

// removeMeasured asks the backends what partitions hold now, and removes what the rule decides then:
// heartbeats are seconds old, and count rows that are deleted or not yet compressed.
//
// That can take minutes, in which a DELETE or an upsert may make the removal needless. So it measures the
// changed partitions again, until there are none or, in a busy table, until that spares no more partitions.
func (s *Server) removeMeasured(ctx context.Context, t *meta.Table, now time.Time, rule measuredRule) error {
	if _, running := s.measuring.LoadOrStore(t.ID, true); running {
		return errOvertaken
	}
	defer s.measuring.Delete(t.ID)
	m := &measurement{table: t, of: map[int64]contents{}}
	for pass, parts, before := 1, rule.parts, 0; ; pass++ {
		if err := s.measure(ctx, m, parts, rule.shrink); err != nil {
			return err
		}
		r, err := rule.decide(m)
		if err != nil {
			return err
		}
		parts = s.changedSince(m)
		if len(r.parts) == 0 || len(parts) == 0 || pass >= busyPasses && len(r.parts) >= before {
			return cmp.Or(s.remove(ctx, m.table, now, r), m.gap)
		}
		before = len(r.parts)
	}
}

// changedSince returns the measured partitions that have a newer version by now.
func (s *Server) changedSince(m *measurement) (parts []*meta.Partition) {
	s.Catalog.View(func(st *meta.State) {
		for _, p := range m.table.Partitions {
			v, _ := st.PartitionVersion(p.ID)
			if c, ok := m.of[p.ID]; ok && v.Visible > c.version {
				parts = append(parts, p)
			}
		}
	})
	return parts
}

// measure brings m up to date for some partitions.
func (s *Server) measure(ctx context.Context, m *measurement, parts []*meta.Partition, shrink bool) error {
	s.Catalog.View(func(st *meta.State) {
		for _, p := range parts {
			v, _ := st.PartitionVersion(p.ID)
			m.of[p.ID] = contents{empty: true, local: true, version: v.Visible}
		}
	})
	replies, failure := s.askReplicas(ctx, parts, shrink)
	now, err := s.Catalog.TableByID(m.table.ID)
	if err != nil || now.Props != m.table.Props {
		return errOvertaken
	}
	for _, p := range parts {
		c := m.of[p.ID]
		for _, tablet := range p.Tablets {
			r := replies[tablet.ID]
			if r == nil && m.gap == nil {
				m.gap = fmt.Errorf("retention does not count tablet %d, which cannot be measured: %w", tablet.ID, cmp.Or(failure, errors.New("no replica is up to date")))
			}
			c.bytes += r.GetBytes()
			c.hasRows = c.hasRows || r.GetHasRows()
			c.empty = c.empty && r.GetEmpty()
			c.local = c.local && r.GetLocal()
		}
		m.of[p.ID] = c
	}
	m.table = now
	return nil
}

// askReplicas returns the reply of each tablet's smallest replica, and one of the errors. Each backend
// works on one tablet at a time.
func (s *Server) askReplicas(ctx context.Context, parts []*meta.Partition, shrink bool) (replies map[int64]*bepb.MeasureTabletReply, failure error) {
	replies = map[int64]*bepb.MeasureTabletReply{}
	requests := map[int64][]*bepb.MeasureTabletRequest{}
	s.Catalog.View(func(st *meta.State) {
		for _, p := range parts {
			v, _ := st.PartitionVersion(p.ID)
			for _, tablet := range p.Tablets {
				if v.Visible <= txn.FirstVersion {
					replies[tablet.ID] = &bepb.MeasureTabletReply{Empty: v.Committed == v.Visible, Local: true}
					continue
				}
				for _, r := range tablet.Replicas {
					if !r.Cloning && st.GapFree(p.ID, tablet.ID, r.BackendID) >= v.Visible {
						requests[r.BackendID] = append(requests[r.BackendID], &bepb.MeasureTabletRequest{PartitionId: p.ID, TabletId: tablet.ID, Version: v.Visible, Shrink: shrink})
					}
				}
			}
		}
	})
	var mu sync.Mutex
	var wg sync.WaitGroup
	for backend, list := range requests {
		wg.Go(func() {
			for _, r := range list {
				reply, err := s.askReplica(ctx, backend, r)
				mu.Lock()
				failure = cmp.Or(failure, err)
				if err == nil {
					replies[r.TabletId] = smaller(cmp.Or(replies[r.TabletId], reply), reply)
				}
				mu.Unlock()
				if ctx.Err() != nil || doriserr.Is(err, doriserr.Timeout) {
					return
				}
			}
		})
	}
	wg.Wait()
	return replies, failure
}

// smaller returns the reply with fewer bytes, which stays Local only if both are: replicas cool one after the other.
func smaller(a, b *bepb.MeasureTabletReply) *bepb.MeasureTabletReply {
	if b.Bytes < a.Bytes {
		a, b = b, a
	}
	a.Local = a.Local && b.Local
	return a
}

func (s *Server) askReplica(ctx context.Context, backend int64, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	var be *meta.Backend
	s.Catalog.View(func(st *meta.State) { be = st.Backend(backend) })
	if be == nil || !be.Alive {
		return nil, fmt.Errorf("backend %d is not alive", backend)
	}
	ctx, cancel := context.WithTimeout(ctx, shrinkTimeout)
	defer cancel()
	reply, err := s.Backends.MeasureTablet(ctx, be, r)
	if err != nil {
		return nil, fmt.Errorf("backend %d, of build %s: %w", backend, be.Version, err)
	}
	return reply, nil
}
