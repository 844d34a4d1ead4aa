package rpc

import (
	"context"
	"strings"

	"dorisgo/rpc/bepb"
)

// Trash implements bepb.BackendServer.
func (s *Server) Trash(ctx context.Context, r *bepb.TrashRequest) (*bepb.TrashReply, error) {
	if r.Clean {
		s.Logger.Warn("an administrator empties the trash")
		if err := s.Engine.EmptyTrash(ctx); err != nil {
			return nil, err
		}
	}
	reply := &bepb.TrashReply{}
	for _, d := range s.Engine.Disks() {
		reply.Roots = append(reply.Roots, &bepb.RootTrash{Path: strings.ToValidUTF8(d.Path, "?"), InService: d.InService, Bytes: d.Trash})
	}
	return reply, nil
}
