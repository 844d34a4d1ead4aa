package peer

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// TestBatches: requests that come together are handed over together, each is
// answered by itself, and those that are left when the server stops as well.
func TestBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		l := pipes.Listen("be:9060")
		srv := NewServer(member(""))
		batches := make(chan []*Request[*bepb.LoadItem], 10)
		HandleBatches(srv, echo, func(r []*Request[*bepb.LoadItem]) { batches <- r })
		go srv.Serve(l)
		pool := NewPool(member(""), pipes)
		defer pool.Close()
		c := pool.Calls(Node{Addr: "be:9060"}, echo)
		results := make(chan error, 10)
		call := func(id int64) {
			var reply bepb.LoadReply
			err := c.Call(t.Context(), &bepb.LoadItem{TableId: id}, &reply)
			if err == nil && reply.TxnId != id {
				err = doriserr.New(doriserr.Internal, "load %d got the answer of %d", id, reply.TxnId)
			}
			results <- err
		}
		go call(0)
		first := <-batches
		synctest.Wait() // until the end of its write, which resets writing
		// While a write is under way others gather behind it.
		c.conn.mu.Lock()
		c.conn.writing = true
		c.conn.mu.Unlock()
		for id := range int64(3) {
			go call(id + 1)
		}
		synctest.Wait()
		c.conn.writeRest()
		rest := <-batches
		if len(first) != 1 || len(rest) != 3 {
			t.Errorf("batches of %d and %d", len(first), len(rest))
		}
		answer := func(r []*Request[*bepb.LoadItem]) {
			AnswerAll(r, func(i int) (proto.Message, error) { return &bepb.LoadReply{TxnId: r[i].Message.TableId}, nil })
		}
		answer(rest)
		for range rest {
			if err := <-results; err != nil {
				t.Error(err)
			}
		}
		stopped := make(chan struct{})
		go func() {
			srv.GracefulStop()
			close(stopped)
		}()
		synctest.Wait()
		answer(first)
		if err := <-results; err != nil {
			t.Errorf("while the server stops: %v", err)
		}
		<-stopped
	})
}

// TestAnswersThatCannotBeSent: what an answer quotes may be no text; nobody waits for
// ever because of it.
func TestAnswersThatCannotBeSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		l := pipes.Listen("be:9060")
		srv := NewServer(member(""))
		HandleCalls(srv, echo, func(_ context.Context, r *bepb.LoadItem) (proto.Message, error) {
			if r.TableId == 1 {
				return nil, doriserr.New(doriserr.DataQuality, "bad value \xff")
			}
			return &bepb.LoadReply{Label: "\xff"}, nil
		})
		go srv.Serve(l)
		defer srv.Stop()
		pool := NewPool(member(""), pipes)
		defer pool.Close()
		c := pool.Calls(Node{Addr: "be:9060"}, echo)
		for id, want := range map[int64]doriserr.Kind{1: doriserr.DataQuality, 2: doriserr.Unknown} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			if err := c.Call(ctx, &bepb.LoadItem{TableId: id}, &bepb.LoadReply{}); !doriserr.Is(err, want) {
				t.Errorf("call %d: %v, want %s", id, err, want)
			}
			cancel()
		}
	})
}

// TestUnsentCallsFailAsNotSent: when a connection breaks, only what was given to the socket may
// have been done.
func TestUnsentCallsFailAsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		l := pipes.Listen("be:9060")
		var conn net.Conn
		go func() {
			var err error
			if conn, err = l.Accept(); err != nil {
				t.Error(err)
				return
			}
			if _, _, err := member("").serverHandshake(conn, func(string) bool { return true }); err != nil {
				t.Error(err)
			}
		}()
		pool := NewPool(member(""), pipes)
		defer pool.Close()
		c := pool.Calls(Node{Addr: "be:9060"}, echo)
		large, small := make(chan error, 1), make(chan error, 1)
		go func() { large <- c.Call(t.Context(), &bepb.LoadItem{Block: make([]byte, 3<<20)}, nil) }()
		synctest.Wait() // it fills the pipe, which nobody reads
		go func() { small <- c.Call(t.Context(), &bepb.LoadItem{}, nil) }()
		synctest.Wait()
		conn.Close()
		if err := <-large; !doriserr.Is(err, doriserr.Unknown) || NotSent(err) {
			t.Errorf("a request that left in part: %v", err)
		}
		if err := <-small; !NotSent(err) {
			t.Errorf("a request behind it: %v", err)
		}
	})
}

// TestNobodyDialsForNothing: calls to a peer that is gone fail at once, and without
// calls it is not dialled.
func TestNobodyDialsForNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int32
		c := newCalls(func(context.Context) (*Messages, error) {
			dials.Add(1)
			return nil, doriserr.New(doriserr.NoBackend, "connection refused")
		})
		defer c.Close()
		start := time.Now()
		for range 1000 {
			if err := c.Call(t.Context(), &bepb.LoadItem{}, nil); !NotSent(err) || !doriserr.Is(err, doriserr.NoBackend) {
				t.Errorf("got %v", err)
			}
			time.Sleep(10 * time.Millisecond)
		}
		if n := dials.Swap(0); time.Since(start) != 10*time.Second || n < 10 || n > 20 {
			t.Errorf("1000 calls in 10 s took %s and %d attempts", time.Since(start), n)
		}
		time.Sleep(time.Hour)
		if n := dials.Load(); n > 0 {
			t.Errorf("%d attempts without a call", n)
		}
	})
}

func BenchmarkCalls(b *testing.B) {
	for name, keys := range map[string]Keys{"plain": {}, "TLS": {Certs: selfMade(b)}} {
		b.Run(name, func(b *testing.B) { benchmarkCalls(b, with(keys)) })
	}
}

func benchmarkCalls(b *testing.B, self *Self) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	srv := NewServer(self)
	HandleBatches(srv, LoadService, func(r []*Request[*bepb.LoadItem]) {
		AnswerAll(r, func(int) (proto.Message, error) { return &bepb.LoadReply{TxnId: 1}, nil })
	})
	go srv.Serve(l)
	defer srv.Stop()
	pool := NewPool(self, nil)
	defer pool.Close()
	c := pool.Calls(Node{Addr: l.Addr().String()}, LoadService)
	block := make([]byte, 20)
	b.SetParallelism(16)
	b.ReportAllocs()
	b.RunParallel(func(p *testing.PB) {
		var reply bepb.LoadReply
		for p.Next() {
			if err := c.Call(context.Background(), &bepb.LoadItem{TableId: 1, Rows: 1, Block: block, RequestId: block[:16]}, &reply); err != nil {
				b.Error(err)
				return
			}
		}
	})
}
