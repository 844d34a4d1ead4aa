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
	"dorisgo/storage/mend"
	"dorisgo/storage/record"
	"dorisgo/storage/repair"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
)

// Engine is the storage of one BE. All methods may be called at the same time.
//
// Locks are taken in this order: partition.indexMu, partition.mu, txn.mu, dropMu. A replica's record changes
// only under partition.mu and a shared dropMu, or under dropMu alone, so that no write overtakes a later one.
// All other locks guard a map or a field, and may be taken under any of these.
type Engine struct {
	opts  Options
	env   replica.Env
	cache *pebble.Cache
	roots disk.Set
	dead  rowio.DeadCache

	tablets tabletSet
	trash   trashCollector

	mu         sync.Mutex // guards the two maps
	partitions idMap[*partition]
	txns       map[int64]*txn

	// dropMu is held shared while rowsets are committed to tablets, and alone
	// while tablets become dropped.
	dropMu sync.RWMutex
	// flush and compact are the tablets that are due for it.
	flush    *compaction.Queue
	compact  *compaction.Scheduler
	throttle compaction.Throttle
	// quiet are the tablets that have got no rows for a while, and may have some to flush or merge.
	quiet *compaction.Queue
	keys  keyWork
	// slowedDown is Stats.SlowedDown.
	slowedDown atomic.Int64
	// writes is what Writes returns.
	writes   atomic.Int64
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
	// lost has what the other roots have noted of each failed one. It belongs to runRoots.
	lost map[*disk.Root]record.Lost
	// returned are the roots, by UUID, that were out of service before this start, while the others went on.
	returned map[disk.UUID]record.Lost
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
		if !disk.Passing(err) {
			return e, err
		}
		opts.Logger.Error("the start waits for free disk space, file descriptors or memory", "err", err)
		if !retry.Sleep(ctx, flushRetry) {
			return nil, err
		}
	}
}

func openMending(ctx context.Context, opts Options) (e *Engine, err error) {
	// Damage that one try meets is mended or noted for the next.
	for range 2*len(opts.Roots) + 1 {
		e, err = openOnce(ctx, opts)
		if !errors.Is(err, disk.ErrDamaged) && !pebble.IsCorruptionError(err) {
			break
		}
	}
	return e, err
}

func newEngine(opts Options) *Engine {
	e := &Engine{
		opts: opts, cache: pebble.NewCache(opts.CacheBytes),
		txns: map[int64]*txn{}, rootWake: make(chan struct{}, 1), lost: map[*disk.Root]record.Lost{},
		flush: compaction.NewQueue(), fileLookups: make(chan struct{}, maxFileLookups), steps: make(chan struct{}, maxSteps),
		pools: publishPools(opts.MaxPublishes), quiet: compaction.NewQueue(),
	}
	e.tablets = tabletSet{env: &e.env, removed: map[int64]map[int64]int64{}, lost: map[int64]lostTablet{}}
	e.trash.e = e
	e.dead.Limit = opts.DeadRowsMemory
	e.compact = compaction.NewScheduler(backlogs{e}, opts.MaxVersions, opts.Logger)
	e.throttle = compaction.Throttle{
		Tablets: backlogs{e}, FlushRowsets: opts.FlushRowsets, MaxRowsets: opts.MaxVersions,
		Records: pace.New(opts.RowsetMemory/keptRowsetBytes, opts.StaleSweep),
	}
	e.env = replica.Env{
		Codec: opts.Files, Objects: opts.Objects, Layout: opts.Layout, RecordsGrowth: opts.RecordsGrowth, TimeSeries: opts.TimeSeries, Now: opts.Now, Rand: opts.Rand, Shrinking: make(chan struct{}, 1),
		Policy:       compaction.Policy{MinFiles: opts.CompactMinFiles, MaxRowsets: opts.MaxVersions, MaxBytes: opts.CompactMaxBytes, GroupBytes: int64(opts.Files.GroupBytes)},
		FlushRowsets: opts.FlushRowsets, FlushBytes: opts.FlushBytes, FlushMaxBytes: opts.FlushMaxBytes, StaleSweep: opts.StaleSweep,
		Versions: e.versions, WantFlush: e.flush.Want, WantCompaction: e.compact.Want, NoteDamage: e.noteDamage, Erased: e.tablets.forget,
	}
	e.env.Keys = e.keys.init(&opts, e.cache)
	if opts.WrapCodec != nil {
		e.env.Codec = opts.WrapCodec(opts.Files)
	}
	return e
}

func openOnce(ctx context.Context, opts Options) (e *Engine, err error) {
	e = newEngine(opts)
	defer func() {
		if err != nil {
			err = errors.Join(err, e.Close())
			e = nil
		}
	}()
	defer e.endWith(ctx)()
	e.SetTrashExpire(opts.TrashExpire)
	e.healthy.Store(int64(len(opts.Roots)))
	for i, ro := range opts.Roots {
		r, err := e.openRoot(ctx, ro.Path)
		if mend.IOError(err) && len(opts.Roots) > 1 {
			return e, fmt.Errorf("%w. To start without this disk, remove it from storage_root_path", err)
		}
		if err != nil {
			return e, err
		}
		r.Index, e.roots = i, append(e.roots, r)
		for _, other := range e.roots[:i] {
			if other.UUID == r.UUID {
				return e, corrupt("storage roots %s and %s have the same UUID %s: one is a copy", other.Path, r.Path, r.UUID)
			}
		}
	}
	e.returned, err = repair.LostRoots(ctx, e.roots)
	if err != nil {
		return e, err
	}
	if err := repair.ResolveClaims(ctx, e.roots, e.returned); err != nil {
		return e, err
	}
	for _, r := range e.roots {
		if err := e.recover(ctx, r); err != nil {
			return e, fmt.Errorf("cannot recover storage root %s: %w", r.Path, r.ExplainIOError(err))
		}
	}
	if err := e.finishRecovery(ctx); err != nil {
		return e, err
	}
	e.open.Store(true)
	return e, e.roots.DamageErr()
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
		e.env.Keys.Cache.RemoveGarbage()
		errs = append(errs, r.Close())
	}
	e.roots = nil
	e.env.Keys.Cache.CloseIdle()
	e.cache.Unref()
	return errors.Join(errs...)
}
