package admin

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
)

// AddAutomatic places and adds the partitions that a load needs. Calls run one at a time: of the
// thousands that want the same partition at midnight, only the first reaches the log.
func (s *Server) AddAutomatic(ctx context.Context, c *meta.AddPartitions) error {
	s.makeAdding.Do(func() { s.adding = make(chan struct{}, 1) })
	select {
	case s.adding <- struct{}{}:
		defer func() { <-s.adding }()
	case <-ctx.Done():
		return ctx.Err()
	}
	t, err := s.Catalog.TableByID(c.TableID)
	if err != nil {
		return err
	}
	parts := c.Missing(t)
	if most := s.Limits().MaxAutoPartitions; len(parts) > 0 && most > 0 && len(t.Partitions)+len(parts) > most {
		return doriserr.New(doriserr.ExceededLimit, "create partition failed. partition numbers %d of table %s will exceed limit variable max_auto_partition_num %d",
			len(t.Partitions)+len(parts), t.Name, most)
	}
	if len(parts) > 0 && t.ClosesPeriods() {
		s.addedMs.Store(t.ID, time.Now().UnixMilli())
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
	round := map[int64]cluster.Upkeep{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, t := range tables {
		if d := &t.Props.Dynamic; !d.Enable && d.RetentionCount == 0 && d.RetentionBytes == 0 && d.TTL == "" && len(t.Views) == 0 || ctx.Err() != nil {
			continue
		}
		u := cluster.Upkeep{At: now, Add: s.addDue(ctx, t.ID, now)}
		wg.Go(func() {
			u.Drop = s.retain(ctx, t.ID, now, s.retainHistories, s.retainByTTL, s.retainByAge, s.retainByCount, s.retainBySize)
			if err := errors.Join(u.Add, u.Drop); err != nil && ctx.Err() == nil {
				s.Logger.Warn("cannot keep the partitions of a table up to date", "table", t.Name, "table_id", t.ID, "err", err)
			}
			mu.Lock()
			defer mu.Unlock()
			round[t.ID] = u
		})
	}
	wg.Wait()
	s.Cluster.Upkeep.Store(&round)
}

func (s *Server) addDue(ctx context.Context, table int64, now time.Time) error {
	t, err := s.Catalog.TableByID(table)
	if err != nil {
		return err
	}
	parts, err := partition.Due(t, now)
	if ttl := prop.TTLDuration(t.Props.Dynamic.TTL); ttl > 0 && err == nil {
		// Otherwise create_history_partition would make in each round what the ttl drops.
		due := *t
		due.Partitions = parts
		var expired []*meta.Partition
		expired, err = s.past(&due, now.Add(-ttl))
		parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool { return slices.Contains(expired, p) })
	}
	if err != nil {
		return err
	}
	return s.addFree(ctx, t, parts)
}
