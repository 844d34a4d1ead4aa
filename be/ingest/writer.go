package ingest

import (
	"context"
	"log/slog"
	"math"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/internal/autoid"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// WriterOptions are what a Writer is made of.
type WriterOptions struct {
	BackendID int64
	Tables    *Resolver
	Groups    *groupcommit.Manager
	Sink      *sink.Sink
	// HasKeys asks a replica which keys of a partial update it has.
	HasKeys func(ctx context.Context, backendID int64, r *bepb.HasKeysRequest) (*bepb.HasKeysReply, error)
	// Lookup reads rows by key from a replica.
	Lookup func(ctx context.Context, backendID int64, r *bepb.LookupRequest) (*bepb.LookupReply, error)
	// MaxRowBytes is max_row_bytes as it is now; nil for no limit.
	MaxRowBytes func() int
	// PublishWait is how long a Stream Load waits for VISIBLE before its answer
	// is Publish Timeout: half of txn_commit_rpc_timeout_ms, as in Doris.
	PublishWait time.Duration
	// ForceSync is wait_internal_group_commit_finish: async loads run as sync.
	ForceSync func() bool
	Logger    *slog.Logger
}

// Writer stores blocks, in a group or in a transaction of their own. It is safe for concurrent use.
type Writer struct {
	WriterOptions
	aborter *aborter
	ids     autoid.Filler
	growing growing
}

// NewWriter returns a writer, whose Run the caller must start.
func NewWriter(o WriterOptions) *Writer {
	if o.MaxRowBytes == nil {
		o.MaxRowBytes = func() int { return math.MaxInt }
	}
	return &Writer{WriterOptions: o, aborter: newAborter(o.Sink, o.Logger), ids: autoid.Filler{Take: o.Sink.TakeIDs}}
}

// Run aborts the transactions that loads leave undecided, until ctx ends.
func (w *Writer) Run(ctx context.Context) { w.aborter.run(ctx) }

// Normal implements Store.
func (w *Writer) Normal(ctx context.Context, n *NormalLoad) (NormalResult, error) {
	start, source := time.Now(), txn.BackendStreaming
	if n.Progress != nil {
		source = txn.RoutineLoadTask
	}
	tx, err := w.begin(ctx, n.Plan.Table, beginRequest(n.Plan.Table, n.RequestID, n.Label, n.Timeout, source))
	if err != nil {
		return NormalResult{}, err
	}
	defer w.growing.end(tx.ID)
	res := NormalResult{TxnID: tx.ID, BeginTime: time.Since(start)}
	t := w.placed(ctx, n.Plan.Table, tx)
	written, err := w.Sink.WriteStream(ctx, tx, t, w.partial(tx, t, n.Partial, w.Sink.VisibleWait, w.withIDs(t, n.Blocks.Next)))
	var filtered int64
	if err == nil && n.Written != nil {
		filtered, err = n.Written()
	}
	if err == nil && n.Progress != nil {
		written.Progress, err = n.Progress()
	}
	if err != nil && n.Progress != nil {
		_ = w.abort(ctx, tx, errBatchFailed) // it returns its argument
		return res, err
	}
	if err != nil {
		return res, w.abort(ctx, tx, err)
	}
	start = time.Now()
	if n.TwoPhase {
		// If the answer is lost the aborter asks for an abort, which is refused after a pre-commit.
		err := w.Sink.Precommit(ctx, tx, written, filtered)
		w.abortLater(tx, "the load was not pre-committed", err)
		res.CommitTime = time.Since(start)
		return res, err
	}
	out, err := w.commit(ctx, tx, n.Token.Final(), written, filtered, w.PublishWait)
	res.CommitTime = time.Since(start)
	res.Visible, res.Repeats = out.State == txn.Visible, out.Repeats
	return res, err
}

// withIDs fills the AUTO_INCREMENT column of a Stream Load's blocks.
func (w *Writer) withIDs(t *meta.Table, next groupcommit.Stream) groupcommit.Stream {
	return func(ctx context.Context) (*block.Block, error) {
		b, err := next(ctx)
		if err == nil {
			_, err = w.ids.Fill(ctx, t, b, false)
		}
		return b, err
	}
}
