package admin

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
)

// AddAutomatic places and adds the partitions that a load needs. The calls for a database run one at a time: of the
// thousands that want the same partition at midnight, only the first reaches the log. Databases take turns, since
// the rows of a group have no one user.
func (s *Server) AddAutomatic(ctx context.Context, c *meta.AddPartitions) error {
	t, err := s.Catalog.TableByID(c.TableID)
	if err != nil {
		return err
	}
	s.makeAdding.Do(func() { s.adding = share.NewQueue(1) })
	leave, err := s.adding.Enter(share.WithUser(ctx, strconv.FormatInt(t.DBID, 10)))
	if err != nil {
		return err
	}
	defer leave()
	t, err = s.Catalog.TableByID(c.TableID) // as the calls before have left it
	if err != nil {
		return err
	}
	parts := c.Missing(t)
	if most := s.Limits().MaxAutoPartitions; len(parts) > 0 && most > 0 && len(t.Partitions)+len(parts) > most {
		return doriserr.New(doriserr.ExceededLimit, "create partition failed. partition numbers %d of table %s will exceed limit variable max_auto_partition_num %d",
			len(t.Partitions)+len(parts), t.Name, most)
	}
	return s.addFree(ctx, t, parts)
}

func (s *Server) addFree(ctx context.Context, t *meta.Table, parts []*meta.Partition) error {
	if len(parts) == 0 {
		return nil
	}
	if err := s.place(t, parts, int(t.Props.Dynamic.Buckets)); err != nil {
		return err
	}
	return s.change(ctx, &meta.AddPartitions{TableID: t.ID, Partitions: parts, IfFree: true})
}

// KeepPartitions adds the partitions that are due at a time, and removes those that retention gives up.
// The leader calls it. A table's merges can take minutes, so tables do not wait for each other, and calls may overlap.
func (s *Server) KeepPartitions(ctx context.Context, now time.Time) {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(0) })
	kept := map[int64]bool{}
	var wg sync.WaitGroup
	for _, t := range tables {
		kept[t.RejectedID] = true
		if !t.Props.Dynamic.Enable && !t.HasRetention() || ctx.Err() != nil {
			continue
		}
		kept[t.ID] = true
		u := cluster.Upkeep{At: now, Add: s.addDue(ctx, t.ID, now)}
		wg.Go(func() {
			u.Drop = s.retain(ctx, t.ID, now, s.retainHistories, s.retainByTTL, s.retainByAge, s.retainByCount, s.retainBySize)
			s.noteUpkeep(ctx, t.ID, t.Name, u)
		})
	}
	s.Cluster.Upkeep.Retain(kept)
	s.forgetErased()
	wg.Wait()
}

// noteUpkeep records how a round has ended for a table. A pause is not the table's failure, and a
// round that was overtaken says nothing about the rules.
func (s *Server) noteUpkeep(ctx context.Context, tableID int64, name string, u cluster.Upkeep) {
	overtaken := errors.Is(u.Drop, errOvertaken)
	if overtaken {
		u.Drop = nil
	}
	if ctx.Err() != nil || overtaken && u.Add == nil {
		return
	}
	failed := u.Add != nil || u.Drop != nil && !errors.Is(u.Drop, errPaused)
	if failed {
		s.Logger.Warn("cannot keep the partitions of a table up to date", "table", name, "table_id", tableID, "err", errors.Join(u.Add, u.Drop))
	}
	s.Cluster.Upkeep.Note(tableID, u, failed)
}

// addDue adds the dynamic partitions that a table lacks. If there is no room for them, it marks the table, so that
// their rows are refused and not filtered.
func (s *Server) addDue(ctx context.Context, table int64, now time.Time) error {
	t, err := s.Catalog.TableByID(table)
	if err != nil {
		return err
	}
	err = s.addMissing(ctx, t, now)
	refused := doriserr.Is(err, doriserr.OverQuota)
	var level uint32
	s.Catalog.View(func(st *meta.State) { level = st.FeatureLevel() })
	if refused == t.HeldBack || err != nil && !refused || t.Partitioning.Auto || level < meta.HeldBackLevel {
		return err
	}
	return errors.Join(err, s.change(ctx, &meta.MarkHeldBack{TableID: t.ID, HeldBack: refused}))
}

func (s *Server) addMissing(ctx context.Context, t *meta.Table, now time.Time) error {
	missing := partition.Due
	s.Catalog.View(func(st *meta.State) {
		if db := st.Database(t.DBID); t.HeldBack || db != nil && db.ReplicaQuota > 0 {
			missing = partition.Overdue // refused loads still wait for those periods
		}
	})
	parts, err := missing(t, now)
	if ttl := prop.TTLDuration(t.Props.Dynamic.TTL); ttl > 0 && err == nil {
		// Otherwise create_history_partition would make in each round what the ttl drops.
		due := *t
		due.Partitions = parts
		var expired []*meta.Partition
		expired, err = s.Past(&due, now.Add(-ttl))
		parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool { return slices.Contains(expired, p) })
	}
	if err != nil {
		return err
	}
	err = s.addFree(ctx, t, parts)
	if len(parts) < 2 || !doriserr.Is(err, doriserr.OverQuota) {
		return err
	}
	for i := range parts { // a full cluster still has room for a day's partitions
		if err := s.addFree(ctx, t, parts[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}
