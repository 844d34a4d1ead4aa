package backends

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

// TestNobodyElseObeys: the address of a backend may be another one's by now, which must
// not take its orders, loads and statements.
func TestNobodyElseObeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		being := func(uuid string) *peer.Self {
			s := peer.NewSelf("")
			s.Become(func() peer.Identity { return peer.Identity{UUID: uuid, Cluster: "c", MetaEpoch: 1} })
			return s
		}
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

// TestARestartedBackendIsDialledAtOnce: a failed dial to its last incarnation does not fail the first
// query of this one.
func TestARestartedBackendIsDialledAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		being := func(uuid string) *peer.Self {
			s := peer.NewSelf("")
			s.Become(func() peer.Identity { return peer.Identity{UUID: uuid, Cluster: "c", MetaEpoch: 1} })
			return s
		}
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
