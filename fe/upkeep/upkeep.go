// Package upkeep has what the leader's upkeep of tables is built on (docs/internals/design.md#upkeep). The packages
// fe/partitions, fe/retention, fe/history and fe/capacity see the cluster through an Env, which upkeeptest fakes.
//
// Upkeep works in rounds. A round finds its work in the catalog, so a new leader needs nothing from the last one. The work on
// one table can take hours, so rounds overlap: Busy has a round skip what an earlier one still works on.
package upkeep

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dorisgo/fe/reports"
	"dorisgo/meta"
)

// Node is the replicated state, as raftfsm.Node is. It is all that the simplest duties need.
type Node interface {
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	View(f func(*meta.State))
}

// Catalog reads the metadata, as access.Catalog does.
type Catalog interface {
	View(f func(*meta.State))
	TableByID(id int64) (*meta.Table, error)
	Tables(dbID int64) []*meta.Table
	Past(t *meta.Table, by time.Time) ([]*meta.Partition, error)
}

// Changer changes the state, on this FE or through the leader, and returns when
// this FE has applied the change.
type Changer interface {
	Change(ctx context.Context, c meta.Command) (meta.Result, error)
}

// Limits are the configuration keys about partitions.
type Limits struct {
	// MaxBuckets is max_bucket_num_per_partition, and MaxAutoPartitions max_auto_partition_num.
	MaxBuckets, MaxAutoPartitions int
	// KeepPartitions is dynamic_partition_enable, KeepPartitionsEvery its interval.
	KeepPartitions      bool
	KeepPartitionsEvery time.Duration
}

// Env is the cluster as upkeep sees it.
type Env struct {
	Catalog
	Changer Changer
	Reports *reports.Store
	// Limits reads the configuration, which may change at any time.
	Limits func() Limits
	Logger *slog.Logger
}

// ChangeTimeout bounds a change of the catalog.
const ChangeTimeout = 30 * time.Second

// Change has a command decided, and returns when the Catalog shows its effect.
func (e *Env) Change(ctx context.Context, c meta.Command) error {
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	_, err := e.Changer.Change(ctx, c)
	return err
}

// Busy has the ids of the objects that some round works on.
type Busy struct{ ids sync.Map }

// TryLock takes an object, unless another round has it.
func (b *Busy) TryLock(id int64) bool {
	_, taken := b.ids.LoadOrStore(id, true)
	return !taken
}

// Unlock follows a successful TryLock.
func (b *Busy) Unlock(id int64) { b.ids.Delete(id) }

// Notes are what rounds remember about objects. They hold no lock between calls or during Prune, so a View may use them.
type Notes[K comparable, V any] struct{ notes sync.Map }

// Get returns the zero value if there is no note.
func (n *Notes[K, V]) Get(key K) V {
	stored, _ := n.notes.Load(key)
	note, _ := stored.(V)
	return note
}

// Set adds or replaces a note.
func (n *Notes[K, V]) Set(key K, note V) { n.notes.Store(key, note) }

// Prune forgets the objects that are gone.
func (n *Notes[K, V]) Prune(gone func(K) bool) {
	for key := range n.notes.Range {
		if gone(key.(K)) {
			n.notes.Delete(key)
		}
	}
}
