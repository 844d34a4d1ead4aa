package plan

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// partitions are those that the statement means by its table i, whose present state is t. A view's table
// and its history table are of one State here, so each expired partition is read from exactly one of them.
func (r *reader) partitions(i int, t *meta.Table) ([]*meta.Partition, error) {
	ref := &r.Statement.Tables[i]
	read := ref.Table.WithHistory
	switch {
	case read.HistoryID == 0:
		return t.Named(ref.Partitions)
	case t.IsHistory:
		return r.pruneHistory(i, t), nil
	case read.Only == 0:
		return t.WithPending(read.HistoryID), nil
	}
	if p := t.PartitionByID(read.Only); p != nil {
		return []*meta.Partition{p}, nil
	}
	return nil, doriserr.New(doriserr.Conflict, "table %s no longer has partition %d", t.Name, read.Only)
}

// pruneHistory leaves out the copies of partitions that the statement would not need if they had not
// expired. The view's table comes just before its history, and gets the same conditions.
func (r *reader) pruneHistory(i int, t *meta.Table) []*meta.Partition {
	base, needed := &r.Statement.Tables[i-1], map[int64]bool{}
	if base.Uncommitted {
		return t.Partitions
	}
	for _, p := range partition.Prune(base.Table, meta.AsExpired(t.Partitions), base.Domain) {
		needed[p.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(t.Partitions), func(p *meta.Partition) bool { return !needed[p.ID] })
}
