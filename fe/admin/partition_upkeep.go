package admin

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/fe/session"
	"dorisgo/meta"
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

// KeepPartitions adds the partitions that are due at a time, and moves those that have
// expired to the recycle bin, and erases those that make a table too large. The leader calls it.
func (s *Server) KeepPartitions(ctx context.Context, now time.Time) {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(0) })
	round := map[int64]cluster.Upkeep{}
	for _, t := range tables {
		if d := &t.Props.Dynamic; !d.Enable && d.RetentionCount == 0 && d.RetentionBytes == 0 || ctx.Err() != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
		dropErr := errors.Join(s.dropExpired(ctx, t.ID, now), s.eraseExcess(ctx, t.ID, now))
		u := cluster.Upkeep{At: now, Drop: dropErr, Add: s.addDue(ctx, t.ID, now)}
		cancel()
		if round[t.ID] = u; u.Add != nil || u.Drop != nil {
			s.Logger.Warn("cannot keep the partitions of a table up to date", "table", t.Name, "table_id", t.ID, "err", errors.Join(u.Add, u.Drop))
		}
	}
	s.Cluster.Upkeep.Store(&round)
}

func (s *Server) addDue(ctx context.Context, table int64, now time.Time) error {
	t, err := s.Catalog.TableByID(table)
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
	t, err := s.Catalog.TableByID(table)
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

// eraseExcess keeps a table within its RetentionBytes. It bypasses the recycle bin, which would keep the disk full.
func (s *Server) eraseExcess(ctx context.Context, table int64, now time.Time) error {
	t, err := s.Catalog.TableByID(table)
	if err != nil || t.Props.Dynamic.RetentionBytes == 0 {
		return err
	}
	// Rows have their times in this zone. In the leader's own, today's partition might seem past.
	name, errName := s.Catalog.Globals().Get("time_zone")
	zone, _, errZone := session.LoadLocation(name.Str)
	if err := cmp.Or(errName, errZone); err != nil {
		return err
	}
	past, err := partition.Past(t, now.In(zone))
	if err != nil {
		return err
	}
	excess, sizes := -t.Props.Dynamic.RetentionBytes, map[string]int64{}
	for _, p := range t.Partitions {
		size := s.Cluster.Size(p)
		sizes[p.Name] = size.Bytes * int64(len(p.Tablets)) / int64(max(size.Replicas, 1))
		excess += sizes[p.Name]
	}
	drop := 0
	for ; drop < len(past) && excess > 0; drop++ {
		excess -= sizes[past[drop]]
	}
	if drop > 0 {
		if err := s.checkClock(now); err != nil {
			return err
		}
		if err := s.change(ctx, &meta.DropPartitions{TableID: t.ID, Names: past[:drop], Force: true, ExpectModIndex: t.ModIndex}); err != nil {
			return err
		}
		s.Logger.Info("the oldest partitions were erased, for partition.retention_bytes", "table", t.Name, "table_id", t.ID, "partitions", past[:drop])
	}
	if excess > 0 {
		return doriserr.New(doriserr.ExceededLimit, "the table is %d bytes above partition.retention_bytes, and has no past partition to erase: raise the property, or use shorter partitions", excess)
	}
	return nil
}

// clockSlack is how far the leader's clock may be ahead of a backend's last heartbeat.
const clockSlack = time.Minute

// checkClock refuses a time that most backends have not reached: a leader whose clock is ahead
// would drop partitions early.
func (s *Server) checkClock(now time.Time) error {
	all, agree := 0, 0
	s.Catalog.View(func(st *meta.State) { all = len(st.Backends()) })
	for _, b := range s.Cluster.Beats() {
		if now.Sub(b.Wall) < clockSlack {
			agree++
		}
	}
	if 2*agree <= all {
		return doriserr.New(doriserr.Blocked, "nothing is dropped while only %d of %d backends confirm the leader's time: check the clocks", agree, all)
	}
	return nil
}

// TrimBadRows keeps the tables of bad rows within their owners' limits. The leader calls it.
func (s *Server) TrimBadRows(ctx context.Context, now time.Time) {
	var pairs [][2]*meta.Table
	s.Catalog.View(func(st *meta.State) {
		for _, t := range st.Tables(0) {
			if r := st.Table(t.RejectedID); r != nil {
				pairs = append(pairs, [2]*meta.Table{t, r})
			}
		}
	})
	for _, p := range pairs {
		if err := s.trim(ctx, p[1], p[0].Props.BadRows, now); err != nil && ctx.Err() == nil && !doriserr.Is(err, doriserr.Conflict) {
			s.Logger.Warn("cannot trim a table of bad rows", "table", p[1].Name, "table_id", p[1].ID, "err", err)
		}
	}
}

// trim erases the days that are too old, then the oldest past ones while r is too large. If
// that is not enough, r takes no more rows.
func (s *Server) trim(ctx context.Context, r *meta.Table, limits meta.BadRows, now time.Time) error {
	old, errOld := partition.Ended(r, now.AddDate(0, 0, -int(limits.Days())))
	past, errPast := partition.Ended(r, now)
	if err := cmp.Or(errOld, errPast); err != nil {
		return err
	}
	var total int64
	known, sizes := true, make([]int64, len(r.Partitions))
	for i, p := range r.Partitions {
		size := s.Cluster.Size(p)
		sizes[i] = size.Bytes / int64(r.Props.ReplicationNum)
		total, known = total+sizes[i], known && !size.Unknown
	}
	drop := 0
	for ; drop < len(old) || drop < len(past) && total > limits.Bytes(); drop++ {
		total -= sizes[drop]
	}
	expect := r.ModIndex
	if drop > 0 {
		if err := s.checkClock(now); err != nil {
			return err
		}
		res, err := s.Change(ctx, &meta.DropPartitions{TableID: r.ID, Names: past[:drop], Force: true, ExpectModIndex: expect})
		if err != nil {
			return err
		}
		expect = res.Index
		s.Logger.Info("old bad rows were erased", "table", r.Name, "table_id", r.ID, "partitions", past[:drop])
	}
	props := r.Props
	if props.BadRows.Full = total > limits.Bytes(); props == r.Props || !props.BadRows.Full && !known {
		return nil
	}
	err := s.change(ctx, &meta.AlterTableProps{TableID: r.ID, Props: props, ExpectModIndex: expect})
	if err == nil && props.BadRows.Full {
		s.Logger.Warn("a table of bad rows is full: truncate it or raise bad_rows_max_bytes", "table", r.Name, "table_id", r.ID, "bytes", total)
	}
	return err
}
