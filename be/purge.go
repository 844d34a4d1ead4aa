package be

import (
	"context"

	"dorisgo/rpc/bepb"
	"dorisgo/storage"
)

// purge removes deleted and replaced values from the disks. It may take hours, so a stop does not wait for it.
func (n *Node) purge(ctx context.Context, r *bepb.PurgeRequest) (keepsDeletes bool, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.stopping, cancel)()
	p := storage.Purge{Partitions: map[int64]storage.PurgeVersions{}}
	for _, part := range r.Partitions {
		p.Partitions[part.Id] = storage.PurgeVersions{Through: part.Version, Forget: part.Forget}
	}
	if r.UrgentTableId != 0 {
		p.Urgent = &storage.UrgentPurge{TabletIDs: r.TabletIds, EndPins: func() {
			n.exporter.ForgetTable(ctx, r.UrgentTableId)
			n.Pins.EndRetired(r.UrgentTableId)
		}}
	}
	return n.Engine.Purge(ctx, p)
}
