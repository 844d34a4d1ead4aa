package admin

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// checkErase refuses an id that would erase more than the statement says. SHOW CATALOG
// RECYCLE BIN prints all three ids side by side, so the wrong one is easily copied.
func (s *request) checkErase(e *ddl.EraseRecycled) error {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) {
		tables = append(tables, st.Tables(0)...)
		for _, r := range st.RecycledTables() {
			tables = append(tables, r.Table)
		}
	})
	for _, t := range tables {
		switch {
		case t.DBID == e.ID && e.Kind != "dbid":
			return doriserr.New(doriserr.Analysis, "%d is a DbId: see SHOW CATALOG RECYCLE BIN", e.ID)
		case t.ID == e.ID && e.Kind != "tableid":
			return doriserr.New(doriserr.Analysis, "%d is a TableId: see SHOW CATALOG RECYCLE BIN", e.ID)
		}
	}
	return nil
}

// recoverCommand checks a new name as rename does.
func (s *request) recoverCommand(st *ddl.Recover) (meta.Command, error) {
	db, err := s.user.DatabaseOf(st.Name)
	switch {
	case err != nil:
		return nil, err
	case st.Partition != "":
		t, err := s.user.TableOf(st.Name)
		if err != nil {
			return nil, err
		}
		s.warnOfRecoveredHistory(t, st)
		return &meta.RecoverPartition{TableID: t.ID, ID: st.ID, Name: st.Partition, As: st.As}, ddl.CheckPartitionName(cmp.Or(st.As, st.Partition))
	case st.Name.Table != "":
		if st.As != "" {
			_, err = s.rename(st.Name, ddl.TableName{Table: st.As})
		}
		return &meta.RecoverTable{DB: db, Name: st.Name.Table, ID: st.ID, As: st.As}, err
	case strings.EqualFold(st.As, meta.InformationSchema):
		err = doriserr.New(doriserr.DatabaseExists, "Database[%s] already exists", st.As)
	case st.As != "":
		err = cmp.Or(s.user.Check("ALTER TABLE", meta.Scope{DB: db}), s.user.Check("CREATE DATABASE", meta.Scope{DB: st.As}), ddl.CheckDatabaseName(st.As))
	}
	return &meta.RecoverDatabase{Name: db, ID: st.ID, As: st.As}, err
}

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
