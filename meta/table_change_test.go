package meta

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// A change has exactly the partitions that are new, and gives the same table at the other end.
func TestATableChangeHasOnlyWhatChanged(t *testing.T) {
	rng, old := rand.New(rand.NewPCG(1, 2)), &Table{ID: 1}
	for step := range 2000 {
		now := &Table{ID: 1, ModIndex: old.ModIndex + 1, Partitions: slices.Clone(old.Partitions), Dropped: slices.Clone(old.Dropped)}
		for range rng.IntN(4) {
			fresh, at := &Partition{ID: rng.Int64(), Tablets: []*Tablet{{}}}, rng.IntN(len(now.Partitions)+1)
			switch how := rng.IntN(4); {
			case how < 2 || at == len(now.Partitions):
				now.Partitions = slices.Insert(now.Partitions, at, fresh)
			case how == 2:
				now.Partitions[at] = fresh
			default:
				now.Dropped = append(now.Dropped[len(now.Dropped)/8:], &DroppedPartition{Partition: now.Partitions[at]})
				now.Partitions = slices.Delete(now.Partitions, at, at+1)
			}
		}
		c := now.ChangeSince(old)
		got, err := c.On(old)
		if err != nil || !slices.Equal(got.Partitions, now.Partitions) || !slices.Equal(got.Dropped, now.Dropped) || got.ModIndex != now.ModIndex {
			t.Fatalf("step %d: %+v gives %+v, %v", step, c, got, err)
		}
		if !slices.Equal(c.Table.Partitions, partitionsExcept(now.Partitions, old.Partitions)) || len(c.Partitions) > 16 {
			t.Fatalf("step %d: the change has %d partitions, in the runs %v", step, len(c.Table.Partitions), c.Partitions)
		}
		gone, added := ChangedPartitions(old, now)
		if !slices.Equal(gone, partitionsExcept(old.AllPartitions(), now.AllPartitions())) || !slices.Equal(added, partitionsExcept(now.AllPartitions(), old.AllPartitions())) {
			t.Fatalf("step %d: %d partitions are gone, and %d added", step, len(gone), len(added))
		}
		old = now
	}
}

func TestATableChangeFitsOnlyItsBase(t *testing.T) {
	old := &Table{ModIndex: 5, Partitions: []*Partition{{ID: 1}}}
	for _, c := range []TableChange{
		{Base: 4}, {Base: 5, Partitions: []int32{0, 2}}, {Base: 5, Partitions: []int32{-1, 1}}, {Base: 5, Partitions: []int32{0}},
		{Base: 5, Partitions: []int32{-2, 1}}, {Base: 5, Partitions: []int32{1, -1}}, {Base: 5, Dropped: []int32{0, 1}},
	} {
		c.Table = &Table{}
		if got, err := c.On(old); err == nil {
			t.Errorf("%+v gives %+v", c, got)
		}
	}
}

func TestATrackerNamesWhatChanged(t *testing.T) {
	a, b, c, newB := &Table{ID: 1}, &Table{ID: 2}, &Table{ID: 3}, &Table{ID: 2, ModIndex: 1}
	var k Tracker
	for _, step := range []struct {
		tables []*Table
		want   [][2]*Table
	}{
		{[]*Table{a, b}, [][2]*Table{{nil, a}, {nil, b}}},
		{[]*Table{b, a}, nil},
		{[]*Table{newB, c}, [][2]*Table{{a, nil}, {b, newB}, {nil, c}}},
	} {
		var got [][2]*Table
		k.Update(step.tables, func(old, now *Table) { got = append(got, [2]*Table{old, now}) })
		if !reflect.DeepEqual(got, step.want) {
			t.Errorf("got %v, want %v", got, step.want)
		}
	}
}
