package be

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/fe/backends"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// oneNode is a frontend and a node with the tests' table, on an empty disk.
func oneNode(t *testing.T, cluster string) (*frontend, *Node) {
	t.Helper()
	f := newFrontend(t, nil)
	_, err := f.Propose(t.Context(), &meta.InitCluster{ClusterID: cluster, MetaEpoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	n, err := startNode(t.Context(), f, vfs.NewMem(), firstPort)
	if err != nil {
		t.Fatal(err)
	}
	if err := makeTable(t.Context(), f, n); err != nil {
		t.Fatal(err)
	}
	return f, n
}

// TestLoads sends loads of every kind at once over one connection: each gets its
// own answer, whatever else is in its batch, and the rows of those that were
// accepted are visible once.
func TestLoads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		f, n := oneNode(t, "c")
		defer f.close()
		to := &meta.Backend{ID: n.ID, UUID: n.identity.UUID, Host: "be", RPCPort: firstPort}
		c := backends.New(f.pools[0])
		var mu sync.Mutex
		var want []int64
		groups := map[int64]bool{}
		one := func(i int) {
			item := loadItem(f, meta.AsyncMode, i, 1+i%3)
			state, refused, kind := txn.Prepare, false, doriserr.Internal
			switch i % 7 {
			case 1:
				item.Mode, state = int32(meta.SyncMode), txn.Visible
			case 2:
				item.Mode, state = int32(meta.OffMode), txn.Visible
				item.Label = "load_" + strconv.Itoa(i)
			case 3:
				item.SchemaVersion--
				refused, kind = true, doriserr.SchemaChanged
			case 4:
				item.Block = item.Block[:len(item.Block)-1]
				refused, kind = true, doriserr.Corrupt
			case 5:
				item.RequestId, refused = nil, true
			}
			r, err := c.Load(ctx, to, item)
			mu.Lock()
			defer mu.Unlock()
			if refused {
				if !doriserr.Is(err, kind) {
					t.Errorf("load %d: %v, want an error of kind %s", i, err, kind)
				}
				return
			}
			if err != nil || txn.State(r.State) != state || r.Group != (meta.CommitMode(item.Mode) != meta.OffMode) || meta.CommitMode(item.Mode) == meta.OffMode && r.Label != item.Label {
				t.Errorf("load %d of mode %d: %v, %v", i, item.Mode, r, err)
				return
			}
			for row := range item.Rows {
				want = append(want, int64(i)*1000+row)
			}
			if meta.CommitMode(item.Mode) == meta.AsyncMode {
				groups[r.TxnId] = true
			}
		}
		// The first one opens the group and admits the table; of the others that
		// are async, none waits for its place.
		one(0)
		var wg sync.WaitGroup
		for i := 1; i < 70; i++ {
			wg.Go(func() { one(i) })
		}
		wg.Wait()
		// A request that comes again is answered from its first load.
		again, err := c.Load(ctx, to, loadItem(f, meta.AsyncMode, 7, 1+7%3))
		if err != nil || !groups[again.TxnId] {
			t.Errorf("a repeated request: %v, %v", again, err)
		}
		if err := f.idle(ctx); err != nil {
			t.Fatal(err)
		}
		if len(groups) != 1 {
			t.Errorf("the async loads of one moment are in the groups %v", groups)
		}
		slices.Sort(want)
		if got, err := readAll(ctx, f, n); err != nil || !slices.Equal(got, want) {
			t.Errorf("rows %v, %v, want %v", got, err, want)
		}
		if err := n.Stop(ctx); err != nil {
			t.Error(err)
		}
	})
}

// TestWaitForVisible: an INSERT without group commit waits as long for VISIBLE as its
// session says, and tells that it is committed.
func TestWaitForVisible(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, n := oneNode(t, "c")
		defer f.close()
		defer kill(n)
		published := make(chan struct{})
		f.setGate(func(_ context.Context, c meta.Command) error {
			if reportsPublish(c) {
				<-published
			}
			return nil
		})
		for i, tt := range []struct {
			ms   int64
			want time.Duration
		}{{3000, 3 * time.Second}, {0, time.Minute}} {
			item := loadItem(f, meta.OffMode, i, 1)
			item.Label, item.VisibleMs = "load_"+strconv.Itoa(i), tt.ms
			start := time.Now()
			r, err := n.Load(t.Context(), item)
			if took := time.Since(start); err != nil || txn.State(r.State) != txn.Committed || took != tt.want {
				t.Errorf("with %d ms: %v, %v after %s", tt.ms, r, err, took)
			}
		}
		close(published)
		if err := f.idle(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, err := readAll(t.Context(), f, n); err != nil || !slices.Equal(got, []int64{0, 1000}) {
			t.Errorf("rows %v, %v", got, err)
		}
	})
}
