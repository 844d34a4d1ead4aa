package cooling

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/tabletsched"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// world is one tablet with three replicas, and all that a Cooler calls.
type world struct {
	*upkeeptest.Leader
	// ended says that the partition's range is over, checked what a comparison finds.
	ended   bool
	checked tabletsched.Checked
	// failures has each host's reply to a request about a resource.
	failures map[string]error

	mu       sync.Mutex
	table    *meta.Table
	replicas map[int64]*bepb.CoolTabletReply
	// uploads has the time of each since start.
	uploads []string
	start   time.Time
}

func newWorld(t *testing.T, policy meta.StoragePolicy) *world { return newWorldAt(t, 0, policy) }

// newWorldAt takes a feature level, or 0 for the newest.
func newWorldAt(t *testing.T, level uint32, policy meta.StoragePolicy) *world {
	w := &world{Leader: upkeeptest.New(t, cmp.Or(level, meta.FeatureLevel)), replicas: map[int64]*bepb.CoolTabletReply{}, start: time.Now()}
	for _, id := range w.BackendIDs {
		w.replicas[id] = &bepb.CoolTabletReply{}
	}
	policy.Name, policy.Resource = "p", "r"
	w.Do(&meta.RegisterFrontend{Frontend: meta.Frontend{ID: "f", RaftAddr: "f:1", BootEpoch: 1, FeatureLevel: meta.FeatureLevel}})
	resource := w.Do(&meta.PutResource{Resource: meta.Resource{Name: "r", Location: "s3://b"}}).ID
	if level == 0 {
		w.Do(&meta.ClaimFolder{ResourceID: resource})
	}
	w.Do(&meta.PutStoragePolicy{Policy: policy})
	w.table = w.Create(meta.DuplicateKeys, meta.Properties{StoragePolicy: "p"}, 0, 0)
	for _, r := range w.table.Partitions[0].Tablets[0].Replicas {
		w.checked.Replicas = append(w.checked.Replicas, r.ID)
	}
	return w
}

func (w *world) write() {
	w.Write(w.table.Partitions[0])
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.replicas {
		r.Warm = true
	}
}

func (w *world) CoolTablet(_ context.Context, be *meta.Backend, r *bepb.CoolTabletRequest) (*bepb.CoolTabletReply, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.Location != "" {
		w.replicas[be.ID] = &bepb.CoolTabletReply{Id: uint64(r.Version), Through: r.Version}
		w.uploads = append(w.uploads, strings.TrimSuffix(time.Since(w.start).Truncate(10*time.Minute).String(), "0s"))
	}
	from := w.replicas[cmp.Or(r.SourceId, be.ID)]
	w.replicas[be.ID] = &bepb.CoolTabletReply{Id: from.Id, Through: from.Through, Warm: from.Warm}
	return &bepb.CoolTabletReply{Id: from.Id, Through: from.Through, Warm: from.Warm}, nil
}

func (w *world) UseResource(_ context.Context, be *meta.Backend, _ *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	return &bepb.ResourceReply{}, w.failures[be.Host]
}

func TestEveryBackendTriesAResource(t *testing.T) {
	dead, keyless := doriserr.New(doriserr.Unknown, "dead"), doriserr.New(doriserr.Analysis, "no keys")
	for _, tt := range []struct {
		failures map[string]error
		want     string
	}{
		{map[string]error{"be0": dead}, "<nil>"},
		{map[string]error{"be0": dead, "be1": keyless, "be2": keyless}, "backend be1: .*no keys"},
		{map[string]error{"be2": keyless}, "backend be2: .*no keys"},
		{map[string]error{"be0": dead, "be1": dead, "be2": dead}, "backend be0: .*dead"},
	} {
		w := newWorld(t, meta.StoragePolicy{})
		w.failures = tt.failures
		_, err := (&Cooler{Node: w, Backends: w}).Use(t.Context(), &meta.Resource{}, &bepb.ResourceRequest{Action: bepb.ResourceRequest_PROBE})
		if !regexp.MustCompile(tt.want).MatchString(fmt.Sprint(err)) {
			t.Errorf("%v: %v", tt.failures, err)
		}
	}
}

func (w *world) Check(context.Context, int64) (tabletsched.Checked, error) { return w.checked, nil }

func (*world) Last(int64) (tabletsched.Checked, bool) { return tabletsched.Checked{}, false }

func (w *world) report(backendID, _, _ int64) (*fepb.ReplicaState, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return &fepb.ReplicaState{ColdId: w.replicas[backendID].Id, Warm: w.replicas[backendID].Warm}, true
}

func (w *world) past(t *meta.Table, _ time.Time) ([]*meta.Partition, error) {
	if w.ended {
		return t.Partitions, nil
	}
	return nil, nil
}

// TestWhenPartitionsCool writes at the start and after an hour, and watches for two days.
func TestWhenPartitionsCool(t *testing.T) {
	const week = 7 * 24 * 3600
	in2Hours := time.Date(2000, 1, 1, 2, 0, 0, 0, time.UTC).UnixMilli() // the bubble's clock starts at midnight
	for _, tc := range []struct {
		name   string
		policy meta.StoragePolicy
		change func(*world)
		want   string
	}{
		{"each write is older than the TTL", meta.StoragePolicy{AfterS: 1800}, nil, "30m 1h30m"},
		{"a write starts the TTL again", meta.StoragePolicy{AfterS: 7200}, nil, "3h0m"},
		{"new rows wait", meta.StoragePolicy{AfterS: week}, nil, ""},
		{"an old range cools when it is quiet, once a day", meta.StoragePolicy{AfterS: week}, func(w *world) { w.ended = true }, "10m 24h10m"},
		{"a fixed time", meta.StoragePolicy{AtMs: in2Hours}, nil, "2h0m"},
		{"replicas that differ stay", meta.StoragePolicy{AfterS: 1}, func(w *world) { w.checked.Differ = true }, ""},
		{"so do those that were not compared", meta.StoragePolicy{AfterS: 1}, func(w *world) { w.checked.Replicas = nil }, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, tc.policy)
			if tc.change != nil {
				tc.change(w)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 48*time.Hour)
			defer cancel()
			c := &Cooler{Node: w, Backends: w, Checker: w, Report: w.report, Past: w.past, Logger: slog.New(slog.DiscardHandler), Every: 97 * time.Second}
			var leader sync.WaitGroup
			leader.Go(func() { c.Lead(ctx, 1) })
			w.write()
			time.Sleep(time.Hour)
			w.write()
			leader.Wait()
			if got := strings.Join(w.uploads, " "); got != tc.want {
				t.Errorf("%s: uploads after %q, want %q", tc.name, got, tc.want)
			}
			if slices.ContainsFunc(w.BackendIDs, func(id int64) bool { return w.replicas[id].Warm != (tc.want == "") }) {
				t.Errorf("%s: the replicas end as %v", tc.name, w.replicas)
			}
		})
	}
}
