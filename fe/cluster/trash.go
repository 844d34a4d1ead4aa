package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/internal/parallel"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// BackendNamed finds a backend by host:heartbeat_port or by id, nil if there is none.
func BackendNamed(st *meta.State, name string) *meta.Backend {
	for _, b := range slices.Backward(st.Backends()) {
		if HostPort(b.Host, b.HeartbeatPort) == name || strconv.FormatInt(b.ID, 10) == name {
			return b
		}
	}
	return nil
}

// TrashKeepers are the backends, as statements about their trash reach them.
type TrashKeepers interface {
	Trash(ctx context.Context, be *meta.Backend, r *bepb.TrashRequest) (*bepb.TrashReply, error)
}

// Trash is what a backend has said of its trash, or why it has not.
type Trash struct {
	Backend *meta.Backend
	Roots   []*bepb.RootTrash
	Err     error
}

// Bytes is the size of the trash in all roots.
func (t Trash) Bytes() (sum int64) {
	for _, r := range t.Roots {
		sum += r.Bytes
	}
	return sum
}

// AskTrash sends a request to the named backends, or to all if none is named, at the same time.
func (f *Facts) AskTrash(ctx context.Context, via TrashKeepers, names []string, r *bepb.TrashRequest) (_ []Trash, err error) {
	var asked []*meta.Backend
	f.Catalog.View(func(st *meta.State) {
		named := map[*meta.Backend]bool{}
		for _, name := range names {
			b := BackendNamed(st, name)
			named[b] = true
			if b == nil {
				err = doriserr.New(doriserr.Analysis, "Backend does not exist[%s]: give its Host and HeartbeatPort of SHOW BACKENDS as host:port", name)
			}
		}
		for _, b := range st.Backends() {
			if named[b] || len(names) == 0 {
				asked = append(asked, b)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return parallel.Map(asked, func(b *meta.Backend) Trash { return askTrash(ctx, via, b, r) }), nil
}

func askTrash(ctx context.Context, via TrashKeepers, b *meta.Backend, r *bepb.TrashRequest) Trash {
	t := Trash{Backend: b}
	err := errors.New("it is not alive")
	if b.Alive {
		var reply *bepb.TrashReply
		reply, err = via.Trash(ctx, b, r)
		t.Roots = reply.GetRoots()
	}
	if doriserr.Is(err, doriserr.Unknown) || doriserr.Is(err, doriserr.Timeout) || doriserr.Is(err, doriserr.NoBackend) {
		err = errors.New("it does not answer") // the text of a connection's error tells a user nothing
	}
	if err != nil {
		t.Err = fmt.Errorf("backend %s: %w", HostPort(b.Host, b.HeartbeatPort), err)
	}
	return t
}
