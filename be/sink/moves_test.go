package sink

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// moving is a table whose first tablet moves from backend 1 to backend 2. The second stays on 1.
func moving(done bool) *meta.Table {
	tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2}, []int64{1})
	tb.ModIndex, tb.Props.ReplicationNum = 1, 1
	first, second := tb.Partitions[0].Tablets[0], tb.Partitions[0].Tablets[1]
	first.Replicas[0].ID, first.Replicas[1].ID, first.Replicas[1].Cloning, second.Replicas[0].ID = 11, 12, !done, 13
	if done {
		tb.ModIndex, first.Replicas = 2, first.Replicas[1:]
	}
	return tb
}

type writerFunc func(backend int64, r *bepb.WriteRowsetsRequest) error

func (f writerFunc) WriteRowsets(_ context.Context, backend int64, r *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	return nil, f(backend, r)
}

// movedLeader brings the sink's catalog up to date only when it is asked.
type movedLeader struct {
	fepb.FrontendClient
	catchUp func()
}

func (l movedLeader) Call(ctx context.Context, f func(context.Context, fepb.FrontendClient) error) error {
	return f(ctx, l)
}

func (l movedLeader) CatalogIndex(context.Context, *fepb.CatalogIndexRequest, ...grpc.CallOption) (*fepb.CatalogIndexReply, error) {
	l.catchUp()
	return &fepb.CatalogIndexReply{Index: 1}, nil
}

// The new replica is slow. After the first block the old one is removed, which the sink's catalog
// does not know yet.
func TestAStreamOutlastsAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb, s := moving(false), newSink(nil, nil)
		defer s.Close()
		s.Catalog = catalogOf(t, tb)
		s.leader = movedLeader{catchUp: func() { s.Catalog = catalogOf(t, moving(true)) }}
		var rows [3]int64 // by backend
		s.writer = writerFunc(func(backend int64, r *bepb.WriteRowsetsRequest) error {
			if backend == 2 {
				time.Sleep(moveWait / 2)
			} else if rows[1] > 0 && slices.ContainsFunc(r.Replicas, func(x *bepb.TabletReplica) bool { return x.ReplicaId == 11 }) {
				return doriserr.New(doriserr.Conflict, "replica 11 was removed")
			}
			last := r.Rowsets[len(r.Rowsets)-1]
			rows[backend] += last.Rows
			return nil
		})
		blocks := 0
		w, err := s.WriteStream(t.Context(), Txn{ID: 1}, tb, func(context.Context) (*block.Block, error) {
			blocks++
			if blocks > 3 {
				return nil, io.EOF
			}
			var some []row
			for k := range int64(20) {
				some = append(some, row{key(k), "a"})
			}
			return blockOf(tb, some...), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		first, second := w.Partitions[0].Tablets[0], w.Partitions[0].Tablets[1]
		if got := fmt.Sprint(first.Replicas, second.Replicas); got != "[12] [13]" || rows[2] != first.Rows || rows[1] != second.Rows {
			t.Errorf("the commit names the replicas %s with %d and %d rows, and the backends have %v", got, first.Rows, second.Rows, rows[1:])
		}
	})
}

// Only a load that cannot be written again waits for its majority, and not for ever.
func TestAStreamWaitsForItsMajority(t *testing.T) {
	for _, tt := range []struct {
		streamed bool
		short    time.Duration
		commits  bool
	}{{true, time.Second, true}, {true, time.Minute, false}, {false, time.Second, false}} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			s := newSink(&leader{commit: func(context.Context, *fepb.CommitRequest) (*fepb.CommitReply, error) {
				if time.Since(start) < tt.short {
					return nil, doriserr.New(doriserr.FewReplicas, "too few")
				}
				return &fepb.CommitReply{}, nil
			}}, nil)
			if _, err := s.Commit(t.Context(), Txn{ID: 1}, &Written{streamed: tt.streamed}, 0, 0); (err == nil) != tt.commits {
				t.Errorf("%+v: %v", tt, err)
			}
		})
	}
}

// doubtfulLeader leaves the outcome of each call unknown.
type doubtfulLeader struct{}

func (doubtfulLeader) Call(context.Context, func(context.Context, fepb.FrontendClient) error) error {
	return doriserr.New(doriserr.Unknown, "the outcome is not known")
}

func TestAnUnansweredQuestionPutsNoLoadInDoubt(t *testing.T) {
	s := newSink(nil, nil)
	defer s.Close()
	s.leader = doubtfulLeader{}
	if _, err := s.CatalogIndex(t.Context()); !doriserr.Is(err, doriserr.Timeout) || err.Error() != "no leader answered" {
		t.Errorf("got %v", err)
	}
}
