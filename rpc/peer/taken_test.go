package peer

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// slow is a BE whose queries end, with an error, when their caller gives up or
// after an hour.
type slow struct {
	bepb.UnimplementedBackendServer
}

// Query implements bepb.BackendServer.
func (slow) Query(r *bepb.QueryRequest, s bepb.Backend_QueryServer) error {
	if r.QueryId == "" {
		return doriserr.ToStatus(doriserr.New(doriserr.Corrupt, "no table"))
	}
	select {
	case <-s.Context().Done():
	case <-time.After(time.Hour):
	}
	return doriserr.ToStatus(doriserr.New(doriserr.VersionGone, "an hour has passed"))
}

func TestTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		served := make(chan error)
		var servers []interface{ Stop() }
		serve := func(l net.Listener, srv interface {
			grpc.ServiceRegistrar
			Serve(l net.Listener) error
			Stop()
		}) {
			bepb.RegisterBackendServer(srv, slow{})
			servers = append(servers, srv)
			go func() { served <- srv.Serve(l) }()
		}
		serve(pipes.Listen("slow:1"), NewServer(member("")))
		// It says nothing before its end.
		serve(Listen(pipes.Listen("hung:1"), member(""), bepb.Backend_ServiceDesc.ServiceName), grpc.NewServer())
		silent := pipes.Listen("unreachable:1") // it is dialled and nobody answers
		pool := NewPool(member(""), pipes)
		query := func(ctx context.Context, addr, id string) (bepb.Backend_QueryClient, error) {
			be := pool.Backend(Node{Addr: addr})
			return Taken(ctx, 3*time.Second, func(ctx context.Context) (bepb.Backend_QueryClient, error) {
				return be.Query(ctx, &bepb.QueryRequest{QueryId: id})
			})
		}
		start := time.Now()
		s, err := query(t.Context(), "slow:1", "q")
		if err != nil || time.Since(start) > time.Second {
			t.Errorf("a call that takes long was taken after %s: %v", time.Since(start), err)
		}
		if _, err := s.Recv(); !doriserr.Is(doriserr.FromStatus(err), doriserr.VersionGone) || time.Since(start) != time.Hour {
			t.Errorf("its end is %v after %s", err, time.Since(start))
		}
		if s, err = query(t.Context(), "slow:1", ""); err == nil {
			_, err = s.Recv()
		}
		if !doriserr.Is(doriserr.FromStatus(err), doriserr.Corrupt) {
			t.Errorf("a call that fails at once: %v", err)
		}
		start = time.Now()
		if _, err = query(t.Context(), "hung:1", "q"); !doriserr.Is(err, doriserr.Unknown) || time.Since(start) != 3*time.Second {
			t.Errorf("a peer that hangs: %v after %s", err, time.Since(start))
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		// The peer knows the deadline, too, and may be the one that ends the call.
		start = time.Now()
		if s, err = query(ctx, "hung:1", "q"); err == nil {
			_, err = s.Recv()
		}
		if err == nil || time.Since(start) != time.Second {
			t.Errorf("the caller's own time: %v after %s", err, time.Since(start))
		}
		start = time.Now()
		if _, err = query(t.Context(), "unreachable:1", "q"); !doriserr.Is(err, doriserr.Unknown) || time.Since(start) > 3*time.Second {
			t.Errorf("a peer that cannot be reached: %v after %s", err, time.Since(start))
		}
		pool.Close()
		if err := silent.Close(); err != nil {
			t.Error(err)
		}
		for _, srv := range servers {
			srv.Stop()
			if err := <-served; err != nil {
				t.Error(err)
			}
		}
	})
}
