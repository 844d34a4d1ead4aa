// Package replica keeps one replica of a tablet on its storage root: its record, its published rowsets
// and its key index. It flushes, compacts and sweeps them, and pins them for readers.
//
// It knows nothing of transactions or other tablets. The engine decides which version comes next, and
// keeps the writes of a replica's record in order.
//
// A replica's locks are private: flushMu, then compactMu, then mu. Its methods may be called at the
// same time. Those that take a context read rows and may report damage to the engine, so they must not be
// called under the engine's locks; nor must Erase.
package replica

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/storage/cold"
	"dorisgo/storage/compaction"
	"dorisgo/storage/disk"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Env is what the replicas of one engine share. storage.Options explains the settings.
type Env struct {
	rowio.Layout
	Codec      rowio.Codec
	TimeSeries func(partitionID int64) (compaction.TimeSeries, bool)
	Now        func() time.Time
	Rand       io.Reader
	Keys       Keys
	Objects    *cold.Client

	RecordsGrowth             func(partitionID int64) bool
	Policy                    compaction.Policy
	FlushRowsets              int
	FlushBytes, FlushMaxBytes int64
	StaleSweep                time.Duration

	// Versions tells through which version a partition is published here, and known to be visible.
	Versions func(partitionID int64) (published, visible int64)
	// WantFlush and WantCompaction ask for a call of Flush or Compact in the background.
	WantFlush, WantCompaction func(tabletID int64)
	// NoteDamage gets the errors of reads, takes the replica out of service if one is a
	// *rowio.DamageError, and may wrap it. It takes locks of the engine.
	NoteDamage func(*Replica, error) error
	// Erased is called once nothing of a replica is left on its root.
	Erased func(*Replica)
	// Shrinking has room for the one step of a Shrink that may run.
	Shrinking chan struct{}

	// These count the merges so far, and the bytes of the files that compactions have read.
	Flushes, Compactions, CompactedBytes atomic.Int64
	// Sequence is the last Info.Sequence.
	Sequence atomic.Uint64
	Changes  Changes
	// ColdPartitions has the ids of those that have had a cold rowset here.
	ColdPartitions sync.Map
}

// NewID makes the id of a rowset.
func (env *Env) NewID(id *rowset.ID) error {
	if _, err := io.ReadFull(env.Rand, id[:]); err != nil {
		return fmt.Errorf("cannot create a rowset id: %w", err)
	}
	return nil
}

// Replica is a tablet on this backend.
type Replica struct {
	TabletID, PartitionID int64
	Root                  *disk.Root
	Store                 *rowio.Store
	// Detached says that the engine no longer has the replica. It may have another one of the tablet.
	Detached atomic.Bool
	// SkipTrash says of a dropped replica that its files are deleted at once.
	SkipTrash atomic.Bool

	env *Env
	// durable says that some record of the replica is durable: a crash cannot make it one that was never here.
	durable atomic.Bool
	// hadCold says that the replica has had a cold rowset since the start.
	hadCold atomic.Bool

	// flushMu is held by the one flush, and compactMu is shared by the compactions. No two of them
	// have an input in common.
	flushMu   sync.Mutex
	compactMu sync.RWMutex
	// emptied says that only the record of a dropped replica is left. It is set under flushMu.
	emptied atomic.Bool

	mu  sync.Mutex // guards what follows
	rec record.Tablet
	// recorded says that rec is in Pebble as it is here.
	recorded bool
	graph    tablet.Graph
	// inline and inlineBytes count the live inline rowsets.
	inline      int
	inlineBytes int64
	// writtenAt is when the last rows came, or else the start. settled says that Settle has done all its work since.
	writtenAt time.Time
	settled   bool
	// keys is what the last Shrink left of the key index.
	keys keysSize
	// readers counts the views and merges, which keep the files from being moved.
	readers int
	// merges cancel the running compactions, by their first inputs.
	merges map[*tablet.Rowset]context.CancelFunc
	// waitsSince is when the oldest file that waits for a time-series merge was seen, zero while none waits.
	waitsSince time.Time
	// restsUntil is when the tablet has rested from its compactions (see purgeRun).
	restsUntil time.Time
	// holeMovedAt is the time of the last SetHole.
	holeMovedAt time.Time
	// regroupedAt is when rows were last regrouped, and read says that a view was taken since. pause
	// asks for the compaction that waits for compaction.RegroupAt.
	regroupedAt time.Time
	read        bool
	pause       *time.Timer
	cloning     bool
	// clonesFrom is the first version that may overtake the clone.
	clonesFrom int64
	// indexGen is the generation of the key index, which only a clone changes.
	indexGen int64
	// runs are those of that generation, nil before its first. indexedRows counts the rows that it got since the start.
	runs        *keyrun.Set
	indexedRows int64
	indexSize   indexSize
	// series is nil until a publish of points needs it.
	series *rowio.SeriesIndex
	// visibleSince has the visible versions at recent sweeps.
	visibleSince []visibleAt
	// marksSwept says that no rowset was removed since the delete marks were last swept.
	marksSwept bool
}

// New returns a replica without rowsets, whose record is not stored yet.
func New(env *Env, root *disk.Root, tabletID int64, rec record.Tablet) *Replica {
	t := &Replica{TabletID: tabletID, PartitionID: rec.PartitionID, Root: root, env: env, rec: rec, writtenAt: env.Now()}
	t.Store = &rowio.Store{Root: root, TabletID: tabletID, Codec: env.Codec, Objects: env.Objects, Layout: env.Layout, NoteDamage: t.NoteDamage, KeepSums: t.keepSums}
	t.noteChange()
	root.Tablets.Add(1)
	return t
}

// Stored is New for a record that a start has found.
func Stored(env *Env, root *disk.Root, tabletID int64, rec record.Tablet) *Replica {
	t := New(env, root, tabletID, rec)
	_, missing := root.FS.Stat(t.Store.Dir())
	t.Store.DirDurable = missing == nil // the start's check of the files syncs its parent
	t.recorded = true
	t.durable.Store(true)
	return t
}

// Record is the replica's record as it is now.
func (t *Replica) Record() record.Tablet {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rec
}

// Dropped reports whether the tablet was dropped, or the replica removed.
func (t *Replica) Dropped() bool { return t.Record().Dropped() }

// Hole is the first version that the replica lacks, 0 for none.
func (t *Replica) Hole() int64 { return t.Record().Hole }

// Change adds a change of the record to a batch. It takes effect in memory after the commit, and a
// drop then cancels the replica's compactions. So change runs twice, and must only assign fixed values.
// A batch must not have two different changes of one replica: it would store only the last.
func (t *Replica) Change(b *record.Batch, change func(*record.Tablet)) {
	rec := t.Record()
	change(&rec)
	b.PutTablet(t.TabletID, rec)
	b.Then(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		change(&t.rec)
		t.noteChange()
		t.recorded = true
		if t.rec.Dropped() {
			for _, cancel := range t.merges {
				cancel()
			}
		}
	})
}

// ChangeSync is Change in a synced batch of its own.
func (t *Replica) ChangeSync(change func(*record.Tablet)) error {
	return t.Root.WriteSync(func(b *record.Batch) { t.Change(b, change) })
}

// SetHole is Change for the first version that the replica lacks, 0 for none.
func (t *Replica) SetHole(b *record.Batch, version int64) {
	t.Change(b, func(rec *record.Tablet) { rec.Hole = version })
	t.mu.Lock()
	defer t.mu.Unlock()
	t.holeMovedAt = time.Now()
}

// HoleMovedAt is when the replica got the hole that it has, or zero if that was before the start.
func (t *Replica) HoleMovedAt() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.holeMovedAt
}

// AdoptID gives the replica its id, if it has none yet. It reports whether the record must be saved
// to be in Pebble, or with synced to be durable.
func (t *Replica) AdoptID(replicaID int64, synced bool) (unsaved bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Replica == 0 && replicaID != 0 {
		t.rec.Replica, t.recorded = replicaID, false
		t.noteChange()
	}
	return !t.recorded || synced && !t.durable.Load()
}

// Save adds the record to a batch. synced says whether that is one of WriteSync.
func (t *Replica) Save(b *record.Batch, synced bool) {
	t.Change(b, func(*record.Tablet) {})
	durable := func() { t.durable.Store(true) }
	if synced {
		b.Then(durable)
	} else {
		b.Then(func() { t.Root.AfterDurable(durable) })
	}
}

// DroppedError says that a tablet, a replica or a partition is no longer on this backend.
func DroppedError(what string, id int64) error {
	return doriserr.New(doriserr.StaleEpoch, "%s %d was dropped on this backend", what, id)
}

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, format, args...)
}
