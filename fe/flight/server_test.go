package flight

import (
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow-go/v18/arrow/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"dorisgo/meta"
)

// slowLine passes on so many bytes, and then no more until its test ends.
type slowLine struct {
	net.Conn
	left int
	end  <-chan struct{}
}

func (l *slowLine) Write(p []byte) (int, error) {
	if l.left -= len(p); l.left < 0 {
		<-l.end
	}
	return l.Conn.Write(p)
}

func TestUnfinishedMessagesCount(t *testing.T) {
	withRig(t, func(r *rig) {
		const arrives = 2 << 20
		budget, l := r.opt.Sessions.Budget(), bufconn.Listen(1<<16)
		r.opt.Authenticate = func(_ context.Context, user, _ string) (*meta.User, error) { return &meta.User{Name: user}, nil }
		go r.Serve(l)
		ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(r.t.Context(), "authorization", "Basic YW5uOg"))
		defer cancel()
		ended := make(chan error, 2)
		upload := func() {
			c, err := grpc.NewClient("passthrough:fe", grpc.WithTransportCredentials(insecure.NewCredentials()),
				grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
					c, err := l.Dial()
					return &slowLine{c, arrives, ctx.Done()}, err
				}))
			if err == nil {
				defer c.Close()
				_, err = flight.NewClientFromConn(c, nil).GetFlightInfo(ctx, &flight.FlightDescriptor{Cmd: make([]byte, 2*arrives)})
			}
			ended <- err
		}
		go upload()
		synctest.Wait()
		if held := r.opt.Sessions.StatementBytes(); held < arrives*3/4 || held > arrives {
			r.t.Errorf("%d bytes count of the %d that have arrived", held, arrives)
		}
		const others = 97 << 20
		if err := budget.Take(others); err != nil {
			r.t.Error(err)
		}
		defer budget.Give(others)
		go upload()
		if err := <-ended; status.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "mysql_statement_mem_limit") {
			r.t.Errorf("beyond the budget: %v", err)
		}
	})
}
