package be

import (
	"errors"
	"io"
	"net/http"

	behttp "dorisgo/be/http"
	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// loadData runs LOAD DATA LOCAL INFILE as a Stream Load. Only the FE's explicit mark ends the body:
// a stream that just breaks must not commit half a file.
func (n *Node) loadData(stream bepb.Backend_LoadDataServer) error {
	server := n.streamLoads.Load()
	if server == nil || !n.inflight.admit() {
		return doriserr.New(doriserr.NotAdmitted, "backend %d is starting or stopping", n.ID)
	}
	defer n.inflight.leave()
	first, err := stream.Recv()
	if err != nil {
		return doriserr.FromStatus(err)
	}
	ctx, head, header := stream.Context(), first.Head, http.Header{}
	for name, v := range head.GetHeaders() {
		header.Set(name, string(v))
	}
	// The statement often follows a TRUNCATE. If the copy stays behind, the load reports it.
	_ = n.loads.catchUp(ctx)
	load := &behttp.RelayedLoad{
		DB: head.GetDb(), Table: head.GetTable(), User: head.GetUser(), ClientAddr: head.GetClient(),
		Header: header, Body: &relayedBody{stream: stream, streamLoad: head.GetStreamLoad()},
	}
	if head.GetStreamLoad() {
		return stream.Send(&bepb.LoadDataReply{Answer: server.RelayedStreamLoad(ctx, load)})
	}
	counts, warnings, err := server.Relayed(ctx, load)
	if err != nil {
		return err
	}
	return stream.Send(&bepb.LoadDataReply{Loaded: counts.Loaded, Filtered: counts.Filtered, Warnings: warnings})
}

// relayedBody is a client's file. It asks for it at the first Read, so that a load
// that is refused earlier costs no upload.
type relayedBody struct {
	stream       bepb.Backend_LoadDataServer
	streamLoad   bool
	asked, ended bool
	data         []byte
}

func (b *relayedBody) Read(p []byte) (int, error) {
	if !b.asked {
		b.asked = true
		if err := b.stream.Send(&bepb.LoadDataReply{StreamLoad: b.streamLoad}); err != nil {
			return 0, err
		}
	}
	for len(b.data) == 0 {
		if b.ended {
			return 0, io.EOF
		}
		r, err := b.stream.Recv()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return 0, err
		}
		b.data, b.ended = r.Data, r.End
	}
	n := copy(p, b.data)
	b.data = b.data[n:]
	return n, nil
}
