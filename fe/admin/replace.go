package admin

import (
	"cmp"
	"context"
	"fmt"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// replaceTable shows the new table with all rows that were acknowledged for it. It answers once no
// group takes rows under the old names.
func (s *request) replaceTable(ctx context.Context, st *ddl.ReplaceTable) error {
	if err := s.user.CatchUp(ctx); err != nil {
		return err
	}
	other := ddl.TableName{DB: st.Name.DB, Table: st.With}
	r, err := s.rename(other, st.Name)
	if err == nil && st.Swap {
		_, err = s.rename(st.Name, other)
	} else if err == nil {
		err = s.user.CheckStatement(&ddl.DropTable{Name: st.Name})
	}
	old, errOld := s.user.TableOf(st.Name)
	with, errWith := s.user.TableOf(other)
	if err := cmp.Or(err, errOld, errWith); err != nil {
		return err
	}
	if err := s.AwaitAcknowledged(ctx, ChangeTimeout, with); err != nil {
		return doriserr.Wrap(doriserr.KindOf(err), err, "nothing was replaced: rows of table %s are not visible yet", with.Name)
	}
	if err := s.change(ctx, &meta.ReplaceTable{DB: r.DB, Name: old.Name, With: with.Name, Swap: st.Swap, Force: st.Force}); err != nil {
		return err
	}
	wait, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	for _, t := range []*meta.Table{old, with} {
		epoch := t.Epoch + 1
		s.Catalog.View(func(state *meta.State) { epoch = max(epoch, cmp.Or(state.GroupTable(t.ID), t).Epoch) })
		if open := s.awaitOlderGroups(wait, t, epoch); open != nil {
			s.user.Warn(fmt.Sprintf("the table is replaced, and a backend may still take rows under the old names: %s", open))
		}
	}
	s.awaitBackends(ctx)
	return nil
}

// replacePartitions checks the statement first, since a new epoch ends the table's groups.
func (s *request) replacePartitions(ctx context.Context, st *ddl.ReplacePartitions) error {
	if err := s.user.CatchUp(ctx); err != nil {
		return err
	}
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	c := meta.ReplacePartitions{TableID: t.ID, Names: st.Partitions, Temporary: st.Temporary, StrictRange: st.StrictRange, TemporaryNames: st.TemporaryNames}
	_, _, added, err := c.Replaced(t)
	if err == nil {
		err = s.checkReplacedOnce(t, added)
	}
	if err == nil {
		err = s.PrepareRefill(ctx, t)
	}
	if err != nil {
		return err
	}
	wait, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	res, err := s.inNewEpoch(wait, t, func(epoch uint64) meta.Command {
		c.Epoch = epoch
		return new(c)
	})
	if err != nil {
		return err
	}
	now, _ := s.Catalog.TableByID(t.ID) // a period may have expired since the check
	s.WarnOfKeptHistory(s.user, cmp.Or(now, t), Overlapping(added))
	if open := s.awaitOlderGroups(wait, t, res.Epoch); open != nil {
		s.user.Warn(fmt.Sprintf("the partitions are replaced, and rows that a backend still takes for values without a partition will be left out: %s", open))
	}
	s.awaitBackends(ctx)
	return nil
}

// PrepareRefill precedes a statement that replaces partitions of t, so that partition.retention_bytes erases nothing because of it.
func (s *Server) PrepareRefill(ctx context.Context, t *meta.Table) error {
	if t.Props.Dynamic.RetentionBytes == 0 {
		return nil
	}
	return s.RecordCounted(ctx, t)
}

// EndGroups returns when the table's present groups take no more loads. An INSERT OVERWRITE that
// is committed afterwards replaces their rows, even those that are still in a WAL.
func (s *Server) EndGroups(ctx context.Context, t *meta.Table) error {
	raised, err := s.Change(ctx, &meta.RaiseTableEpoch{TableID: t.ID})
	if err != nil {
		return err
	}
	return s.awaitOlderGroups(ctx, t, raised.Epoch)
}
