package write

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"dorisgo/be/catalog"
	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/value"
)

// fakeFrontend is an FE that answers each call by a function, and does what
// peer.Leader does: it asks again until there is a decision or ctx ends.
type fakeFrontend struct {
	fepb.FrontendClient
	begin  func(ctx context.Context) error
	commit func(ctx context.Context) error
	abort  func(ctx context.Context) error
	// asksOnce passes an unknown outcome on at once.
	asksOnce bool

	mu      sync.Mutex
	begun   map[[16]byte]int64
	aborted []int64
}

func (a *fakeFrontend) Call(ctx context.Context, f func(context.Context, fepb.FrontendClient) error) error {
	for {
		err := f(ctx, a)
		if a.asksOnce || !doriserr.Is(err, doriserr.Unknown) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(time.Second):
		}
	}
}

func (a *fakeFrontend) Begin(ctx context.Context, r *fepb.BeginRequest, _ ...grpc.CallOption) (*fepb.BeginReply, error) {
	a.mu.Lock()
	id := a.begun[[16]byte(r.RequestId)]
	if id == 0 {
		id = int64(len(a.begun) + 1)
		a.begun[[16]byte(r.RequestId)] = id
	}
	a.mu.Unlock()
	if err := a.begin(ctx); err != nil {
		return nil, err
	}
	return &fepb.BeginReply{TxnId: id, Label: r.Label}, nil
}

func (a *fakeFrontend) Commit(ctx context.Context, _ *fepb.CommitRequest, _ ...grpc.CallOption) (*fepb.CommitReply, error) {
	if err := a.commit(ctx); err != nil {
		return nil, err
	}
	return &fepb.CommitReply{State: int32(txn.Visible)}, nil
}

func (a *fakeFrontend) Abort(ctx context.Context, r *fepb.AbortRequest, _ ...grpc.CallOption) (*fepb.AbortReply, error) {
	if err := a.abort(ctx); err != nil {
		return nil, err
	}
	a.mu.Lock()
	a.aborted = append(a.aborted, r.TxnId)
	a.mu.Unlock()
	return &fepb.AbortReply{}, nil
}

// WriteRowsets makes it a sink.Writer whose replicas take everything.
func (a *fakeFrontend) WriteRowsets(context.Context, int64, *bepb.WriteRowsetsRequest) (*bepb.WriteRowsetsReply, error) {
	return nil, nil
}

func writerOn(fe *fakeFrontend) *Writer {
	log := slog.New(slog.DiscardHandler)
	s := sink.New(sink.Identity{BackendID: 1, BootEpoch: 1}, fe, fe, log)
	return NewWriter(Options{Tables: &Resolver{Catalog: catalog.New(), Sink: s}, Sink: s, Logger: log})
}

// TestUndecidedLoadsAreAborted: a plain load that ends without a decision leaves no transaction
// open, wherever it ended and however long the FE is away.
func TestUndecidedLoadsAreAborted(t *testing.T) {
	ok := func(context.Context) error { return nil }
	hang := func(ctx context.Context) error {
		<-ctx.Done()
		return doriserr.Wrap(doriserr.Unknown, ctx.Err(), "no answer")
	}
	lost := doriserr.New(doriserr.Unknown, "the connection broke")
	refuse := func(context.Context) error { return doriserr.New(doriserr.NoBackend, "no") }
	for name, c := range map[string]struct {
		firstBegin, commit func(context.Context) error
		away               int
	}{
		"during begin": {hang, ok, 0}, "during commit": {ok, hang, 0}, "FE away for minutes": {ok, hang, 300}, "commit refused": {ok, refuse, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fe, aborts := &fakeFrontend{begun: map[[16]byte]int64{}, commit: c.commit}, 0
				fe.begin = func(ctx context.Context) error { fe.begin = ok; return c.firstBegin(ctx) }
				fe.abort = func(context.Context) error {
					if aborts++; aborts <= c.away {
						return lost
					}
					return nil
				}
				w := writerOn(fe)
				ctx, stop := context.WithCancel(t.Context())
				var wg sync.WaitGroup
				wg.Go(func() { w.Run(ctx) })
				load, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if _, err := w.commitItem(load, plainTable(), plainLoad(t)); err == nil {
					t.Error("the load succeeded")
				}
				time.Sleep(time.Hour)
				synctest.Wait()
				stop()
				wg.Wait()
				if len(fe.begun) != 1 || len(fe.aborted) != 1 || fe.aborted[0] != 1 {
					t.Errorf("%d transactions began, %v were aborted; want the one", len(fe.begun), fe.aborted)
				}
			})
		})
	}
}

// TestNoFrontendBegins: a load with a deadline in days does not wait for a frontend until then.
func TestNoFrontendBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fe := &fakeFrontend{begun: map[[16]byte]int64{}, begin: func(context.Context) error { return doriserr.New(doriserr.Unknown, "connection refused") }}
		w := writerOn(fe)
		start := time.Now()
		_, err := w.commitItem(t.Context(), plainTable(), plainLoad(t))
		if took := time.Since(start); !doriserr.Is(err, doriserr.Timeout) || took != beginWait {
			t.Errorf("%v after %v", err, took)
		}
		if len(w.aborter.queue) != 1 {
			t.Error("nobody looks after what may have begun")
		}
	})
}

// TestAbortComesTooLate: an abort that comes too late does no harm.
func TestAbortComesTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fe := &fakeFrontend{begun: map[[16]byte]int64{}, abort: func(context.Context) error { return doriserr.New(doriserr.TxnState, "visible") }}
		s := writerOn(fe).aborter
		ctx, stop := context.WithCancelCause(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() { s.run(ctx) })
		s.add(undecidedTxn{tx: sink.Txn{ID: 7}})
		synctest.Wait()
		if len(s.queue) != 0 {
			t.Errorf("%d left", len(s.queue))
		}
		stop(errors.New("end"))
		wg.Wait()
	})
}

func plainTable() *meta.Table {
	return &meta.Table{ID: 10, DBID: 9, Name: "t", Columns: []meta.Column{{UniqueID: 0, Name: "id", Type: value.Type{Kind: value.Int}}},
		Partitions: []*meta.Partition{{ID: 11, Tablets: []*meta.Tablet{{ID: 12, Replicas: []meta.Replica{{BackendID: 1}}}}}}}
}

func plainLoad(t *testing.T) *bepb.LoadItem {
	t.Helper()
	b := block.New([]value.Type{{Kind: value.Int}})
	if err := b.Col(0).AppendText([]byte("1"), &block.ConvertOptions{}); err != nil {
		t.Fatal(err)
	}
	b.EndRow()
	return &bepb.LoadItem{RequestId: []byte("0123456789abcdef"), TableId: 10, Rows: 1, Block: block.AppendEncoded(nil, b), Label: "l", TimeoutMs: 1000}
}
