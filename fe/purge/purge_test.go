package purge

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

func TestWhenBackendsArePurged(t *testing.T) {
	for name, c := range map[string]struct {
		level uint32
		// fails is the number of the call that fails, from 1 on.
		fails int
		hours []int
	}{
		"every three days":      {meta.PurgeLevel, 0, []int{1, 73, 145}},
		"a day after a failure": {meta.PurgeLevel, 2, []int{1, 73, 97}},
		"during an upgrade":     {meta.PurgeLevel - 1, 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, began := upkeeptest.New(t, c.level), time.Now()
				var mu sync.Mutex
				hours := map[int64][]int{}
				p := &Purger{View: l.View, Logger: l.Logger, Call: func(_ context.Context, be *meta.Backend, _ *bepb.PurgeRequest) (*bepb.PurgeReply, error) {
					mu.Lock()
					defer mu.Unlock()
					hours[be.ID] = append(hours[be.ID], int(time.Since(began).Hours()))
					if len(hours[be.ID]) == c.fails {
						return nil, errors.New("no room")
					}
					return &bepb.PurgeReply{}, nil
				}}
				ctx, cancel := context.WithTimeout(t.Context(), 7*24*time.Hour)
				defer cancel()
				p.Lead(ctx, 1)
				for _, id := range l.BackendIDs {
					if !slices.Equal(hours[id], c.hours) {
						t.Errorf("backend %d is purged in the hours %v, want %v", id, hours[id], c.hours)
					}
				}
			})
		})
	}
}
