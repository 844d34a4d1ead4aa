package sim

import (
	"fmt"
	"maps"
	"slices"

	"dorisgo/be"
	"dorisgo/block"
	"dorisgo/meta"
)

// reader reads a partition at a version from the storage of the backends, as rows of type R.
type reader[R comparable] struct {
	c         *cluster
	table     *meta.Table
	partition *meta.Partition
	version   int64
	decode    func(b *block.Block, i int) R
}

// rows reads all tablets. report gets what a repair may still mend, and differ the replicas that have different rows.
func (r reader[R]) rows(report, differ reporter) (all []R) {
	for _, tablet := range r.partition.Tablets {
		if len(tablet.Replicas) != int(r.table.Props.ReplicationNum) {
			report("tablet %d of %s has the replicas %+v", tablet.ID, r.table.Name, tablet.Replicas)
		}
		var first []R
		var firstOn int64
		for _, replica := range tablet.Replicas {
			rows, err := r.replica(replica.BackendID, tablet.ID)
			switch {
			case replica.Cloning:
				report("tablet %d of %s is still being copied to backend %d", tablet.ID, r.table.Name, replica.BackendID)
			case err != nil:
				report("cannot read tablet %d of %s on backend %d: %v", tablet.ID, r.table.Name, replica.BackendID, err)
			case firstOn == 0:
				first, firstOn = rows, replica.BackendID
			case !maps.Equal(counted(rows), counted(first)):
				differ("the replicas of tablet %d of %s differ: %d rows on backend %d, %d on backend %d",
					tablet.ID, r.table.Name, len(first), firstOn, len(rows), replica.BackendID)
			}
		}
		all = append(all, first...)
	}
	return all
}

func counted[R comparable](rows []R) map[R]int {
	counts := map[R]int{}
	for _, r := range rows {
		counts[r]++
	}
	return counts
}

func (r reader[R]) replica(backendID, tabletID int64) (rows []R, err error) {
	backend := r.c.running(backendID)
	if backend == nil {
		return nil, fmt.Errorf("backend %d does not run", backendID)
	}
	s, err := backend.Engine.Snapshot(r.c.users.ctx, r.partition.ID, tabletID, r.version)
	if err != nil {
		return nil, err
	}
	for b, err := range s.Contents(r.c.users.ctx, r.table.Stored(), s.Version) { // without the deletes
		if err != nil {
			_ = s.Close() // the read's error says more
			return nil, err
		}
		for i := range b.Rows() {
			rows = append(rows, r.decode(b, i))
		}
	}
	return rows, s.Close()
}

// cold reports whether all replicas of some tablet have rows in S3.
func (r reader[R]) cold() bool {
	for _, tablet := range r.partition.Tablets {
		cold := 0
		for _, replica := range tablet.Replicas {
			if backend := r.c.running(replica.BackendID); backend != nil {
				if has, _ := backend.Engine.Measure(r.c.users.ctx, r.partition.ID, tablet.ID, r.version, false); has.Cold {
					cold++
				}
			}
		}
		if cold == len(tablet.Replicas) {
			return true
		}
	}
	return false
}

// running is the backend with an id, nil unless it is ready.
func (c *cluster) running(backendID int64) *be.Node {
	for _, n := range c.be {
		if b := n.backend(); b != nil && b.ID == backendID {
			return b
		}
	}
	return nil
}

// pairs reads a table of the database d.
func (c *cluster) pairs(table *meta.Table, version int64) reader[row] {
	return reader[row]{c, table, table.Partitions[0], version, func(b *block.Block, i int) row { return row{b.Col(0).Int64(i), b.Col(1).Int64(i)} }}
}

func sorted(rows []row) []row {
	slices.SortFunc(rows, func(a, b row) int { return slices.Compare(a[:], b[:]) })
	return rows
}

// rows reads a table of the database d, and compares its replicas.
func (c *cluster) rows(name string, report reporter) []row {
	table, version := c.table(name)
	if table == nil {
		report("cannot read %s: no frontend leads", name)
		return nil
	}
	return sorted(c.pairs(table, version).rows(report, report))
}

func (c *cluster) replica(backendID int64, table *meta.Table, tabletID, version int64) ([]row, error) {
	rows, err := c.pairs(table, version).replica(backendID, tabletID)
	return sorted(rows), err
}
