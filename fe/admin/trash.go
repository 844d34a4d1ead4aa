package admin

import (
	"context"
	"fmt"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// cleanTrash returns when the backends have emptied their trash. It fails for one that is named
// and does not, and warns of any other.
func (s *request) cleanTrash(ctx context.Context, st *ddl.AdminCleanTrash) error {
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	all, err := s.Cluster.AskTrash(ctx, s.Backends, st.Backends, &bepb.TrashRequest{Clean: true})
	if err != nil {
		return err
	}
	var failed []string
	for _, t := range all {
		switch {
		case t.Err != nil && len(st.Backends) > 0:
			failed = append(failed, t.Err.Error())
		case t.Err != nil:
			s.user.Warn("cannot empty the trash of " + t.Err.Error())
		case t.Bytes() > 0:
			s.user.Warn(fmt.Sprintf("%d bytes stay in the trash of backend %s: remove what a repair has put there by hand, once all tables are healthy",
				t.Bytes(), cluster.HostPort(t.Backend.Host, t.Backend.HeartbeatPort)))
		}
	}
	if len(failed) > 0 {
		return doriserr.New(doriserr.NoBackend, "cannot empty the trash of %s", strings.Join(failed, "; "))
	}
	return nil
}
