package export

import (
	"context"

	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// addresses visits the rows of a merged file until visit returns false.
func (j *job) addresses(ctx context.Context, rs *tablet.Rowset, visit rowio.AddressVisitor) error {
	if err := j.spend(ctx, 16*rs.Rows, addressWork); err != nil {
		return err
	}
	return j.Addresses(ctx, rs, visit)
}

// indexAddresses returns nil if all indexes together would take more than Options.IndexBytes.
func (j *job) indexAddresses(ctx context.Context, rs *tablet.Rowset) (*rowio.AddressIndex, error) {
	limit, used := j.e.opts.IndexBytes, &j.e.indexBytes
	reserve := func(size int64) bool {
		if total := used.Add(size); total > limit {
			used.Add(-size)
			return false
		}
		j.indexBytes += size
		return true
	}
	return rowio.IndexAddresses(rs.Rows, limit-used.Load(), reserve, func(visit rowio.AddressVisitor) error { return j.addresses(ctx, rs, visit) })
}
