package dispatch

import (
	"context"
	"log/slog"
	"sync/atomic"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/internal/autoid"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// Backends sends work to BEs.
type Backends interface {
	Reach(ctx context.Context, be *meta.Backend) error
	Load(ctx context.Context, be *meta.Backend, item *bepb.LoadItem) (*bepb.LoadReply, error)
	Insert(ctx context.Context, be *meta.Backend) (bepb.Backend_InsertClient, error)
	LoadData(ctx context.Context, be *meta.Backend) (bepb.Backend_LoadDataClient, error)
	Query(ctx context.Context, be *meta.Backend, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error)
	Cost(ctx context.Context, be *meta.Backend, r *bepb.CostRequest) (*bepb.QueryCost, error)
	ScanLocally(ctx context.Context, be *meta.Backend, r *bepb.QueryRequest, take func(*block.Block) error) (local bool, err error)
	Lookup(ctx context.Context, be *meta.Backend, r *bepb.LookupRequest) (*bepb.LookupReply, error)
	Seal(ctx context.Context, be *meta.Backend, r *bepb.SealRequest) error
	Flush(ctx context.Context, be *meta.Backend, r *bepb.FlushRequest) (empty []string, err error)
	PinFiles(ctx context.Context, be *meta.Backend, r *bepb.PinFilesRequest) (bepb.Backend_PinFilesClient, error)
	RenewFiles(ctx context.Context, be *meta.Backend, r *bepb.RenewFilesRequest) (*bepb.RenewFilesReply, error)
}

// Dispatcher is safe for concurrent use, once its exported fields are set.
type Dispatcher struct {
	Catalog  *access.Catalog
	Cluster  *cluster.Facts
	Backends Backends
	Router   *router.Router
	IDs      *autoid.Filler
	// Zone is this frontend's.
	Zone string
	// Leader calls the leader, which may be this frontend.
	Leader func() peer.Caller
	// Unfit says why this frontend must leave table leases to the others. It may be nil.
	Unfit func() error
	// Self has the keys that sign the tickets of scans.
	Self   *peer.Self
	Logger *slog.Logger

	// queries counts the plans of queries, which spread over replicas by it.
	queries   atomic.Uint64
	again     atomic.Uint64
	watches   watches
	estimates estimates
	listings  listings
}

// PlannedAgain is how many plans of queries were made because a replica could not be read.
func (d *Dispatcher) PlannedAgain() uint64 { return d.again.Load() }

// NotStored words the failure of an INSERT for which no commit was requested.
func NotStored(err error) error {
	if doriserr.Is(err, doriserr.Timeout) {
		return doriserr.New(doriserr.Timeout, "timeout: no rows were stored, see insert_timeout: %s", err)
	}
	return err
}

// inDoubt reports whether a load that failed with err may be stored all the same.
func inDoubt(err error) bool {
	return doriserr.Is(err, doriserr.Unknown) || doriserr.Is(err, doriserr.Timeout) || doriserr.Is(err, doriserr.Canceled)
}

// CommitError words the failure of a load that has begun, and may have been committed.
func CommitError(err error, db, label string) error {
	if inDoubt(err) {
		return WithLookup(doriserr.New(doriserr.Unknown, "the outcome of the load is unknown: %s", err), db, label)
	}
	return err
}

// WithLookup adds to an error how to find the outcome of its load, whose transaction must have begun.
func WithLookup(err error, db, label string) error {
	return doriserr.New(doriserr.KindOf(err), "%s. Check its status with: SHOW TRANSACTION FROM %s WHERE label = '%s'", err, db, label)
}
