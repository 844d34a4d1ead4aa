package cooling

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// bucket is the folder that a cluster and its copy share.
type bucket struct {
	Backends
	mu         sync.Mutex
	tokens     map[string]bool
	partitions map[int64]bool
	// down refuses all requests, and lostReplies only the replies to those that write a token.
	down, lostReplies bool
}

func (b *bucket) UseResource(_ context.Context, _ *meta.Backend, q *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.down {
		return nil, errors.New("down")
	}
	if q.Action == bepb.ResourceRequest_ERASE {
		delete(b.partitions, q.PartitionId)
	}
	if q.Token != "" && !b.tokens[q.Token] {
		b.tokens[q.Token] = true
		if b.lostReplies {
			return nil, errors.New("no reply")
		}
	}
	maps.DeleteFunc(b.tokens, func(token string, _ bool) bool { return slices.Contains(q.Replaced, token) })
	others := slices.DeleteFunc(slices.Collect(maps.Keys(b.tokens)), func(token string) bool { return token == q.Token })
	return &bepb.ResourceReply{OtherTokens: others, PartitionIds: slices.Collect(maps.Keys(b.partitions))}, nil
}

// site is a cluster that can be stopped and copied.
type site struct {
	*world
	cooler *Cooler
	stop   func()
}

func newSite(w *world, b *bucket, directory string) *site {
	return &site{world: w, stop: func() {}, cooler: &Cooler{
		Node: w, Backends: b, Change: w.Propose, Self: meta.SetDirectory{Frontend: "f", Directory: directory}, Logger: slog.New(slog.DiscardHandler), Every: time.Minute,
	}}
}

func (s *site) start() {
	ctx, cancel := context.WithCancel(s.T.Context())
	var running sync.WaitGroup
	ticked := make(chan struct{}, 1)
	s.cooler.forget()
	running.Go(func() { s.cooler.keepFolders(ctx) })
	running.Go(func() { s.cooler.RecordDirectory(ctx, func() <-chan struct{} { return ticked }) })
	running.Go(func() {
		for range retry.Every(ctx, time.Hour) {
			s.Do(&meta.Tick{DeltaMs: time.Hour.Milliseconds(), Term: 1})
			select {
			case ticked <- struct{}{}:
			default:
			}
		}
	})
	s.stop = func() {
		cancel()
		running.Wait()
	}
}

func (w *world) clone() *world {
	var snapshot bytes.Buffer
	var unwritten error
	w.View(func(st *meta.State) { unwritten = st.Snapshot().Write(&snapshot) })
	state, err := meta.Restore(&snapshot)
	if err := errors.Join(unwritten, err); err != nil {
		w.T.Fatal(err)
	}
	return &world{Leader: &upkeeptest.Leader{T: w.T, State: state}}
}

func (s *site) resource() (r *meta.Resource) {
	s.View(func(st *meta.State) { r = st.Resources()[0] })
	return r
}

// TestOnlyTheOwnerDeletes begins with the running cluster a. Its copy b has another fingerprint after "copy", and the same after "snapshot".
// The folder also has objects under an id that is none of their partitions, as if a third cluster had written them.
func TestOnlyTheOwnerDeletes(t *testing.T) {
	const upgraded = 5 // the level before folders had owners
	for _, tc := range []struct {
		name    string
		level   uint32
		steps   string
		deleted bool
		owners  string
	}{
		{"alone", 0, "a.drop 25h", true, "a"},
		{"not within a day", 0, "a.drop 22h", false, "a"},
		{"restarts", 0, "a.drop a.stop 500h a.start a.stop a.start 26h", true, "a"},
		{"a long outage", 0, "down a.drop 100h down 2h", true, "a"},
		{"lost replies", 0, "lossy a.drop 30h lossy 2h", true, "a"},
		{"a copy that never starts", 0, "copy a.drop 25h", true, "ab"},
		{"a copy beside the original", 0, "copy b.start b.drop a.drop 72h", false, ""},
		{"a copy while the original is down", 0, "a.stop copy b.start b.drop 72h a.start", false, ""},
		{"a snapshot beside the original", 0, "snapshot b.start b.drop a.drop 72h", false, ""},
		{"a snapshot that starts first", 0, "a.stop snapshot b.start b.drop 20h a.start 72h", false, ""},
		{"an older snapshot while the original is down", 0, "snapshot 2h a.stop b.start b.drop 72h", false, "a"},
		{"the doubt outlasts the copy", 0, "copy b.start b.stop a.drop 72h", false, ""},
		{"a claim", 0, "copy b.start b.stop a.drop 72h a.claim 25h", true, "a"},
		{"a claim waits a day", 0, "copy b.start b.stop a.drop 72h a.claim 22h", false, "a"},
		{"a claim beside the running original", 0, "copy b.start b.drop 72h b.claim 72h", false, ""},
		{"a move", 0, "a.stop copy b.start b.drop b.claim 25h a.start", true, ""},
		{"an upgrade proves nothing", upgraded, "a.drop 72h", false, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorldAt(t, tc.level, meta.StoragePolicy{})
			w.Do(&meta.RaiseToFloor{Level: meta.MinLevel})
			own, stray := w.table.Partitions[0].ID, w.table.ID
			d := &drill{bucket: &bucket{tokens: map[string]bool{}, partitions: map[int64]bool{own: true, stray: true}}, stray: stray}
			d.sites = map[string]*site{"a": newSite(w, d.bucket, "snapshot")}
			for step := range strings.FieldsSeq("a.start " + tc.steps) {
				d.take(step)
				time.Sleep(15*time.Minute + time.Second)
			}
			var owners string
			for _, name := range slices.Sorted(maps.Keys(d.sites)) {
				d.sites[name].stop()
				if d.sites[name].resource().Ownership == meta.FolderOwned {
					owners += name
				}
			}
			if d.partitions[own] == tc.deleted || !d.partitions[stray] || owners != tc.owners || len(d.tokens) > len(d.sites) {
				t.Errorf("%s: the owners are %q, and the folder has %v and %v", tc.name, owners, d.partitions, d.tokens)
			}
		})
	}
}

// besideSilent is a bucket beside one that never answers.
type besideSilent struct{ *bucket }

func (b besideSilent) UseResource(ctx context.Context, be *meta.Backend, q *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	if q.Resource.Location == "s3://silent" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return b.bucket.UseResource(ctx, be, q)
}

func TestASilentResourceHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &bucket{tokens: map[string]bool{}}
		s := newSite(newWorld(t, meta.StoragePolicy{}), b, "original")
		s.cooler.Backends, s.cooler.Every = besideSilent{b}, 5*time.Second
		s.Do(&meta.PutResource{Resource: meta.Resource{Name: "silent", Location: "s3://silent"}})
		s.start()
		defer s.stop()
		time.Sleep(30 * time.Second)
		b.mu.Lock()
		b.tokens["of a copy"] = true
		b.mu.Unlock()
		time.Sleep(time.Minute)
		if s.resource().Ownership != meta.FolderShared {
			t.Error("the token of a copy is not noticed within a minute")
		}
	})
}

// drill has the clusters of one folder, by name.
type drill struct {
	*bucket
	sites map[string]*site
	stray int64
}

func (d *drill) take(step string) {
	name, verb, named := strings.Cut(step, ".")
	if !named {
		name, verb = "a", step
	}
	switch s := d.sites[name]; verb {
	case "copy", "snapshot":
		d.sites["b"] = newSite(s.clone(), d.bucket, verb)
	case "down", "lossy":
		d.mu.Lock()
		defer d.mu.Unlock()
		d.down, d.lostReplies = verb == "down" && !d.down, verb == "lossy" && !d.lostReplies
	case "start":
		s.start()
	case "stop":
		s.stop()
	case "drop":
		s.Do(&meta.DropTable{DB: "d", Name: "t", Force: true})
	case "claim":
		if strays, err := s.cooler.Claim(s.T.Context(), s.resource()); !slices.Equal(strays, []int64{d.stray}) {
			s.T.Errorf("the claim leaves %v: %v", strays, err)
		}
	default:
		pause, err := time.ParseDuration(verb)
		if err != nil {
			s.T.Fatal(err)
		}
		time.Sleep(pause)
	}
}
