package partitions

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
)

func neverFull(int64) bool { return false }

func TestAutoBucketsFollowTheLastPartition(t *testing.T) {
	const gib = 1 << 30
	l := upkeeptest.New(t, meta.FeatureLevel)
	table := l.Create(meta.DuplicateKeys, meta.Properties{AutoBucket: true}, -1, 0)
	for _, c := range []struct {
		name        string
		local, cold int64
		want        int
	}{{"on the disks", 5 * gib, 0, 5}, {"in S3", gib / 100, 5 * gib, 6}, {"small", 100, 0, 1}} {
		l.Report(table.Partitions[0], c.local, 0, c.cold)
		p := &meta.Partition{}
		if err := New(l.Env, neverFull).Place(table, []*meta.Partition{p}, 0); err != nil || len(p.Tablets) != c.want {
			t.Errorf("%s: %d buckets, %v, want %d", c.name, len(p.Tablets), err, c.want)
		}
	}
}

func TestPlace(t *testing.T) {
	for _, c := range []struct {
		name     string
		replicas int32
		// full and dead count from the first backend, and want has the replicas on each.
		buckets, full, dead int
		want                string
	}{
		{"evenly", 2, 6, 0, 0, "[4 4 4]"},
		{"around a full disk", 2, 6, 1, 0, "[0 6 6]"},
		{"on full disks if the others are too few", 3, 6, 1, 0, "[6 6 6]"},
		{"around a dead backend", 2, 6, 0, 1, "[0 6 6]"},
		{"on a dead minority", 3, 6, 0, 1, "[6 6 6]"},
		{"not on a dead majority", 3, 6, 0, 2, "available backend num is 1"},
		{"too many buckets", 1, 7, 0, 0, "at most 6"},
	} {
		l := upkeeptest.New(t, meta.FeatureLevel)
		l.Config.MaxBuckets = 6
		for _, id := range l.BackendIDs[:c.dead] {
			l.Do(&meta.SetBackendAlive{ID: id, BootEpoch: 1})
		}
		m, p := New(l.Env, func(id int64) bool { return slices.Contains(l.BackendIDs[:c.full], id) }), &meta.Partition{}
		err := m.Place(&meta.Table{Props: meta.Properties{ReplicationNum: c.replicas}}, []*meta.Partition{p}, c.buckets)
		var on [3]int
		for _, tablet := range p.Tablets {
			for _, r := range tablet.Replicas {
				on[slices.Index(l.BackendIDs, r.BackendID)]++
			}
		}
		if got := fmt.Sprint(on, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestReplicasNeedBackends(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	m, first := New(l.Env, neverFull), l.State.Backends()[0]
	if err := errors.Join(m.CheckNew(3), m.CheckRaise(3), m.CheckDecommission(first)); err != nil {
		t.Error(err)
	}
	l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0)
	if m.CheckDecommission(first) == nil {
		t.Error("a backend may leave although its replicas have nowhere to go")
	}
	l.Do(&meta.SetBackendAlive{ID: first.ID, BootEpoch: 1})
	if m.CheckNew(3) != nil || m.CheckNew(4) == nil || m.CheckRaise(3) == nil {
		t.Error("a dead backend must count for a new table, and not for more replicas")
	}
}
