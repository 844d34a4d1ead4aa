package be

import (
	"context"
	"maps"
	"slices"
	"time"

	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
)

const (
	// dropEvery is how often the catalog is searched for dropped partitions. One must be missing twice,
	// so that reads which were planned just before the drop can begin.
	dropEvery = 2 * time.Second
	// askEvery is how often the leader is asked while the catalog stays as it is: backends do not
	// hear of what expires in the recycle bin.
	askEvery = time.Minute
)

// dropper removes partitions whose drop is in the log for good. What the copy of the catalog lacks
// is only asked for: the leader's word counts.
type dropper struct {
	n *Node
	// missing are the stored partitions that the catalog lacked at the last search. It has lacked
	// those in unseen since the start, which may be the doing of wrong metadata: they go to the trash.
	missing, unseen map[int64]bool
	// The leader has been asked about all that the catalog lacked at this index and time.
	index uint64
	asked time.Time
}

func newDropper(n *Node) *dropper {
	d := &dropper{n: n}
	d.missing = d.search()
	d.unseen = maps.Clone(d.missing)
	return d
}

func (d *dropper) search() map[int64]bool {
	missing := map[int64]bool{}
	stored := d.n.Engine.LivePartitions()
	placed := d.n.placement()
	for _, id := range stored {
		if !placed.hasPartition(id) {
			missing[id] = true
		}
	}
	maps.DeleteFunc(d.unseen, func(id int64, _ bool) bool { return placed.hasPartition(id) })
	return missing
}

func (d *dropper) run(ctx context.Context) error {
	index, _ := d.n.Catalog.Index()
	if index == d.index && time.Since(d.asked) < askEvery {
		return nil
	}
	before := d.missing
	d.missing = d.search()
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(d.missing)), func(id int64) bool { return !before[id] || d.n.inDoubt(id) })
	if err := d.dropGone(ctx, ids); err != nil {
		return err
	}
	if len(ids) == len(d.missing) {
		d.index, d.asked = index, time.Now()
	}
	return nil
}

// dropGone drops those of the partitions that are gone, and forgets the groups of tables that are.
func (d *dropper) dropGone(ctx context.Context, partitions []int64) error {
	n := d.n
	r := &fepb.GonePartitionsRequest{PartitionIds: partitions}
	tables := n.Groups.Stats()
	for id := range tables {
		if _, exists := n.Catalog.TableByID(id); !exists {
			r.TableIds = append(r.TableIds, id)
		}
	}
	if len(r.PartitionIds) == 0 && len(r.TableIds) == 0 {
		return nil
	}
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.GonePartitions, r)
	if err != nil {
		return err
	}
	for _, id := range reply.TableIds {
		if t := tables[id]; t.Groups == 0 {
			n.Groups.Forget(id)
			n.WALs.RemoveTable(t.DBID, id)
		}
	}
	if len(reply.PartitionIds) == 0 {
		return nil
	}
	gone := map[int64]storage.Disposal{}
	for _, id := range reply.PartitionIds {
		gone[id] = storage.Erase
		if d.unseen[id] {
			gone[id] = storage.ToTrash
		}
	}
	if err := n.Engine.DropPartitions(ctx, gone); err != nil {
		return err
	}
	for _, id := range reply.PartitionIds {
		if d.unseen[id] {
			n.log.Info("a dropped partition was moved to the trash", "partition_id", id)
		} else {
			n.log.Info("a dropped partition was erased", "partition_id", id)
		}
	}
	return nil
}
