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
}

// measurement is what backends have answered about a table.
type measurement struct {
	// table is the one in the catalog after the last answer.
	table *meta.Table
	// of has the contents by partition id, and bytes is their sum in table.
	of    map[int64]contents
	bytes int64
	// gap says why some tablet is left out. That can only make retention remove less.
	gap error
}

// errOvertaken leaves a table to the next round of retention.
var errOvertaken = errors.New("the table is still being measured, or has changed meanwhile")

// measure asks the backends what some partitions hold now: heartbeats are seconds old, and count
// rows that are deleted or not yet compressed. With shrink, backends first free what they can.
func (s *Server) measure(ctx context.Context, t *meta.Table, parts []*meta.Partition, shrink bool) (*measurement, error) {
	if _, running := s.measuring.LoadOrStore(t.ID, true); running {
		return nil, errOvertaken
	}
	defer s.measuring.Delete(t.ID)
	replies, failure := s.askReplicas(ctx, parts, shrink)
	now, err := s.Catalog.TableByID(t.ID)
	if err != nil || now.Props != t.Props {
		return nil, errOvertaken
	}
	m := &measurement{table: now, of: map[int64]contents{}}
	for _, p := range parts {
		c := contents{empty: true}
		for _, tablet := range p.Tablets {
			r := replies[tablet.ID]
			if r == nil && m.gap == nil {
				m.gap = fmt.Errorf("retention does not count tablet %d, which cannot be measured: %w", tablet.ID, cmp.Or(failure, errors.New("no replica is up to date")))
			}
			c = contents{c.bytes + r.GetBytes(), c.hasRows || r.GetHasRows(), c.empty && r.GetEmpty()}
		}
		m.of[p.ID] = c
	}
	for _, p := range now.Partitions {
		m.bytes += m.of[p.ID].bytes
	}
	return m, nil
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
					replies[tablet.ID] = &bepb.MeasureTabletReply{Empty: v.Committed == v.Visible}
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
				if other := replies[r.TabletId]; err == nil && (other == nil || reply.Bytes < other.Bytes) {
					replies[r.TabletId] = reply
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

// reportedBytes is the size of one replica of a table by the heartbeats, and whether they cover all its tablets.
func (s *Server) reportedBytes(t *meta.Table) (total int64, complete bool) {
	complete = true
	for _, p := range t.Partitions {
		for _, tablet := range p.Tablets {
			largest, known := int64(0), false
			for _, r := range tablet.Replicas {
				report, ok := s.Cluster.Replica(r.BackendID, tablet.ID, r.ID)
				largest, known = max(largest, report.Bytes), known || ok
			}
			total, complete = total+largest, complete && known
		}
	}
	return total, complete
}
