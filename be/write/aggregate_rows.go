package write

import (
	"context"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value/domain"
)

// scanRows returns the stored rows of some keys of an AGGREGATE KEY tablet, which has no index to look them up in.
// The keys are those of the rows t.Rows of b. It stops collecting rows beyond limit bytes.
func (r *Round) scanRows(ctx context.Context, t sink.TabletRows, b *block.Block, keys [][]byte, limit int) (*block.Block, error) {
	wanted := make(map[string]bool, len(keys))
	for _, key := range keys {
		wanted[string(key)] = true
	}
	keyColumns, columns := r.table.KeyColumns(), r.table.Stored()
	for _, at := range keyColumns {
		columns[at] = r.table.Columns[at].Stored() // as a query describes them
	}
	table := &bepb.QueryTable{
		Name: "t", TableId: r.table.ID, Columns: schema.ToPB(columns), Keys: schema.ToPB(columns[:len(keyColumns)]),
		Tablets: []*bepb.ScanTablet{{PartitionId: t.PartitionID, TabletId: t.Tablet.ID, Version: r.versions[t.PartitionID]}},
	}
	for _, at := range keyColumns {
		table.Domains = append(table.Domains, schema.SetToPB(at, valuesOf(b.Col(at), t.Rows)))
	}
	scan := func(ctx context.Context, backendID int64, table *bepb.QueryTable) (*block.Block, error) {
		rows := block.New(r.table.Types())
		part := &bepb.QueryPart{BackendId: backendID, Query: &bepb.QueryRequest{Part: true, Tables: []*bepb.QueryTable{table}}}
		relay := &bepb.QueryRequest{Part: true, Tables: []*bepb.QueryTable{{Parts: []*bepb.QueryPart{part}}}}
		var key []byte
		return rows, r.w.Scan(ctx, relay, func(found *block.Block) error {
			for n := 0; n < found.Rows() && rows.Bytes() <= limit; n++ {
				key = found.AppendKey(key[:0], keyColumns, n)
				if wanted[string(key)] {
					rows.AppendRow(found, n)
				}
			}
			return nil
		})
	}
	return askReplicas(ctx, r.w, t.Tablet, scan, table)
}

// valuesOf returns the set of the values that some rows have in a column.
func valuesOf(c *block.Column, rows []int32) domain.Set {
	sets := make([]domain.Set, len(rows))
	for i, row := range rows {
		sets[i] = domain.Set{Type: c.Type(), Null: true}
		if !c.IsNull(int(row)) {
			sets[i] = domain.Compared(c.Type(), domain.Equal, c.Raw(int(row)))
		}
	}
	return domain.Union(sets...)
}
