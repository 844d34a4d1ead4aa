package reports

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// Measurer asks a backend what one of its replicas holds.
type Measurer interface {
	MeasureTablet(ctx context.Context, be *meta.Backend, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error)
}

// shrinkTimeout bounds the flushes and merges of one replica.
const shrinkTimeout = 30 * time.Minute

// Measure returns the reply of each tablet's smallest replica, and one of the errors. Each backend
// works on one tablet at a time, and with shrink first frees what it can.
func (s *Store) Measure(ctx context.Context, via Measurer, parts []*meta.Partition, shrink bool) (replies map[int64]*bepb.MeasureTabletReply, failure error) {
	replies = map[int64]*bepb.MeasureTabletReply{}
	requests := map[int64][]*bepb.MeasureTabletRequest{}
	s.node.View(func(st *meta.State) {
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
				reply, err := s.askReplica(ctx, via, backend, r)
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
// Its MostBytes holds for both, since either may be lost.
func smaller(a, b *bepb.MeasureTabletReply) *bepb.MeasureTabletReply {
	if b.Bytes < a.Bytes {
		a, b = b, a
	}
	a.Local, a.MostBytes = a.Local && b.Local, max(a.MostBytes, b.MostBytes)
	return a
}

func (s *Store) askReplica(ctx context.Context, via Measurer, backend int64, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	var be *meta.Backend
	s.node.View(func(st *meta.State) { be = st.Backend(backend) })
	if !s.MayRunJob(be) {
		return nil, fmt.Errorf("backend %d is not alive, or is unhealthy", backend)
	}
	ctx, cancel := context.WithTimeout(ctx, shrinkTimeout)
	defer cancel()
	reply, err := via.MeasureTablet(ctx, be, r)
	if err != nil {
		return nil, fmt.Errorf("backend %d, of build %s: %w", backend, be.Version, err)
	}
	return reply, nil
}
