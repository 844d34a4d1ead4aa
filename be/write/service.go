package write

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/be/inflight"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// Service takes the loads that frontends send, and those that other backends forward. It is safe for concurrent use.
type Service struct {
	w *Writer
	// inflight counts the running loads, and refuses new ones once the node stops.
	inflight *inflight.Counter
}

// NewService returns a service that writes with w.
func NewService(w *Writer, running *inflight.Counter) *Service {
	return &Service{w: w, inflight: running}
}

// Load runs one load for a frontend in the same process, on the caller's goroutine. ctx carries the load's deadline.
func (s *Service) Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if entered := s.inflight.Enter(); !entered {
		return nil, ErrStopping
	}
	start := time.Now()
	reply, err := s.load(ctx, item)
	s.finish(item, start, item.Rows, err)
	return reply, err
}

// finish counts a load for Activity, and takes the load out of inflight. Every admitted load must call finish.
func (s *Service) finish(item *bepb.LoadItem, start time.Time, rows int64, err error) {
	if !item.GetForwarded() { // or else its sender counts it
		s.w.Pulse.Add(item.GetTableId(), start, rows, err == nil)
	}
	s.inflight.Leave()
}

// HandleBatch takes loads that a frontend has sent together. The loads that get their place in a group at once share a
// frame of its WAL, one waiting goroutine and one message with their answers. Each other load gets a goroutine.
func (s *Service) HandleBatch(requests []*peer.Request[*bepb.LoadItem]) {
	var same [][]joinedLoad
	start := time.Now()
	for _, r := range requests {
		if err := s.w.overflow(r.Message); err != nil {
			r.Answer(nil, err)
			continue
		}
		if entered := s.inflight.Enter(); !entered {
			r.Answer(nil, ErrStopping)
			continue
		}
		if place, joined := s.tryJoin(r.Message); joined {
			same = gather(same, joinedLoad{r, place})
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
			s.finish(r.Message, start, r.Message.Rows, err)
		}()
	}
	for _, joined := range same {
		go s.acknowledge(joined, start)
	}
}

// joinedLoad is a frontend's load that has its place in a group.
type joinedLoad struct {
	request *peer.Request[*bepb.LoadItem]
	groupcommit.Joined
}

// gather adds a load to the list for its group. The loads of one list are acknowledged together.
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
		s.finish(requests[i].Message, start, requests[i].Message.Rows, err)
		return groupReply(&ack), err
	})
}

// tryJoin gives an async load its place in a group, if that needs no wait.
func (s *Service) tryJoin(item *bepb.LoadItem) (place groupcommit.Joined, ok bool) {
	t, known := s.w.Tables.Catalog.TableByID(item.TableId)
	if !known || t.SchemaVersion != item.SchemaVersion || meta.CommitMode(item.Mode) != meta.AsyncMode || len(item.RequestId) != 16 {
		return place, false
	}
	_, err := s.w.enterGroup(context.Background(), groupLoadOf(t, item), &place)
	return place, err == nil
}

func (s *Service) load(ctx context.Context, item *bepb.LoadItem) (r *bepb.LoadReply, err error) {
	defer doriserr.Catch(s.w.Logger, &err)
	t, err := s.w.findTable(ctx, item)
	if err != nil {
		return nil, err
	}
	if len(item.RequestId) != 16 {
		return nil, doriserr.New(doriserr.Internal, "a load came without a request id")
	}
	r, err = s.store(ctx, t, item)
	token := txn.TokenOf(item.Token)
	if stored := s.w.repeatedAtQuota(ctx, t, Token{Key: token.Key, Sum: func() uint32 { return token.Sum }}, nil, err); stored != nil {
		return &bepb.LoadReply{Label: stored.Label, TxnId: stored.TxnID, State: int32(txn.Visible), Group: meta.CommitMode(item.Mode) != meta.OffMode, Duplicate: true}, nil
	}
	return r, err
}

func (s *Service) store(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if meta.CommitMode(item.Mode) == meta.OffMode {
		return s.w.commitItem(ctx, t, item)
	}
	for {
		load := groupLoadOf(t, item)
		ack, err := s.w.enterGroup(ctx, load, nil)
		if err == nil {
			return groupReply(&ack), nil
		}
		// A new epoch alone does not make the frontend plan again.
		t = s.w.Tables.replan(ctx, cmp.Or(load.Table, t), err)
		if t == nil || t.SchemaVersion != item.SchemaVersion {
			return nil, err
		}
	}
}

func groupLoadOf(t *meta.Table, item *bepb.LoadItem) *groupcommit.Load {
	var parts []groupcommit.Part
	for _, p := range item.Parts {
		parts = append(parts, groupcommit.Part{Token: txn.TokenOf(p.Token), Rows: int(p.Rows)})
	}
	return &groupcommit.Load{
		Table: t, Async: meta.CommitMode(item.Mode) == meta.AsyncMode, RequestID: [16]byte(item.RequestId),
		Encoded: item.Block, Rows: int(item.Rows), Bytes: item.Bytes, Token: txn.TokenOf(item.Token), BeginBy: item.BeginBy,
		Urgent: item.Urgent, Parts: parts, FirstAutoID: item.FirstAutoId,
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
