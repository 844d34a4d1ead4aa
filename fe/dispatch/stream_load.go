package dispatch

import (
	"bytes"
	"context"
	"errors"
	"io"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// StreamLoad has a backend run a Stream Load for a user who has logged in here, and returns
// the JSON of its answer. The backend checks the privilege. After an error of kind Unknown
// the rows may be stored.
func (d *Dispatcher) StreamLoad(ctx context.Context, head *bepb.LoadDataHead, body io.Reader) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	head.StreamLoad = true
	be, stream, reply, err := d.openLoad(ctx, head)
	switch {
	case err != nil:
		return nil, err
	case reply.Answer != nil:
		return reply.Answer, nil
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

// LoadData has a backend run a LOAD DATA, with settings that are named as in be/streamload. Once the backend has
// accepted the load, withFile is called to fetch the file and pass it to send.
func (d *Dispatcher) LoadData(ctx context.Context, head *bepb.LoadDataHead, settings map[string]string, withFile func(send func(io.Reader) error) error) (*bepb.LoadDataReply, error) {
	head.Headers = map[string][]byte{}
	for name, v := range settings {
		head.Headers[name] = []byte(v)
	}
	_, stream, _, err := d.openLoad(ctx, head)
	if err != nil {
		return nil, NotStored(err)
	}
	if err := withFile(func(file io.Reader) error { return NotStored(sendFile(stream, file)) }); err != nil {
		return nil, err
	}
	_ = stream.Send(&bepb.LoadDataRequest{End: true}) // Recv reports a failure
	reply, err := stream.Recv()
	return reply, CommitError(doriserr.FromStatus(err), head.Db, settings["label"])
}

// openLoad returns a backend's first answer to a load. Unless that refuses it, the backend waits for the body.
func (d *Dispatcher) openLoad(ctx context.Context, head *bepb.LoadDataHead) (be *meta.Backend, stream bepb.Backend_LoadDataClient, reply *bepb.LoadDataReply, err error) {
	if be, err = d.Redirect(ctx, nil, meta.OffMode); err != nil {
		return nil, nil, nil, err
	}
	if stream, err = d.Backends.LoadData(ctx, be); err == nil {
		_ = stream.Send(&bepb.LoadDataRequest{Head: head}) // Recv reports a failure
		reply, err = stream.Recv()
	}
	return be, stream, reply, incompleteLoad(err)
}

// filePiece is how many bytes of a client's file go to the BE in one message.
const filePiece = 256 << 10

// sendFile sends all of a file, but not the mark of its end.
func sendFile(stream bepb.Backend_LoadDataClient, file io.Reader) error {
	for {
		piece := make([]byte, filePiece) // gRPC may keep a message
		n, err := Fill(piece, file)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if failed := stream.Send(&bepb.LoadDataRequest{Data: piece[:n]}); failed != nil {
			if _, why := stream.Recv(); why != nil {
				failed = why
			}
			return incompleteLoad(failed)
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
	}
}

// Fill is io.ReadFull, which would confuse a short body with a cut one.
func Fill(piece []byte, body io.Reader) (n int, err error) {
	for n < len(piece) && err == nil {
		var more int
		more, err = body.Read(piece[n:])
		n += more
	}
	return n, err
}

// incompleteLoad words a failure before the end of the body, which leaves no doubt.
func incompleteLoad(err error) error {
	if err = doriserr.FromStatus(err); doriserr.Is(err, doriserr.Unknown) {
		return doriserr.New(doriserr.NoBackend, "the backend was lost and no rows were stored, run the statement again: %s", err)
	}
	return err
}
