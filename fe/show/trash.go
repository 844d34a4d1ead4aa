package show

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// showTrash lists backends, or the roots of the one that is named. As in Doris, the size is empty
// for a backend that does not answer.
func showTrash(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.PeerTimeout)
	defer cancel()
	all, err := s.Cluster.AskTrash(ctx, s.Backends, st.Backends, &bepb.TrashRequest{})
	if err != nil {
		return nil, err
	}
	if len(st.Backends) == 1 {
		return trashOfRoots(all[0])
	}
	r := &Result{like: 1, Columns: []string{"BackendId", "Backend", "TrashUsedCapacity"}}
	for _, t := range all {
		size := byteText(t.Bytes())
		if t.Err != nil {
			size = ""
			s.user.Warn("cannot learn the trash of " + t.Err.Error())
		}
		r.Rows = append(r.Rows, []string{itoa(t.Backend.ID), cluster.HostPort(t.Backend.Host, t.Backend.HeartbeatPort), size})
	}
	return r, nil
}

func trashOfRoots(t cluster.Trash) (*Result, error) {
	if t.Err != nil {
		return nil, doriserr.New(doriserr.NoBackend, "cannot learn the trash of %s", t.Err)
	}
	r := &Result{Columns: []string{"RootPath", "State", "TrashUsedCapacity"}}
	for _, root := range t.Roots {
		state := "OFFLINE"
		if root.InService {
			state = "ONLINE"
		}
		r.Rows = append(r.Rows, []string{root.Path, state, byteText(root.Bytes)})
	}
	return r, nil
}
