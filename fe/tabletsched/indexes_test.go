package tabletsched

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

func TestIndexer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		table := c.table("t", be, be)
		var built, failing atomic.Int64
		x := &Indexer{Node: c, Logger: slog.New(slog.DiscardHandler), Build: func(ctx context.Context, b *meta.Backend, _ *bepb.BuildIndexRequest) error {
			if !retry.Sleep(ctx, time.Minute) || b.ID == failing.Load() {
				return errors.New("no space")
			}
			built.Add(1)
			return nil
		}}
		endTerm := func() {}
		newTerm := func() {
			endTerm()
			ctx, cancel := context.WithCancel(t.Context())
			go x.Lead(ctx, 1)
			endTerm = func() { cancel(); synctest.Wait() }
		}
		newTerm()
		defer func() { endTerm() }()
		for i, tc := range []struct {
			meanwhile func(job int64)
			built     int64
			failure   string
		}{
			{func(int64) {}, 6, ""},
			{func(int64) { newTerm() }, 6, ""},
			{func(job int64) { c.do(&meta.EndIndexBuild{TableID: table.ID, JobIDs: []int64{job}, Failure: "enough"}) }, 0, "enough"},
			{func(int64) { failing.Store(be[0]) }, 4, fmt.Sprintf("backend %d: no space: run BUILD INDEX again", be[0])},
			{func(int64) { failing.Store(0); c.setAlive(be[1], false) }, 5, fmt.Sprintf("backend %d is not alive, or is unhealthy: run BUILD INDEX again", be[1])},
		} {
			job := c.do(&meta.BuildIndex{TableID: table.ID, PartitionIDs: []int64{table.Partitions[0].ID}}).ID
			time.Sleep(time.Second)
			tc.meanwhile(job)
			time.Sleep(3 * time.Minute)
			if b, n := c.tableByID(table.ID).IndexBuilds[i], built.Swap(0); !b.Ended || b.Failure != tc.failure || n != tc.built {
				t.Errorf("case %d: %d replicas were built, and the job is %+v", i, n, b)
			}
		}
	})
}

func TestIndexBuildsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		large, small := c.table("large", be, be, be, be, be, be), c.table("small", be)
		var building atomic.Int64
		x := &Indexer{Node: c, Logger: slog.New(slog.DiscardHandler), Build: func(ctx context.Context, _ *meta.Backend, _ *bepb.BuildIndexRequest) error {
			defer building.Add(-1)
			if n := building.Add(1); n > int64(len(be)) {
				t.Error("a backend works on two tablets at once")
			}
			retry.Sleep(ctx, time.Minute)
			return nil
		}}
		go x.Lead(t.Context(), 1)
		for _, table := range []*meta.Table{large, small} {
			c.do(&meta.BuildIndex{TableID: table.ID, PartitionIDs: []int64{table.Partitions[0].ID}})
			time.Sleep(time.Second)
		}
		ended := func(table *meta.Table) bool { return c.tableByID(table.ID).IndexBuilds[0].Ended }
		time.Sleep(2 * time.Minute)
		if ended(large) || !ended(small) {
			t.Errorf("after two tablets, the large table has ended: %t, and the small one: %t", ended(large), ended(small))
		}
		time.Sleep(5 * time.Minute)
		if !ended(large) {
			t.Error("the large table has not ended")
		}
	})
}
