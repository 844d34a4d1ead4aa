package peer

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/rpc/fepb"
)

// RegisterService is that of an FE which takes the registration of a BE: a
// fepb.RegisterRequest in each call, a fepb.RegisterReply in answer.
const RegisterService = "register"

// Leader calls the leader of a cluster: it starts at any of the known
// addresses, follows the NotLeader answers, and asks again elsewhere when a
// connection breaks or another FE leads, until the caller's context ends. Every
// call of the Frontend service is idempotent, so asking again is safe.
// It is safe for concurrent use.
type Leader struct {
	pool *Pool
	// Find, if it is set before use, names further FEs. Without any address calls wait
	// for one.
	Find func() []string
	// seeds are the configured addresses.
	seeds []string

	mu sync.Mutex
	// learned are addresses that others named, the newest last.
	learned []string
	now     string
	// asked is the address that Any chose last.
	asked string
	// term is the highest one in which an FE is known to lead.
	term uint64
	// attempts are under way, looked is when the FEs were last asked for the leader.
	attempts map[*attempt]struct{}
	polled   time.Time
}

const (
	// keepLearned is how many learned addresses are kept: those of a large cluster.
	keepLearned = 16
	// pollDelay is how long an attempt waits for its answer before the other FEs are
	// asked who leads, how long that may take, and the pause until they are asked again.
	pollDelay = 300 * time.Millisecond
	// An attempt that lasts longer than an election, as a stream does, asks only every
	// idlePause: whoever calls next asks for it, too.
	election  = 3 * time.Second
	idlePause = 5 * time.Second
)

// maxPause is the longest pause between attempts: a new leader waits for its callers
// half as long on average.
const maxPause = 250 * time.Millisecond

// attempt is a call to one FE.
type attempt struct {
	addr   string
	cancel context.CancelCauseFunc
}

// errDeposed ends attempts at an FE that does not lead any more.
var errDeposed = errors.New("another frontend leads now")

// NewLeader returns a client that knows these FE addresses (host:port of gRPC).
func NewLeader(pool *Pool, addrs []string) *Leader {
	return &Leader{pool: pool, seeds: slices.Clone(addrs), attempts: map[*attempt]struct{}{}}
}

// NotLeaderError is the answer of an FE that does not lead: its text is the
// leader's address, empty while there is none.
func NotLeaderError(leader string) error {
	return &doriserr.Error{Kind: doriserr.NotLeader, Msg: leader}
}

// Seeds are the configured addresses. The caller must not change them.
func (l *Leader) Seeds() []string { return l.seeds }

// Learn adds the addresses of FEs.
func (l *Leader) Learn(addrs ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.learn(addrs)
}

func (l *Leader) learn(addrs []string) {
	for _, a := range addrs {
		if a != "" && !slices.Contains(l.seeds, a) && !slices.Contains(l.learned, a) {
			l.learned = append(l.learned, a)
		}
	}
	l.learned = slices.Delete(l.learned, 0, max(0, len(l.learned)-keepLearned))
}

// Addr is the address that the next call goes to.
func (l *Leader) Addr() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.now == "" {
		if known := l.known(); len(known) > 0 {
			l.now = known[rand.IntN(len(known))]
		}
	}
	return l.now
}

// known are the addresses to try, l.mu is held. One that was found once stays worth
// a try: a frontend that restarts is there before gossip has heard of it.
func (l *Leader) known() []string {
	if l.Find != nil {
		l.learn(l.Find())
	}
	return slices.Concat(l.seeds, l.learned)
}

// moved notes that addr did not lead, and who may.
func (l *Leader) moved(addr, hint string) {
	l.Learn(hint)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.now != addr && l.now != "" {
		return
	}
	l.now = hint
	if known := l.known(); hint == "" && len(known) > 0 {
		l.now = known[(slices.Index(known, addr)+1)%len(known)]
	}
}

// Call runs f against the leader and repeats it as the type's comment says. A
// decision of the leader, success or error, ends it. When ctx ends first, the
// error is NotLeader only if no attempt can have taken effect, otherwise Unknown
// or the context's. After an attempt that may have taken effect TxnNotFound,
// StaleEpoch and NotAdmitted are Unknown, too: the transaction may have been
// committed, and forgotten or taken over since, or the next leader takes nothing.
func (l *Leader) Call(ctx context.Context, f func(ctx context.Context, c fepb.FrontendClient) error) error {
	return l.call(ctx, func(ctx context.Context, fe Node) error {
		return doriserr.FromStatus(f(ctx, l.pool.Frontend(fe)))
	})
}

// Caller calls the leader as Leader does.
type Caller interface {
	Call(ctx context.Context, f func(ctx context.Context, c fepb.FrontendClient) error) error
}

// Ask is Call for one method of the Frontend service.
func Ask[Q, R any](ctx context.Context, l Caller, method func(fepb.FrontendClient, context.Context, Q, ...grpc.CallOption) (R, error), request Q) (reply R, err error) {
	err = l.Call(ctx, func(ctx context.Context, c fepb.FrontendClient) (err error) {
		reply, err = method(c, ctx, request)
		return err
	})
	return reply, err
}

// Any runs f against some FE, for what each of them can answer. It does so once: the
// next call goes to another one, if there is one.
func (l *Leader) Any(ctx context.Context, f func(ctx context.Context, c fepb.FrontendClient) error) error {
	addr := l.another()
	if addr == "" {
		return doriserr.New(doriserr.NotAdmitted, "no frontend is known yet")
	}
	return doriserr.FromStatus(f(ctx, l.pool.Frontend(Node{Addr: addr})))
}

// Status asks some FE about itself, as Any would. A node that belongs to no cluster yet may do so too.
func (l *Leader) Status(ctx context.Context) (*fepb.StatusReply, error) {
	return l.pool.Membership(Node{Addr: l.another()}).Status(ctx, &fepb.StatusRequest{})
}

// another chooses an address for Any, empty if none is known.
func (l *Leader) another() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if others := slices.DeleteFunc(l.known(), func(a string) bool { return a == l.asked }); len(others) > 0 {
		l.asked = others[rand.IntN(len(others))]
	}
	return l.asked
}

// Register makes a backend known to the leader, as Call would. It is the one call
// of a node that belongs to no cluster yet. The error is NoPrivilege if the node
// belongs to another one.
func (l *Leader) Register(ctx context.Context, r *fepb.RegisterRequest) (*fepb.RegisterReply, error) {
	reply := &fepb.RegisterReply{}
	return reply, l.call(ctx, func(ctx context.Context, fe Node) error {
		c := newCalls(func(ctx context.Context) (*Messages, error) { return l.pool.Open(ctx, fe, RegisterService) })
		defer c.Close()
		err := c.Call(ctx, r, reply)
		if doriserr.Is(err, doriserr.NoBackend) {
			err = doriserr.Wrap(doriserr.Unknown, err, "no frontend there") // ask elsewhere, or again
		}
		return err
	})
}

func (l *Leader) call(ctx context.Context, f func(ctx context.Context, fe Node) error) error {
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: maxPause}
	maybe := false    // an attempt may have taken effect
	followed := false // a hint was followed since the last pause
	ended := func(err error) error {
		switch doriserr.KindOf(err) {
		case doriserr.NotLeader, doriserr.TxnNotFound, doriserr.StaleEpoch, doriserr.NotAdmitted:
			if maybe {
				return doriserr.Wrap(doriserr.Unknown, err, "the outcome is not known")
			}
		}
		return err
	}
	for {
		addr := l.Addr()
		if addr == "" && l.Find == nil {
			return doriserr.New(doriserr.NotAdmitted, "no frontend address is known: set frontends in be.conf")
		}
		var err error
		if addr == "" {
			err = NotLeaderError("")
		} else {
			err = l.try(ctx, addr, f)
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ended(err)
		case doriserr.Is(err, doriserr.NotLeader):
			hint := err.Error()
			l.moved(addr, hint)
			if hint != "" && hint != addr && !followed {
				followed = true // two frontends may name each other for a while
				continue
			}
			if hint == "" {
				err = doriserr.New(doriserr.NotLeader, "it knows no leader")
			}
		case doriserr.Is(err, doriserr.Unknown):
			l.moved(addr, "")
			maybe = maybe || !NotSent(err)
		default:
			return ended(err)
		}
		followed = false
		if !backoff.Wait(ctx) {
			return ended(fmt.Errorf("no leader answered, last tried %s: %w", addr, err))
		}
	}
}

// try makes one attempt. It ends as Unknown when another FE leads: addr may be
// paused or cut off, which breaks no connection for long.
func (l *Leader) try(ctx context.Context, addr string, f func(ctx context.Context, fe Node) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	a := &attempt{addr, cancel}
	l.mu.Lock()
	l.attempts[a] = struct{}{}
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.attempts, a)
	}()
	watch := time.AfterFunc(pollDelay, func() { l.watch(ctx) })
	defer watch.Stop()
	err := f(ctx, Node{Addr: addr})
	if err != nil && errors.Is(context.Cause(ctx), errDeposed) {
		why := errDeposed
		if NotSent(err) {
			why = &notSentError{why}
		}
		return doriserr.Wrap(doriserr.Unknown, why, "%s did not answer in time", addr)
	}
	return err
}

// watch asks who leads until ctx, an attempt's, ends.
func (l *Leader) watch(ctx context.Context) {
	start := time.Now()
	for range retry.NowAndEvery(ctx, pollDelay) {
		if l.poll(ctx); time.Since(start) > election {
			break
		}
	}
	for range retry.Every(ctx, idlePause) {
		l.poll(ctx)
	}
}

// poll asks the FEs but the one that is called now who leads. One of the attempts
// that wait asks for all.
func (l *Leader) poll(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.polled) < pollDelay/2 {
		return
	}
	l.polled = time.Now()
	others := slices.DeleteFunc(l.known(), func(a string) bool { return a == l.now })
	l.mu.Unlock()
	defer l.mu.Lock()
	ctx, cancel := context.WithTimeout(ctx, pollDelay)
	defer cancel()
	var wg sync.WaitGroup
	for _, addr := range others {
		wg.Go(func() {
			if r, err := l.pool.Membership(Node{Addr: addr}).Status(ctx, &fepb.StatusRequest{}); err == nil {
				l.Leads(r.Term, r.Leader, r.LeaderAddr)
			}
		})
	}
	wg.Wait()
}

// Leads notes which FE leads in a term, by UUID and address, which is empty if there is
// none, and ends the attempts elsewhere. Who led in an earlier term is ignored.
func (l *Leader) Leads(term uint64, uuid, addr string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if addr == "" || term < l.term {
		return
	}
	l.term = term
	l.learn([]string{addr})
	// The same FE may be known by other addresses, too.
	elsewhere := func(at string) bool { return at != addr && (uuid == "" || l.pool.at(at) != uuid) }
	if elsewhere(l.now) {
		l.now = addr
	}
	for a := range l.attempts {
		if elsewhere(a.addr) {
			a.cancel(errDeposed)
		}
	}
}
