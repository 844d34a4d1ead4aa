// Package backends is an FE's way to BEs: loads, queries and orders.
package backends

import (
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// Backends implements dispatch.Backends and txnmgr.Orders over the node's pool, which
// ends what is under way. It is safe for concurrent use.
type Backends struct {
	// Health says whether a BE is alive, and whether it may run a job. It may be nil, or be set before the first call.
	Health func(id int64) (alive, able bool)

	pool *peer.Pool
	// local is the BE in this process, nil if there is none.
	local atomic.Pointer[localBackend]
	// bootEpochs maps a BE's id to the boot epoch that the last call was meant for.
	bootEpochs sync.Map
}

// Loader takes loads, direct writes, queries, scans and reads by key in this process; be.Node implements it.
type Loader interface {
	Query(ctx context.Context, r *bepb.QueryRequest, chunks chan<- *bepb.QueryChunk) error
	Scan(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) error
	Lookup(ctx context.Context, r *bepb.LookupRequest) (*bepb.LookupReply, error)
	Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error)
	WriteDirect(ctx context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error)
}

type localBackend struct {
	id int64
	Loader
}

// New returns a Backends over the node's connections.
func New(pool *peer.Pool) *Backends { return &Backends{pool: pool} }

// SetLocal makes loads for a BE go to l, which is in this process.
func (b *Backends) SetLocal(id int64, l Loader) { b.local.Store(&localBackend{id, l}) }

// Local is a BE if it is in this process, and otherwise nil.
func (b *Backends) Local(be *meta.Backend) Loader {
	if l := b.local.Load(); l != nil && l.id == be.ID {
		return l.Loader
	}
	return nil
}

// node is a BE as the pool dials it: no other one gets what is meant for it,
// wherever its address leads.
func node(b *meta.Backend) peer.Node {
	return peer.Node{UUID: b.UUID, Addr: net.JoinHostPort(b.Host, strconv.Itoa(b.RPCPort))}
}

// OpenObject opens one of a BE's S3 objects, which can be read while ctx lasts.
func (b *Backends) OpenObject(ctx context.Context, be *meta.Backend, p s3serve.Path) (s3serve.Object, error) {
	return s3serve.OpenRemote(ctx, b.pool, node(be), p)
}

// Dial returns a BE's plain client, whose streams need doriserr.FromStatus for their errors.
func (b *Backends) Dial(be *meta.Backend) bepb.BackendClient {
	if last, ok := b.bootEpochs.Load(be.ID); !ok || last.(uint64) < be.BootEpoch { // a ping may have failed before the first call
		b.pool.Restarted(node(be))
		b.bootEpochs.Store(be.ID, be.BootEpoch) // only now, or a concurrent call would get the failed connection
	}
	return b.pool.Backend(node(be))
}

// call calls a unary gRPC method of a BE. It would cancel a stream as it returns.
func call[Q, R any](ctx context.Context, b *Backends, be *meta.Backend, method func(bepb.BackendClient, context.Context, Q, ...grpc.CallOption) (R, error), request Q) (R, error) {
	watched, stop := b.watch(ctx, be.ID)
	defer stop()
	reply, err := method(b.Dial(be), watched, request)
	if err != nil && watched.Err() != nil && ctx.Err() == nil {
		return reply, context.Cause(watched)
	}
	return reply, err
}

// Load gives a load to a BE and waits for its answer. NotAdmitted means that the BE
// never got it.
func (b *Backends) Load(ctx context.Context, be *meta.Backend, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if l := b.Local(be); l != nil {
		return l.Load(ctx, item)
	}
	reply, err := peer.Call[bepb.LoadReply](ctx, b.pool.Calls(node(be), peer.LoadService), item)
	switch {
	case err == nil:
		return reply, nil
	case peer.NotSent(err):
		return nil, doriserr.Wrap(doriserr.NotAdmitted, err, "the load was not sent to backend %d", be.ID)
	case errors.Is(err, context.DeadlineExceeded):
		return nil, doriserr.New(doriserr.Timeout, "timeout: the load was sent to the backend and its outcome is unknown")
	case errors.Is(err, context.Canceled):
		return nil, doriserr.Wrap(doriserr.Unknown, err, "the load was sent to the backend and its outcome is unknown")
	}
	return nil, err
}

// Lookup reads rows by key, over a connection that no load or order shares.
func (b *Backends) Lookup(ctx context.Context, be *meta.Backend, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
	if l := b.Local(be); l != nil {
		return l.Lookup(ctx, r)
	}
	return peer.Call[bepb.LookupReply](ctx, b.pool.Calls(node(be), peer.LookupService), r)
}

// GiveUp ends the wait for all that a dead or stuck BE has not answered. The outcomes are unknown.
func (b *Backends) GiveUp(be *meta.Backend) { b.pool.HangUp(be.UUID) }

// ScanLocally gives the rows of a plain scan to take if the BE is in this process, and otherwise
// does nothing.
func (b *Backends) ScanLocally(ctx context.Context, be *meta.Backend, r *bepb.QueryRequest, take func(*block.Block) error) (local bool, err error) {
	if l := b.Local(be); l != nil {
		return true, l.Scan(ctx, r, take)
	}
	return false, nil
}

// reachTime is how long Reach waits for a connection.
const reachTime = 500 * time.Millisecond

// Reach returns an error if a BE takes no connection for loads. It costs nothing while
// there is one.
func (b *Backends) Reach(ctx context.Context, be *meta.Backend) error {
	if b.Local(be) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	return b.pool.Calls(node(be), peer.LoadService).Open(ctx)
}

// takeWait is how long a BE may need to take a statement. One that hangs is
// given up after it; one whose statement lasts is not.
const takeWait = 3 * time.Second

// Query starts a statement on its coordinator and returns when it was taken.
func (b *Backends) Query(ctx context.Context, be *meta.Backend, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	if l := b.Local(be); l != nil && r.Outfile == nil && len(r.Picks) == 0 {
		return queryLocally(ctx, l, r), nil
	}
	return peer.Taken(ctx, takeWait, func(ctx context.Context) (bepb.Backend_QueryClient, error) { return b.Dial(be).Query(ctx, r) })
}

// open opens a two-way stream, and returns when the BE has taken it.
func open[S grpc.ClientStream](ctx context.Context, b *Backends, be *meta.Backend, method func(bepb.BackendClient, context.Context, ...grpc.CallOption) (S, error)) (S, error) {
	return peer.Taken(ctx, takeWait, func(ctx context.Context) (S, error) { return method(b.Dial(be), ctx) })
}

// Insert opens the stream of an INSERT ... SELECT and returns when the BE has taken it.
func (b *Backends) Insert(ctx context.Context, be *meta.Backend) (bepb.Backend_InsertClient, error) {
	return open(ctx, b, be, bepb.BackendClient.Insert)
}

// LoadData opens the stream of a LOAD DATA and returns when the BE has taken it.
func (b *Backends) LoadData(ctx context.Context, be *meta.Backend) (bepb.Backend_LoadDataClient, error) {
	return open(ctx, b, be, bepb.BackendClient.LoadData)
}

// DirectWrite returns when the BE has taken the call.
func (b *Backends) DirectWrite(ctx context.Context, be *meta.Backend) (bepb.Backend_DirectWriteClient, error) {
	return open(ctx, b, be, bepb.BackendClient.DirectWrite)
}

// WriteSmall runs a direct write whose whole body is in r. NotAdmitted means that the BE has stored nothing of it.
func (b *Backends) WriteSmall(ctx context.Context, be *meta.Backend, r *bepb.DirectWriteRequest, giveUp func() bool) (*bepb.DirectReply, error) {
	reply := &bepb.DirectReply{}
	err := b.pool.Calls(node(be), peer.DirectService).CallIfReached(ctx, r, reply, giveUp)
	if peer.NotSent(err) {
		return nil, doriserr.Wrap(doriserr.NotAdmitted, err, "the request was not sent")
	}
	return reply, err
}

// PinFiles returns when the BE has taken the request.
func (b *Backends) PinFiles(ctx context.Context, be *meta.Backend, r *bepb.PinFilesRequest) (bepb.Backend_PinFilesClient, error) {
	return peer.Taken(ctx, takeWait, func(ctx context.Context) (bepb.Backend_PinFilesClient, error) { return b.Dial(be).PinFiles(ctx, r) })
}

// RenewFiles has a BE keep pinned files for longer.
func (b *Backends) RenewFiles(ctx context.Context, be *meta.Backend, r *bepb.RenewFilesRequest) (*bepb.RenewFilesReply, error) {
	return call(ctx, b, be, bepb.BackendClient.RenewFiles, r)
}

// Status asks a BE for its WAL counts.
func (b *Backends) Status(ctx context.Context, be *meta.Backend, tableIDs ...int64) (*bepb.StatusReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Status, &bepb.StatusRequest{TableIds: tableIDs})
}

// Groups has a BE describe groups that it has not committed yet.
func (b *Backends) Groups(ctx context.Context, be *meta.Backend, r *bepb.GroupsRequest) (*bepb.GroupsReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Groups, r)
}

// AwaitCatalog waits until a BE's copy of the catalog has reached an index.
func (b *Backends) AwaitCatalog(ctx context.Context, be *meta.Backend, index uint64) error {
	_, err := call(ctx, b, be, bepb.BackendClient.AwaitCatalog, &bepb.AwaitCatalogRequest{Index: index})
	return err
}

// CopyTablet is txnmgr.Rewriter.Copy.
func (b *Backends) CopyTablet(ctx context.Context, be *meta.Backend, r *bepb.CopyTabletRequest) error {
	_, err := call(ctx, b, be, bepb.BackendClient.CopyTablet, r)
	return err
}

// Cost asks a BE what some queries have cost it.
func (b *Backends) Cost(ctx context.Context, be *meta.Backend, r *bepb.CostRequest) (*bepb.QueryCost, error) {
	return call(ctx, b, be, bepb.BackendClient.Cost, r)
}

// Seal asks a BE to commit groups now.
func (b *Backends) Seal(ctx context.Context, be *meta.Backend, r *bepb.SealRequest) error {
	_, err := call(ctx, b, be, bepb.BackendClient.Seal, r)
	return err
}

// Flush has a BE commit groups for a reader, and returns the labels of those that are empty.
func (b *Backends) Flush(ctx context.Context, be *meta.Backend, r *bepb.FlushRequest) (empty []string, _ error) {
	reply, err := peer.Call[bepb.FlushReply](ctx, b.pool.Calls(node(be), peer.FlushService), r)
	return reply.GetEmpty(), err
}

// Partitions implements txnmgr.Held.
func (b *Backends) Partitions(ctx context.Context, be *meta.Backend, r *bepb.PartitionsRequest) (*bepb.PartitionsReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Partitions, r)
}

// StreamLoads asks a BE for finished Stream Loads that it remembers.
func (b *Backends) StreamLoads(ctx context.Context, be *meta.Backend, q *bepb.StreamLoadsRequest) ([]*bepb.StreamLoadRecord, error) {
	stream, err := b.Dial(be).StreamLoads(ctx, q)
	if err != nil {
		return nil, doriserr.FromStatus(err)
	}
	var out []*bepb.StreamLoadRecord
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, doriserr.FromStatus(err)
		}
		out = append(out, r.Records...)
	}
}

// Publish orders a BE to publish versions.
func (b *Backends) Publish(ctx context.Context, be *meta.Backend, r *bepb.PublishRequest) (*bepb.PublishReply, error) {
	return peer.Call[bepb.PublishReply](ctx, b.pool.Calls(node(be), peer.PublishService), r)
}

// CloneTablet orders a BE to fill a replica from another BE's.
func (b *Backends) CloneTablet(ctx context.Context, be *meta.Backend, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	return call(ctx, b, be, bepb.BackendClient.CloneTablet, r)
}

// CheckTablet has a BE sum up a replica's rows.
func (b *Backends) CheckTablet(ctx context.Context, be *meta.Backend, r *bepb.CheckTabletRequest) (*bepb.CheckTabletReply, error) {
	return call(ctx, b, be, bepb.BackendClient.CheckTablet, r)
}

// CoolTablet has a BE move a replica's rows to S3, or tell how far it has.
func (b *Backends) CoolTablet(ctx context.Context, be *meta.Backend, r *bepb.CoolTabletRequest) (*bepb.CoolTabletReply, error) {
	return call(ctx, b, be, bepb.BackendClient.CoolTablet, r)
}

// UseResource has a BE work on the objects of a resource.
func (b *Backends) UseResource(ctx context.Context, be *meta.Backend, r *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	return call(ctx, b, be, bepb.BackendClient.UseResource, r)
}

// Trash asks a BE about its trash, or has it emptied.
func (b *Backends) Trash(ctx context.Context, be *meta.Backend, r *bepb.TrashRequest) (*bepb.TrashReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Trash, r)
}

// BuildIndex has a BE give a replica's files their word filters.
func (b *Backends) BuildIndex(ctx context.Context, be *meta.Backend, r *bepb.BuildIndexRequest) error {
	_, err := call(ctx, b, be, bepb.BackendClient.BuildIndex, r)
	return err
}

// Purge has a BE remove deleted and replaced values from its disks.
func (b *Backends) Purge(ctx context.Context, be *meta.Backend, r *bepb.PurgeRequest) (*bepb.PurgeReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Purge, r)
}

// MeasureTablet asks a BE what a replica holds.
func (b *Backends) MeasureTablet(ctx context.Context, be *meta.Backend, r *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	return call(ctx, b, be, bepb.BackendClient.MeasureTablet, r)
}

// Salvage has a BE name, or give up, the damaged rowsets of a replica.
func (b *Backends) Salvage(ctx context.Context, be *meta.Backend, r *bepb.SalvageRequest) (*bepb.SalvageReply, error) {
	return call(ctx, b, be, bepb.BackendClient.Salvage, r)
}

// DistrustReplica orders a BE to take a replica out of service.
func (b *Backends) DistrustReplica(ctx context.Context, be *meta.Backend, r *bepb.DistrustReplicaRequest) error {
	_, err := call(ctx, b, be, bepb.BackendClient.DistrustReplica, r)
	return err
}
