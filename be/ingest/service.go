package ingest

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/be/inflight"
	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/pulse"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
	"dorisgo/sql/partition"
)

// ErrStopping refuses work that arrives while the backend stops.
var ErrStopping = doriserr.New(doriserr.NotAdmitted, "be is stopping")

// Service takes the loads that frontends send. It is safe for concurrent use.
type Service struct {
	w *Writer
	// inflight counts these loads, and refuses them once the node stops.
	inflight *inflight.Counter
	// pulse counts the loads that were answered: those of frontends in done, the Pipeline's in Count.
	pulse pulse.Tables
}

// NewService returns a service that writes with w.
func NewService(w *Writer, running *inflight.Counter) *Service {
	return &Service{w: w, inflight: running}
}

// Load runs one load for a frontend in the same process, on the caller's goroutine. ctx
// carries the load's deadline.
func (s *Service) Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if !s.inflight.Enter() {
		return nil, ErrStopping
	}
	start := time.Now()
	reply, err := s.load(ctx, item)
	s.done(item.TableId, start, item.Rows, err)
	return reply, err
}

// done ends every load of an FE that inflight admitted, whichever way it came. It is also where
// they are counted, so that none can end without.
func (s *Service) done(tableID int64, start time.Time, rows int64, err error) {
	s.pulse.Add(tableID, start, rows, err == nil)
	s.inflight.Leave()
}

// HandleBatch takes the loads that came together from an FE. Those that have their place
// in a group at once share a frame of its WAL, a goroutine that waits for that, and
// the message with their answers; every other one has a goroutine of its own.
func (s *Service) HandleBatch(requests []*peer.Request[*bepb.LoadItem]) {
	var same [][]joinedLoad
	start := time.Now()
	for _, r := range requests {
		if !s.inflight.Enter() {
			r.Answer(nil, ErrStopping)
			continue
		}
		if j, ok := s.tryJoin(r.Message); ok {
			same = gather(same, joinedLoad{r, j})
			continue
		}
		ctx := r.Context()
		go func() {
			if r.Message.TimeoutMs > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, time.Duration(r.Message.TimeoutMs)*time.Millisecond)
				defer cancel()
			}
			reply, err := s.load(ctx, r.Message)
			r.Answer(reply, err)
			s.done(r.Message.TableId, start, r.Message.Rows, err)
		}()
	}
	for _, joined := range same {
		go s.acknowledge(joined, start)
	}
}

// joinedLoad is a load of an FE that has its place in a group.
type joinedLoad struct {
	request *peer.Request[*bepb.LoadItem]
	groupcommit.Joined
}

// gather adds a load to those of the same group: what they wait for comes at the
// same time.
func gather(same [][]joinedLoad, j joinedLoad) [][]joinedLoad {
	for i := range same {
		if same[i][0].Together(&j.Joined) {
			same[i] = append(same[i], j)
			return same
		}
	}
	return append(same, []joinedLoad{j})
}

// acknowledge answers loads of one group once their rows are safe.
func (s *Service) acknowledge(joined []joinedLoad, start time.Time) {
	requests := make([]*peer.Request[*bepb.LoadItem], len(joined))
	for i := range joined {
		requests[i] = joined[i].request
	}
	peer.AnswerAll(requests, func(i int) (proto.Message, error) {
		ack, err := joined[i].Wait(requests[i].Connection())
		s.done(requests[i].Message.TableId, start, requests[i].Message.Rows, err)
		return groupReply(&ack), err
	})
}

// tryJoin gives an async load its place in a group if that needs no wait.
func (s *Service) tryJoin(item *bepb.LoadItem) (j groupcommit.Joined, ok bool) {
	t, known := s.w.Tables.Catalog.TableByID(item.TableId)
	if !known || t.SchemaVersion != item.SchemaVersion || meta.CommitMode(item.Mode) != meta.AsyncMode || s.w.ForceSync() || len(item.RequestId) != 16 {
		return j, false
	}
	rows, err := s.checkItem(t, item)
	if err != nil || rows != nil && checkRowsFit(t, rows) != nil {
		return j, false
	}
	if t.Partitioned() {
		if needed, err := partition.Needed(t, t.Epoch, rows); err != nil || len(needed) > 0 {
			return j, false
		}
	}
	return s.w.Groups.TryAdd(groupLoadOf(t, item))
}

func rowsOf(t *meta.Table, item *bepb.LoadItem) (*block.Block, error) {
	rows := block.New(t.Types())
	_, err := block.DecodeAppend(rows, item.Block)
	return rows, err
}

// checkItem is checkSize for a frontend's load. It decodes and returns the rows only if they
// are large, or the table has partitions or a schema change; all others go into the WAL as they came.
func (s *Service) checkItem(t *meta.Table, item *bepb.LoadItem) (*block.Block, error) {
	if _, share := s.w.rowLimits(t); len(item.Block) <= share && !needsRows(t) {
		return nil, nil
	}
	rows, err := rowsOf(t, item)
	if err != nil {
		return nil, err
	}
	return rows, s.w.checkSize(t, rows)
}

func (s *Service) load(ctx context.Context, item *bepb.LoadItem) (r *bepb.LoadReply, err error) {
	defer doriserr.Catch(s.w.Logger, &err)
	t, err := s.plannedTable(ctx, item)
	if err != nil {
		return nil, err
	}
	if len(item.RequestId) != 16 {
		return nil, doriserr.New(doriserr.Internal, "a load came without a request id")
	}
	if meta.CommitMode(item.Mode) == meta.OffMode {
		return s.normal(ctx, t, item)
	}
	for {
		rows, err := s.checkItem(t, item)
		if err != nil {
			return nil, err
		}
		load := groupLoadOf(t, item)
		ack, err := s.w.enterGroup(ctx, load, rows)
		if err == nil {
			return groupReply(&ack), nil
		}
		// A new epoch alone does not make the FE plan again.
		t = s.w.Tables.newer(ctx, cmp.Or(load.Table, t), err)
		if t == nil || t.SchemaVersion != item.SchemaVersion {
			return nil, err
		}
	}
}

func groupLoadOf(t *meta.Table, item *bepb.LoadItem) *groupcommit.Load {
	return &groupcommit.Load{
		Table: t, Async: meta.CommitMode(item.Mode) == meta.AsyncMode, RequestID: [16]byte(item.RequestId),
		Encoded: item.Block, Rows: int(item.Rows), Bytes: item.Bytes, Token: txn.TokenOf(item.Token), BeginBy: item.BeginBy,
	}
}

func groupReply(ack *groupcommit.Ack) *bepb.LoadReply {
	r := &bepb.LoadReply{Label: ack.Label, TxnId: ack.TxnID, Group: true, Index: ack.Index, State: int32(txn.Prepare), Duplicate: ack.Duplicate}
	switch {
	case ack.Visible:
		r.State = int32(txn.Visible)
	case !ack.Async:
		r.State = int32(txn.Committed)
	}
	return r
}

// normal runs a load as a transaction of its own, or under a table lease.
func (s *Service) normal(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	rows, err := rowsOf(t, item)
	if err != nil {
		return nil, err
	}
	if item.Turn != nil {
		return s.writeUnderLease(ctx, item.Turn, t, rows)
	}
	r := itemBegin(t, item)
	series := seriesOf(t, item)
	if tx, _, ok := s.w.Sink.TakeAhead(series); ok && tx.Admits(item.BeginBy) == nil {
		if reply, ended, err := s.w.commitAhead(ctx, tx, r, t, rows, item); ended {
			return reply, err
		}
	}
	tx, err := s.w.begin(ctx, t, r)
	if err != nil {
		return nil, err
	}
	tx.Series = series
	out, err := s.writeItem(ctx, tx, t, rows, item)
	if doriserr.Is(err, doriserr.NotAdmitted) {
		// The frontend would try another backend, but the request has its transaction here.
		return nil, doriserr.New(doriserr.Blocked, "the load was not stored: %s", err)
	}
	if err != nil {
		return nil, err
	}
	return ownReply(&tx, &out), nil
}

// writeItem does what a frontend's load asks for in its transaction, and commits.
func (s *Service) writeItem(ctx context.Context, tx sink.Txn, t *meta.Table, rows *block.Block, item *bepb.LoadItem) (sink.Outcome, error) {
	w := s.w
	if err := tx.Admits(item.BeginBy); err != nil {
		return sink.Outcome{}, w.abort(ctx, tx, err)
	}
	t, err := w.prepared(ctx, t, tx, item)
	if err != nil {
		return sink.Outcome{}, w.abort(ctx, tx, err)
	}
	wait := w.visibleWait(item)
	if item.Delete != nil {
		return w.deleteWhere(ctx, tx, item, wait)
	}
	defer w.growing.end(tx.ID)
	rows, err = w.partial(tx, t, partialOf(item), wait, func(context.Context) (*block.Block, error) { return rows, nil })(ctx)
	if err != nil {
		return sink.Outcome{}, w.abort(ctx, tx, err)
	}
	return w.writeAndCommit(ctx, tx, txn.TokenOf(item.Token), t, rows, item.Filtered, wait)
}

// ownReply answers a load that had a transaction of its own.
func ownReply(tx *sink.Txn, out *sink.Outcome) *bepb.LoadReply {
	r := &bepb.LoadReply{Label: tx.Label, TxnId: tx.ID, State: int32(out.State), Index: out.Index}
	if h := out.Repeats; h != nil {
		r.Label, r.TxnId, r.Duplicate = h.Label, h.TxnID, true
	}
	return r
}
