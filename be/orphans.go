package be

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"dorisgo/internal/latest"
	"dorisgo/internal/orphan"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/token"
	"dorisgo/storage/replica"
	"dorisgo/value"
)

// orphans are the partitions here that the metadata forgot when they went back. Nothing erases
// them but an operator. It implements behttp.Orphans.
type orphans struct {
	n *Node
	// forgotten is nil until the leader has answered a heartbeat.
	forgotten atomic.Pointer[[]*fepb.IDRange]
	names     latest.Value[map[int64]partitionName]

	// This belongs to the goroutine of noteNames.
	namesState
}

// List returns those that have rowsets, in the order of their ids.
func (o *orphans) List() ([]*fepb.OrphanPartition, error) {
	forgotten := o.forgotten.Load()
	if forgotten == nil {
		return nil, errors.New("this backend has not heard from the leader yet: try again")
	}
	if len(*forgotten) == 0 {
		return nil, nil
	}
	held := map[int64][]replica.Info{}
	for _, r := range o.n.Engine.Replicas() {
		if slices.ContainsFunc(*forgotten, func(ids *fepb.IDRange) bool { return ids.First <= r.PartitionID && r.PartitionID < ids.End }) {
			held[r.PartitionID] = append(held[r.PartitionID], r)
		}
	}
	var out []*fepb.OrphanPartition
	for _, id := range slices.Sorted(maps.Keys(held)) {
		name := o.names.Get()[id]
		p := &fepb.OrphanPartition{
			Id: id, Db: name.DB, Table: name.Table, TableId: name.TableID, Name: name.Partition, Unused: name.Unused,
			MetaEpoch: name.MetaEpoch, CatalogIndex: name.Index, Replicas: replicaStates(held[id]),
		}
		if columns, version := o.columns(p); columns != nil {
			p.Definition, p.SchemaVersion = definition(columns), version
			out = append(out, p)
		}
	}
	return out, nil
}

// report is what a heartbeat tells: the first orphans, without their columns.
func (o *orphans) report() []*fepb.OrphanPartition {
	all, _ := o.List() // none until the first heartbeat has its answer
	replicas := 0
	for i, p := range all {
		if replicas >= replicasPerReport {
			return all[:i]
		}
		replicas += len(p.Replicas)
		p.Definition = ""
	}
	return all
}

// erased are the opposite of orphans: the metadata have them again, and this backend has not.
func (o *orphans) erased() []int64 {
	if forgotten := o.forgotten.Load(); forgotten == nil || len(*forgotten) == 0 {
		return nil
	}
	placed := map[int64]bool{}
	for _, r := range o.n.placement().all() {
		placed[r.PartitionID] = true
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(placed)), func(id int64) bool { return !o.n.Engine.Dropped(id) })
}

func (o *orphans) columns(p *fepb.OrphanPartition) ([]value.Column, int32) {
	tablets := make([]int64, len(p.Replicas))
	for i, r := range p.Replicas {
		tablets[i] = r.TabletId
	}
	return o.n.Engine.NewestColumns(tablets)
}

// definition spells the columns, and all else that decides which rows replace each other, for a CREATE TABLE.
func definition(columns []value.Column) string {
	var all, keys []string
	model, clauses := " DUPLICATE KEY(%s)", ""
	for _, c := range columns {
		name := string(token.AppendName(nil, c.Name))
		switch {
		case c.DeleteSign:
			model = " UNIQUE KEY(%s) DISTRIBUTED BY HASH(%[1]s)"
			continue
		case c.Name == value.PointColumn:
			clauses = ` PROPERTIES ("merge_points" = "true")`
			continue
		case c.Name == meta.SequenceColumn:
			clauses = fmt.Sprintf(` PROPERTIES ("function_column.sequence_type" = %q)`, c.Type)
			continue
		case c.Sequence:
			clauses = fmt.Sprintf(` PROPERTIES ("function_column.sequence_col" = %q)`, c.Name)
		}
		if c.Key {
			keys = append(keys, name)
		}
		text := name + " " + c.Type.String()
		if c.Type.HasLocalZone() {
			text += " WITH LOCAL TIME ZONE"
		}
		if c.Aggregation != value.NoAggregation {
			model, text = " AGGREGATE KEY(%s) DISTRIBUTED BY HASH(%[1]s)", strings.TrimSpace(text+" "+c.Aggregation.String())
		}
		if !c.Nullable {
			text += " NOT NULL"
		}
		all = append(all, text)
	}
	if len(keys) > 0 {
		clauses = fmt.Sprintf(model, strings.Join(keys, ", ")) + clauses
	}
	return "(" + strings.Join(all, ", ") + ")" + clauses
}

func (o *orphans) find(partition int64) (*fepb.OrphanPartition, error) {
	all, err := o.List()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(p *fepb.OrphanPartition) bool { return p.Id == partition })
	if i < 0 {
		return nil, fmt.Errorf("partition %d is no orphan on this backend: dorisgo orphans list shows them", partition)
	}
	return all[i], nil
}

// Export writes a tablet at the last version that it has completely.
func (o *orphans) Export(ctx context.Context, w io.Writer, partition, tablet int64) error {
	p, err := o.find(partition)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(p.Replicas, func(r *fepb.ReplicaState) bool { return r.TabletId == tablet })
	if i < 0 {
		return fmt.Errorf("this backend has no tablet %d of partition %d", tablet, partition)
	}
	s, err := o.n.Engine.Snapshot(ctx, partition, tablet, min(p.Replicas[i].Through, o.n.Engine.PublishedVersion(partition)))
	if err != nil {
		return err
	}
	columns, _ := o.columns(p)
	if err := errors.Join(orphan.WriteRows(w, columns, s.Contents(ctx, withPlaceholders(columns), 0)), s.Close()); err != nil {
		o.n.log.Warn("cannot export a tablet of an orphan", "partition_id", partition, "tablet_id", tablet, "err", err)
	}
	return nil
}

// withPlaceholders gives NOT NULL columns a value for deletes, of which storage keeps only key and
// sequence value: a load refuses NULL there. No stored row lacks such a column.
func withPlaceholders(columns []value.Column) []value.Column {
	if !slices.ContainsFunc(columns, func(c value.Column) bool { return c.Sequence }) {
		return columns
	}
	columns = slices.Clone(columns)
	for i, c := range columns {
		if !c.Nullable && c.Default == nil {
			columns[i].Default = new(load.Placeholder(c.Type))
		}
	}
	return columns
}

// Drop moves a partition to the trash.
func (o *orphans) Drop(ctx context.Context, partition int64) error {
	p, err := o.find(partition)
	if err != nil {
		return err
	}
	if err := o.n.Engine.DropPartition(ctx, partition); err != nil {
		return err
	}
	o.n.log.Warn("an operator gave up an orphan, which was moved to the trash", "partition_id", partition, "db", p.Db, "table", p.Table, "partition", p.Name)
	return nil
}
