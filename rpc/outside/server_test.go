package outside

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"dorisgo/internal/share"
)

const megabyte = 1 << 20

// rig is a server that echoes messages, and its budget of a megabyte.
type rig struct {
	*Server
	t    *testing.T
	l    *bufconn.Listener
	used atomic.Int64
}

func (r *rig) Take(n int) error {
	if r.used.Add(int64(n)) > megabyte {
		r.Give(n)
		return status.Error(codes.ResourceExhausted, "no memory")
	}
	return nil
}

func (r *rig) Give(n int) { r.used.Add(-int64(n)) }

func echo(_ any, stream grpc.ServerStream) error {
	for {
		var m wrapperspb.BytesValue
		if err := stream.RecvMsg(&m); err != nil {
			return err
		}
		if err := stream.SendMsg(&m); err != nil {
			return err
		}
	}
}

var echoDesc = grpc.StreamDesc{StreamName: "Echo", ClientStreams: true, ServerStreams: true, Handler: echo}

// busyDesc is a call that reads nothing.
var busyDesc = grpc.StreamDesc{StreamName: "Busy", ClientStreams: true, Handler: func(_ any, stream grpc.ServerStream) error {
	<-stream.Context().Done()
	return nil
}}

// withRig has room for three connections and three calls of one host.
func withRig(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, l: bufconn.Listen(1 << 16)}
		r.Server = NewServer(r, 4*megabyte)
		r.conns, r.calls = share.NewLimit(4), share.NewLimit(4)
		r.RegisterService(&grpc.ServiceDesc{ServiceName: "test", Streams: []grpc.StreamDesc{echoDesc, busyDesc}}, nil)
		go r.Serve(r.l)
		defer r.Stop()
		test(r)
		if r.Stop(); r.used.Load() != 0 {
			t.Errorf("%d bytes of the budget are still held", r.used.Load())
		}
	})
}

func (r *rig) dial() *grpc.ClientConn {
	c, err := grpc.NewClient("passthrough:node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return r.l.DialContext(ctx) }))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { c.Close() })
	return c
}

// want begins a call that stays open, and has messages of these sizes echoed.
func (r *rig) want(want codes.Code, c *grpc.ClientConn, sizes ...int) grpc.ClientStream {
	r.t.Helper()
	stream, err := c.NewStream(r.t.Context(), &echoDesc, "/test/Echo")
	for i := 0; i < len(sizes) && err == nil; i++ {
		stream.SendMsg(wrapperspb.Bytes(make([]byte, sizes[i]))) // RecvMsg has the error
		err = stream.RecvMsg(&wrapperspb.BytesValue{})
	}
	if status.Code(err) != want {
		r.t.Fatalf("messages of %v bytes: %v, want %s", sizes, err, want)
	}
	synctest.Wait()
	return stream
}

func TestBudget(t *testing.T) {
	withRig(t, func(r *rig) {
		c := r.dial()
		r.want(codes.OK, c, 1) // this call stays open, so the connection's byte count is never reset
		r.want(codes.OK, c, megabyte, megabyte, megabyte)
		r.want(codes.ResourceExhausted, c, 2*megabyte)
		refused := time.Now()
		if stream, err := c.NewStream(r.t.Context(), &echoDesc, "/test/Echo"); err == nil {
			stream.CloseSend()
			stream.RecvMsg(&wrapperspb.BytesValue{}) // it fails, or gRPC repeats it on a new connection
		}
		if waited := time.Since(refused); waited < hangUpGrace || waited > 10*hangUpGrace {
			r.t.Errorf("the next call ended after %s, and not with the connection", waited)
		}
		time.Sleep(2 * hangUpGrace)
		if err := r.Take(megabyte); err != nil {
			r.t.Fatalf("%d bytes are held of a refused message", r.used.Load())
		}
		defer r.Give(megabyte)
		r.want(codes.OK, c, 1000, 1000)
	})
}

func TestBusyCallsTakeAWindowEach(t *testing.T) {
	withRig(t, func(r *rig) {
		const calls, size = 3, 1000
		c := r.dial()
		var sent atomic.Int64
		for range calls {
			stream, err := c.NewStream(r.t.Context(), &busyDesc, "/test/Busy")
			if err != nil {
				r.t.Fatal(err)
			}
			go func() {
				for stream.SendMsg(wrapperspb.Bytes(make([]byte, size))) == nil {
					sent.Add(size)
				}
			}()
		}
		// The client queues another window itself.
		if synctest.Wait(); sent.Load() > calls*3*windowBytes || r.used.Load() != 0 {
			r.t.Errorf("%d bytes were sent, and %d count against the budget", sent.Load(), r.used.Load())
		}
	})
}

func TestSilentClient(t *testing.T) {
	withRig(t, func(r *rig) {
		stream, start := r.want(codes.OK, r.dial(), 1), time.Now()
		if err := stream.RecvMsg(&wrapperspb.BytesValue{}); status.Code(err) != codes.DeadlineExceeded || time.Since(start) != receiveTimeout {
			r.t.Errorf("after %s: %v", time.Since(start), err)
		}
	})
}

func TestConnectionsAndCallsAreLimited(t *testing.T) {
	withRig(t, func(r *rig) {
		var c *grpc.ClientConn
		for range 3 {
			c = r.dial()
			r.want(codes.OK, c, 1)
		}
		r.want(codes.ResourceExhausted, c, 1)
		r.want(codes.Unavailable, r.dial(), 1)
		c.Close()
		synctest.Wait()
		r.want(codes.OK, r.dial(), 1)
	})
}
