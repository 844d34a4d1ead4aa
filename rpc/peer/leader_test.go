package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/rpc/fepb"
)

// frontend is an FE whose Begin is answered by a function.
type frontend struct {
	fepb.UnimplementedFrontendServer
	fepb.UnimplementedMembershipServer
	mu     sync.Mutex
	calls  int
	answer func(call int) error
	// lead, if it is set, says who leads.
	lead func() *fepb.StatusReply
	// hangs says that it takes calls and does not answer them.
	hangs bool
}

// Status implements fepb.MembershipServer.
func (f *frontend) Status(context.Context, *fepb.StatusRequest) (*fepb.StatusReply, error) {
	if f.lead == nil {
		return &fepb.StatusReply{}, nil
	}
	return f.lead(), nil
}

// Begin implements fepb.FrontendServer.
func (f *frontend) Begin(ctx context.Context, _ *fepb.BeginRequest) (*fepb.BeginReply, error) {
	if f.hangs {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls++
	return &fepb.BeginReply{TxnId: 7}, f.status()
}

// status is the answer as the FE's server sends it; f.mu is held.
func (f *frontend) status() error {
	err := f.answer(f.calls)
	if _, ok := status.FromError(err); ok {
		return err // of the transport
	}
	return doriserr.ToStatus(err)
}

func (f *frontend) count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls
}

// cluster runs FEs at fe0:1, fe1:1, … and gives a client that knows the first.
func cluster(t *testing.T, run func(t *testing.T, l *Leader, fes []*frontend), answers ...func(call int) error) {
	synctest.Test(t, func(t *testing.T) {
		pipes := &Pipes{}
		var wg sync.WaitGroup
		var fes []*frontend
		var servers []*Server
		for i, answer := range answers {
			fe := &frontend{answer: answer}
			srv := NewServer(being("", Identity{UUID: addrs[i], Cluster: "c", MetaEpoch: 1}))
			fepb.RegisterFrontendServer(srv, fe)
			HandleCalls(srv, fepb.Frontend_Begin_FullMethodName, fe.Begin)
			fepb.RegisterMembershipServer(srv, fe)
			listener := pipes.Listen(addrs[i])
			wg.Go(func() {
				if err := srv.Serve(listener); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
					t.Error(err)
				}
			})
			fes, servers = append(fes, fe), append(servers, srv)
		}
		pool := NewPool(member(""), pipes)
		run(t, NewLeader(pool, addrs[:1]), fes)
		pool.Close()
		for _, s := range servers {
			s.Stop()
		}
		wg.Wait()
	})
}

var addrs = []string{"fe0:1", "fe1:1", "fe2:1"}

func begin(ctx context.Context, c fepb.FrontendClient) error {
	_, err := c.Begin(ctx, &fepb.BeginRequest{})
	return err
}

func TestLeaderIsFollowed(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		if err := l.Call(t.Context(), begin); err != nil {
			t.Error(err)
		}
		if err := l.Call(t.Context(), begin); err != nil {
			t.Error(err)
		}
		if n := fes[0].count(); n != 1 || fes[1].count() != 2 || l.Addr() != addrs[1] {
			t.Errorf("the follower was asked %d times, the leader %d, next is %s", n, fes[1].count(), l.Addr())
		}
	}, func(int) error { return NotLeaderError(addrs[1]) }, func(int) error { return nil })
}

// TestLeaderRepeats: what may have taken effect is asked again, a decision is
// not.
func TestLeaderRepeats(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		err := l.Call(t.Context(), begin)
		if !doriserr.Is(err, doriserr.LabelExists) || fes[0].count() != 4 {
			t.Errorf("%v after %d calls", err, fes[0].count())
		}
	}, func(call int) error {
		switch call {
		case 1:
			return NotLeaderError("")
		case 2:
			return status.Error(codes.Unavailable, "connection reset")
		case 3:
			return doriserr.New(doriserr.Unknown, "leadership lost")
		}
		return doriserr.New(doriserr.LabelExists, "exists")
	})
}

// TestLeaderNamesEachOther: FEs that disagree are not asked without a pause.
func TestLeaderNamesEachOther(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		err := l.Call(ctx, begin)
		if !doriserr.Is(err, doriserr.NotLeader) {
			t.Errorf("nobody can have done anything, and the error is %v", err)
		}
		if n := fes[0].count() + fes[1].count(); n > 100 {
			t.Errorf("%d calls in ten seconds", n)
		}
	}, func(int) error { return NotLeaderError(addrs[1]) }, func(int) error { return NotLeaderError(addrs[0]) })
}

// TestLeaderDoubt: a call that may have taken effect and then found no leader is
// Unknown, never NotLeader.
func TestLeaderDoubt(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, _ []*frontend) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := l.Call(ctx, begin); !doriserr.Is(err, doriserr.Unknown) {
			t.Errorf("error %v, want Unknown", err)
		}
	}, func(call int) error {
		if call == 1 {
			return status.Error(codes.Unavailable, "connection reset")
		}
		return NotLeaderError("")
	})
}

// TestLeaderForgot: the answer to a call that took effect is lost, and when it is
// asked for again the transaction is gone, or the next leader's disk is full.
func TestLeaderForgot(t *testing.T) {
	for _, kind := range []doriserr.Kind{doriserr.TxnNotFound, doriserr.StaleEpoch, doriserr.NotAdmitted} {
		cluster(t, func(t *testing.T, l *Leader, _ []*frontend) {
			if err := l.Call(t.Context(), begin); !doriserr.Is(err, doriserr.Unknown) {
				t.Errorf("after a lost answer: %v, want Unknown", err)
			}
			if err := l.Call(t.Context(), begin); !doriserr.Is(err, kind) {
				t.Errorf("a call of its own: %v, want %s", err, kind)
			}
		}, func(call int) error {
			if call == 1 {
				return status.Error(codes.Unavailable, "connection reset")
			}
			return doriserr.New(kind, "transaction [7] is not there")
		})
	}
}

// TestLeaderThatIsGone: a call that never reached a dead one leaves no doubt, and what
// the next one decides holds.
func TestLeaderThatIsGone(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, _ []*frontend) {
		const gone = "gone:1"
		if err := l.pool.pipes.Listen(gone).Close(); err != nil {
			t.Fatal(err)
		}
		l = NewLeader(l.pool, []string{gone, addrs[0]})
		l.now = gone
		if err := l.Call(t.Context(), begin); !doriserr.Is(err, doriserr.TxnNotFound) {
			t.Errorf("error %v, want TxnNotFound", err)
		}
	}, func(int) error { return doriserr.New(doriserr.TxnNotFound, "transaction [7] is not there") })
}

func TestLeaderWithoutAddress(t *testing.T) {
	l := NewLeader(NewPool(member(""), nil), nil)
	if err := l.Call(t.Context(), begin); !doriserr.Is(err, doriserr.NotAdmitted) {
		t.Errorf("error %v, want NotAdmitted", err)
	}
}

// TestLeaderWaitsForAnAddress: a frontend that is found later is asked then.
func TestLeaderWaitsForAnAddress(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		found := time.Now().Add(time.Minute)
		late := NewLeader(l.pool, nil)
		late.Find = func() []string {
			if time.Now().Before(found) {
				return nil
			}
			return addrs[:1]
		}
		if err := late.Call(t.Context(), begin); err != nil || fes[0].count() != 1 || time.Now().Before(found) {
			t.Errorf("%v after %d calls", err, fes[0].count())
		}
	}, func(int) error { return nil })
}

// TestAPausedLeaderIsLeft: who waits for an FE that is paused or cut off goes to its
// successor, and does not take what that one lacks for a decision.
func TestAPausedLeaderIsLeft(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		l = NewLeader(l.pool, addrs)
		l.now = addrs[0]
		fes[0].hangs = true
		start := time.Now()
		const election = 1400 * time.Millisecond
		fes[1].lead = func() *fepb.StatusReply {
			if time.Since(start) < election {
				return &fepb.StatusReply{Term: 4, LeaderAddr: addrs[0]}
			}
			return &fepb.StatusReply{Term: 5, LeaderAddr: addrs[2]}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				if err := l.Call(ctx, begin); !doriserr.Is(err, doriserr.Unknown) {
					t.Errorf("the successor knows no transaction: %v, want Unknown", err)
				}
				if took := time.Since(start); took > election+2*pollDelay {
					t.Errorf("the call took %s", took)
				}
			})
		}
		wg.Wait()
		// An FE that is cut off still believes in an earlier leader.
		fes[1].lead = func() *fepb.StatusReply { return &fepb.StatusReply{Term: 4, LeaderAddr: addrs[0]} }
		time.Sleep(pollDelay) // they are not asked more often
		l.poll(t.Context())
		if l.Addr() != addrs[2] {
			t.Errorf("the next call goes to %s", l.Addr())
		}
	}, func(int) error { return nil }, func(int) error { return NotLeaderError("") }, func(int) error { return doriserr.New(doriserr.TxnNotFound, "transaction [7] is not there") })
}

// TestAStreamAsksSeldom: a call that lasts for ever costs the other FEs next to nothing.
func TestAStreamAsksSeldom(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		l = NewLeader(l.pool, addrs[:2])
		l.now = addrs[0]
		var asked atomic.Int64
		fes[1].lead = func() *fepb.StatusReply {
			asked.Add(1)
			return &fepb.StatusReply{Term: 5, LeaderAddr: addrs[0], Leader: addrs[0]}
		}
		if err := l.Call(t.Context(), begin); err != nil || asked.Load() < 100 || asked.Load() > 150 {
			t.Errorf("asked %d times in ten minutes, %v", asked.Load(), err)
		}
	}, func(int) error { time.Sleep(10 * time.Minute); return nil }, func(int) error { return NotLeaderError("") })
}

// TestALeaderOfTwoNames: a call that lasts stays where it is when the FE there leads,
// though the others know it by another address.
func TestALeaderOfTwoNames(t *testing.T) {
	cluster(t, func(t *testing.T, l *Leader, fes []*frontend) {
		l = NewLeader(l.pool, addrs[:2])
		l.now = addrs[0]
		for _, f := range fes {
			f.lead = func() *fepb.StatusReply {
				return &fepb.StatusReply{Term: 5, LeaderAddr: "fe1:1", Leader: addrs[0]}
			}
		}
		if err := l.Call(t.Context(), begin); err != nil || fes[0].count() != 1 || l.Addr() != addrs[0] {
			t.Errorf("%v after %d calls, the next goes to %s", err, fes[0].count(), l.Addr())
		}
	}, func(int) error { time.Sleep(2 * time.Second); return nil }, func(int) error { return NotLeaderError("") })
}

// TestLearnedAddresses: those of FEs that come and go with new addresses are not kept
// for ever, the configured ones are.
func TestLearnedAddresses(t *testing.T) {
	l := NewLeader(NewPool(member(""), nil), addrs)
	for i := range 1000 {
		l.Learn(fmt.Sprintf("10.0.%d.%d:9020", i/256, i%256))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if known := l.known(); len(known) != len(addrs)+keepLearned || !slices.Equal(known[:3], addrs) || known[len(known)-1] != "10.0.3.231:9020" {
		t.Errorf("%d addresses are known: %v", len(known), known)
	}
}
