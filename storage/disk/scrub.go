package disk

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/mend"
)

// startCheckBytes is how much of a Pebble is read at a start, which takes a fraction of a second.
// What is found then interrupts nobody.
const startCheckBytes = 64 << 20

// checkTables reads the newest tables of a root's Pebble, or all if it may give up what it cannot read.
func (r *Root) checkTables(ctx context.Context) error {
	bytes := int64(startCheckBytes)
	if r.lossAccepted() {
		bytes = math.MaxInt64
	}
	tables, err := mend.Tables(r.FS, r.MetaDir(), r.DB)
	for i := 0; i < len(tables) && tables[i].Size <= bytes && err == nil; i++ {
		bytes -= tables[i].Size
		if err = cmp.Or(ctx.Err(), r.scrubTable(tables[i].Path)); mend.IOError(err) {
			err = nil // it is reported, and most tablets do not need that part
		}
	}
	return err
}

// scrubTable is checkTable for a table that a compaction may remove meanwhile.
func (r *Root) scrubTable(path string) error {
	return r.checkTable(path, func() bool {
		tables, _ := mend.Tables(r.FS, r.MetaDir(), r.DB) // if in doubt, the next round tells
		return slices.ContainsFunc(tables, func(t mend.Table) bool { return t.Path == path })
	})
}

// ScrubTables reads the files of a root's Pebble past its cache, spread over an interval: also
// the records that are in memory, and the blocks that only a compaction would meet.
func (r *Root) ScrubTables(ctx context.Context, interval time.Duration) {
	for interval > 0 && r.Err() == nil {
		tables, err := mend.Tables(r.FS, r.MetaDir(), r.DB)
		if err != nil {
			r.Log.Warn("cannot list the files of the key-value store", "root", r.Path, "err", err)
		}
		pause := max(interval/time.Duration(len(tables)+1), time.Second)
		rand.Shuffle(len(tables), func(i, j int) { tables[i], tables[j] = tables[j], tables[i] })
		for _, t := range tables {
			if !retry.Sleep(ctx, pause) {
				return
			}
			if err := r.scrubTable(t.Path); err != nil && r.Err() == nil {
				r.Log.Warn("cannot check a file of the key-value store", "root", r.Path, "path", t.Path, "err", err)
			}
		}
		// A new root has no tables yet.
		if len(tables) == 0 && !retry.Sleep(ctx, min(pause, time.Hour)) {
			return
		}
	}
}
