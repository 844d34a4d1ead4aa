package peer

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"dorisgo/rpc/bepb"
)

// pinged tells in its vitals whether it was asked by gRPC.
type pinged struct {
	bepb.UnimplementedBackendServer
}

func (pinged) Status(ctx context.Context, _ *bepb.StatusRequest) (*bepb.StatusReply, error) {
	_, byGRPC := grpc.Method(ctx)
	return &bepb.StatusReply{Vitals: &bepb.Vitals{Busy: byGRPC}}, nil
}

func TestPingsFollowAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes, be := &Pipes{}, Node{Addr: "be:9060"}
		pool := NewPool(member("secret"), pipes)
		defer pool.Close()
		for _, isOld := range []bool{true, false, true} {
			srv := NewServer(member("secret"))
			bepb.RegisterBackendServer(srv, pinged{})
			if !isOld {
				HandleMethod(srv, BackendPingService, pinged{}.Status)
			}
			go srv.Serve(pipes.Listen(be.Addr))
			time.Sleep(olderFor + time.Second)
			for range 2 {
				vitals, err := pool.Ping(t.Context(), be)
				if err != nil || vitals.Busy != isOld {
					t.Errorf("old release: %t; by gRPC: %t; %v", isOld, vitals.GetBusy(), err)
				}
				if err := pool.PingLarge(t.Context(), be, make([]byte, 2000)); err != nil {
					t.Error(err)
				}
			}
			srv.Stop()
		}
	})
}
