package storage

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/mend"
	"dorisgo/storage/tablet"
)

// Scrub reads all data of a tablet and compares lengths and checksums. The first
// rowset that is damaged or missing takes the replica out of service from its
// first version on, and is the error. So does a key index that does not match the rows. A tablet that is not here is not an error.
func (e *Engine) Scrub(ctx context.Context, tabletID int64) error {
	t := e.tablet(tabletID)
	if t == nil {
		return nil
	}
	if err := t.root.err(); err != nil {
		return err
	}
	rowsets := t.refLive()
	defer t.unref(rowsets)
	if err := e.checkAll(ctx, t.root.db, t, rowsets); err != nil {
		return e.noteDamage(t, err)
	}
	return e.scrubIndex(ctx, t)
}

// refLive keeps the live rowsets that are not known to be damaged, until unref.
func (t *tabletState) refLive() (rowsets []*tablet.Rowset) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for rs := range t.graph.Live() {
		if t.droppedMs == 0 && !rs.Damaged {
			rowsets = append(rowsets, rs)
		}
	}
	t.ref(rowsets)
	return rowsets
}

func (e *Engine) scrubIndex(ctx context.Context, t *tabletState) error {
	published := e.PublishedVersion(t.partitionID)
	t.mu.Lock()
	due := t.graph.Unique() && t.hole == 0 && t.droppedMs == 0 && t.cloned <= published
	t.mu.Unlock()
	if !due {
		return nil
	}
	s, err := e.Snapshot(ctx, t.partitionID, t.id, published)
	if err != nil {
		return err
	}
	return errors.Join(s.auditIndex(ctx), s.Close())
}

// startCheckBytes is how much of a Pebble is read at a start, which takes a fraction of a second.
// What is found then interrupts nobody.
const startCheckBytes = 64 << 20

// checkTables reads the tables of a root's Pebble, the newest first, up to so many bytes.
func (r *root) checkTables(ctx context.Context, bytes int64) error {
	tables, err := mend.Tables(r.fs, r.metaDir(), r.db)
	for i := 0; i < len(tables) && tables[i].Size <= bytes && err == nil; i++ {
		bytes -= tables[i].Size
		err = cmp.Or(ctx.Err(), r.scrubTable(tables[i].Path))
	}
	return err
}

// scrubTable is checkTable for a table that a compaction may remove meanwhile.
func (r *root) scrubTable(path string) error {
	return r.checkTable(path, func() bool {
		tables, _ := mend.Tables(r.fs, r.metaDir(), r.db) // if in doubt, the next round tells
		return slices.ContainsFunc(tables, func(t mend.Table) bool { return t.Path == path })
	})
}

// runTableScrub reads the files of a root's Pebble past its cache, spread over ScrubInterval: also
// the records that are in memory, and the blocks that only a compaction would meet.
func (e *Engine) runTableScrub(ctx context.Context, r *root) error {
	for e.opts.ScrubInterval > 0 && r.err() == nil {
		tables, err := mend.Tables(r.fs, r.metaDir(), r.db)
		if err != nil {
			r.log.Warn("cannot list the files of the key-value store", "root", r.path, "err", err)
		}
		pause := max(e.opts.ScrubInterval/time.Duration(len(tables)+1), time.Second)
		rand.Shuffle(len(tables), func(i, j int) { tables[i], tables[j] = tables[j], tables[i] })
		for _, t := range tables {
			if !retry.Sleep(ctx, pause) {
				return nil
			}
			if err := r.scrubTable(t.Path); err != nil && r.err() == nil {
				r.log.Warn("cannot check a file of the key-value store", "root", r.path, "path", t.Path, "err", err)
			}
		}
		// A new root has no tables yet.
		if len(tables) == 0 && !retry.Sleep(ctx, min(pause, time.Hour)) {
			return nil
		}
	}
	return nil
}

// runScrub scrubs one tablet after the other, spread over ScrubInterval. It
// begins anywhere, so that frequent starts leave none out.
func (e *Engine) runScrub(ctx context.Context) error {
	if e.opts.ScrubInterval < 0 {
		return nil
	}
	for _, t := range e.tabletsSorted() {
		if err := e.makeSums(ctx, t); err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("tablet failed its checksum", "tablet_id", t.id, "err", err)
		}
	}
	last := int64(-1)
	for {
		var ids []int64
		for _, r := range e.Replicas() {
			ids = append(ids, r.TabletID)
		}
		if !retry.Sleep(ctx, max(e.opts.ScrubInterval/time.Duration(max(len(ids), 1)), time.Second)) {
			return nil
		}
		if len(ids) == 0 {
			continue
		}
		i, _ := slices.BinarySearch(ids, last+1)
		if last < 0 {
			i = rand.IntN(len(ids))
		}
		last = ids[i%len(ids)]
		if err := e.Scrub(ctx, last); err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("tablet failed its checksum", "tablet_id", last, "err", err)
		}
		if err := e.rootsErr(); err != nil {
			return err
		}
	}
}
