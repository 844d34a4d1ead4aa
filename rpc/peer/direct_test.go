package peer

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// A direct call ends as one over the connection does.
func TestDirectCalls(t *testing.T) {
	for _, direct := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			pipes := &Pipes{Direct: direct}
			l, srv := pipes.Listen("be:9060"), NewServer(member("secret"))
			sent := &bepb.LoadItem{TableId: 7}
			HandleCalls(srv, echo, func(ctx context.Context, r *bepb.LoadItem) (proto.Message, error) {
				if (r == sent) != direct {
					t.Errorf("direct %t: the request was copied: %t", direct, r != sent)
				}
				switch r.Label {
				case "fail":
					return nil, doriserr.New(doriserr.DataQuality, "bad")
				case "hang":
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return &bepb.LoadReply{TxnId: r.TableId}, nil
			})
			go func() { _ = srv.Serve(l) }()
			pool, stranger := NewPool(member("secret"), pipes), NewPool(member("other"), pipes)
			defer pool.Close()
			defer stranger.Close()
			reply := &bepb.LoadReply{}
			call := func(p *Pool, label string) error {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				sent.Label = label
				return p.Calls(Node{Addr: "be:9060"}, echo).Call(ctx, sent, reply)
			}
			expect := func(what string, err error, ok func(error) bool) {
				if !ok(err) {
					t.Errorf("direct %t: %s: %v", direct, what, err)
				}
			}
			expect("a reply", call(pool, ""), func(err error) bool { return err == nil && reply.TxnId == 7 })
			expect("an error", call(pool, "fail"), func(err error) bool { return doriserr.Is(err, doriserr.DataQuality) })
			expect("a stranger", call(stranger, ""), NotSent)
			expect("a time-out", call(pool, "hang"), func(err error) bool { return errors.Is(err, context.DeadlineExceeded) })
			time.AfterFunc(time.Second, srv.Stop)
			expect("a stop", call(pool, "hang"), func(err error) bool { return doriserr.Is(err, doriserr.Unknown) })
			synctest.Wait()
			expect("after the stop", call(pool, ""), NotSent)
		})
	}
}
