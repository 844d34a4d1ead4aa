package storage

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/pace"
	"dorisgo/internal/retry"
	"dorisgo/storage/compaction"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/repair"
)

// Engine is the storage of one BE. All methods may be called at the same time.
//
// Locks are taken in this order: tabletState.flushMu, tabletState.compactMu, partition.indexMu,
// partition.mu, txn.mu, dropMu, tabletState.mu. All others, such as mu, guard a map or a
// field, and are taken under any of these.
type Engine struct {
	opts  Options
	codec Codec
	cache *pebble.Cache
	roots rootSet

	tablets tabletSet
	trash   trashCollector

	mu         sync.Mutex // guards the two maps
	partitions map[int64]*partition
	txns       map[int64]*txn

	// dropMu is held shared while rowsets are committed to tablets, and alone
	// while tablets become dropped.
	dropMu sync.RWMutex
	// flush and compact are the tablets that are due for it.
	flush    *compaction.Queue
	compact  *compaction.Scheduler
	policy   compaction.Policy
	throttle compaction.Throttle
	stats    stats
	failures failures
	// fileLookups has room for the lookups that read files.
	fileLookups chan struct{}
	// steps has room for the large steps of partial updates.
	steps chan struct{}
	// pools are those of publishes, the smallest first.
	pools []publishPool

	// open is set once Open is done; healthy counts the roots in service.
	open     atomic.Bool
	healthy  atomic.Int64
	rootWake chan struct{}
	// ending tells writes that wait for room to give up.
	ending atomic.Bool
	// returned are the roots, by UUID, that were out of service before this start, while the others went on.
	returned map[disk.UUID]record.Lost
}

// RootInfo describes a storage root.
type RootInfo struct {
	UUID disk.UUID
	Path string
	// BootEpoch is the last one that was recorded, 0 if none was.
	BootEpoch uint64
	// Repaired says that the root lost a part of what it had, as an older copy of it would.
	// It holds until LossReported.
	Repaired bool
	// Err is why the root is out of service, nil if it is in service.
	Err error
}

// Open opens the storage roots, formats those that are empty directories, and
// finds what they hold. It repairs a Pebble that is damaged. If it cannot do without a write to a
// full disk, it waits for room. On an error nothing stays open.
func Open(ctx context.Context, opts Options) (*Engine, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	for {
		e, err := openMending(ctx, opts)
		if !disk.NoSpace(err) {
			return e, err
		}
		opts.Logger.Error("the start waits for free disk space", "err", err)
		if !retry.Sleep(ctx, flushRetry) {
			return nil, err
		}
	}
}

func openMending(ctx context.Context, opts Options) (e *Engine, err error) {
	// Damage that one try meets is mended or noted for the next.
	for range 2*len(opts.Roots) + 1 {
		if e, err = openOnce(ctx, opts); !errors.Is(err, disk.ErrDamaged) && !pebble.IsCorruptionError(err) {
			break
		}
	}
	return e, err
}

func openOnce(ctx context.Context, opts Options) (e *Engine, err error) {
	e = &Engine{
		opts: opts, codec: opts.Files, cache: pebble.NewCache(opts.CacheBytes),
		partitions: map[int64]*partition{}, txns: map[int64]*txn{}, rootWake: make(chan struct{}, 1),
		tablets: tabletSet{byID: map[int64]*tabletState{}, removed: map[int64]map[int64]int64{}, lost: map[int64]lostTablet{}},
		flush:   compaction.NewQueue(), fileLookups: make(chan struct{}, maxFileLookups), steps: make(chan struct{}, maxSteps),
		pools: publishPools(opts.MaxPublishes),
	}
	e.trash.e = e
	e.policy = compaction.Policy{MinFiles: opts.CompactMinFiles, MaxRowsets: opts.MaxVersions, MaxBytes: opts.CompactMaxBytes, GroupBytes: int64(opts.Files.GroupBytes)}
	e.compact = compaction.NewScheduler(backlogs{e}, opts.MaxVersions, opts.Logger)
	e.throttle = compaction.Throttle{
		Tablets: backlogs{e}, FlushRowsets: opts.FlushRowsets, MaxRowsets: opts.MaxVersions,
		Records: pace.New(opts.RowsetMemory/keptRowsetBytes, opts.StaleSweep),
	}
	if opts.WrapCodec != nil {
		e.codec = opts.WrapCodec(e.codec)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, e.Close())
			e = nil
		}
	}()
	defer e.endWith(ctx)()
	e.SetTrashExpire(opts.TrashExpire)
	e.healthy.Store(int64(len(opts.Roots)))
	var disks []*disk.Root
	for i, ro := range opts.Roots {
		r, err := e.openRoot(ctx, i, ro.Path)
		if err != nil {
			return e, err
		}
		e.roots, disks = append(e.roots, r), append(disks, r.Root)
		for _, other := range e.roots[:i] {
			if other.UUID == r.UUID {
				return e, corrupt("storage roots %s and %s have the same UUID %s: one is a copy", other.Path, r.Path, r.UUID)
			}
		}
	}
	if e.returned, err = repair.LostRoots(ctx, disks); err != nil {
		return e, err
	}
	if err := repair.ResolveClaims(ctx, disks, e.returned); err != nil {
		return e, err
	}
	for _, r := range e.roots {
		if err := e.recover(ctx, r); err != nil {
			return e, fmt.Errorf("cannot recover storage root %s: %w", r.Path, err)
		}
	}
	if err := e.finishRecovery(ctx); err != nil {
		return e, err
	}
	e.open.Store(true)
	return e, e.roots.damageErr()
}

// Close makes publishes durable and closes the roots. Nothing may be running,
// and all Snapshots must be closed.
func (e *Engine) Close() error {
	e.ending.Store(true)
	var errs []error
	for _, r := range e.roots {
		if r.Err() == nil {
			errs = append(errs, r.Sync())
		}
		errs = append(errs, r.Close())
	}
	e.roots = nil
	e.cache.Unref()
	return errors.Join(errs...)
}

// Roots describes the storage roots, in the order of Options.
func (e *Engine) Roots() []RootInfo {
	infos := make([]RootInfo, len(e.roots))
	for i, r := range e.roots {
		infos[i] = RootInfo{UUID: r.UUID, Path: r.Path, BootEpoch: r.BootEpoch(), Repaired: r.Repaired(), Err: r.Err()}
	}
	return infos
}

// SetBootEpoch records, durably in every root that was not abandoned, the boot epoch that
// this BE registered with, or to which it has counted on since. It refuses to go back.
func (e *Engine) SetBootEpoch(_ context.Context, epoch uint64) error {
	for _, r := range e.roots {
		if r.abandoned.Load() {
			continue
		}
		if err := r.SetBootEpoch(epoch); err != nil {
			return err
		}
	}
	return nil
}
