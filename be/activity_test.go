package be

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/be/write"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// TestEveryLoadOfAFrontendCountsOnce, whichever way it comes.
func TestEveryLoadOfAFrontendCountsOnce(t *testing.T) {
	const rows = 3
	type way func(context.Context, *frontend, *Node, *bepb.LoadItem) error
	local := func(ctx context.Context, _ *frontend, n *Node, item *bepb.LoadItem) error {
		_, err := n.Load(ctx, item)
		return err
	}
	remote := func(ctx context.Context, f *frontend, n *Node, item *bepb.LoadItem) error {
		return f.pools[0].Calls(peer.Node{UUID: n.identity.UUID, Addr: "be:9061"}, peer.LoadService).Call(ctx, item, &bepb.LoadReply{})
	}
	query := func(ctx context.Context, f *frontend, n *Node, item *bepb.LoadItem) error {
		job := &bepb.InsertJob{Query: &bepb.QueryRequest{}, Zone: "UTC", Load: item}
		return write.NewInserter(n.loads, rowByRow(theTable(f), rows, nil), 1<<20).Insert(&scriptedInsert{ctx: ctx, requests: []*bepb.InsertRequest{{Job: job}, {Commit: true}}})
	}
	lease := &bepb.Turn{TxnId: 99, Attempt: 1}
	for _, tc := range []struct {
		name  string
		way   way
		mode  meta.CommitMode
		lease *bepb.Turn
	}{
		{"local async", local, meta.AsyncMode, nil},
		{"local alone", local, meta.OffMode, nil},
		{"local lease", local, meta.OffMode, lease},
		{"remote async", remote, meta.AsyncMode, nil},
		{"remote sync", remote, meta.SyncMode, nil},
		{"query", query, meta.OffMode, nil},
		{"query under a lease", query, meta.OffMode, lease},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, n := oneNode(t, "c")
				defer f.close()
				defer kill(n)
				// The second finds the group of the first open, and the third is refused.
				for i := range 3 {
					item := loadItem(f, tc.mode, i, rows)
					if item.Turn, item.Label = tc.lease, fmt.Sprint("l", i); i == 2 {
						item.SchemaVersion--
					}
					if err := tc.way(t.Context(), f, n, item); (err != nil) != (i == 2) {
						t.Fatalf("load %d: %v", i, err)
					}
				}
				time.Sleep(2 * time.Second)
				var got [3]int64
				_, seconds := n.loads.Activity([]int64{theTable(f).ID})
				for _, s := range seconds {
					got = [3]int64{got[0] + s.Loads, got[1] + s.Rows, got[2] + s.Failed}
				}
				if want := [3]int64{2, 2 * rows, 1}; got != want {
					t.Errorf("loads, rows and failures are %v, want %v", got, want)
				}
			})
		})
	}
}
