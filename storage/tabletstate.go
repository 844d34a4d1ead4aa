package storage

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// tabletState is a tablet on this BE.
type tabletState struct {
	e     *Engine
	id    int64
	root  *root
	store *rowio.Store

	mu sync.Mutex // guards what follows
	// The record changes only while the partition's lock and dropMu are held
	// as well, or dropMu alone; its partition never does.
	record.Tablet
	graph tablet.Graph
	// indexGen is the generation of the key index. Only a clone changes it, holding the
	// partition's indexMu as well.
	indexGen int64
	// indexBytes is its size at the last sweep, and visibleSince has the visible versions at recent sweeps.
	indexBytes   int64
	visibleSince []visibleAt
	// marksSwept says that no rowset went since the delete marks were last swept.
	marksSwept bool
	// recorded says that the tablet's record is in Pebble as it is here.
	recorded bool
	// durable says that some record of the tablet is durable: a crash cannot make
	// it one that was never here.
	durable atomic.Bool
	// cloning says that a CloneTarget is open.
	cloning bool
	// inline and inlineBytes count the live inline rowsets.
	inline      int
	inlineBytes int64
	// waitsSince is when the oldest file that waits for a time-series merge was
	// seen, zero while none waits.
	waitsSince time.Time
	// flushMu is held by the one flush of the tablet, and compactMu is shared by its
	// compactions; no two of them have an input in common.
	flushMu   sync.Mutex
	compactMu sync.RWMutex
	// merges cancel the compactions that run, by their first inputs. mu guards it.
	merges map[*tablet.Rowset]context.CancelFunc
	// snapshots counts readers, who keep files from being moved.
	snapshots int
	// erased says of a dropped tablet that it skips the trash, emptied that only its record is left.
	// flushMu guards emptied.
	erased  atomic.Bool
	emptied bool
}

func (e *Engine) newTablet(id int64, r *root, rec record.Tablet) *tabletState {
	t := &tabletState{e: e, id: id, root: r, Tablet: rec}
	t.store = &rowio.Store{Root: r.Root, TabletID: id, Codec: e.codec, FieldsOf: e.opts.FieldsOf, NoteDamage: t.noteDamage, KeepSums: t.keepSums}
	r.tablets.Add(1)
	return t
}

func (t *tabletState) isDropped() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.DroppedMs != 0
}

// isReplica reports whether the tablet is the replica that a call names, or
// may be it because one of the two is not known. A dropped tablet is none.
func (t *tabletState) isReplica(replicaID int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.DroppedMs == 0 && (t.Replica == 0 || replicaID == 0 || t.Replica == replicaID)
}

// gapFree is the version through which the tablet lacks nothing, where its
// partition is published through a version that was read before t.mu was taken.
func (t *tabletState) gapFree(published int64) int64 {
	if t.Hole != 0 {
		return t.Hole - 1
	}
	return max(published, t.Cloned)
}

// holeNow is the tablet's hole, 0 for none.
func (t *tabletState) holeNow() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.Hole
}

// record puts the tablet's record, as change makes it, into a batch. The tablet
// itself is changed once the batch is applied. Records are written while the
// partition's lock and dropMu (shared, or alone) are held, so that none
// overtakes a later one.
func (t *tabletState) record(b *pebble.Batch, change func(*record.Tablet)) error {
	t.mu.Lock()
	rec := t.Tablet
	t.mu.Unlock()
	change(&rec)
	return b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil)
}

// setHole notes the first version that the tablet lacks, 0 for none, after the
// record that says so was applied.
func (t *tabletState) setHole(version int64) {
	t.mu.Lock()
	t.Hole, t.recorded = version, true
	t.mu.Unlock()
}

// storeHole records a hole by write, in one batch with another change unless that is nil, and then
// sets it. The partition's lock and dropMu are held.
func (t *tabletState) storeHole(version int64, write func(func(*pebble.Batch) error) error, also func(*pebble.Batch) error) error {
	err := write(func(b *pebble.Batch) (err error) {
		if also != nil {
			err = also(b)
		}
		return errors.Join(err, t.record(b, func(r *record.Tablet) { r.Hole = version }))
	})
	if err == nil {
		t.setHole(version)
	}
	return err
}

// setHoleWith moves a hole durably, in one batch with another change; the partition's lock is held.
func (t *tabletState) setHoleWith(hole int64, change func(*pebble.Batch) error) error {
	t.e.dropMu.RLock()
	defer t.e.dropMu.RUnlock()
	if t.isDropped() {
		return errDropped("tablet", t.id)
	}
	return t.storeHole(hole, t.root.WriteSync, change)
}

// ref keeps rowsets and the tablet's directory for a reader, until unref. t.mu is held.
func (t *tabletState) ref(rowsets []*tablet.Rowset) {
	for _, rs := range rowsets {
		rs.Ref()
	}
	t.snapshots++
}

// unref undoes ref. It takes t.mu.
func (t *tabletState) unref(rowsets []*tablet.Rowset) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, rs := range rowsets {
		rs.Unref()
	}
	t.snapshots--
}
