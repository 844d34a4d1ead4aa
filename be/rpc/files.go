package rpc

import (
	"context"

	"dorisgo/rpc/bepb"
)

// PinFiles implements bepb.BackendServer.
func (s *Server) PinFiles(q *bepb.PinFilesRequest, stream bepb.Backend_PinFilesServer) error {
	return s.Pins.Pin(stream.Context(), q, stream.Send)
}

// RenewFiles implements bepb.BackendServer.
func (s *Server) RenewFiles(_ context.Context, q *bepb.RenewFilesRequest) (*bepb.RenewFilesReply, error) {
	return s.Pins.Renew(q), nil
}
