package fe

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"dorisgo/direct"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/internal/buffer"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// EnsureTable implements fepb.FrontendServer.
func (s server) EnsureTable(ctx context.Context, r *fepb.EnsureTableRequest) (*fepb.EnsureTableReply, error) {
	if _, ready := s.n.Raft.Ready(); !ready {
		return nil, peer.NotLeaderError(s.n.changer.leaderAddr())
	}
	return s.n.autoTables.Ensure(ctx, r)
}

// Direct is what the node does for direct writes: it checks the login, and passes the body on.
func (n *Node) Direct() *direct.Node {
	databases := func(user string) []string {
		return meta.Read(n.Raft, func(st *meta.State) []string { return priv.Of(st, user).Seen(st.Databases()) })
	}
	return &direct.Node{Host: n.cfg.Host, Audit: n.audit, Refusals: n.refusals, Ready: n.readiness.ready, Databases: databases, Write: n.passDirect, LogIn: func(ctx context.Context, user, password string) error {
		_, err := n.logIn(ctx, user, password)
		return err
	}}
}

const (
	// directPiece is the most bytes of a body in one message.
	directPiece = 256 << 10
	// firstPiece is the memory that a body gets before any of it has arrived.
	firstPiece = 16 << 10
	// directTries is how many backends are offered a small body.
	directTries = 3
	// tinyTurn is how long one backend gets all bodies of at most firstPiece bytes.
	tinyTurn = 250 * time.Millisecond
)

// passDirect has the backends take turns: only the body says which tables a request is for.
func (n *Node) passDirect(ctx context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	be, err := n.backendFor(ctx, h.Length)
	if err != nil {
		return nil, err
	}
	if local := n.Backends.Local(be); local != nil {
		return local.WriteDirect(ctx, h, body)
	}
	if h.Length > directPiece {
		return n.streamDirect(ctx, be, h, body)
	}
	size := firstPiece
	if h.Length >= 0 {
		size = min(size, int(h.Length)+1)
	}
	start := buffer.Get(size)
	defer start.Release()
	whole, err := readSmall(start, body)
	if err != nil {
		return nil, doriserr.New(doriserr.Timeout, "cannot read the body: %s", err)
	}
	if !whole {
		return n.streamDirect(ctx, be, h, io.MultiReader(bytes.NewReader(start.B), body))
	}
	send := func() (*bepb.DirectReply, error) {
		reply, err := n.sendSmall(ctx, be, h, start.B)
		if err != nil && ctx.Err() == nil {
			n.endTurnOf(be)
		}
		return reply, err
	}
	reply, err := send()
	for try := 1; try < directTries && doriserr.Is(err, doriserr.NotAdmitted) && ctx.Err() == nil; try++ {
		if be, err = n.backendFor(ctx, h.Length); err == nil {
			reply, err = send()
		}
	}
	return reply, err
}

// backendTurn is a backend that gets the tiny bodies until some time.
type backendTurn struct {
	be    *meta.Backend
	until time.Time
}

// backendFor chooses the backend for a body of some length. Tiny bodies that arrive together go to the same one, where they
// share loads and fsyncs. If each went to the next backend, a large cluster would share none.
func (n *Node) backendFor(ctx context.Context, length int64) (*meta.Backend, error) {
	if length < 0 || length > firstPiece {
		return n.directBackend(ctx)
	}
	turn := n.tinyWrites.Load()
	if turn != nil && time.Now().Before(turn.until) && n.isFit(turn.be) {
		return turn.be, nil
	}
	be, err := n.directBackend(ctx)
	if err == nil {
		n.tinyWrites.Store(&backendTurn{be, time.Now().Add(tinyTurn)})
	}
	return be, err
}

func (n *Node) isFit(be *meta.Backend) bool {
	return n.router.Suspects()[be.ID] == fepb.Suspicion_SOUND && !n.router.Stopping(be.ID, be.BootEpoch)
}

// endTurnOf lets the next backend have the tiny bodies, if be has them now.
func (n *Node) endTurnOf(be *meta.Backend) {
	if turn := n.tinyWrites.Load(); turn != nil && turn.be.ID == be.ID {
		n.tinyWrites.CompareAndSwap(turn, nil)
	}
}

func (n *Node) directBackend(ctx context.Context) (*meta.Backend, error) {
	be, err := n.dispatch.Redirect(ctx, nil, meta.OffMode)
	if err != nil {
		return nil, doriserr.New(doriserr.NoBackend, "%s", err)
	}
	return be, nil
}

// readSmall reads a body into b until it ends, or is too large for one message. b grows only as the bytes arrive.
func readSmall(b *buffer.Buffer, body io.Reader) (whole bool, err error) {
	for len(b.B) <= directPiece {
		if len(b.B) == cap(b.B) {
			b.Grow(3 * len(b.B))
		}
		n, err := body.Read(b.B[len(b.B):min(cap(b.B), directPiece+1)])
		b.B = b.B[:len(b.B)+n]
		if errors.Is(err, io.EOF) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

// sendSmall passes a whole body on, in one message. After NotAdmitted, nothing is stored.
func (n *Node) sendSmall(ctx context.Context, be *meta.Backend, h *bepb.DirectHead, body []byte) (*bepb.DirectReply, error) {
	r := &bepb.DirectWriteRequest{Head: h, Data: body, End: true}
	if deadline, ok := ctx.Deadline(); ok {
		r.TimeoutMs = max(time.Until(deadline).Milliseconds(), 1)
	}
	reply, err := n.Backends.WriteSmall(ctx, be, r, n.router.GiveUpOn(be.ID))
	switch {
	case err == nil:
		return reply, nil
	case doriserr.Is(err, doriserr.NotAdmitted):
		return nil, doriserr.Wrap(doriserr.NotAdmitted, err, "cannot pass the request on to backend %d", be.ID)
	}
	return nil, doriserr.New(doriserr.Unknown, "backend %d has not answered the request, and may have stored its rows: %s", be.ID, err)
}

// streamDirect passes a body on as it arrives.
func (n *Node) streamDirect(ctx context.Context, be *meta.Backend, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := n.Backends.DirectWrite(ctx, be)
	if err == nil {
		err = sendDirect(stream, h, body)
	}
	var reply *bepb.DirectReply
	if err == nil {
		reply, err = stream.Recv()
	}
	if err != nil { // the backend's own refusals are replies
		return nil, doriserr.New(doriserr.Unknown, "cannot pass the request on to backend %d: %s", be.ID, doriserr.FromStatus(err))
	}
	return reply, nil
}

// sendDirect sends the head and the body. The stream's reply tells what the backend made of them.
func sendDirect(stream bepb.Backend_DirectWriteClient, h *bepb.DirectHead, body io.Reader) error {
	size := directPiece
	if h.Length >= 0 {
		size = int(min(h.Length, directPiece-1)) + 1
	}
	for r := (&bepb.DirectWriteRequest{Head: h}); ; r = (&bepb.DirectWriteRequest{}) {
		piece := make([]byte, size) // gRPC may keep a message
		n, err := dispatch.Fill(piece, body)
		r.Data, r.End = piece[:n], errors.Is(err, io.EOF)
		if err != nil && !r.End {
			return err
		}
		err = stream.Send(r)
		if errors.Is(err, io.EOF) { // the backend has not waited for the rest
			return nil
		}
		if err != nil || r.End {
			return err
		}
	}
}
