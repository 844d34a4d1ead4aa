package be

import (
	"bytes"
	"context"
	"io"
	"time"

	"dorisgo/be/directwrite"
	"dorisgo/be/streamload"
	"dorisgo/direct"
	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

// direct is what the node does for the direct writes that come to its own port.
func (n *Node) direct() *direct.Node {
	databases := func(user string) []string { return priv.Of(n.Catalog, user).Seen(n.Catalog.Databases()) }
	return &direct.Node{Host: n.cfg.Host, Audit: n.audit, Refusals: n.refusals, Ready: n.ready, Databases: databases, Write: n.WriteDirect, LogIn: func(ctx context.Context, user, password string) error {
		if err := n.Resolver.Refresh(ctx, 0); err != nil {
			return err
		}
		_, err := n.Resolver.Authenticate(ctx, priv.Login{User: user, Password: password}, "")
		return err
	}}
}

// WriteDirect runs a direct write of a user who has logged in, on the caller's goroutine. After an error, nothing is stored.
func (n *Node) WriteDirect(ctx context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	if !n.inflight.Enter() {
		return nil, doriserr.New(doriserr.NotAdmitted, "backend %d is starting or stopping", n.ID)
	}
	defer n.inflight.Leave()
	p := direct.ProtocolOf(h)
	if p == nil {
		return nil, doriserr.New(doriserr.NotAdmitted, "backend %d does not know the protocol %s: finish the upgrade", n.ID, h.GetProtocol())
	}
	if err := n.Resolver.Refresh(ctx, 0); err != nil {
		return nil, err
	}
	var reply *bepb.DirectReply
	err := n.directWrites.Write(ctx, &directwrite.Request{
		Head: h, Body: body,
		Decode: func(b *record.Batch) error { return p.Decode(h, b) },
		Done:   func(b *record.Batch) { reply = p.Answer(h, b) },
	})
	if err != nil {
		n.audit.Load(direct.Refused(h, err))
		reply = p.Refuse(h, err)
	}
	return reply, nil
}

// serveSmallDirect runs a direct write that a frontend passes on in one message.
func (n *Node) serveSmallDirect(ctx context.Context, r *bepb.DirectWriteRequest) (*bepb.DirectReply, error) {
	if r.TimeoutMs > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(r.TimeoutMs)*time.Millisecond)
		defer cancel()
	}
	return n.WriteDirect(ctx, r.Head, bytes.NewReader(r.Data))
}

// DirectWrite runs a direct write that a frontend passes on as a stream.
func (s *rpcServer) DirectWrite(stream bepb.Backend_DirectWriteServer) error {
	first, err := stream.Recv()
	if err != nil {
		return doriserr.FromStatus(err)
	}
	reply, err := s.n.WriteDirect(stream.Context(), first.Head, &streamload.RelayedBody{Data: first.Data, End: first.End, Next: func() ([]byte, bool, error) {
		chunk, err := stream.Recv()
		return chunk.GetData(), chunk.GetEnd(), err
	}})
	if err != nil {
		return err
	}
	return stream.Send(reply)
}
