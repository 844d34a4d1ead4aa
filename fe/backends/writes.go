package backends

import (
	"context"
	"errors"

	"google.golang.org/grpc"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/peer"
)

var errDead = doriserr.New(doriserr.Unknown, "the backend counts as dead")

// GiveUp ends the wait of the writes that a dead BE has not answered. Their outcome is unknown.
// Queries, clones and backups keep their streams, since the BE may only have paused.
func (b *Backends) GiveUp(be *meta.Backend) {
	b.pool.Calls(node(be), peer.LoadService).HangUp(errDead)
	for key, id := range b.writes.Range {
		if id == be.ID {
			(*key.(*context.CancelCauseFunc))(errDead)
		}
	}
}

// openWrite returns when the BE has taken a stream, which ends with ctx or with GiveUp.
func openWrite[Q, R any](ctx context.Context, b *Backends, be *meta.Backend,
	method func(bepb.BackendClient, context.Context, ...grpc.CallOption) (grpc.BidiStreamingClient[Q, R], error),
) (grpc.BidiStreamingClient[Q, R], error) {
	c, err := b.Dial(be)
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancelCause(ctx)
	b.writes.Store(&end, be.ID)
	context.AfterFunc(ctx, func() { b.writes.Delete(&end) })
	stream, err := peer.Taken(ctx, takeWait, func(ctx context.Context) (grpc.BidiStreamingClient[Q, R], error) { return method(c, ctx) })
	if err != nil {
		end(err)
		return nil, err
	}
	return writeStream[Q, R]{stream, func() error { return context.Cause(ctx) }}, nil
}

// writeStream reports a stream that was given up as broken. gRPC reports it as cancelled, which would deny that rows may be stored.
type writeStream[Q, R any] struct {
	grpc.BidiStreamingClient[Q, R]
	cause func() error
}

func (s writeStream[Q, R]) Recv() (*R, error) {
	reply, err := s.BidiStreamingClient.Recv()
	if err != nil && errors.Is(s.cause(), errDead) {
		return nil, errDead
	}
	return reply, err
}
