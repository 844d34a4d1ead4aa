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

// Pebble starts a new MANIFEST once the last has manifestBytes, and more changes than there are tables.
const manifestBytes = 64 << 10

// No key that starts with unusedKey is ever set.
var unusedKey = []byte{0xfe}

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

// Purge has Pebble drop all that was deleted from its logs, tables and MANIFEST, and reports whether it got through. It waits for
// the snapshots that may still read some of that.
func (r *Root) Purge(ctx context.Context, rest func()) (done bool, err error) {
	if !r.mayCompact() {
		return false, nil
	}
	b := r.DB.NewBatch()
	defer b.Close()
	if err := errors.Join(b.Delete(unusedKey, nil), r.outlastSnapshots(ctx, b)); err != nil {
		return false, err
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
	if err := r.touchTables(ctx); err != nil {
		return false, err
	}
	done, err = r.compactRange(ctx, []byte{0}, []byte{0xff}, rest)
	if done {
		err = r.renewManifest(ctx, rest)
	}
	for range removalPolls { // Pebble removes the old tables in the background
		if m := r.DB.Metrics().Table; m.ObsoleteCount+m.ZombieCount == 0 || !retry.Sleep(ctx, purgePoll) {
			break
		}
	}
	return done && err == nil, err
}

// renewManifest has Pebble remove the present MANIFEST, which has the first and the last key of each table that was ever in it.
// No call does that, so this flushes a long key until Pebble has started two new ones: it keeps the last but one.
func (r *Root) renewManifest(ctx context.Context, rest func()) error {
	present, long := r.newManifest.Load(), bytes.Repeat(unusedKey, manifestBytes/2)
	for flushes := 4*r.DB.Metrics().Total().TablesCount + 1000; r.removedManifest.Load() < present; flushes-- {
		if flushes == 0 {
			return errors.New("the key-value store does not remove its old MANIFEST")
		}
		if err := errors.Join(ctx.Err(), r.Write(func(b *record.Batch) { b.Remove(long) }), r.DB.Flush()); err != nil {
			return err
		}
		rest()
	}
	return nil
}

// outlastSnapshots applies a batch, and waits for the older snapshots: a compaction keeps the deletes that those do not see.
func (r *Root) outlastSnapshots(ctx context.Context, b *pebble.Batch) error {
	if err := errors.Join(r.Apply(b), r.Sync()); err != nil {
		return err
	}
	for m := r.DB.Metrics(); m.Snapshots.Count > 0 && m.Snapshots.EarliestSeqNum <= b.SeqNum(); m = r.DB.Metrics() {
		if !retry.Sleep(ctx, purgePoll) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// touchTables makes the next compaction rewrite the tables of the lowest level that have deleted keys or old values. Pebble
// moves a table down as it is if it overlaps no other. So this deletes a key within each, which nothing has ever set.
func (r *Root) touchTables(ctx context.Context) error {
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
	return errors.Join(err, r.outlastSnapshots(ctx, b))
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
