package exec

import (
	"bytes"
	"context"
	"errors"
	"io"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// StreamLoad has a backend run a Stream Load for a user who has signed in here, and returns
// the JSON of its answer. The backend checks the privilege. After an error of kind Unknown
// the rows may be stored.
func (s *Server) StreamLoad(ctx context.Context, head *bepb.LoadDataHead, body io.Reader) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	be, err := s.Redirect(ctx, nil, false)
	if err != nil {
		return nil, err
	}
	stream, err := s.Backends.LoadData(ctx, be)
	if err != nil {
		return nil, incompleteLoad(err)
	}
	head.StreamLoad = true
	_ = stream.Send(&bepb.LoadDataRequest{Head: head}) // Recv reports a failure
	reply, err := stream.Recv()
	switch {
	case err != nil:
		return nil, incompleteLoad(err)
	case reply.Answer != nil:
		return reply.Answer, nil
	case !reply.StreamLoad:
		return nil, doriserr.New(doriserr.Unsupported, "backend %d is of an older release: finish the upgrade, or use dorisgo load", be.ID)
	}
	// io.EOF is a backend that has answered before the end of the body.
	if _, err := io.Copy(bodyWriter{stream}, body); err == nil {
		_ = stream.Send(&bepb.LoadDataRequest{End: true})
	} else if !errors.Is(err, io.EOF) {
		return nil, err
	}
	if reply, err = stream.Recv(); err != nil {
		return nil, doriserr.Wrap(doriserr.Unknown, doriserr.FromStatus(err), "backend %d did not answer", be.ID)
	}
	return reply.Answer, nil
}

// bodyWriter sends each Write as a message.
type bodyWriter struct{ stream bepb.Backend_LoadDataClient }

func (w bodyWriter) Write(p []byte) (int, error) {
	if err := w.stream.Send(&bepb.LoadDataRequest{Data: bytes.Clone(p)}); err != nil { // gRPC may keep a message
		return 0, err
	}
	return len(p), nil
}
