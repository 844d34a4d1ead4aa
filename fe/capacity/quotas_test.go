package capacity

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// shrinker counts the orders to shrink a replica, and fails the first.
type shrinker struct{ orders atomic.Int64 }

func (s *shrinker) MeasureTablet(_ context.Context, _ *meta.Backend, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	order := s.orders.Add(1)
	if order == 1 || !r.Shrink {
		return nil, errors.New("no answer")
	}
	return &bepb.MeasureTabletReply{}, nil
}

func TestQuotas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, backends := upkeeptest.New(t, meta.FeatureLevel), &shrinker{}
		p := l.Create(meta.UniqueKeys, meta.Properties{}, 0, 0).Partitions[0]
		l.Do(&meta.SetQuota{Name: "d", Limit: 300, Full: true})
		go (&Quotas{Env: l.Env, Backends: backends}).Lead(t.Context(), 1)
		for _, step := range []struct {
			name   string
			do     func()
			wait   time.Duration
			full   bool
			orders int64
		}{
			{"a new leader waits for the sizes", func() {}, sizesWait, true, 0},
			{"but not for ever", func() {}, markEvery, false, 0},
			{"a database with room is left alone", func() { l.Write(p) }, time.Minute, false, 0},
			{"objects in S3 do not count", func() { l.Report(p, 99, 0, 1000) }, markEvery, false, 0},
			{"all replicas count", func() { l.Report(p, 100, 0, 0) }, markEvery, true, 0},
			{"replicas shrink until all have answered", func() {}, time.Minute, true, 6},
			{"and again after a DELETE", func() { l.Write(p) }, time.Minute, true, 9},
			{"dead rows do not count", func() { l.Report(p, 100, 1, 0) }, markEvery, false, 9},
		} {
			step.do()
			time.Sleep(step.wait)
			synctest.Wait()
			l.View(func(st *meta.State) {
				if full := st.DatabaseByName("d").Full; full != step.full || backends.orders.Load() != step.orders {
					t.Errorf("%s: full is %v after %d orders", step.name, full, backends.orders.Load())
				}
			})
		}
	})
}
