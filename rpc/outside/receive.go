package outside

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// receiveTimeout is how long a client has for one message, or for ending its side of a call.
const receiveTimeout = 2 * time.Minute

// Bounded is a stream that stops waiting for a client's message. gRPC has no such bound on a
// server, and keeps what has come of the message meanwhile.
type Bounded struct{ grpc.ServerStream }

// RecvMsg implements grpc.ServerStream. After an error the caller leaves m alone and ends the
// call, which ends a read that was given up.
func (b Bounded) RecvMsg(m any) error {
	received := make(chan error, 1)
	go func() { received <- b.ServerStream.RecvMsg(m) }()
	select {
	case err := <-received:
		return err
	case <-time.After(receiveTimeout):
		return status.Errorf(codes.DeadlineExceeded, "no complete message arrived within %s: send smaller batches, without long pauses", receiveTimeout)
	}
}
