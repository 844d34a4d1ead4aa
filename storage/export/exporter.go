// Package export offers a tablet to programs that know only Parquet and Iceberg's position deletes.
// A rowset's file is offered as it is. For the rest there are derived files (derived.go): inline rows
// and what newer columns need (pieces.go), position deletes (deletes.go), and folded rows
// (layers.go). They are kept for the next call, which then costs only what is new.
//
// A copy does not take its rowset's place, because replicas compare their checksums under the
// columns of their newest rowset, and would no longer agree on those.
//
// Start at Exporter.Files.
package export

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/internal/share"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Request asks for the files of a tablet at a version.
type Request struct {
	TableID, PartitionID, TabletID, Version int64
	// Columns are all of the table's, as meta.Table.Stored gives them. They are not changed afterwards.
	Columns []value.Column
	// URLPrefix and a data file's name make the URL by which position deletes refer to it.
	URLPrefix string
	// Wait bounds the wait for large work (Options.LargeWorkBytes) that is done once, such as the
	// copy of a file. Work that a later version may need again gets at least recurringWait.
	Wait time.Duration
	// Progress, unless it is nil, is called every second of a wait for large work. Its error ends the wait.
	Progress func() error
}

// File is a Parquet file that is read by field id, with NULL for the columns that it lacks.
type File struct {
	Data *Handle
	// Deletes is its position delete file, nil if all of its rows are alive.
	Deletes *Handle
	// Columns has an entry for each column of the request. It and SplitOffsets must not be changed.
	Columns      []parquet.ColumnStats
	SplitOffsets []int64
}

// Release releases its handles.
func (f File) Release() {
	f.Data.Release()
	if f.Deletes != nil {
		f.Deletes.Release()
	}
}

// PreparingError answers a call of Files whose large work continues without it. Its kind is
// doriserr.Blocked.
type PreparingError struct {
	TabletID int64
	// Work says what is being done.
	Work string
	// Recurring says that the next version may need such work again.
	Recurring bool
}

// Error says what takes the time.
func (e *PreparingError) Error() string {
	return fmt.Sprintf("the files of tablet %d are not ready: %s; this continues in the background, so try again shortly", e.TabletID, e.Work)
}

// Unwrap makes it doriserr.Blocked.
func (e *PreparingError) Unwrap() error { return doriserr.New(doriserr.Blocked, "%s", e.Error()) }

const (
	// maxLargeWork is how many jobs may do large work at a time, counted separately for long and short work.
	// Tables take turns, and a second table has a spare slot (share.Queue).
	maxLargeWork = 2
	// What was derived from a tablet is kept this long after the last call, and longer after large work.
	keepFiles          = 10 * time.Minute
	keepAfterLargeWork = 25 * time.Hour
	// recurringWait is most of the time that a frontend gives a listing. Giving up gains nothing
	// under steady writes: the next try is for a newer version, which needs as much work.
	recurringWait = 100 * time.Second
	// jobPoll is how often ForgetTable looks whether a job has ended.
	jobPoll = 50 * time.Millisecond
)

// Storage is the part of a storage.Engine that an Exporter needs.
type Storage interface {
	View(ctx context.Context, partitionID, tabletID, version int64) (*replica.View, error)
}

// Options configure an Exporter. A zero field takes the default.
type Options struct {
	Logger *slog.Logger
	// Now is the wall clock, which ages derived files.
	Now func() time.Time
	// LargeWorkBytes is how many bytes of rows a call may work on before it takes turns with others,
	// and continues without its caller; default 32 MiB.
	LargeWorkBytes int64
	// IndexBytes is the memory for finding the replaced rows of merged files quickly; default 16 MiB.
	IndexBytes int64
}

// Exporter keeps what was derived from the tablets of one storage. Its methods may be called at the same time.
type Exporter struct {
	storage               Storage
	opts                  Options
	longTurns, shortTurns *share.Queue
	jobs                  sync.WaitGroup
	// indexBytes is the size of all address indexes.
	indexBytes atomic.Int64

	mu     sync.Mutex
	caches map[replica.Handle]*cache
	dirs   map[*disk.Root]*derivedDir
}

// New returns an Exporter. The caller calls Sweep regularly, and Close before it closes the storage.
func New(s Storage, o Options) *Exporter {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.LargeWorkBytes, o.IndexBytes = cmp.Or(o.LargeWorkBytes, 32<<20), cmp.Or(o.IndexBytes, 16<<20)
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Exporter{
		storage: s, opts: o, longTurns: share.NewQueue(maxLargeWork), shortTurns: share.NewQueue(maxLargeWork),
		caches: map[replica.Handle]*cache{}, dirs: map[*disk.Root]*derivedDir{},
	}
}

// cache is what earlier calls found out about a tablet. It holds no rowset for reading.
type cache struct {
	// dir takes its files.
	dir     *derivedDir
	tableID int64

	// Exporter.mu guards these.
	running *job
	used    time.Time
	keep    time.Duration
	// failed is the error of large work that its caller did not wait for. The next one gets it.
	failed error

	// These belong to the job while there is one.
	pieces   []*piece
	deadSets map[*tablet.Rowset]*deadSet
	folds    []*foldedTablet
	// derived are the files to which it holds a reference, indexBytes its share of the Exporter's.
	derived    []*derivedFile
	indexBytes int64
}

// Files returns files whose rows, without those that are deleted, are the tablet's. The caller
// releases each. Errors are those of storage.Engine.View, a *PreparingError, or doriserr.ExceededLimit if
// the disk has no room.
func (e *Exporter) Files(ctx context.Context, req Request) ([]File, error) {
	w := wait{began: time.Now(), req: req, ticks: time.Tick(time.Second)}
	for {
		s, err := e.storage.View(ctx, req.PartitionID, req.TabletID, req.Version)
		if err != nil {
			return nil, err
		}
		if len(s.Rowsets) == 0 {
			return nil, s.Close()
		}
		j, started, err := e.start(ctx, s, req)
		if started {
			return j.result(w.forJob(ctx, j))
		}
		if err = errors.Join(err, s.Close()); err == nil {
			err = w.forJob(ctx, j)
		}
		if err != nil {
			return nil, err
		}
	}
}

// start starts a job, which closes s, or returns the one that runs.
func (e *Exporter) start(ctx context.Context, s *replica.View, req Request) (_ *job, started bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.caches[s.Handle]
	if c == nil {
		if e.dirs[s.Root()] == nil {
			e.dirs[s.Root()] = &derivedDir{root: s.Root()}
		}
		c = &cache{dir: e.dirs[s.Root()], tableID: req.TableID, keep: keepFiles}
		e.caches[s.Handle] = c
	}
	err, c.failed = c.failed, nil
	if err != nil || c.running != nil {
		return c.running, false, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	j := &job{View: s, cache: c, e: e, req: req, began: time.Now(), cancel: cancel, large: make(chan struct{}), done: make(chan struct{})}
	c.running = j
	e.jobs.Go(func() { j.run(ctx) })
	return j, true, nil
}

// prune gives up the derived files and the memory that the cache no longer refers to.
func (c *cache) prune(e *Exporter) {
	needed := map[*derivedFile]bool{}
	for _, p := range c.pieces {
		needed[p.file], needed[p.tail], needed[p.deletes] = true, true, true
	}
	for _, f := range c.folds {
		for _, l := range f.layers {
			needed[l.file], needed[l.deletes] = true, true
		}
	}
	c.derived = slices.DeleteFunc(c.derived, func(f *derivedFile) bool {
		if !needed[f] {
			f.pruned.Store(true)
			f.unref()
		}
		return !needed[f]
	})
	before := c.indexBytes
	c.indexBytes = 0
	for _, d := range c.deadSets {
		c.indexBytes += d.index.Bytes()
	}
	e.indexBytes.Add(c.indexBytes - before)
}

// LargeWork returns, for each table whose tablets need large work, when the oldest of it began.
func (e *Exporter) LargeWork() map[int64]time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	since := map[int64]time.Time{}
	for _, c := range e.caches {
		if j := c.running; j != nil && j.isLarge() && j.began.Before(cmp.Or(since[j.req.TableID], time.Now())) {
			since[j.req.TableID] = j.began
		}
	}
	return since
}

// EndDropped cancels the large work of the tables that no longer exist. A table in the recycle bin keeps its replicas.
func (e *Exporter) EndDropped(exists func(tableID int64) bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.caches {
		if j := c.running; j != nil && j.isLarge() && !exists(j.req.TableID) {
			j.cancel()
		}
	}
}

// Sweep forgets the tablets that are gone or were not asked for, and all on a root that is
// short of space.
func (e *Exporter) Sweep() {
	e.mu.Lock()
	tablets, dirs := slices.Collect(maps.Keys(e.caches)), slices.Collect(maps.Values(e.dirs))
	e.mu.Unlock()
	short := map[*derivedDir]bool{}
	for _, d := range dirs {
		short[d] = d.bytes.Load() > 0 && d.checkSpace(0) != nil
	}
	for _, t := range tablets {
		gone := t.Gone()
		e.forget(t, gone, func(c *cache) bool { return gone || short[c.dir] || e.opts.Now().Sub(c.used) > c.keep })
	}
}

// ForgetTable gives up what was derived from the tablets of a table, once the calls that are under way have ended.
func (e *Exporter) ForgetTable(ctx context.Context, tableID int64) {
	e.mu.Lock()
	caches := maps.Clone(e.caches)
	e.mu.Unlock()
	for t, c := range caches {
		for kept := c.tableID == tableID; kept; {
			e.forget(t, false, func(now *cache) bool { return now == c })
			e.mu.Lock()
			kept = e.caches[t] == c
			e.mu.Unlock()
			kept = kept && retry.Sleep(ctx, jobPoll)
		}
	}
}

// forget removes a tablet's cache if it has no job and is due. With stop, it cancels a job.
func (e *Exporter) forget(t replica.Handle, stop bool, due func(*cache) bool) {
	e.mu.Lock()
	c := e.caches[t]
	if c != nil && c.running != nil && stop {
		c.running.cancel()
	}
	forget := c != nil && c.running == nil && due(c)
	if forget {
		delete(e.caches, t)
	}
	e.mu.Unlock()
	if forget {
		c.pieces, c.folds, c.deadSets = nil, nil, nil
		c.prune(e)
	}
}

// Close ends the jobs, and removes the derived files that no Handle keeps.
func (e *Exporter) Close() {
	e.mu.Lock()
	tablets := slices.Collect(maps.Keys(e.caches))
	e.mu.Unlock()
	for range 2 { // a cache with a job stays the first time
		for _, t := range tablets {
			e.forget(t, true, func(*cache) bool { return true })
		}
		e.jobs.Wait()
	}
}
