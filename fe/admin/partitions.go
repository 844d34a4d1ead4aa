package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

func (s *request) addPartitions(t *meta.Table, st *ddl.AddPartitions) (meta.Command, error) {
	parts, buckets, err := st.Build(t, s.user.Vars.Location(), s.user.WarnOnce)
	if err != nil {
		return nil, err
	}
	s.warnOfUndated(t, &t.Props.Dynamic, parts)
	s.WarnOfKeptHistory(s.user, t, Overlapping(parts))
	if st.Temporary {
		return &meta.AddTemporary{TableID: t.ID, Partitions: parts, IfNotExists: st.Defs[0].IfNotExists}, s.Partitions.Place(t, parts, buckets)
	}
	return &meta.AddPartitions{TableID: t.ID, Partitions: parts, IfNotExists: st.Defs[0].IfNotExists}, s.Partitions.Place(t, parts, buckets)
}

// dropPartitions answers once no group takes rows for the partitions any more, so that rows sent
// afterwards cannot end up in the recycle bin.
func (s *request) dropPartitions(ctx context.Context, st *ddl.DropPartitions) error {
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	if st.Temporary {
		return s.changeForLoads(ctx, &meta.DropTemporary{TableID: t.ID, Names: st.Partitions, IfExists: st.IfExists})
	}
	wait, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	dropped, err := s.Changer.Change(wait, &meta.DropPartitions{TableID: t.ID, Names: st.Partitions, IfExists: st.IfExists, Force: st.Force})
	if err != nil {
		return err
	}
	s.warnOfDroppedPartitions(t, st.Partitions)
	if open := s.awaitOlderGroups(wait, t, dropped.Epoch); open != nil {
		s.user.Warn(fmt.Sprintf("the partitions are dropped, and rows that a backend still takes for them will go with them: %s", open))
	}
	s.awaitBackends(ctx)
	return nil
}

func (s *Server) awaitOlderGroups(ctx context.Context, t *meta.Table, epoch uint64) (open error) {
	for {
		var index uint64
		s.Catalog.View(func(st *meta.State) { index, open = st.Index(), st.CheckOpenGroups(t, epoch) })
		if open == nil || s.Catalog.WaitApplied(ctx, index+1) != nil {
			return open
		}
	}
}

// setProperties runs ALTER TABLE ... SET, and makes the partitions that are due after it.
// Those that have expired are left to the leader's next round.
func (s *request) setProperties(ctx context.Context, st *ddl.AlterTableSet) error {
	var c *meta.AlterTableProps
	_, err := s.changeNewest(ctx, func() (_ meta.Command, err error) {
		c, err = s.alterTable(st)
		return c, err
	})
	if err != nil {
		return err
	}
	if c.Props.Dynamic.Enable {
		if err := s.Partitions.AddDue(ctx, c.TableID, time.Now()); err != nil {
			s.user.Warn(fmt.Sprintf("the properties are set, but partitions are missing: %s", err))
		}
	}
	decidesWhereRowsGo := func(p ddl.Property) bool {
		key := strings.ToLower(p.Key)
		return strings.Contains(key, "partition.") || slices.Contains([]string{"bad_rows_table", "group_commit_wal_replicas", "on_duplicate_key", "ttl"}, key)
	}
	if c.Props.Dynamic.Enable || slices.ContainsFunc(st.Properties, decidesWhereRowsGo) {
		s.awaitBackends(ctx)
	}
	return nil
}
