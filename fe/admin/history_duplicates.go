package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/translate"
)

// RECOVER PARTITION and REPLACE PARTITION may give a table rows that a view's history already has from another load.
// A history has no keys, so only equal aggregates show a duplicate. These are refused, and other cases get a warning.

// pendingCopyWait bounds the wait for the copies that a partition is to be compared with.
const pendingCopyWait = 10 * time.Second

// checkRecoveredOnce compares a partition in the recycle bin with each history that has deleted some of its rows,
// and has other rows of its period. Beside an untouched copy, such rows are late rows, and the view already counts both.
func (s *request) checkRecoveredOnce(ctx context.Context, c *meta.RecoverPartition) error {
	_ = s.user.TryCatchUp(ctx) // without a leader, the command fails anyway
	t, err := s.Catalog.TableByID(c.TableID)
	if err != nil {
		return err
	}
	var d *meta.DroppedPartition // the last one with that name, as in the command
	for _, o := range t.Dropped {
		if o.InBin() && strings.EqualFold(o.Name, c.Name) && (c.ID == 0 || o.ID == c.ID) {
			d = o
		}
	}
	if d == nil {
		return nil // the command reports that
	}
	for v, h := range t.Histories {
		i := slices.IndexFunc(d.Copies, func(own meta.HistoryCopy) bool { return own.TableID == h.TableID })
		if i < 0 || s.writesTo(d.Copies[i].PartitionID) <= 1 { // one load fills a copy, so any later write is a DELETE
			continue
		}
		own := d.Copies[i].PartitionID
		if !slices.ContainsFunc(s.heldBy(v), func(o *meta.Partition) bool { return o.ID != own && o.Overlaps(d.Partition) }) {
			continue
		}
		err := s.checkNoDuplicates(ctx, v, d.Partition, own)
		if err != nil {
			return err
		}
	}
	return nil
}

// checkReplacedOnce compares with each history the temporary partitions that may have got rows for a period before it was closed.
// Ids grow, so a partition with a higher id than the period's copy has refused such rows from the start.
func (s *request) checkReplacedOnce(ctx context.Context, t *meta.Table, temporary []*meta.Partition) error {
	if !t.ClosesPeriods() {
		return nil
	}
	for v := range t.Histories {
		held := s.heldBy(v)
		for _, p := range temporary {
			closedLater := func(o *meta.Partition) bool { return o.Overlaps(p) && (o.ID > p.ID || t.PartitionByID(o.ID) != nil) }
			if s.writesTo(p.ID) == 0 || !slices.ContainsFunc(held, closedLater) {
				continue
			}
			err := s.checkNoDuplicates(ctx, v, p, 0)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// writesTo counts the committed writes to a partition.
func (s *Server) writesTo(partitionID int64) (count int64) {
	s.Catalog.View(func(st *meta.State) {
		if v, ok := st.PartitionVersion(partitionID); ok {
			count = v.Committed - txn.FirstVersion
		}
	})
	return count
}

// checkNoDuplicates refuses a partition whose rows the view's history has from another load, and warns if the history may have them.
// ownID is the partition's own copy, or 0.
func (s *request) checkNoDuplicates(ctx context.Context, v *meta.Table, p *meta.Partition, ownID int64) error {
	found, err := s.findDuplicate(ctx, v, p, ownID)
	view := s.user.Mention(s.databaseName(v.Base), v)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case found:
		return doriserr.New(doriserr.Analysis, "nothing was changed: the history of %s has rows of partition %s from another load, and they would count twice. "+
			"First DELETE that period from the view's history, or RECOVER the partition of that load (see SHOW CATALOG RECYCLE BIN)", view, p.Name)
	case err != nil:
		s.Logger.Warn("cannot compare a partition with the history of a materialized view", "view", v.Name, "partition", p.Name, "err", err)
	}
	s.user.WarnOnce(fmt.Sprintf("partition %s of table %s is in a period for which the history of %s may have another load of its rows: "+
		"if so, they count twice until you DELETE them from the view's history", p.Name, v.Base.Name, view))
	return nil
}

// findDuplicate reports whether a group has the same aggregates in p and in another load's copy, and is not in p's own copy.
func (s *Server) findDuplicate(ctx context.Context, v *meta.Table, p *meta.Partition, ownID int64) (bool, error) {
	s.awaitCopies(ctx, v, p)
	history, err := s.Catalog.TableByID(v.History().TableID)
	if err != nil {
		return false, err
	}
	var own, others []*meta.Partition
	for _, o := range meta.AsExpired(history.Partitions) {
		if o.ID == ownID {
			own = append(own, o)
		} else if o.Overlaps(p) {
			others = append(others, o)
		}
	}
	if len(others) == 0 {
		return false, nil
	}
	query, err := translate.HistoryDuplicate(v, history, p, others, own)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	return s.HasRows(ctx, query)
}

// awaitCopies waits until a view's history has the expired partitions that overlap p, or pendingCopyWait has passed.
func (s *Server) awaitCopies(ctx context.Context, v *meta.Table, p *meta.Partition) {
	ctx, cancel := context.WithTimeout(ctx, pendingCopyWait)
	defer cancel()
	overlaps := func(d *meta.DroppedPartition) bool { return d.Overlaps(p) }
	for {
		t, err := s.Catalog.TableByID(v.Base.ID)
		if err != nil || !slices.ContainsFunc(t.PendingFor(v.History().TableID), overlaps) || !retry.Sleep(ctx, 50*time.Millisecond) {
			return
		}
	}
}
