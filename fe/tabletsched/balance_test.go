package tabletsched

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/meta"
	"dorisgo/meta/placement"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// sized is a cluster whose tablets have sizes.
type sized struct {
	*cluster
	in    *Input
	sizes map[int64]int64
}

func newSized(c *cluster) *sized {
	s := &sized{c, input(), map[int64]int64{}}
	s.in.Report = func(_, tabletID, _ int64) (*fepb.ReplicaState, bool) {
		size, ok := s.sizes[tabletID]
		return &fepb.ReplicaState{Bytes: size}, ok
	}
	return s
}

// daily makes a table of ranges, placed as a frontend does, with tablets of a size. The last ones are still empty.
func (s *sized) daily(name, group string, days, empty, buckets int, size int64) int64 {
	t := &meta.Table{
		Name: name, Keys: meta.DuplicateKeys, Buckets: buckets, DistCols: []int{0}, HashVersion: 1, SchemaVersion: 1, NextColumnID: 1,
		Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}}}, Props: meta.Properties{ReplicationNum: 3, ColocateWith: group},
		Partitioning: meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}, DBID: s.st.DatabaseByName("d").ID,
	}
	nodes, guide := placement.Nodes(s.st), meta.Guide(s.st.Colocations()[t.Colocation()])
	for day := range days {
		p := &meta.Partition{Name: fmt.Sprint("p", day)}
		p.Lower.Key, p.Upper.Key = fmt.Sprintf("%05d", day), fmt.Sprintf("%05d", day+1)
		for bucket, on := range placement.Choose(nodes, guide, buckets, 3) {
			p.Tablets = append(p.Tablets, &meta.Tablet{Bucket: bucket, Replicas: []meta.Replica{{BackendID: on[0]}, {BackendID: on[1]}, {BackendID: on[2]}}})
		}
		if guide == nil && group != "" {
			guide = p
		}
		t.Partitions = append(t.Partitions, p)
	}
	t = s.tableByID(s.do(&meta.CreateTable{DB: "d", Table: t}).ID)
	for _, p := range t.Partitions[:days-empty] {
		id := s.do(&meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: 1, Label: fmt.Sprint("l", s.index), TimeoutMs: 600_000}).ID
		pc := txn.PartitionCommit{PartitionID: p.ID}
		for _, tablet := range p.Tablets {
			s.sizes[tablet.ID] = size
			pc.Tablets = append(pc.Tablets, txn.TabletCommit{TabletID: tablet.ID, RowsetID: [16]byte{1}, Rows: 1, Backends: s.st.TabletBackends(p.ID, tablet.ID)})
		}
		s.do(&meta.CommitTxn{TxnID: id, LoadedRows: 1, Partitions: []txn.PartitionCommit{pc}})
		s.do(&meta.PublishDone{TxnID: id, BackendIDs: s.st.PartitionBackends(p.ID)})
	}
	return t.ID
}

// rest plans until nothing moves, and returns the bytes that were copied.
func (s *sized) rest() (copied int64) {
	s.t.Helper()
	for quiet, plans := 0, 0; quiet < 3; plans++ {
		if plans == 5000 {
			s.t.Fatal("balancing does not come to rest")
		}
		s.in.NowMs += surveyMs / 2
		plan := s.step(s.in)
		for _, a := range plan.Adds {
			copied += s.sizes[a.Tablet]
		}
		quiet++
		if plan.steps() > 0 {
			quiet = 0
		}
	}
	return copied
}

// loads has the replicas and the bytes of some partitions on each backend.
func (s *sized) loads(parts ...*meta.Partition) (replicas, bytes []int64) {
	ids := s.backends()
	replicas, bytes = make([]int64, len(ids)), make([]int64, len(ids))
	for _, p := range parts {
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				replicas[slices.Index(ids, r.BackendID)]++
				bytes[slices.Index(ids, r.BackendID)] += s.sizes[tablet.ID]
			}
		}
	}
	return replicas, bytes
}

func (s *sized) partitions() (all []*meta.Partition) {
	for _, t := range s.st.Tables(0) {
		all = append(all, t.Partitions...)
	}
	return all
}

func spread(loads []int64) int64 { return slices.Max(loads) - slices.Min(loads) }

func TestNewBackendsTakeTheirShare(t *testing.T) {
	for name, sites := range map[string][2][]string{
		"3 to 10":       {{"-", "-", "-"}, slices.Repeat([]string{"-"}, 7)},
		"9 to 10":       {slices.Repeat([]string{"-"}, 9), {"-"}},
		"3 to 9, zones": {{"a", "b", "c"}, {"a", "a", "b", "b", "c", "c"}},
	} {
		// The large tables come first or last in the catalog.
		for _, prefix := range []string{"a", "z"} {
			t.Run(name+"/"+prefix, func(t *testing.T) {
				s := newSized(newCluster(t, 0))
				for _, site := range sites[0] {
					s.locate(s.join(""), site)
				}
				for i := range 4 {
					s.daily(fmt.Sprint("sensor", i), "", 25, 0, 1, 500)
				}
				large := []int64{s.daily(prefix+"logs", "", 12, 2, 8, 1<<30), s.daily(prefix+"users", "", 1, 0, 20, 300<<20)}
				s.daily(prefix+"thin", "", 30, 0, 1, 100<<20)
				s.rest()
				for _, site := range sites[1] {
					s.locate(s.join(""), site)
				}
				copied := s.rest()
				replicas, bytes := s.loads(s.partitions()...)
				if spread(bytes) > slices.Max(bytes)/9 || spread(replicas) > slices.Max(replicas)/9 {
					t.Errorf("the backends have %v replicas and %v bytes", replicas, bytes)
				}
				var needed int64
				for _, n := range bytes[len(sites[0]):] {
					needed += n
				}
				if copied > needed*5/4 {
					t.Errorf("%d bytes were copied, and the new backends have %d", copied, needed)
				}
				for _, id := range large {
					parts := s.tableByID(id).Partitions
					for _, p := range parts[max(len(parts)-3, 0):] {
						if replicas, _ := s.loads(p); spread(replicas) > 1 {
							t.Errorf("the backends have %v replicas of partition %s", replicas, p.Name)
						}
					}
				}
				s.wantHealthy(0)
			})
		}
	}
}

// Whatever the sizes, balancing ends, keeps zones and colocation, and does not start again because the sizes change a little.
func TestBalancingComesToRest(t *testing.T) {
	for seed := range uint64(30) {
		rng, s := rand.New(rand.NewPCG(seed, 1)), newSized(newCluster(t, 0))
		zones := [][]string{{"-"}, {"a", "b", "c"}}[seed%2]
		for i := range 3 {
			s.locate(s.join(""), zones[i%len(zones)])
		}
		for i := range 1 + rng.IntN(8) {
			group, buckets, days := "", 1+rng.IntN(6), 1+rng.IntN(6)
			if rng.IntN(3) == 0 {
				group, buckets = "g", 4
			}
			s.daily(fmt.Sprint("t", i), group, days, rng.IntN(days), buckets, 1<<rng.IntN(32))
		}
		for range 1 + rng.IntN(6) {
			s.locate(s.join(""), zones[rng.IntN(len(zones))])
		}
		s.rest()
		s.wantHealthy(0)
		p := makePlan(s.st, input())
		for _, part := range s.partitions() {
			for _, tablet := range part.Tablets {
				on := slices.Sorted(slices.Values(s.st.TabletBackends(part.ID, tablet.ID)))
				if home := p.home(tablet); !p.regular(tablet, 3) || home != nil && !slices.Equal(on, slices.Sorted(slices.Values(home))) {
					t.Errorf("seed %d: tablet %d is on %v, and its guide on %v", seed, tablet.ID, on, home)
				}
			}
		}
		exact, before := maps.Clone(s.sizes), s.st.CatalogIndex()
		for round := range 8 {
			for _, id := range slices.Sorted(maps.Keys(exact)) {
				s.sizes[id] = exact[id] + exact[id]*rng.Int64N(2)/50
			}
			s.rest()
			if round == 3 { // a gap that was just tolerable may need a move
				before = s.st.CatalogIndex()
			}
		}
		if s.st.CatalogIndex() > before+6 {
			t.Errorf("seed %d: sizes that vary by 2 %% keep tablets moving", seed)
		}
	}
}

func TestBalancingWaitsForSizes(t *testing.T) {
	s := newSized(newCluster(t, 3))
	s.daily("t", "", 4, 0, 4, 1<<30)
	delete(s.sizes, s.partitions()[0].Tablets[0].ID)
	s.join("")
	if plan := s.step(s.in); plan.steps() > 0 {
		t.Errorf("without a size: %+v", plan)
	}
	s.in.NowMs += sizesWaitMs
	if plan := s.step(s.in); len(plan.Adds) == 0 {
		t.Error("one tablet without a report stops all moves for good")
	}
}

func TestAPlanVisitsOnlyWhatHasChanged(t *testing.T) {
	s := newSized(newCluster(t, 3))
	s.daily("t", "", 300, 300, 10, 0)
	s.join("")
	s.step(s.in)
	for range 12 {
		s.step(s.in)
		if p := makePlan(s.st, s.in); p.visited > 2*10*s.in.Limits.MaxBalancing || p.moving == 0 {
			t.Fatalf("a plan has visited %d of 3,000 tablets for %d moves", p.visited, p.moving)
		}
	}
}
