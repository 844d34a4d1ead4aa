package disk

import (
	"bytes"
	"context"
	"errors"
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
	return r.compactRange(ctx, firstData, endOfData, rest)
}

// Purge has Pebble drop all that was deleted from its logs and tables, and reports whether it got through. Key indexes
// may be large, so it takes only those of some tablets.
func (r *Root) Purge(ctx context.Context, tabletIDs []int64, rest func()) (done bool, err error) {
	if !r.mayCompact() {
		return false, nil
	}
	// Pebble keeps a few old logs to use them again. These flushes go through all of them.
	r.freshLogs.Store(true)
	err = errors.Join(renewMemTables(ctx, r.DB), renewMemTables(ctx, r.DB))
	r.freshLogs.Store(false)
	ranges := []pebble.KeyRange{{Start: firstData, End: endOfData}, {Start: record.Key(record.KeyIndex + 1), End: []byte{0xff}}}
	for _, id := range tabletIDs {
		ranges = append(ranges, pebble.KeyRange{Start: record.Key(record.KeyIndex, id), End: record.Key(record.KeyIndex, id+1)})
	}
	for done = err == nil; done && len(ranges) > 0; ranges = ranges[1:] {
		done, err = r.compactRange(ctx, ranges[0].Start, ranges[0].End, rest)
	}
	return done, err
}

func (r *Root) compactRange(ctx context.Context, first, end []byte, rest func()) (done bool, _ error) {
	levels, err := r.DB.SSTables(pebble.WithKeyRangeFilter(first, end))
	if err != nil {
		return false, err
	}
	bounds := [][]byte{first}
	for _, table := range levels[len(levels)-1] {
		if last := table.Largest.UserKey; bytes.Compare(last, end) < 0 {
			bounds = append(bounds, last)
		}
	}
	bounds = slices.CompactFunc(append(bounds, end), bytes.Equal)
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
