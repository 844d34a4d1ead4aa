package fe

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/direct"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// EnsureTable implements fepb.FrontendServer.
func (s server) EnsureTable(ctx context.Context, r *fepb.EnsureTableRequest) (*fepb.EnsureTableReply, error) {
	if _, ready := s.n.Raft.Ready(); !ready {
		return nil, doriserr.ToStatus(peer.NotLeaderError(s.n.changer.leaderAddr()))
	}
	reply, err := s.n.autoTables.Ensure(ctx, r)
	return reply, doriserr.ToStatus(err)
}

// Direct is what the node does for direct writes: it checks the login, and passes the body on.
func (n *Node) Direct() *direct.Node {
	databases := func(user string) (names []string) {
		n.Raft.View(func(st *meta.State) { names = priv.Of(st, user).Seen(st.Databases()) })
		return names
	}
	return &direct.Node{Host: n.cfg.Host, Audit: n.audit, Refusals: n.refusals, Ready: n.readiness.ready, Databases: databases, Write: n.passDirect, LogIn: func(ctx context.Context, user, password string) error {
		_, err := n.logIn(ctx, user, password)
		return err
	}}
}

// directPiece is the most bytes of a body in one message.
const directPiece = 256 << 10

// passDirect has the backends take turns: only the body says which tables a request is for.
func (n *Node) passDirect(ctx context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	be, err := n.dispatch.Redirect(ctx, nil, meta.OffMode)
	if err != nil {
		return nil, doriserr.New(doriserr.NoBackend, "%s", err)
	}
	if local := n.Backends.Local(be); local != nil {
		return local.WriteDirect(ctx, h, body)
	}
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
	switch {
	case status.Code(err) == codes.Unimplemented:
		return nil, doriserr.New(doriserr.NoBackend, "backend %d is of an older release: finish the upgrade", be.ID)
	case err != nil: // the backend's own refusals are replies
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
		n, err := fill(piece, body)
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

// fill is io.ReadFull, which would confuse a short body with a cut one.
func fill(piece []byte, body io.Reader) (n int, err error) {
	for n < len(piece) && err == nil {
		var more int
		more, err = body.Read(piece[n:])
		n += more
	}
	return n, err
}
