package exec

import (
	"context"

	"dorisgo/rpc/bepb"
	"dorisgo/storage"
)

// pin pins a tablet at its version. Its errors say where they happened.
func (e *Executor) pin(ctx context.Context, t *bepb.ScanTablet) (*storage.Snapshot, error) {
	s, err := storage.WhenPublished(ctx, e.Storage, storage.PublishWait(t.Alternatives), func() (*storage.Snapshot, error) {
		return e.Storage.Snapshot(ctx, t.PartitionId, t.TabletId, t.Version)
	})
	if err != nil {
		return nil, e.failed(t.TabletId, err)
	}
	return s, nil
}

// failed is an error of reading a tablet here.
func (e *Executor) failed(tablet int64, err error) error {
	return storage.ReplicaError(e.Self, tablet, err)
}
