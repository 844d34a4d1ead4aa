package s3serve

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/objectpb"
	"dorisgo/rpc/peer"
)

const (
	// relayService has a connection of its own, so that no commit waits behind a download.
	relayService = "objects"
	// relayWait bounds the wait for a piece from another node.
	relayWait = 20 * time.Second
)

// Offer lets the frontends read a node's own objects. They have checked their clients' keys.
func Offer(s *peer.Server, own Store) {
	peer.HandleBatches(s, relayService, func(calls []*peer.Request[*objectpb.ReadRequest]) {
		for _, call := range calls {
			go answerRead(call.Context(), own, call) // the connection's handler waits for all answers
		}
	})
}

// answerRead uses a pooled buffer, since garbage collection would slow down loads.
func answerRead(ctx context.Context, own Store, call *peer.Request[*objectpb.ReadRequest]) {
	buf := pieces.Get().(*[pieceBytes]byte)
	defer pieces.Put(buf)
	reply, err := readPiece(ctx, own, call.Message, buf[:])
	if errors.Is(err, fs.ErrNotExist) { // only an error's kind reaches the caller
		err = doriserr.Wrap(doriserr.VersionGone, err, "cannot read %s", call.Message.Url)
	}
	call.Answer(reply, err)
}

func readPiece(ctx context.Context, own Store, r *objectpb.ReadRequest, buf []byte) (*objectpb.ReadReply, error) {
	p, ok := ParseURL(r.Url)
	if !ok || r.Offset < 0 || r.Length < 0 || r.Length > int64(len(buf)) {
		return nil, doriserr.New(doriserr.Internal, "cannot read %d bytes at offset %d of %q", r.Length, r.Offset, r.Url)
	}
	o, err := own.Open(ctx, p)
	if err != nil {
		return nil, err
	}
	defer o.Close()
	reply := &objectpb.ReadReply{Size: o.Size()}
	if n := min(r.Length, reply.Size-r.Offset); n > 0 {
		reply.Data = buf[:n]
		err = readFull(o, reply.Data, r.Offset)
	}
	return reply, err
}

// OpenRemote opens an object that another node offers. It can be read while ctx lasts and that
// node has it.
func OpenRemote(ctx context.Context, pool *peer.Pool, node peer.Node, p Path) (Object, error) {
	calls := pool.Calls(node, relayService)
	read := func(offset, length int64) (*objectpb.ReadReply, error) {
		ctx, cancel := context.WithTimeout(ctx, relayWait)
		defer cancel()
		reply := &objectpb.ReadReply{}
		if err := calls.Call(ctx, &objectpb.ReadRequest{Url: p.String(), Offset: offset, Length: length}, reply); err != nil {
			return nil, err
		}
		return reply, nil
	}
	reply, err := read(0, 0)
	if err != nil {
		return nil, err
	}
	return objectOf(remote(read), reply.Size), nil
}

// remote reads a piece of an object from the node that has it.
type remote func(offset, length int64) (*objectpb.ReadReply, error)

// ReadAt implements io.ReaderAt.
func (read remote) ReadAt(b []byte, at int64) (n int, err error) {
	for n < len(b) {
		reply, err := read(at+int64(n), int64(min(len(b)-n, pieceBytes)))
		if err != nil {
			return n, err
		}
		if len(reply.Data) == 0 {
			return n, io.EOF
		}
		n += copy(b[n:], reply.Data)
	}
	return n, nil
}
