package be

import (
	"context"

	berpc "dorisgo/be/rpc"
	"dorisgo/be/streamload"
	"dorisgo/be/write"
	"dorisgo/rpc/bepb"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
)

// rpcServer is the node's bepb.BackendServer. The Inserter answers Insert, and the Relay LoadData.
type rpcServer struct {
	*berpc.Server
	*write.Inserter
	streamload.Relay
	n      *Node
	copier *write.Copier
}

// CopyTablet implements bepb.BackendServer. The log, not the term, decides whether a copy counts.
func (s *rpcServer) CopyTablet(ctx context.Context, r *bepb.CopyTabletRequest) (*bepb.CopyTabletReply, error) {
	return &bepb.CopyTabletReply{}, s.copier.CopyTablet(ctx, r)
}

// PinFiles implements bepb.BackendServer.
func (s *rpcServer) PinFiles(q *bepb.PinFilesRequest, stream bepb.Backend_PinFilesServer) error {
	return s.n.Pins.Pin(stream.Context(), q, stream.Send)
}

// RenewFiles implements bepb.BackendServer.
func (s *rpcServer) RenewFiles(_ context.Context, q *bepb.RenewFilesRequest) (*bepb.RenewFilesReply, error) {
	return s.n.Pins.Renew(q), nil
}

// CheckJob implements bepb.BackendServer.
func (s *rpcServer) CheckJob(ctx context.Context, r *bepb.CheckJobRequest) (*bepb.KafkaTopic, error) {
	return s.n.kafka.CheckJob(ctx, r)
}

// RunTask implements bepb.BackendServer. It needs no term: the log refuses a batch that another leader's task has loaded.
func (s *rpcServer) RunTask(r *bepb.RoutineJob, stream bepb.Backend_RunTaskServer) error {
	return s.n.kafka.RunTask(stream.Context(), r, stream.Send)
}

// BuildIndex gives a tablet's files the word filters that the table's indexes ask for.
// It changes no row, so any leader may ask.
func (s *rpcServer) BuildIndex(ctx context.Context, r *bepb.BuildIndexRequest) (*bepb.BuildIndexReply, error) {
	if err := s.Catalog.Wait(ctx, r.CatalogIndex); err != nil {
		return nil, err
	}
	fields := s.n.policies.fieldsOf(r.PartitionId)
	if fields == nil {
		return &bepb.BuildIndexReply{}, nil
	}
	return &bepb.BuildIndexReply{}, s.Engine.RewriteFiles(ctx, r.TabletId, func(f rowfile.File) (bool, error) {
		file, reader, err := rowfile.Open(ctx, f)
		if err != nil {
			return false, err
		}
		return reader.LacksFilters(fields), file.Close()
	})
}

// Purge removes deleted and replaced values from the disks. It may take hours, so a stop does not wait for it.
// It changes no row, so any frontend may ask.
func (s *rpcServer) Purge(ctx context.Context, r *bepb.PurgeRequest) (*bepb.PurgeReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.Stopping, cancel)()
	p := storage.Purge{Partitions: map[int64]storage.PurgeVersions{}}
	for _, part := range r.Partitions {
		p.Partitions[part.Id] = storage.PurgeVersions{Through: part.Version, Forget: part.Forget}
	}
	if r.UrgentTableId != 0 {
		p.Urgent = &storage.UrgentPurge{TabletIDs: r.TabletIds, EndPins: func() {
			s.n.exporter.ForgetTable(ctx, r.UrgentTableId)
			s.n.Pins.EndRetired(r.UrgentTableId)
		}}
	}
	keeps, err := s.Engine.Purge(ctx, p)
	return &bepb.PurgeReply{KeepsDeletes: keeps}, err
}
