package be

import (
	"context"

	"dorisgo/rpc/bepb"
	"dorisgo/storage/rowfile"
)

// buildIndex gives a tablet's files the word filters that the table's indexes ask for.
func (n *Node) buildIndex(ctx context.Context, r *bepb.BuildIndexRequest) error {
	if err := n.Catalog.Wait(ctx, r.CatalogIndex); err != nil {
		return err
	}
	fields := n.policies.fieldsOf(r.PartitionId)
	if fields == nil {
		return nil
	}
	return n.Engine.RewriteFiles(ctx, r.TabletId, func(f rowfile.File) (bool, error) {
		file, reader, err := rowfile.Open(ctx, f)
		if err != nil {
			return false, err
		}
		return reader.LacksFilters(fields), file.Close()
	})
}
