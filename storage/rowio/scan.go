package rowio

import (
	"context"

	"dorisgo/block"
	"dorisgo/storage/tablet"
)

// InlineColumns is block.DecodeColumns for an inline rowset. The dead rows are included.
func (s *Live) InlineColumns(ctx context.Context, rs *tablet.Rowset, wanted []int) (cols []*block.Block, err error) {
	err = s.eachInline(ctx, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) (err error) {
		cols, err = block.DecodeColumns(data, rs.Columns, wanted)
		if err != nil {
			return damaged(rs, "unreadable: "+err.Error())
		}
		return nil
	})
	return cols, s.noted(err)
}
