package dispatch

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// pinWorld has a table on three backends, which answer with two files for each tablet and version.
type pinWorld struct {
	*readWorld
	files *meta.Table
	// fail, if set, may fail a call.
	fail func(ctx context.Context, be int64, r *bepb.PinFilesRequest) error
	// catchUp, if set, is what this frontend has yet to apply.
	catchUp func()
	renew   func(be int64) (*bepb.RenewFilesReply, error)
	sent    atomic.Int64
}

const pinBuckets = 30

func newPinWorld(t *testing.T) *pinWorld {
	w := &pinWorld{readWorld: newReadWorld(t)}
	w.backends = append(w.backends, w.do(&meta.RegisterBackend{UUID: "be3", Host: "be3", HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel}).ID)
	p := &meta.Partition{Name: "f"}
	for bucket := range pinBuckets {
		p.Tablets = append(p.Tablets, &meta.Tablet{Bucket: bucket, Replicas: []meta.Replica{{BackendID: w.backends[0]}, {BackendID: w.backends[1]}, {BackendID: w.backends[2]}}})
	}
	w.do(&meta.CreateTable{DB: "d", Table: &meta.Table{
		Name: "f", Keys: meta.DuplicateKeys, Buckets: pinBuckets, Props: meta.Properties{ReplicationNum: 3},
		Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}, Key: true}}, Partitions: []*meta.Partition{p},
	}})
	w.files, w.server = w.table("f"), newDispatcher(w)
	w.write(true)
	return w
}

// write commits a version.
func (w *pinWorld) write(visible bool) {
	g, p := w.begin("f", w.backends[0]), w.files.Partitions[0]
	w.do(&meta.CommitTxn{TxnID: g.ID, Owner: g.Owner, LoadedRows: 1, Partitions: []txn.PartitionCommit{{
		PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, RowsetID: [16]byte{1}, Rows: 1, Backends: w.backends}},
	}}})
	if visible {
		w.do(&meta.PublishDone{TxnID: g.ID, BackendIDs: w.backends})
	}
}

func (w *pinWorld) CatchUp(context.Context, bool) error {
	if w.catchUp != nil {
		w.catchUp()
	}
	return nil
}

type pinStream struct {
	bepb.Backend_PinFilesClient
	recv func() (*bepb.PinFilesReply, error)
}

func (s pinStream) Recv() (*bepb.PinFilesReply, error) { return s.recv() }

func (w *pinWorld) PinFiles(ctx context.Context, be *meta.Backend, r *bepb.PinFilesRequest) (bepb.Backend_PinFilesClient, error) {
	n := 0
	return pinStream{recv: func() (*bepb.PinFilesReply, error) {
		if n++; n > 2 {
			return nil, io.EOF
		}
		if n == 2 && w.fail != nil {
			if err := w.fail(ctx, be.ID, r); err != nil {
				return nil, err
			}
		}
		reply := &bepb.PinFilesReply{KeepMs: 60_000 * int64(1+slices.Index(w.backends, be.ID))}
		for _, t := range r.Tablets {
			listed := &bepb.PinnedTablet{TabletId: t.TabletId, Digest: uint64(t.Version)}
			if r.Known[t.TabletId] != listed.Digest {
				listed.Files = []*bepb.PinnedFile{{TabletId: t.TabletId, Name: fmt.Sprintf("be%d-v%d", be.ID, t.Version)}}
				w.sent.Add(1)
			}
			reply.Tablets = append(reply.Tablets, listed)
		}
		return reply, nil
	}}, nil
}

func (w *pinWorld) RenewFiles(_ context.Context, be *meta.Backend, _ *bepb.RenewFilesRequest) (*bepb.RenewFilesReply, error) {
	return w.renew(be.ID)
}

// pinned wants the whole table at a version, and returns the backend of each tablet.
func (w *pinWorld) pinned(version int64) map[int64]int64 {
	w.t.Helper()
	got, err := w.server.PinFiles(w.t.Context(), "ann", w.files.ID)
	if err != nil || len(got.Files) != 2*pinBuckets || !slices.Equal(got.Versions, []int64{version}) {
		w.t.Fatalf("%+v, %v, want version %d", got, err, version)
	}
	on := map[int64]int64{}
	for i, f := range got.Files {
		if on[f.TabletId] = f.BackendID; f.Name != fmt.Sprintf("be%d-v%d", f.BackendID, version) || f.TabletId != w.files.Partitions[0].Tablets[i/2].ID {
			w.t.Errorf("file %d is %v on backend %d, want version %d", i, f.PinnedFile, f.BackendID, version)
		}
	}
	return on
}

func tabletsOn(on map[int64]int64, backend int64) (n int) {
	for _, id := range on {
		if id == backend {
			n++
		}
	}
	return n
}

func TestFilesAreOfTheLatestVisibleMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newPinWorld(t)
		w.catchUp = func() { w.write(true); w.write(false) }
		w.pinned(3)
		w.catchUp = nil
		got, err := w.server.PinFiles(t.Context(), "ann", w.files.ID)
		if err != nil || got.Moment != w.AppliedIndex() || time.Until(got.Until) != time.Minute {
			t.Errorf("%+v, %v", got, err)
		}
		if got, err = w.server.PinFiles(t.Context(), "ann", w.table("a").ID); err != nil || len(got.Files) != 0 || time.Until(got.Until) != keepNoFiles {
			t.Errorf("a table that was never written: %+v, %v", got, err)
		}
		if _, err = w.server.PinFiles(t.Context(), "ann", -1); !doriserr.Is(err, doriserr.UnknownTable) {
			t.Error(err)
		}
	})
}

func TestReplicasAreSpreadAndStable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newPinWorld(t)
		first := w.pinned(2)
		for _, id := range w.backends {
			if n := tabletsOn(first, id); n != pinBuckets/3 {
				t.Errorf("backend %d has %d tablets", id, n)
			}
		}
		if w.sent.Store(0); !maps.Equal(w.pinned(2), first) || w.sent.Load() != 0 {
			t.Errorf("the same moment has other replicas, or %d files were sent again", w.sent.Load())
		}
		dead := w.backends[1]
		w.do(&meta.SetBackendAlive{ID: dead, BootEpoch: 1})
		for tablet, id := range w.pinned(2) {
			if id == dead || first[tablet] != dead && id != first[tablet] {
				t.Errorf("tablet %d went from backend %d to %d", tablet, first[tablet], id)
			}
		}
		time.Sleep(listingTime)
		if synctest.Wait(); w.server.listings.of(w.files.ID) != nil {
			t.Error("the listing is never forgotten")
		}
	})
}

func TestPinsFailOver(t *testing.T) {
	onTablet := func(kind doriserr.Kind) func(context.Context, int64, *bepb.PinFilesRequest) error {
		return func(_ context.Context, be int64, r *bepb.PinFilesRequest) error {
			return doriserr.ToStatus(doriserr.At(doriserr.New(kind, "no luck"), doriserr.Place{BackendID: be, TabletID: r.Tablets[0].TabletId}))
		}
	}
	always := func(err error) func(context.Context, int64, *bepb.PinFilesRequest) error {
		return func(context.Context, int64, *bepb.PinFilesRequest) error { return err }
	}
	for name, tc := range map[string]struct {
		fail func(context.Context, int64, *bepb.PinFilesRequest) error
		// final says that other replicas are not tried; kind and text are those if all backends fail.
		final bool
		took  time.Duration
		kind  doriserr.Kind
		text  string
	}{
		"dead":    {fail: always(status.Error(codes.Unavailable, "refused")), kind: doriserr.NoBackend, text: "failed: refused"},
		"behind":  {fail: onTablet(doriserr.NotPublished), kind: doriserr.NotPublished, text: "no luck"},
		"damaged": {fail: onTablet(doriserr.VersionGone), kind: doriserr.VersionGone, text: "no luck"},
		"hangs": {
			fail: func(ctx context.Context, _ int64, _ *bepb.PinFilesRequest) error { <-ctx.Done(); return ctx.Err() },
			took: pinSilenceShort, kind: doriserr.NoBackend, text: "no answer within",
		},
		"limit":     {fail: always(doriserr.ToStatus(doriserr.New(doriserr.ExceededLimit, "too many"))), final: true, kind: doriserr.ExceededLimit, text: "too many"},
		"preparing": {fail: always(doriserr.ToStatus(doriserr.New(doriserr.Blocked, "shortly"))), final: true, kind: doriserr.Blocked, text: "shortly"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newPinWorld(t), time.Now()
			w.fail = func(ctx context.Context, be int64, r *bepb.PinFilesRequest) error {
				if be != w.backends[1] {
					return nil
				}
				return tc.fail(ctx, be, r)
			}
			if !tc.final {
				for range 2 { // only the first waits
					if n := tabletsOn(w.pinned(2), w.backends[1]); n > 0 || time.Since(start) != tc.took {
						t.Errorf("%s: %d tablets are on the backend after %v", name, n, time.Since(start))
					}
				}
				w.fail = tc.fail
			}
			if _, err := w.server.PinFiles(t.Context(), "ann", w.files.ID); !doriserr.Is(err, tc.kind) || !strings.Contains(err.Error(), tc.text) {
				t.Errorf("%s: %v, want %q", name, err, tc.text)
			}
		})
	}
}

// A failover that kept the answers of other backends would mix two versions.
func TestAFailoverTakesANewMomentForAllTablets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newPinWorld(t)
		w.fail = func(_ context.Context, be int64, _ *bepb.PinFilesRequest) error {
			if be != w.backends[0] {
				return nil
			}
			w.write(true)
			return status.Error(codes.Unavailable, "refused")
		}
		w.pinned(3)
	})
}

func TestRenewFiles(t *testing.T) {
	answers := map[rune]func() (*bepb.RenewFilesReply, error){
		'1': func() (*bepb.RenewFilesReply, error) { return &bepb.RenewFilesReply{KeepMs: new(int64(1000))}, nil },
		'2': func() (*bepb.RenewFilesReply, error) { return &bepb.RenewFilesReply{KeepMs: new(int64(2000))}, nil },
		'-': func() (*bepb.RenewFilesReply, error) { return &bepb.RenewFilesReply{}, nil },
		'x': func() (*bepb.RenewFilesReply, error) { return nil, doriserr.New(doriserr.Unknown, "refused") },
	}
	for backends, want := range map[string]string{"21-": "1s", "2x-": "2s", "---": "no longer pinned", "-x-": "cannot renew"} {
		synctest.Test(t, func(t *testing.T) {
			w := newPinWorld(t)
			w.renew = func(be int64) (*bepb.RenewFilesReply, error) {
				return answers[rune(backends[slices.Index(w.backends, be)])]()
			}
			until, err := w.server.RenewFiles(t.Context(), "ann", w.files.ID, 0)
			if err == nil && time.Until(until).String() != want || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, %v, want %s", backends, time.Until(until), err, want)
			}
		})
	}
}
