package backends

import (
	"cmp"
	"context"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/rpc/bepb"
)

// localQuery is the result of a query on the BE in this process. It spares a small query the goroutines
// of gRPC. Only Recv may be called, which fails as it does with gRPC.
type localQuery struct {
	grpc.ClientStream
	ctx    context.Context
	chunks chan *bepb.QueryChunk
	// err is set before chunks is closed.
	err error
}

// queryLocally starts a goroutine that ends with ctx, or with the BE, which waits for it.
func queryLocally(ctx context.Context, l Loader, r *bepb.QueryRequest) *localQuery {
	q := &localQuery{ctx: ctx, chunks: make(chan *bepb.QueryChunk, 2)}
	r = proto.CloneOf(r) // the BE changes it
	go func() {
		defer close(q.chunks)
		q.err = doriserr.ToStatus(l.Query(ctx, r, q.chunks))
	}()
	return q
}

// Recv returns the next chunk, and io.EOF after the last.
func (q *localQuery) Recv() (*bepb.QueryChunk, error) {
	var c *bepb.QueryChunk
	select {
	case c = <-q.chunks:
	case <-q.ctx.Done():
	}
	switch {
	case q.ctx.Err() != nil:
		return nil, status.FromContextError(q.ctx.Err()).Err()
	case c == nil:
		return nil, cmp.Or(q.err, io.EOF)
	}
	return c, nil
}
