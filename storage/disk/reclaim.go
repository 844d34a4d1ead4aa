package disk

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
)

// A purge looks every purgePoll whether older snapshots have ended, and at most removalPolls times whether the old tables are gone.
const purgePoll, removalPolls = 200 * time.Millisecond, 25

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

// Purge has Pebble drop all that was deleted from its logs and tables, and reports whether it got through. It waits for
// the snapshots that may still read some of that.
func (r *Root) Purge(ctx context.Context, rest func()) (done bool, err error) {
	if !r.mayCompact() {
		return false, nil
	}
	// The manifest records the first and the last key of each table. These unused keys take that place in the next ones.
	b := r.DB.NewBatch()
	defer b.Close()
	if err := errors.Join(b.Delete(endOfData, nil), b.Delete([]byte{0xfe}, nil), r.Apply(b), r.Sync()); err != nil {
		return false, err
	}
	for m := r.DB.Metrics(); m.Snapshots.Count > 0 && m.Snapshots.EarliestSeqNum < b.SeqNum(); m = r.DB.Metrics() {
		if !retry.Sleep(ctx, purgePoll) {
			return false, context.Cause(ctx)
		}
	}
	// Pebble keeps a few old logs to use them again. These flushes go through all of them.
	r.freshLogs.Add(1)
	err = errors.Join(renewMemTables(ctx, r.DB), renewMemTables(ctx, r.DB))
	r.freshLogs.Add(-1)
	if err == nil {
		done, err = r.compactRange(ctx, []byte{0}, []byte{0xff}, rest)
	}
	if !done {
		return false, err
	}
	if err := r.touchTables(); err != nil {
		return false, err
	}
	done, err = r.compactRange(ctx, []byte{0}, []byte{0xff}, rest)
	for range removalPolls { // Pebble removes the old tables in the background
		if m := r.DB.Metrics().Table; m.ObsoleteCount+m.ZombieCount == 0 || !retry.Sleep(ctx, purgePoll) {
			break
		}
	}
	return done, err
}

// touchTables makes the next compaction rewrite the tables of the lowest level that have deleted keys or old values. Pebble
// moves a table down as it is if it overlaps no other. So this deletes a key within each, which nothing has ever set.
func (r *Root) touchTables() error {
	levels, err := r.DB.SSTables(pebble.WithProperties())
	if err != nil {
		return err
	}
	b := r.DB.NewBatch()
	defer b.Close()
	for _, table := range levels[len(levels)-1] {
		if table.Properties.NumDeletions+table.Properties.SnapshotPinnedKeys > 0 {
			err = errors.Join(err, b.Delete(slices.Concat(table.Smallest.UserKey, []byte{0}, r.UUID[:]), nil))
		}
	}
	return errors.Join(err, r.Apply(b))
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
