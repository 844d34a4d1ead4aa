package tabletsched

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// stillLate answers for one partition as a backend does whose writes keep arriving late.
type stillLate struct {
	*cluster
	partition int64
}

func (l stillLate) CloneTablet(ctx context.Context, be *meta.Backend, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	if r.Base.PartitionId != l.partition {
		return l.cluster.CloneTablet(ctx, be, r)
	}
	retry.Sleep(ctx, time.Minute)
	return nil, doriserr.New(doriserr.Blocked, "still catching up")
}

func TestALateTableLeavesSlotsForOthers(t *testing.T) {
	for _, n := range []int{4, 8, 10} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				be := c.backends()
				late, other := c.table("a", slices.Repeat([][]int64{be}, n)...), c.table("b", be)
				c.commit(late.ID, be[2])
				c.commit(other.ID, be[2])
				s := New(Config{Node: c, Cloned: c.cloned, Orders: stillLate{c, late.Partitions[0].ID}, Logger: slog.New(slog.DiscardHandler)})
				defer lead(s, 1)()
				start := time.Now()
				for s.Stats().Cloned == 0 && time.Since(start) < time.Hour {
					time.Sleep(time.Second)
				}
				if time.Since(start) > time.Duration(n/DefaultLimits().SlotsPerBackend)*time.Minute+10*time.Second {
					t.Errorf("after %v: %+v", time.Since(start), s.Stats())
				}
			})
		})
	}
}
