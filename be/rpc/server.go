package rpc

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"dorisgo/be/catalog"
	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/filestore"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
)

type sendChunk = func(*bepb.QueryChunk) error

// Executor answers queries and reads by key. It and Files are interfaces so that tests of
// replication need not link DuckDB.
type Executor interface {
	Query(context.Context, *bepb.QueryRequest, sendChunk) error
	Lookup(context.Context, *bepb.LookupRequest) (*bepb.LookupReply, error)
	Cost(ctx context.Context, queryIDs []string) *bepb.QueryCost
}

// Files writes the results of queries to users' files, and opens backup repositories.
type Files interface {
	Export(ctx context.Context, r *bepb.QueryRequest, query func(context.Context, *bepb.QueryRequest, sendChunk) error, send sendChunk) error
	OpenRepository(uri string, properties map[string]string) (store filestore.Store, folder string, err error)
}

// Server implements bepb.BackendServer, except for the calls that package be adds.
type Server struct {
	bepb.UnimplementedBackendServer
	Engine      *storage.Engine
	Exec        Executor
	Catalog     *catalog.Catalog
	WALs        *wal.Manager
	GroupCommit *groupcommit.Manager
	Loads       *write.Service
	History     *ingest.History
	Files       Files
	// Uploads has the slots of the tablets that backups save.
	Uploads *share.Queue
	// Stopping ends the calls that wait for S3, or else a graceful stop would wait for them.
	Stopping context.Context
	// Stuck reports whether writes would only pile up behind a disk that hangs. It may be nil.
	Stuck func() bool
	// Vitals answers pings.
	Vitals func() *bepb.Vitals
	// RemoveGone, if set, removes the replicas that the leader has dropped.
	RemoveGone func(context.Context) error
	// Fetch reads a tablet of another BE.
	Fetch  func(ctx context.Context, backendID int64, r *bepb.FetchTabletRequest) (bepb.Backend_FetchTabletClient, error)
	Logger *slog.Logger
	// PublishHelpers is how many more goroutines may publish the partitions of a slow order.
	PublishHelpers int

	fence fence
}

// fence refuses what a deposed leader sends. Publish needs no memory across
// restarts: the storage compares transaction and rowsets of each version.
type fence struct {
	mu        sync.Mutex
	metaEpoch uint64
	term      uint64
}

func (o *fence) check(metaEpoch, term uint64) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if metaEpoch < o.metaEpoch || metaEpoch == o.metaEpoch && term < o.term {
		return doriserr.New(doriserr.StaleEpoch, "outdated order of meta epoch %d, term %d: this backend has seen %d, %d", metaEpoch, term, o.metaEpoch, o.term)
	}
	o.metaEpoch, o.term = metaEpoch, term
	return nil
}

// FenceBefore has s refuse the orders of leaders before that of a term, which
// registered this BE: it does not remember the leaders of its last incarnation.
func (s *Server) FenceBefore(metaEpoch, term uint64) {
	s.fence.metaEpoch, s.fence.term = metaEpoch, term
}

// HandleCalls makes a server offer those of the calls of s that do not come by gRPC.
func (s *Server) HandleCalls(srv *peer.Server) {
	peer.HandleCalls(srv, peer.BackendPingService, s.Status)
	peer.HandleCalls(srv, writeService, s.store)
	peer.HandleCalls(srv, peer.LookupService, func(ctx context.Context, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
		return s.Exec.Lookup(ctx, r)
	})
	peer.HandleCalls(srv, peer.FlushService, func(ctx context.Context, r *bepb.FlushRequest) (*bepb.FlushReply, error) {
		return &bepb.FlushReply{Empty: s.GroupCommit.Flush(ctx, r.TableId, r.Through)}, nil
	})
	peer.HandleCalls(srv, peer.PublishService, s.Publish)
}

// WriteRowsets implements bepb.BackendServer.
func (s *Server) WriteRowsets(stream bepb.Backend_WriteRowsetsServer) error {
	all := &bepb.WriteRowsetsReply{}
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return stream.SendAndClose(all)
		}
		if err != nil {
			return err
		}
		reply, err := s.store(stream.Context(), r)
		if err != nil {
			return err
		}
		if reply.SlowDownUs > all.SlowDownUs {
			all.SlowDownUs, all.BacklogUs = reply.SlowDownUs, reply.BacklogUs
		}
		all.IncompleteTablets = append(all.IncompleteTablets, reply.IncompleteTablets...)
	}
}

func tabletReplicas(list []*bepb.TabletReplica) []storage.TabletReplica {
	out := make([]storage.TabletReplica, len(list))
	for i, r := range list {
		out[i] = storage.TabletReplica{TabletID: r.TabletId, ReplicaID: r.ReplicaId, FromClone: r.FromClone, Complete: r.Whole}
	}
	return out
}

// appendHoles adds holes to a reply; the last one of a tablet is what holds.
func appendHoles(list []*bepb.TabletHole, holes []storage.Hole) []*bepb.TabletHole {
	for _, h := range holes {
		hole := &bepb.TabletHole{PartitionId: h.PartitionID, TabletId: h.TabletID, ReplicaId: h.ReplicaID, Version: h.Version, Sequence: h.Sequence}
		list = append(slices.DeleteFunc(list, func(o *bepb.TabletHole) bool { return o.TabletId == h.TabletID }), hole)
	}
	return list
}

func (s *Server) publish(ctx context.Context, v *bepb.PublishVersion) ([]storage.Hole, error) {
	p := storage.Publish{PartitionID: v.PartitionId, Version: v.Version, TxnID: v.TxnId, Visible: v.Visible, CountsAs: v.CountsAs, Forget: v.Forget, Recovered: v.Recovered}
	for _, t := range v.Tablets {
		if len(t.RowsetId) != len(rowset.ID{}) {
			return nil, doriserr.New(doriserr.Corrupt, "a rowset id has %d bytes", len(t.RowsetId))
		}
		for part := range max(t.Parts, 1) {
			p.Tablets = append(p.Tablets, storage.PublishTablet{
				TabletID: t.TabletId, RowsetID: rowset.ID(t.RowsetId).Part(part), ReplicaID: t.ReplicaId, FromClone: t.FromClone,
			})
		}
	}
	return s.Engine.Publish(ctx, p)
}

// Query implements bepb.BackendServer.
func (s *Server) Query(r *bepb.QueryRequest, stream bepb.Backend_QueryServer) error {
	if r.Outfile != nil {
		return s.Files.Export(stream.Context(), r, s.Exec.Query, stream.Send)
	}
	return s.Exec.Query(stream.Context(), r, stream.Send)
}

// Cost implements bepb.BackendServer.
func (s *Server) Cost(ctx context.Context, r *bepb.CostRequest) (*bepb.QueryCost, error) {
	return s.Exec.Cost(ctx, r.QueryIds), nil
}

func (s *Server) store(ctx context.Context, r *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	if s.Stuck != nil && s.Stuck() {
		return nil, doriserr.New(doriserr.Blocked, "its disk hangs: see `dorisgo cluster status`")
	}
	return storeRowsets(ctx, s.Engine, s.RemoveGone, r, schema.FromPB(r.Columns))
}

// Status implements bepb.BackendServer.
func (s *Server) Status(_ context.Context, r *bepb.StatusRequest) (*bepb.StatusReply, error) {
	if r.Ping {
		leased := s.Catalog.Leased() // first, since the lease covers only an index that is read after it
		index, _ := s.Catalog.Index()
		return &bepb.StatusReply{Vitals: s.Vitals(), CatalogIndex: index, CatalogLeased: leased}, nil
	}
	reply := &bepb.StatusReply{Wals: map[int64]int64{}}
	for table, n := range s.WALs.Counts() {
		reply.Wals[table] = int64(n)
	}
	if len(r.TableIds) > 0 {
		reply.Tables, reply.Seconds = s.Loads.Activity(r.TableIds)
	}
	return reply, nil
}

// Groups implements bepb.BackendServer.
func (s *Server) Groups(_ context.Context, r *bepb.GroupsRequest) (*bepb.GroupsReply, error) {
	list, known := s.GroupCommit.Progress(r.TableId, r.TokenKey)
	if !known {
		return nil, doriserr.New(doriserr.NotAdmitted, "it is still reading its WALs")
	}
	reply := &bepb.GroupsReply{}
	for _, p := range list {
		g := &bepb.GroupProgress{TxnId: p.TxnID, Stage: string(p.Stage), Loads: int64(p.Loads), Rows: p.Rows, Wal: strings.ToValidUTF8(p.WAL, "?")}
		if !p.Due.IsZero() {
			g.DueMs = p.Due.UnixMilli()
		}
		if p.Err != nil {
			g.Error = strings.ToValidUTF8(p.Err.Error(), "?")
		}
		reply.Groups = append(reply.Groups, g)
	}
	return reply, nil
}

// AwaitCatalog implements bepb.BackendServer.
func (s *Server) AwaitCatalog(ctx context.Context, r *bepb.AwaitCatalogRequest) (*bepb.AwaitCatalogReply, error) {
	return &bepb.AwaitCatalogReply{}, s.Catalog.Wait(ctx, r.Index)
}

// Seal implements bepb.BackendServer. An early seal is harmless, whoever asks for it.
func (s *Server) Seal(_ context.Context, r *bepb.SealRequest) (*bepb.SealReply, error) {
	if r.Reader {
		s.GroupCommit.Want(r.TableId, r.Through)
	} else {
		s.GroupCommit.SealThrough(r.TableId, r.Through)
	}
	return &bepb.SealReply{}, nil
}

// recordsAtOnce is how many records go in one message.
const recordsAtOnce = 256

// StreamLoads implements bepb.BackendServer.
func (s *Server) StreamLoads(r *bepb.StreamLoadsRequest, stream bepb.Backend_StreamLoadsServer) error {
	records, err := s.History.Find(r)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(records, recordsAtOnce) {
		if err := stream.Send(&bepb.StreamLoadsReply{Records: part}); err != nil {
			return err
		}
	}
	return nil
}
