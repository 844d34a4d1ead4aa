package replica

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
)

// Keys is what the key indexes of one engine share.
type Keys struct {
	Cache *keyrun.Cache
	// MayUseRuns reports whether the roots may get the format that runs need.
	MayUseRuns func() bool
	// An index changes to runs once it has got RunRows rows since the start. A run of InlineBytes is a file.
	RunRows     int64
	InlineBytes int
	// WantMerge asks for a call of MergeKeys in the background, and WantRepair for a look at KeyDamage.
	WantMerge  func(keyrun.Lane, int64)
	WantRepair func(tabletID int64)
}

// newRuns returns an empty set for an index.
func (t *Replica) newRuns(x pk.Index) *keyrun.Set {
	keys := &t.env.Keys
	runs := &keyrun.Set{
		DB: x.DB, Prefix: x.Prefix, Cache: keys.Cache, InlineBytes: keys.InlineBytes,
		FS: t.Root.FS, Dir: t.Store.Dir(), NewFile: t.newRunFile, Disk: t.Root, Log: t.Root.Log,
		WantMerge: func(lane keyrun.Lane) { keys.WantMerge(lane, t.TabletID) }, WantRepair: func() { keys.WantRepair(t.TabletID) },
	}
	runs.Apply = func(b *pebble.Batch) error {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.rec.Dropped() || t.runs != runs { // a clone has replaced them
			return nil
		}
		return t.Root.Apply(b)
	}
	return runs
}

// LoadKeyRuns finds the runs of the key index at a start, and names their files.
func (t *Replica) LoadKeyRuns(file func(path string, bytes int64)) error {
	runs := t.newRuns(t.Index())
	err := runs.Load(file)
	if runs.Len() > 0 {
		t.runs = runs
	}
	return err
}

// batchRows in one version make an index change to runs at once. Many tablets that each put so many entries into Pebble would stall it.
const batchRows = 2048

// PublishKeys begins a version of so many rows in the key index. An index that gets many rows changes to runs.
func (t *Replica) PublishKeys(v pk.Version, rows int64) (*pk.Publish, error) {
	t.mu.Lock()
	t.indexedRows += rows
	x, busy := t.index(t.indexGen), t.indexedRows >= t.env.Keys.RunRows || rows >= batchRows
	t.mu.Unlock()
	if x.Runs.Len() > 0 || !busy || !t.env.Keys.MayUseRuns() || t.Root.Full() {
		return x.Publish(v)
	}
	if err := t.Root.AllowKeyRuns(); err != nil {
		return nil, err
	}
	if x.Runs == nil {
		x.Runs = t.newRuns(x)
		t.mu.Lock()
		t.runs = x.Runs
		t.mu.Unlock()
	}
	return x.PublishRun(v)
}

// KeyDamage is keyrun.Set.Damage.
func (t *Replica) KeyDamage() error {
	if runs := t.Index().Runs; runs != nil {
		return runs.Damage()
	}
	return nil
}

var errOutOfService = errors.New("the replica is out of service")

// MergeKeys is pk.Index.MergeRuns.
func (t *Replica) MergeKeys(ctx context.Context, lane keyrun.Lane) (bool, error) {
	room := int64(math.MaxInt64)
	if lane > 0 {
		if spare, limited := t.Root.Spare(); limited {
			room = spare / 2
		}
	}
	return t.mergeRuns(ctx, func(x pk.Index, check func() error) (bool, error) { return x.MergeRuns(lane, room, check) })
}

// mergeRuns calls merge if the index has runs and is in service. An error of check says that the merge must end.
func (t *Replica) mergeRuns(ctx context.Context, merge func(x pk.Index, check func() error) (bool, error)) (bool, error) {
	t.compactMu.RLock()
	defer t.compactMu.RUnlock()
	t.mu.Lock()
	x, unpin := t.index(t.indexGen), t.pin(nil)
	t.mu.Unlock()
	defer unpin()
	// An index that has lost a part must stay as it is until its repair.
	stopped := func() bool {
		rec := t.Record()
		return rec.Dropped() || rec.Hole == 2 || t.Root.Err() != nil || t.Root.Full()
	}
	if x.Runs == nil || stopped() {
		return false, nil
	}
	did, err := merge(x, func() error {
		if stopped() {
			return errOutOfService
		}
		return errors.Join(context.Cause(ctx), t.Root.CheckSpace(0, true))
	})
	if err == nil || stopped() {
		return did, nil
	}
	return false, fmt.Errorf("cannot compact the key index of tablet %d: %w", t.TabletID, err)
}

// newRunFile is keyrun.Set.NewFile.
func (t *Replica) newRunFile(id *rowset.ID) error {
	if err := errors.Join(t.Root.Err(), t.Root.CheckSpace(0, true), t.env.NewID(id)); err != nil {
		return err
	}
	return t.Store.MakeDir()
}
