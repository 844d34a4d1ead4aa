package exec

import (
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// Partitions that no statement asks for: those of loads, and those of the calendar.

func (s *Server) tableByID(id int64) (t *meta.Table, _ error) {
	if s.Node.View(func(st *meta.State) { t = st.Table(id) }); t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "table %d does not exist", id)
	}
	return t, nil
}

// AddAutomatic places and adds the partitions that a load needs. Calls take turns: of the
// thousands that want the same partition at midnight, only the first reaches the log.
func (s *Server) AddAutomatic(ctx context.Context, c *meta.AddPartitions) error {
	select {
	case s.growing <- struct{}{}:
		defer func() { <-s.growing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	t, err := s.tableByID(c.TableID)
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
	_, err := s.Changer.Change(ctx, &meta.AddPartitions{TableID: t.ID, Partitions: parts, IfFree: true})
	return err
}

// upkeep is the outcome of this frontend's last round for a table.
type upkeep struct {
	at        time.Time
	add, drop error
}

// KeepPartitions adds the partitions that are due at a time, and moves those that have
// expired to the recycle bin. The leader calls it.
func (s *Server) KeepPartitions(ctx context.Context, now time.Time) {
	var tables []*meta.Table
	s.Node.View(func(st *meta.State) { tables = st.Tables(0) })
	round := map[int64]upkeep{}
	for _, t := range tables {
		if d := &t.Props.Dynamic; !d.Enable && d.RetentionCount == 0 || ctx.Err() != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, changeTimeout)
		u := upkeep{at: now, drop: s.dropExpired(ctx, t.ID, now), add: s.addDue(ctx, t.ID, now)}
		cancel()
		if round[t.ID] = u; u.add != nil || u.drop != nil {
			s.Logger.Warn("cannot keep the partitions of a table up to date", "table", t.Name, "table_id", t.ID, "err", errors.Join(u.add, u.drop))
		}
	}
	s.upkeep.Store(&round)
}

func (s *Server) addDue(ctx context.Context, table int64, now time.Time) error {
	t, err := s.tableByID(table)
	if err != nil {
		return err
	}
	parts, _, err := partition.Due(t, now)
	if err != nil {
		return err
	}
	return s.addFree(ctx, t, parts)
}

func (s *Server) dropExpired(ctx context.Context, table int64, now time.Time) error {
	t, err := s.tableByID(table)
	if err != nil {
		return err
	}
	_, names, err := partition.Due(t, now)
	if err != nil || len(names) == 0 {
		return err
	}
	if err := s.checkClock(now); err != nil {
		return err
	}
	if _, err = s.Changer.Change(ctx, &meta.DropPartitions{TableID: t.ID, Names: names, ExpectModIndex: t.ModIndex}); err == nil {
		s.Logger.Info("expired partitions were moved to the recycle bin", "table", t.Name, "table_id", t.ID, "partitions", names)
	}
	return err
}

// clockSlack is how far the leader's clock may be ahead of a backend's last heartbeat.
const clockSlack = time.Minute

// checkClock refuses a time that most backends have not reached: a leader whose clock is ahead
// would drop partitions early.
func (s *Server) checkClock(now time.Time) error {
	all, agree := 0, 0
	s.Node.View(func(st *meta.State) { all = len(st.Backends()) })
	for _, b := range s.Beats() {
		if now.Sub(b.Wall) < clockSlack {
			agree++
		}
	}
	if 2*agree <= all {
		return doriserr.New(doriserr.Blocked, "nothing is dropped while only %d of %d backends confirm the time of the leading frontend: check the clocks", agree, all)
	}
	return nil
}
