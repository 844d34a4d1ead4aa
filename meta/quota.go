package meta

import "dorisgo/doriserr"

// An administrator bounds what a database stores. Apply enforces the quota of replicas. Sizes are not in the State,
// so the leader marks a database as Full, and backends then refuse its loads (docs/internals/protocol/tables.md#quotas-before-the-answer).

// SetQuota sets Database.ReplicaQuota, or else DataQuota and Full.
type SetQuota struct {
	Name     string
	Replicas bool
	Limit    int64
	Full     bool
}

func (c *SetQuota) apply(s *State) (Result, error) {
	d, err := s.database(c.Name)
	if err != nil {
		return Result{}, err
	}
	next := edit(s.dbs, d.ID)
	if c.Replicas {
		next.ReplicaQuota = c.Limit
	} else {
		next.DataQuota, next.Full = c.Limit, c.Full
	}
	return Result{ID: d.ID}, nil
}

// MarkFull sets Database.Full, unless the quota is no longer the one that the size was compared with.
type MarkFull struct {
	DatabaseID, DataQuota int64
	Full                  bool
}

func (c *MarkFull) apply(s *State) (Result, error) {
	d := s.dbs[c.DatabaseID]
	if d == nil || d.DataQuota != c.DataQuota {
		return Result{}, doriserr.New(doriserr.Conflict, "the quota of database %d has changed in the meantime", c.DatabaseID)
	}
	edit(s.dbs, d.ID).Full = c.Full
	return Result{ID: d.ID}, nil
}

// MarkHeldBack sets Table.HeldBack.
type MarkHeldBack struct {
	TableID  int64
	HeldBack bool
}

func (c *MarkHeldBack) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := *t
	next.HeldBack, next.ModIndex = c.HeldBack, s.index
	s.putTable(&next)
	return Result{ID: t.ID}, nil
}

// HasQuota reports whether the database has a quota of either kind.
func (d *Database) HasQuota() bool { return d.DataQuota > 0 || d.ReplicaQuota > 0 }

// CheckNotFull refuses new rows while the database is at its quota of data. d may be nil.
func (d *Database) CheckNotFull() error {
	if d == nil || !d.Full {
		return nil
	}
	return doriserr.New(doriserr.OverQuota, "Database[%s] data size exceeds quota[%d bytes]: drop partitions or tables, or have the quota raised by ALTER DATABASE ... SET DATA QUOTA",
		d.Name, d.DataQuota)
}

// ChargedPartitions are those that count against the quotas of a database.
func (s *State) ChargedPartitions(dbID int64) (parts []*Partition) {
	for _, t := range s.Tables(dbID) {
		parts = append(parts, t.WritablePartitions()...)
	}
	return parts
}

// replicasOf counts the replicas that a table is meant to have, so that repairs and moves change nothing.
func (s *State) replicasOf(t *Table) int64 { return s.replicasFor(t, t.WritablePartitions()) }

// replicasFor is replicasOf for some partitions. During a rewrite, each counts with the larger of its two numbers
// of buckets, so that neither the switch nor a cancellation exceeds the quota.
func (s *State) replicasFor(t *Table, parts []*Partition) (n int64) {
	for _, p := range parts {
		buckets := len(p.Tablets)
		if t.Rewrite != nil && s.has(ruleWholeQuota) {
			buckets = max(buckets, t.Rewrite.BucketsFor(p))
		}
		n += int64(buckets) * int64(t.Props.ReplicationNum)
	}
	return n
}

// replicasWithHidden adds the replicas of t's hidden tables, which take its replication_num and are recovered with it.
func (s *State) replicasWithHidden(t *Table) int64 {
	n := s.replicasOf(t)
	for _, id := range t.hiddenIDs() {
		if hidden := s.GroupTable(id); hidden != nil && s.has(ruleWholeQuota) {
			n += int64(tabletsOf(hidden.WritablePartitions())) * int64(t.Props.ReplicationNum)
		}
	}
	return n
}

// ChargedReplicas counts the replicas that count against the quota of a database.
func (s *State) ChargedReplicas(dbID int64) (n int64) {
	for _, t := range s.tables {
		if t.DBID == dbID {
			n += s.replicasOf(t)
		}
	}
	return n
}

// checkReplicaQuota refuses more replicas than a database has left. The database need not exist.
func (s *State) checkReplicaQuota(dbID, more int64) error {
	d := s.dbs[dbID]
	if d == nil || d.ReplicaQuota == 0 || more <= 0 {
		return nil
	}
	if has := s.ChargedReplicas(dbID); has+more > d.ReplicaQuota {
		return doriserr.New(doriserr.OverQuota, "Database[%s] replica number exceeds quota[%d]: it has %d replicas and needs %d more. "+
			"Use fewer buckets, drop partitions or tables, or have the quota raised by ALTER DATABASE ... SET REPLICA QUOTA", d.Name, d.ReplicaQuota, has, more)
	}
	return nil
}

// checkAlterQuota is checkReplicaQuota for the change of a table from t to next.
func (s *State) checkAlterQuota(t, next *Table) error {
	return s.checkReplicaQuota(t.DBID, s.replicasWithHidden(next)-s.replicasWithHidden(t))
}

// checkPartitionQuota is checkReplicaQuota for new partitions of t. Hidden tables are never refused: retention waits
// for a history before it frees anything, and a load needs the table of its bad rows.
func (s *State) checkPartitionQuota(t *Table, parts []*Partition) error {
	if t.Hidden() {
		return nil
	}
	return s.checkReplicaQuota(t.DBID, s.replicasFor(t, parts))
}
