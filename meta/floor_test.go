package meta

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

var floorSamples = []Command{&RaiseToFloor{Level: MinLevel}}

// newOldWalk holds a cluster at a level that its frontend and its backend cannot exceed. Its first table has series.
func newOldWalk(t *testing.T, level uint32) *catalogWalk {
	w := &catalogWalk{Rand: rand.New(rand.NewPCG(0, 0)), t: t, s: New()}
	w.send(&InitCluster{ClusterID: "c", MetaEpoch: 1})
	w.send(&RaiseFeatureLevel{Level: level})
	w.send(&SetConfig{Key: ConfigHoldLevel, Value: "true"})
	w.send(&RegisterFrontend{Frontend: Frontend{ID: "f", BootEpoch: 1, FeatureLevel: level}})
	backend := w.send(&RegisterBackend{UUID: "a", Host: "a", HeartbeatPort: 9050, FeatureLevel: level})
	w.owner = txn.Owner{BackendID: backend.ID, BootEpoch: 1, OwnerEpoch: 1}
	w.db = w.send(&CreateDatabase{Name: "d"}).ID
	w.create("p")
	w.create("q")
	w.send(&ClaimNames{TableID: w.tables[0], Sent: "series"})
	return w
}

func walkFloor(t *testing.T) *catalogWalk {
	w := newOldWalk(t, MinLevel-1)
	w.send(floorSamples[0])
	w.send(floorSamples[0])
	return w
}

func TestTheFloorWaitsForNobody(t *testing.T) {
	for level := uint32(1); level <= FeatureLevel; level++ {
		t.Run(fmt.Sprint("from level ", level), func(t *testing.T) {
			w := newOldWalk(t, level)
			series, other := w.s.Table(w.tables[0]), w.s.Table(w.tables[1])
			w.send(floorSamples[0])
			w.send(floorSamples[0]) // a leader that has missed the answer
			if got := w.s.FeatureLevel(); got != max(level, MinLevel) || !w.s.limits.Drafts {
				t.Errorf("the level is %d, and the limits are %+v", got, w.s.limits)
			}
			want := series.Epoch
			if level < MinLevel {
				want++
			}
			if got := w.s.Table(series.ID).Epoch; got != want || w.s.Table(other.ID) != other {
				t.Errorf("the epoch of the series is %d, want %d; the other table is %+v", got, want, w.s.Table(other.ID))
			}
			_, err := w.s.Apply(1<<20, &RegisterBackend{UUID: "a", Host: "a", HeartbeatPort: 9050, LastBootEpoch: 1, FeatureLevel: level})
			if doriserr.Is(err, doriserr.Conflict) != (level < MinLevel) {
				t.Errorf("the backend returns with its build: %v", err)
			}
		})
	}
}
