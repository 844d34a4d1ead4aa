package cluster

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

type failingKeeper struct{ err error }

func (k failingKeeper) Trash(context.Context, *meta.Backend, *bepb.TrashRequest) (*bepb.TrashReply, error) {
	return nil, k.err
}

func TestWhyTheTrashIsNotKnown(t *testing.T) {
	for _, tt := range []struct {
		err  error
		want string
	}{
		{context.DeadlineExceeded, "it does not answer"},
		{doriserr.FromStatus(status.Error(codes.Unavailable, "error reading from server: EOF")), "it does not answer"},
		{doriserr.New(doriserr.NoBackend, "dial tcp: connection refused"), "it does not answer"},
		{doriserr.New(doriserr.Internal, "the disk is read-only"), "the disk is read-only"},
	} {
		be := &meta.Backend{Host: "a", HeartbeatPort: 9050, Alive: true}
		trash := askTrash(t.Context(), failingKeeper{tt.err}, be, &bepb.TrashRequest{})
		if got := trash.Err.Error(); got != "backend a:9050: "+tt.want {
			t.Errorf("%v: %s", tt.err, got)
		}
	}
}
