package write

import (
	"context"
	"log/slog"
	"math"
	"sync"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/autoid"
	"dorisgo/internal/batch"
	"dorisgo/internal/pulse"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// Options are the parts of a Writer.
type Options struct {
	BackendID int64
	Tables    *Resolver
	Groups    *groupcommit.Manager
	Sink      *sink.Sink
	// Forwarder is nil if every load joins a group here.
	Forwarder Forwarder
	// Suspicion is what the leader thinks of a backend.
	Suspicion func(backendID int64) fepb.Suspicion
	// HasKeys asks a replica which of some keys it has.
	HasKeys func(ctx context.Context, backendID int64, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error)
	// Lookup reads rows by key from a replica.
	Lookup func(ctx context.Context, backendID int64, r *bepb.LookupRequest) (*bepb.LookupReply, error)
	// Scan runs a query on this backend. Each block is valid during its call of take.
	Scan func(ctx context.Context, r *bepb.QueryRequest, take func(*block.Block) error) error
	// MaxRowBytes returns the current max_row_bytes. Nil means no limit.
	MaxRowBytes func() int
	// PublishWait is how long TxnCommit waits for VISIBLE: half of txn_commit_rpc_timeout_ms, as in Doris.
	PublishWait time.Duration
	// ForceSync returns wait_internal_group_commit_finish, which makes async loads run as sync.
	ForceSync func() bool
	// Pulse counts loads and commits for Activity. Groups must add their own commits to it.
	Pulse  *pulse.Tables
	Logger *slog.Logger
}

// Writer stores blocks, in a group or in a transaction of their own. It is safe for concurrent use.
type Writer struct {
	Options
	aborter *aborter
	drafts  *batch.Batcher[draftKey, draft]
	// endDrafts cancels those that are under way.
	endDrafts    context.CancelFunc
	changes      *batch.Batcher[txn.Use, []*change]
	ids          autoid.Filler
	underWay     updatesUnderWay
	forwardRates loadRates
}

// NewWriter returns a writer, whose Run the caller must start.
func NewWriter(o Options) *Writer {
	if o.MaxRowBytes == nil {
		o.MaxRowBytes = func() int { return math.MaxInt }
	}
	if o.Pulse == nil {
		o.Pulse = &pulse.Tables{}
	}
	a := &aborter{sink: o.Sink, log: o.Logger, wake: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(context.Background()) // a draft outlives the loads that leave it
	w := &Writer{Options: o, aborter: a, ids: autoid.Filler{Take: o.Sink.TakeIDs}, endDrafts: cancel}
	w.drafts = w.newDrafts(ctx)
	w.changes = batch.New[txn.Use](batch.Options[[]*change]{Run: w.runChanges})
	return w
}

// Run aborts the transactions that loads leave undecided. When ctx ends, it ends the drafts and returns.
func (w *Writer) Run(ctx context.Context) {
	var aborts sync.WaitGroup
	aborts.Go(func() { w.aborter.run(ctx) })
	<-ctx.Done()
	w.endDrafts()
	w.drafts.Close()
	aborts.Wait()
}

// Blocks yields the rows of a load in their order, to one goroutine at a time.
type Blocks interface {
	// Next returns io.EOF after the last block, and any other error if the load must fail. The caller owns the
	// block, which has at least one row, and all columns of the table in their order, with defaults filled in.
	Next(ctx context.Context) (*block.Block, error)
}

// Token identifies the repeats of a load. It is zero if the load has no token.
type Token struct {
	// Key is that of the client's token, and Sum returns the checksum of what the client sent. Without a Key,
	// Derive may return a derived token. Both functions are valid once all rows have been read.
	Key    uint64
	Sum    func() uint32
	Derive func() txn.Token
}

// Final returns the client's token, or else the derived one. The caller must have read all rows.
func (t Token) Final() txn.Token {
	if t.Derive != nil {
		return t.Derive()
	}
	return t.WithSum()
}

// WithSum returns the client's token with its checksum. The caller must have read all rows.
func (t Token) WithSum() txn.Token {
	if t.Key == 0 {
		return txn.Token{}
	}
	return txn.Token{Key: t.Key, Sum: t.Sum()}
}

// ErrStopping refuses work that arrives while the backend stops.
var ErrStopping = doriserr.New(doriserr.NotAdmitted, "be is stopping")

// decode makes a block of the encoded rows of t.
func decode(t *meta.Table, encoded []byte) (*block.Block, error) {
	rows := block.New(t.Types())
	_, err := block.DecodeAppend(rows, encoded)
	return rows, err
}
