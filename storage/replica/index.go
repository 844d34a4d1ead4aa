package replica

import (
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// Unique reports whether the tablet has a key index.
func (t *Replica) Unique() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.graph.Unique()
}

// Index is the key index of a UNIQUE tablet.
func (t *Replica) Index() pk.Index {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.index(t.indexGen)
}

// index is a generation of the key index. Writing to it takes t.mu, so that
// nothing arrives after the tablet was erased or the generation replaced.
func (t *Replica) index(gen int64) pk.Index {
	x := pk.Index{DB: t.Root.DB, Prefix: record.Key(record.KeyIndex, t.TabletID, gen), Apply: func(b *pebble.Batch) error {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.rec.Dropped() || gen < t.indexGen {
			return nil
		}
		return t.Root.Apply(b)
	}}
	if gen == t.indexGen {
		x.Runs = t.runs
	}
	return x
}

// SetStoredIndex sets the generation of the key index that a start has found.
func (t *Replica) SetStoredIndex(gen int64) { t.indexGen = gen }

// IndexLoss is nil unless a lost part of the key index is all that keeps the replica out of service.
func (t *Replica) IndexLoss() (*pk.Loss, error) {
	t.mu.Lock()
	suspect := t.rec.Hole == 2 && !t.rec.Added && !t.rec.Dropped() && t.graph.Unique()
	x := t.index(t.indexGen)
	t.mu.Unlock()
	if !suspect {
		return nil, nil
	}
	return x.Loss()
}

// CountDead counts the dead rows of each rowset from scratch, by the delete marks in the key index.
func (t *Replica) CountDead() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.recountDead()
}

func (t *Replica) recountDead() error {
	for rs := range t.graph.Live() {
		rs.Dead = 0
	}
	return t.countDead(tablet.FirstDeath(slices.Collect(t.graph.Live())), t.graph.Last())
}

// LiveRows counts the rows of a rowset that no later version has replaced or deleted.
func (t *Replica) LiveRows(rs *tablet.Rowset) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return rs.Rows - rs.Dead
}

// countDead adds the rows that died in some versions. t.mu is held.
func (t *Replica) countDead(first, last int64) error {
	if !t.graph.Unique() {
		return nil
	}
	return t.index(t.indexGen).Dead(t.Root.DB, first, last, t.graph.DeadCounter())
}

// NewestIndex opens the key index without pinning any rowset. Unless the version is the newest
// of a UNIQUE tablet, it fails with rowio.ErrNeedsRowsets; its other errors are those of View.
func (t *Replica) NewestIndex(version int64) (*pk.View, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.checkReadable(version); err != nil {
		return nil, err
	}
	if !t.graph.Unique() || version < t.graph.Last() {
		return nil, rowio.ErrNeedsRowsets
	}
	return t.index(t.indexGen).ViewNow(t.graph.Last())
}
