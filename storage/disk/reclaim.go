package disk

import (
	"bytes"
	"context"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
)

// The keys of inline rows lie between these.
var firstData, endOfData = record.Key(record.KeyData), record.Key(record.KeyData + 1)

// DataBytes estimates what inline rows take in Pebble's tables, including the deleted ones.
func (r *Root) DataBytes() (int64, error) {
	n, err := r.DB.EstimateDiskUsage(firstData, endOfData)
	return int64(n), err
}

// CompactData has Pebble drop the deleted inline rows, and reports whether it got through all of them.
// It takes one table of the lowest level at a time, and calls rest after each.
func (r *Root) CompactData(ctx context.Context, rest func()) (done bool, _ error) {
	levels, err := r.DB.SSTables(pebble.WithKeyRangeFilter(firstData, endOfData))
	if err != nil {
		return false, err
	}
	bounds := [][]byte{firstData}
	for _, table := range levels[len(levels)-1] {
		if last := table.Largest.UserKey; bytes.Compare(last, endOfData) < 0 {
			bounds = append(bounds, last)
		}
	}
	bounds = slices.CompactFunc(append(bounds, endOfData), bytes.Equal)
	for i, to := range bounds[1:] {
		if !r.mayCompact() || ctx.Err() != nil {
			return false, ctx.Err()
		}
		if err := r.DB.Compact(ctx, bounds[i], to, false); err != nil {
			return false, err
		}
		rest()
	}
	return true, nil
}

// mayCompact reports whether there is room for a copy of all tables. Pebble widens a compaction to the
// tables that overlap it, and must never meet a full disk.
func (r *Root) mayCompact() bool {
	spare, limited := r.Spare()
	return r.Err() == nil && !r.Full() && (!limited || spare >= r.DB.Metrics().Total().TablesSize)
}
