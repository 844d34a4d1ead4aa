package meta

import (
	"slices"

	"dorisgo/doriserr"
)

// An administrator bounds what a database stores. Apply enforces the quota of replicas. Sizes are not in the State,
// so the leader marks a database as Full, and backends then refuse its loads (docs/internals/protocol/tables.md#quotas-before-the-answer).

// quotaLevel is the feature level from which a database may have quotas.
const quotaLevel = 5

var quotaCommands = []*commandType{
	define[*SetQuota]("set_quota", inStatement|changesCatalog),
	define[*MarkFull]("mark_full", inStatement|changesCatalog),
}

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
	next := *d
	if c.Replicas {
		next.ReplicaQuota = c.Limit
	} else {
		next.DataQuota, next.Full = c.Limit, c.Full
	}
	s.dbs[d.ID] = &next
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
	next := *d
	next.Full = c.Full
	s.dbs[d.ID] = &next
	return Result{ID: d.ID}, nil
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

// ChargedPartitions are those that count against the quotas of the table's database.
func (t *Table) ChargedPartitions() []*Partition { return slices.Concat(t.Partitions, t.Temporary) }

// chargedReplicas counts the replicas that a table is meant to have, so that repairs and moves change nothing.
func (t *Table) chargedReplicas() int64 { return t.replicasFor(t.ChargedPartitions()) }

func (t *Table) replicasFor(parts []*Partition) int64 {
	return int64(tabletsOf(parts)) * int64(t.Props.ReplicationNum)
}

// ChargedReplicas counts the replicas that count against the quota of a database.
func (s *State) ChargedReplicas(dbID int64) (n int64) {
	for _, t := range s.tables {
		if t.DBID == dbID {
			n += t.chargedReplicas()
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

// checkPartitionQuota is checkReplicaQuota for new partitions of t. Hidden tables are never refused: retention waits
// for a history before it frees anything, and a load needs the table of its bad rows.
func (s *State) checkPartitionQuota(t *Table, parts []*Partition) error {
	if t.Hidden() {
		return nil
	}
	return s.checkReplicaQuota(t.DBID, t.replicasFor(parts))
}
