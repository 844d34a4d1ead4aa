package tabletsched

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// stillLate answers for all tablets but one as a backend does whose writes keep arriving late.
type stillLate struct {
	*cluster
	except int64
}

func (l stillLate) CloneTablet(ctx context.Context, be *meta.Backend, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	if r.Replica.TabletId == l.except {
		return l.cluster.CloneTablet(ctx, be, r)
	}
	retry.Sleep(ctx, time.Minute)
	return nil, doriserr.New(doriserr.Blocked, "still catching up")
}

// The other tablet is in another table, or is the last of the late one.
func TestALateTableLeavesSlotsForOthers(t *testing.T) {
	for _, k := range []struct {
		late      int
		sameTable bool
	}{{4, false}, {8, false}, {10, false}, {8, true}, {10, true}} {
		t.Run(fmt.Sprint(k), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				be, n := c.backends(), k.late
				table := c.table("a", slices.Repeat([][]int64{be}, n)...)
				c.commit(table.ID, be[2])
				if !k.sameTable {
					table = c.table("b", be)
					c.commit(table.ID, be[2])
				}
				tablets := table.Partitions[0].Tablets
				s := New(Config{Node: c, Cloned: c.cloned, Orders: stillLate{c, tablets[len(tablets)-1].ID}, Logger: slog.New(slog.DiscardHandler)})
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

// failsOnce refuses the first clone of one partition. Each clone of another takes a minute.
type failsOnce struct {
	*cluster
	partition int64
	failed    atomic.Bool
}

func (f *failsOnce) CloneTablet(ctx context.Context, be *meta.Backend, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	if r.Base.PartitionId != f.partition {
		retry.Sleep(ctx, time.Minute)
	} else if !f.failed.Swap(true) {
		return nil, doriserr.New(doriserr.Timeout, "the link broke")
	}
	return f.cluster.CloneTablet(ctx, be, r)
}

// The clones of a busy table succeed, but its replicas fall behind again.
func TestAFailedCloneGetsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		quiet, busy := c.table("a", be), c.table("b", slices.Repeat([][]int64{be}, 10)...)
		c.commit(quiet.ID, be[2])
		part := quiet.Partitions[0]
		s := New(Config{Node: c, Cloned: c.cloned, Orders: &failsOnce{cluster: c, partition: part.ID}, Logger: slog.New(slog.DiscardHandler)})
		defer lead(s, 1)()
		start := time.Now()
		for missing := int64(2); missing != 0 && time.Since(start) < time.Hour; {
			c.commit(busy.ID, be[2])
			time.Sleep(20 * time.Second)
			c.View(func(st *meta.State) { missing = st.FirstMissing(part.ID, part.Tablets[0].ID, be[2]) })
		}
		if time.Since(start) > 5*time.Minute {
			t.Errorf("after %v: %+v", time.Since(start), s.Stats())
		}
	})
}
