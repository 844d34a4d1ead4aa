package be

import (
	"fmt"
	"log/slog"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/storage/replica"
)

// The placement and the names follow each change, and the file of all names is seldom written.
func TestAChangeOfTheCatalogWritesFewNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := startLogged(t, slog.New(slog.DiscardHandler))
		defer func() { l.end() }()
		do := func(c meta.Command) meta.Result {
			res, err := l.f.Propose(t.Context(), c)
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * l.n.cfg.Heartbeat)
			synctest.Wait()
			return res
		}
		day := func(i int) *meta.Partition {
			p := &meta.Partition{Name: fmt.Sprint("p", i), Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: l.n.ID}}}}}
			p.Lower.Key, p.Upper.Key = fmt.Sprintf("%05d", i), fmt.Sprintf("%05d", i+1)
			return p
		}
		days := *theTable(l.f)
		days.Name, days.Partitions = "days", nil
		days.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}
		for i := range 200 {
			days.Partitions = append(days.Partitions, day(i))
		}
		id, wholeWrites, last := do(&meta.CreateTable{DB: "d", Table: &days}).ID, 0, 0
		for i := range 30 {
			do(&meta.AddPartitions{TableID: id, Partitions: []*meta.Partition{day(200 + i)}})
			if i%10 == 5 {
				do(&meta.DropPartitions{TableID: id, Names: []string{fmt.Sprint("p", i)}, Force: i > 10})
			}
			root := l.n.Engine.Roots()[0].Path
			if whole, _ := l.n.orphans.namesIn(root, namesFile); len(whole) != last {
				wholeWrites, last = wholeWrites+1, len(whole)
			}
			read := &orphans{n: l.n}
			read.readNames()
			placed, table := map[int64]replica.Info{}, l.n.Catalog.Tables()[1]
			l.n.eachReplica(func(p *meta.Partition, tablet *meta.Tablet, r meta.Replica) {
				placed[tablet.ID] = replica.Info{PartitionID: p.ID, TabletID: tablet.ID, ReplicaID: r.ID}
				if name := read.names.Get()[p.ID]; name.Partition != p.Name || name.Unused != (p.Name == "p5" && table.PartitionByName("p5") == nil) {
					t.Fatalf("step %d: partition %s has the name %+v", i, p.Name, name)
				}
				if _, ok := l.f.heard.Replica(l.n.ID, tablet.ID, r.ID); !ok {
					t.Fatalf("step %d: the replica of partition %s is not reported", i, p.Name)
				}
			})
			if !maps.Equal(placed, l.n.placement().all()) {
				t.Fatalf("step %d: the placement differs from the catalog", i)
			}
		}
		if wholeWrites != 2 {
			t.Errorf("all names were written %d times, want 2", wholeWrites)
		}
	})
}
