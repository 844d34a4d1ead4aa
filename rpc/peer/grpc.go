package peer

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
)

// maxMessage bounds one message between nodes: a rowset of one tablet, or a
// frame of loads, in bytes.
const maxMessage = 1 << 30

// newGRPC returns a server for connections whose other end has proved who it is.
func newGRPC() *grpc.Server {
	return grpc.NewServer(
		// What handlers use is closed after Stop.
		grpc.WaitForHandlers(true),
		grpc.MaxRecvMsgSize(maxMessage),
		grpc.MaxSendMsgSize(maxMessage),
		grpc.InitialWindowSize(4<<20),
		grpc.InitialConnWindowSize(8<<20),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.UnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			reply, err := next(ctx, request)
			return reply, toStatus(err)
		}),
		grpc.StreamInterceptor(func(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			// Taken waits for it.
			if info.IsServerStream {
				if err := ss.SendHeader(nil); err != nil {
					return err
				}
			}
			return toStatus(next(srv, ss))
		}),
	)
}

// toStatus sends the error of any handler with its kind. gRPC's own errors, such as that of a broken stream, stay as they are.
func toStatus(err error) error {
	if _, own := err.(interface{ GRPCStatus() *status.Status }); own { //nolint:errorlint // one that is wrapped has got a kind
		return err
	}
	return doriserr.ToStatus(err)
}
