package write

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/be/inflight"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/pulse"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// Service takes the loads that frontends send. It is safe for concurrent use.
type Service struct {
	w *Writer
	// inflight counts the running loads, and refuses new ones once the node stops.
	inflight *inflight.Counter
	// pulse counts the loads that were answered, for Activity.
	pulse pulse.Tables
}

// NewService returns a service that writes with w.
func NewService(w *Writer, running *inflight.Counter) *Service {
	return &Service{w: w, inflight: running}
}

// Load runs one load for a frontend in the same process, on the caller's goroutine. ctx carries the load's deadline.
func (s *Service) Load(ctx context.Context, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if !s.inflight.Enter() {
		return nil, ErrStopping
	}
	start := time.Now()
	reply, err := s.load(ctx, item)
	s.finish(item.TableId, start, item.Rows, err)
	return reply, err
}

// finish counts a load that inflight has admitted, and ends it. Every such load must pass here.
func (s *Service) finish(tableID int64, start time.Time, rows int64, err error) {
	s.pulse.Add(tableID, start, rows, err == nil)
	s.inflight.Leave()
}

// HandleBatch takes loads that a frontend has sent together. The loads that get their place in a group at once share a
// frame of its WAL, one waiting goroutine and one message with their answers. Each other load gets a goroutine.
func (s *Service) HandleBatch(requests []*peer.Request[*bepb.LoadItem]) {
	var same [][]joinedLoad
	start := time.Now()
	for _, r := range requests {
		if !s.inflight.Enter() {
			r.Answer(nil, ErrStopping)
			continue
		}
		place, joined := s.tryJoin(r.Message)
		if joined {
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
			s.finish(r.Message.TableId, start, r.Message.Rows, err)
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

// gather adds a load to the list of the loads in the same group, which are acknowledged at the same time.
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
		s.finish(requests[i].Message.TableId, start, requests[i].Message.Rows, err)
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

// tableSeconds is for how many seconds Activity reports the loads of each table separately.
const tableSeconds = 30

// Count adds a load that has not passed through the Service to what Activity reports.
func (s *Service) Count(db, table string, start time.Time, rows int64, stored bool) {
	if t := s.w.Tables.Find(db, table); t != nil {
		s.pulse.Add(t.ID, start, rows, stored)
	}
}

// Activity returns what the web page shows of some tables. Times are relative to now, so that the clocks of the nodes
// need not agree.
func (s *Service) Activity(tableIDs []int64) (tables []*bepb.TableActivity, seconds []*bepb.LoadSecond) {
	loads := make(map[int64][]int64, len(tableIDs))
	for _, id := range tableIDs {
		loads[id] = nil
	}
	sums := make([]pulse.Second, pulse.Window)
	s.pulse.Each(func(id int64, age int, s *pulse.Second) {
		if _, asked := loads[id]; !asked {
			return
		}
		sums[age].Add(s)
		if age < tableSeconds {
			if loads[id] == nil {
				loads[id] = make([]int64, tableSeconds)
			}
			loads[id][age] = s.Loads
		}
	})
	for _, s := range sums {
		seconds = append(seconds, &bepb.LoadSecond{Loads: s.Loads, Failed: s.Failed, Rows: s.Rows, Latencies: s.Latencies[:]})
	}
	groups := s.w.Groups.Stats()
	for _, id := range tableIDs {
		s := groups[id]
		if loads[id] == nil && len(s.Open) == 0 && s.Waiting == 0 {
			continue
		}
		t := &bepb.TableActivity{TableId: id, Loads: loads[id], WaitingWals: int64(s.Waiting)}
		if s.Waiting > 0 && s.LastError != nil {
			t.Problem = peer.Clip(s.LastError.Error())
		}
		for _, g := range s.Open {
			t.Groups = append(t.Groups, &bepb.OpenGroup{
				Async: g.Async, Loads: int64(g.Loads), Rows: g.Rows, Bytes: g.Bytes, MaxBytes: g.MaxBytes,
				AgeMs: time.Since(g.First).Milliseconds(), SealInMs: max(time.Until(g.Due).Milliseconds(), 0),
			})
		}
		tables = append(tables, t)
	}
	return tables, seconds
}
