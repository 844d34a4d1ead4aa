package write

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/insert"
	"dorisgo/value"
)

// A statement gathers insertBlockBytes of rows for each write, and at most insertsAtOnce
// statements gather at a time. The sink bounds the blocks that are being written.
const (
	insertBlockBytes = 16 << 20
	insertsAtOnce    = 16
)

// QueryFunc runs a query and passes on the chunks of its result, as exec.Executor.Query does.
type QueryFunc func(context.Context, *bepb.QueryRequest, func(*bepb.QueryChunk) error) error

// Inserter runs INSERT ... SELECT (docs/internals/protocol/changes.md#commit-on-order). It is safe for concurrent use.
type Inserter struct {
	s          *Service
	query      QueryFunc
	blockBytes int
	slots      *share.Queue
}

// NewInserter returns an inserter that writes at most about blockBytes at a time.
func NewInserter(s *Service, query QueryFunc, blockBytes int) *Inserter {
	return &Inserter{s: s, query: query, blockBytes: min(blockBytes, insertBlockBytes), slots: share.NewQueue(insertsAtOnce)}
}

// Insert runs one statement as one transaction, and commits only when the frontend orders the commit.
func (in *Inserter) Insert(stream bepb.Backend_InsertServer) (err error) {
	w := in.s.w
	if entered := in.s.inflight.Enter(); !entered {
		return doriserr.New(doriserr.Stopping, "backend %d is stopping", w.BackendID)
	}
	var item *bepb.LoadItem
	var conv *insert.Converter
	defer func(start time.Time) {
		rows := 0
		if conv != nil {
			rows = conv.Result().Loaded
		}
		in.s.finish(item, start, int64(rows), err)
	}(time.Now())
	first, err := stream.Recv()
	if err != nil {
		return doriserr.FromStatus(err)
	}
	ctx := stream.Context()
	item = first.Job.GetLoad()
	target, err := in.target(ctx, first.Job)
	if err != nil {
		return err
	}
	conv = insert.NewConverter(target)
	if item.Turn != nil {
		return in.serveUnderLease(stream, first.Job, target.Table(), conv)
	}
	tx, err := w.begin(ctx, itemBegin(target.Table(), item))
	if err != nil {
		return err
	}
	out, err := w.drive(ctx, tx, commitOptions{wait: w.visibleWait(item), freesLabel: true}, func(error) (payload, error) {
		written, err := in.write(ctx, tx, target.Table(), first.Job, conv)
		err = cmp.Or(err, tx.Admits(item.BeginBy))
		if err == nil {
			err = awaitCommitOrder(stream, conv.Result())
		}
		return payload{written, txn.TokenOf(item.Token), int64(conv.Result().Filtered)}, err
	})
	if err != nil {
		return err
	}
	return stream.Send(&bepb.InsertReply{Outcome: ownReply(&tx, &out)})
}

// serveUnderLease writes a statement's rows under a table lease.
func (in *Inserter) serveUnderLease(stream bepb.Backend_InsertServer, job *bepb.InsertJob, t *meta.Table, conv *insert.Converter) error {
	written, err := in.write(stream.Context(), leaseTxn(job.Load.Turn), t, job, conv)
	if err != nil {
		return err
	}
	reply := insertReply(conv.Result())
	if reply.Outcome, err = writtenReply(written); err != nil {
		return err
	}
	return stream.Send(reply)
}

func insertReply(res insert.Result) *bepb.InsertReply {
	return &bepb.InsertReply{
		Loaded: int64(res.Loaded), Filtered: int64(res.Filtered), FirstError: []byte(res.FirstError), FirstId: res.FirstID,
		Unconverted: int64(res.Unconverted), FirstUnconverted: []byte(res.FirstUnconverted), ShortYear: res.ShortYear,
		SkippedDeletes: int64(res.SkippedDeletes),
	}
}

func (in *Inserter) target(ctx context.Context, job *bepb.InsertJob) (*insert.Target, error) {
	if len(job.GetLoad().GetRequestId()) != 16 || job.Query == nil {
		return nil, doriserr.New(doriserr.Internal, "an INSERT came without a request id or a query")
	}
	t, err := in.s.w.findTable(ctx, job.Load)
	if err != nil {
		return nil, err
	}
	zone, err := value.ParseZone(job.Zone)
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Analysis, err, "cannot load in time_zone %s", job.Zone)
	}
	newTarget := insert.NewTarget
	if job.Load.Partial != nil {
		newTarget = insert.NewPartialTarget
	}
	target, err := newTarget(t, job.Columns, time.UnixMicro(job.NowUs), zone, job.Strict)
	if err != nil {
		return nil, err
	}
	switch o := job.Load.Overwrite; {
	case job.Load.Stored:
		err = target.IntoAgain(job.Load.Partitions)
	case o != nil && !o.NewPartitions:
		err = target.IntoPresent(job.Load.Partitions)
	default:
		err = target.Into(job.Load.Partitions)
	}
	db, _ := in.s.w.Tables.Catalog.DatabaseByID(t.DBID)
	target.PassHeldBack(db)
	return target, err
}

// awaitCommitOrder reports what was written, and returns nil if the frontend orders the commit.
func awaitCommitOrder(stream bepb.Backend_InsertServer, res insert.Result) error {
	if err := stream.Send(insertReply(res)); err != nil {
		return doriserr.FromStatus(err)
	}
	if order, err := stream.Recv(); err != nil || !order.Commit {
		return doriserr.New(doriserr.Canceled, "the frontend gave the statement up after %d rows were written and %d filtered", res.Loaded, res.Filtered)
	}
	return nil
}

// write streams the result of a query to the replicas of t.
func (in *Inserter) write(ctx context.Context, tx sink.Txn, t *meta.Table, job *bepb.InsertJob, conv *insert.Converter) (*sink.Written, error) {
	leave, err := in.slots.EnterAs(ctx, job.Query.User)
	if err != nil {
		return nil, fmt.Errorf("the statement waited for %d other INSERTs with a query: %w", insertsAtOnce, ctx.Err())
	}
	defer leave()
	w := in.s.w
	reading, stopReading := context.WithCancel(ctx)
	defer stopReading()
	next, stop := iter.Pull2(in.blocks(reading, t, job.Query, conv))
	defer stop()
	t, err = w.prepareTable(ctx, t, tx, job.Load)
	if err != nil {
		return nil, err
	}
	defer w.underWay.end(tx.ID)
	rows := func(ctx context.Context) (*block.Block, error) {
		defer context.AfterFunc(ctx, stopReading)() // a failed write ends the query
		b, err, ok := next()
		if !ok {
			return nil, io.EOF
		}
		if err != nil {
			return nil, err
		}
		ids, err := w.ids.Fill(ctx, t, b, job.NumbersZero)
		conv.Numbered(ids.First)
		return b, err
	}
	var written *sink.Written
	if deletes := job.Load.Deletes; deletes != nil {
		written, err = w.Sink.StreamAfterDeletes(ctx, tx, t, job.Load.Partitions, deletes, rows)
	} else {
		written, err = w.Sink.WriteStream(ctx, tx, t, w.prepareItemRows(tx, t, job.Load, rows))
	}
	if _, read := doriserr.PlaceOf(err); !read && doriserr.Is(err, doriserr.NoBackend) {
		// The frontend would blame this backend and run the query again on another one, in vain.
		err = doriserr.New(doriserr.FewReplicas, "%s", err)
	}
	return written, err
}

// blocks runs a query and yields its result as rows of t.
func (in *Inserter) blocks(ctx context.Context, t *meta.Table, q *bepb.QueryRequest, conv *insert.Converter) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		var result *block.Block
		rows, more := block.New(t.Types()), true
		err := in.query(ctx, q, func(c *bepb.QueryChunk) error {
			if result == nil && len(c.Columns) > 0 {
				result = block.New(value.Types(schema.FromPB(c.Columns)))
			}
			conv.Doubted(c.ShortYear)
			if len(c.Block) == 0 {
				return nil
			}
			result.Reset()
			if _, err := block.DecodeAppend(result, c.Block); err != nil {
				return err
			}
			if err := conv.Append(rows, result); err != nil || rows.Bytes() < in.blockBytes {
				return err
			}
			more = yield(rows, nil)
			if !more {
				return context.Canceled
			}
			rows = block.New(t.Types())
			return nil
		})
		if more && (err != nil || rows.Rows() > 0) {
			yield(rows, err)
		}
	}
}
