package rpc

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"sync/atomic"

	"dorisgo/be/catalog"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

const (
	// writeChunk is the size at which rowsets for another BE are sent on.
	writeChunk = 4 << 20
	// smallWrite is up to which size rowsets go in one message and not by gRPC,
	// whose flow control is for more.
	smallWrite = 1 << 20
	// writeService takes a WriteRowsetsRequest in each call, peer.PublishService a
	// PublishRequest.
	writeService = "write"
)

// Peers reaches backends by id: this one directly, others by gRPC.
type Peers struct {
	Self    int64
	Engine  *storage.Engine
	Catalog *catalog.Catalog
	Pool    *peer.Pool
	// RemoveGone is that of Server.
	RemoveGone func(context.Context) error

	lastColumns atomic.Pointer[decodedColumns]
}

// decodedColumns are columns in both forms. Nobody changes them.
type decodedColumns struct {
	wire    []*bepb.ColumnDesc
	columns []value.Column
}

// columnsOf remembers its last answer, since this backend's writes to a table share their descriptions of columns.
func (p *Peers) columnsOf(r *bepb.WriteRowsetsRequest) []value.Column {
	last := p.lastColumns.Load()
	if last == nil || !slices.Equal(last.wire, r.Columns) {
		last = &decodedColumns{r.Columns, schema.FromPB(r.Columns)}
		p.lastColumns.Store(last)
	}
	return last.columns
}

func (p *Peers) node(id int64) (peer.Node, error) {
	b, ok := p.Catalog.Backend(id)
	if !ok {
		return peer.Node{}, doriserr.New(doriserr.NoBackend, "Backend [%d] does not exist", id)
	}
	return peer.Node{UUID: b.UUID, Addr: net.JoinHostPort(b.Host, strconv.Itoa(b.RPCPort))}, nil
}

// liveNode spares a call the wait for a backend that is dead.
func (p *Peers) liveNode(id int64) (peer.Node, error) {
	if p.Catalog.Dead(id) {
		return peer.Node{}, doriserr.New(doriserr.NoBackend, "it is not alive")
	}
	return p.node(id)
}

// Ping asks another backend for its vitals.
func (p *Peers) Ping(ctx context.Context, id int64) (*bepb.Vitals, error) {
	to, err := p.node(id)
	if err != nil {
		return nil, err
	}
	return p.Pool.Ping(ctx, to)
}

// PingLarge sends another backend some padding.
func (p *Peers) PingLarge(ctx context.Context, id int64, padding []byte) error {
	to, err := p.node(id)
	if err != nil {
		return err
	}
	return p.Pool.PingLarge(ctx, to, padding)
}

// Load gives a load to another backend. NotAdmitted means that the backend has stored nothing of it.
func (p *Peers) Load(ctx context.Context, id int64, item *bepb.LoadItem, giveUp func() bool) (*bepb.LoadReply, error) {
	to, err := p.node(id)
	if err != nil {
		return nil, doriserr.Wrap(doriserr.NotAdmitted, err, "the load was not sent")
	}
	reply := &bepb.LoadReply{}
	err = p.Pool.Calls(to, peer.LoadService).CallIfReached(ctx, item, reply, giveUp)
	if peer.NotSent(err) {
		return nil, doriserr.Wrap(doriserr.NotAdmitted, err, "the load was not sent to backend %d", id)
	}
	return reply, err
}

// WriteRowsets stores rowsets on a backend, durably.
func (p *Peers) WriteRowsets(ctx context.Context, id int64, r *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	if id == p.Self {
		return storeRowsets(ctx, p.Engine, p.RemoveGone, r, p.columnsOf(r))
	}
	to, err := p.liveNode(id)
	if err != nil {
		return nil, err
	}
	size := 0
	for _, rs := range r.Rowsets {
		size += len(rs.Data) + len(rs.Delete)
	}
	if size <= smallWrite {
		return peer.Call[bepb.WriteRowsetsReply](ctx, p.Pool.Calls(to, writeService), r)
	}
	return streamRowsets(ctx, p.Pool.Backend(to), r)
}

// streamRowsets is WriteRowsets in as many messages as it takes.
func streamRowsets(ctx context.Context, c bepb.BackendClient, r *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	stream, err := c.WriteRowsets(ctx)
	if err != nil {
		return nil, doriserr.FromStatus(err)
	}
	rowsets := r.Rowsets
	for first := true; first || len(rowsets) > 0; first = false {
		n, size := 0, 0
		for n < len(rowsets) && (n == 0 || size < writeChunk) {
			size += len(rowsets[n].Data) + len(rowsets[n].Delete)
			n++
		}
		part := &bepb.WriteRowsetsRequest{
			TxnId: r.TxnId, OwnerEpoch: r.OwnerEpoch, TableId: r.TableId, SchemaVersion: r.SchemaVersion,
			Columns: r.Columns, Rowsets: rowsets[:n], Replay: r.Replay, Replicas: replicasOf(r.Replicas, rowsets[:n]),
		}
		if err := stream.Send(part); err != nil {
			break // CloseAndRecv has the reason
		}
		rowsets = rowsets[n:]
	}
	reply, err := stream.CloseAndRecv()
	return reply, doriserr.FromStatus(err)
}

// replicasOf are the replicas that rowsets are for.
func replicasOf(all []*bepb.TabletReplica, rowsets []*bepb.Rowset) []*bepb.TabletReplica {
	if len(rowsets) == len(all) {
		return all
	}
	var out []*bepb.TabletReplica
	for _, rs := range rowsets {
		if i := slices.IndexFunc(all, func(r *bepb.TabletReplica) bool { return r.TabletId == rs.TabletId }); i >= 0 {
			out = append(out, all[i])
		}
	}
	return out
}

// Fetch streams a tablet's rowsets from another backend.
func (p *Peers) Fetch(ctx context.Context, id int64, r *bepb.FetchTabletRequest) (bepb.Backend_FetchTabletClient, error) {
	to, err := p.node(id)
	if err != nil {
		return nil, err
	}
	stream, err := p.Pool.Backend(to).FetchTablet(ctx, r)
	return stream, doriserr.FromStatus(err)
}

// Query runs a part of a statement on another backend.
func (p *Peers) Query(ctx context.Context, id int64, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error) {
	to, err := p.node(id)
	if err != nil {
		return nil, err
	}
	return p.Pool.Backend(to).Query(ctx, r)
}

// storeRowsets stores one request's rowsets in one batch for each root. cols are the request's columns.
func storeRowsets(ctx context.Context, e *storage.Engine, removeGone func(context.Context) error, r *bepb.WriteRowsetsRequest, cols []value.Column) (*bepb.WriteRowsetsReply, error) {
	replicas := map[int64]*bepb.TabletReplica{}
	for _, replica := range r.Replicas {
		replicas[replica.TabletId] = replica
	}
	pending := make([]storage.PendingRowset, len(r.Rowsets))
	for i, rs := range r.Rowsets {
		if replicas[rs.TabletId] == nil {
			return nil, doriserr.New(doriserr.Internal, "BUG: a rowset of tablet %d came without its replica", rs.TabletId)
		}
		if len(rs.Id) != len(rowset.ID{}) {
			return nil, doriserr.New(doriserr.Corrupt, "a rowset id has %d bytes, not %d", len(rs.Id), len(rowset.ID{}))
		}
		predicate, err := block.DecodePredicate(rs.Delete)
		if err != nil {
			return nil, err
		}
		pending[i] = storage.PendingRowset{
			Meta: rowset.Meta{
				ID: rowset.ID(rs.Id), TabletID: rs.TabletId, PartitionID: rs.PartitionId, TxnID: r.TxnId, SchemaVersion: r.SchemaVersion,
				Columns: cols, Rows: rs.Rows, Bytes: cmp.Or(rs.RowBytes, int64(len(rs.Data))), Checksum: rs.Checksum, Delete: predicate,
			},
			Data: rs.Data, File: rs.RowBytes != 0, ReplicaID: replicas[rs.TabletId].GetReplicaId(), FromClone: replicas[rs.TabletId].GetFromClone(),
		}
	}
	store := e.WritePending
	if r.Replay {
		store = e.WriteReplayed
	}
	err := store(ctx, r.TxnId, r.OwnerEpoch, pending)
	// A tablet can be placed here again while its dropped replica still awaits removal.
	if doriserr.Is(err, doriserr.Conflict) && removeGone != nil && removeGone(ctx) == nil {
		err = store(ctx, r.TxnId, r.OwnerEpoch, pending)
	}
	reply := &bepb.WriteRowsetsReply{IncompleteTablets: e.IncompleteTablets(pending)}
	if err == nil && !r.Replay {
		wait, backlog := e.SlowDown(r.TableId, pending)
		reply.SlowDownUs, reply.BacklogUs = wait.Microseconds(), backlog.Microseconds()
	}
	return reply, err
}
