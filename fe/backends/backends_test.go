package backends

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

func being(uuid string) *peer.Self {
	s := peer.NewSelf("")
	s.Become(func() peer.Identity { return peer.Identity{UUID: uuid, Cluster: "c", MetaEpoch: 1} })
	return s
}

// TestNobodyElseObeys: the address of a backend may be another one's by now, which must
// not take its orders, loads and statements.
func TestNobodyElseObeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv := peer.NewServer(being("be-2"))
		bepb.RegisterBackendServer(srv, bepb.UnimplementedBackendServer{})
		peer.HandleCalls(srv, peer.PublishService, func(context.Context, *bepb.PublishRequest) (proto.Message, error) { return nil, nil })
		peer.HandleCalls(srv, peer.LoadService, func(context.Context, *bepb.LoadItem) (proto.Message, error) { return nil, nil })
		pipes := &peer.Pipes{}
		l := pipes.Listen("be:9060")
		go srv.Serve(l)
		defer srv.Stop()
		pool := peer.NewPool(being("fe"), pipes)
		defer pool.Close()
		b, be := New(pool), &meta.Backend{ID: 1, UUID: "be-1", Host: "be", RPCPort: 9060}
		for what, send := range map[string]func(ctx context.Context) error{
			"an order to publish": func(ctx context.Context) error { _, err := b.Publish(ctx, be, &bepb.PublishRequest{}); return err },
			"a load":              func(ctx context.Context) error { _, err := b.Load(ctx, be, &bepb.LoadItem{}); return err },
			"an order to clone": func(ctx context.Context) error {
				_, err := b.CloneTablet(ctx, be, &bepb.CloneTabletRequest{})
				return err
			},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			if err := send(ctx); err == nil || !strings.Contains(err.Error(), "node be-2 is there, not be-1") {
				t.Errorf("%s: %v", what, err)
			}
			cancel()
		}
	})
}

// silentBackend takes streams, and never answers.
type silentBackend struct {
	bepb.UnimplementedBackendServer
}

func (silentBackend) Query(_ *bepb.QueryRequest, s bepb.Backend_QueryServer) error { return hang(s) }

func hang(stream grpc.ServerStream) error { <-stream.Context().Done(); return nil }

func (silentBackend) Insert(s bepb.Backend_InsertServer) error           { return hang(s) }
func (silentBackend) LoadData(s bepb.Backend_LoadDataServer) error       { return hang(s) }
func (silentBackend) DirectWrite(s bepb.Backend_DirectWriteServer) error { return hang(s) }

// answerTo opens a stream, and returns the channel of its first answer.
func answerTo[S interface{ Recv() (*R, error) }, R any](t *testing.T, be *meta.Backend, open func(context.Context, *meta.Backend) (S, error)) chan error {
	stream, err := open(t.Context(), be)
	if err != nil {
		t.Fatal(err)
	}
	answer := make(chan error, 1)
	go func() { _, err := stream.Recv(); answer <- doriserr.FromStatus(err) }()
	return answer
}

func TestGiveUpEndsStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		srv, pipes := peer.NewServer(being("be")), &peer.Pipes{}
		bepb.RegisterBackendServer(srv, silentBackend{})
		go srv.Serve(pipes.Listen("be:9060"))
		defer srv.Stop()
		pool := peer.NewPool(being("fe"), pipes)
		defer pool.Close()
		b, be := New(pool), &meta.Backend{ID: 1, UUID: "be", Host: "be", RPCPort: 9060}
		query := func(ctx context.Context, be *meta.Backend) (bepb.Backend_QueryClient, error) {
			return b.Query(ctx, be, &bepb.QueryRequest{})
		}
		for range 2 { // the backend comes back
			answers := []chan error{answerTo(t, be, query), answerTo(t, be, b.Insert), answerTo(t, be, b.LoadData), answerTo(t, be, b.DirectWrite)}
			b.GiveUp(&meta.Backend{ID: 2, UUID: "other"})
			synctest.Wait()
			if len(answers[0]) > 0 {
				t.Fatalf("a live backend was given up: %v", <-answers[0])
			}
			b.GiveUp(be)
			synctest.Wait()
			for i, answer := range answers {
				if len(answer) == 0 || !doriserr.Is(<-answer, doriserr.Unknown) {
					t.Errorf("stream %d has not ended with an unknown outcome", i)
				}
			}
		}
	})
}

// TestARestartedBackendIsDialledAtOnce: a failed dial to its last incarnation does not fail the first
// query of this one.
func TestARestartedBackendIsDialledAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &peer.Pipes{}
		pipes.Listen("be:9060").Close()
		pool := peer.NewPool(being("fe"), pipes)
		defer pool.Close()
		b, be := New(pool), meta.Backend{ID: 1, UUID: "be", Host: "be", RPCPort: 9060, BootEpoch: 1}
		if _, err := b.Status(t.Context(), &be); err == nil {
			t.Fatal("a dead backend answered")
		}
		synctest.Wait() // gRPC fails the call before it notes the connection's state
		srv := peer.NewServer(being("be"))
		bepb.RegisterBackendServer(srv, bepb.UnimplementedBackendServer{})
		go srv.Serve(pipes.Listen("be:9060"))
		defer srv.Stop()
		be.BootEpoch++
		if _, err := b.Status(t.Context(), &be); err == nil || !strings.Contains(err.Error(), "not implemented") {
			t.Errorf("the call did not arrive: %v", err)
		}
	})
}

// Pings bypass Dial, so one may have begun the pause between dials before Dial has seen any boot epoch.
func TestTheFirstCallAfterAFailedPing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		self, pipes := being("other"), &peer.Pipes{}
		srv := peer.NewServer(self)
		bepb.RegisterBackendServer(srv, bepb.UnimplementedBackendServer{})
		go srv.Serve(pipes.Listen("be:9060"))
		defer srv.Stop()
		pool := peer.NewPool(being("fe"), pipes)
		defer pool.Close()
		be := &meta.Backend{ID: 1, UUID: "be", Host: "be", RPCPort: 9060, BootEpoch: 2}
		if _, err := pool.Ping(t.Context(), node(be)); err == nil || !strings.Contains(err.Error(), "node other is there") {
			t.Fatal(err)
		}
		synctest.Wait()
		self.Become(func() peer.Identity { return peer.Identity{UUID: "be", Cluster: "c", MetaEpoch: 1} })
		if _, err := New(pool).CloneTablet(t.Context(), be, &bepb.CloneTabletRequest{}); err == nil || !strings.Contains(err.Error(), "not implemented") {
			t.Errorf("the call has not reached the backend: %v", err)
		}
	})
}
