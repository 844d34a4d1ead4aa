package sink

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/rpc/fepb"
)

// EnsureTable has the leader create a table or add columns, and waits until the copy of the
// catalog has them. The reply says if the leader will not.
func (s *Sink) EnsureTable(ctx context.Context, r *fepb.EnsureTableRequest) (reply *fepb.EnsureTableReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, coverWait)
	defer cancel()
	err = s.leader.Call(ctx, func(ctx context.Context, fe fepb.FrontendClient) (err error) {
		reply, err = fe.EnsureTable(ctx, r)
		if status.Code(err) == codes.Unimplemented {
			return doriserr.ToStatus(doriserr.New(doriserr.NotAdmitted, "the leader is of an older release, and cannot create or alter table %s: finish the upgrade", r.Table))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return reply, s.Catalog.Wait(ctx, reply.Index)
}
