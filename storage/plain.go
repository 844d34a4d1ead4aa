package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Programs that know only Parquet and Iceberg's position deletes read a tablet as plain files. A
// rowset's file is one as it is. For the rest there are derived files (derived.go): inline rows
// and copies under newer columns (plainrows.go), position deletes (plaindead.go), and folded rows
// (plainfold.go). They are kept for the next call, which then costs only what is new.
//
// A copy does not take its rowset's place, because replicas compare their checksums under the
// columns of their newest rowset, and would no longer agree on those.

// PlainRequest asks for a tablet at a version as plain files.
type PlainRequest struct {
	PartitionID, TabletID, Version int64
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

// PlainFile is a Parquet file that is read by field id, with NULL for the columns that it lacks.
type PlainFile struct {
	Data *Handle
	// Deletes is its position delete file, nil if all of its rows are alive.
	Deletes *Handle
	// Columns has an entry for each column of the request. It and SplitOffsets must not be changed.
	Columns      []parquet.ColumnStats
	SplitOffsets []int64
}

// Release releases its handles.
func (f PlainFile) Release() {
	f.Data.Release()
	if f.Deletes != nil {
		f.Deletes.Release()
	}
}

// PreparingError answers a call of PlainFiles whose large work continues without it. Its kind is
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
	maxLargeWork = 2
	// What was derived from a tablet is kept this long after the last call, and longer after large work.
	keepPlain      = 10 * time.Minute
	keepLargePlain = 25 * time.Hour
	// recurringWait is most of the time that a frontend gives a listing. Giving up gains nothing
	// under steady writes: the next try is for a newer version, which needs as much work.
	recurringWait = 100 * time.Second
)

// plainWork is a kind of work that may be large.
type plainWork struct {
	text string
	// long is work that may take minutes. It must not hold up what each call needs.
	long bool
}

// recurs reports whether steady writes can make each version need the work.
func (w plainWork) recurs() bool { return !w.long || w == foldWork || w == matchWork }

var (
	copyWork    = plainWork{"files from before an ALTER TABLE are being copied with a default or a wider type", true}
	matchWork   = plainWork{"the rows of a DELETE are being looked up", true}
	foldWork    = plainWork{"the rows of an AGGREGATE KEY table are being folded", true}
	stepWork    = plainWork{"the new rows of an AGGREGATE KEY table are being folded", false}
	inlineWork  = plainWork{"rows that are in no file yet are being written to one", false}
	addressWork = plainWork{"the replaced rows of a UNIQUE KEY table are being looked up", false}
)

// plainState is what an engine keeps for PlainFiles.
type plainState struct {
	longTurns, shortTurns chan struct{}
	jobs                  sync.WaitGroup
	// indexBytes is the size of all addressIndexes.
	indexBytes atomic.Int64

	mu     sync.Mutex
	caches map[*tabletState]*plainCache
}

// plainCache is what earlier calls found out about a tablet. It holds no rowset for reading.
type plainCache struct {
	// plainState.mu guards these.
	job  *plainJob
	used time.Time
	keep time.Duration
	// failed is the error of large work that its caller did not wait for. The next one gets it.
	failed error

	// These belong to the job while there is one.
	pieces   []*piece
	deadSets map[*tablet.Rowset]*deadSet
	folds    []*foldedTablet
	// derived are the files to which it holds a reference, indexBytes its share of plainState's.
	derived    []*derivedFile
	indexBytes int64
}

// plainJob is the work of one call. A tablet has one at a time.
type plainJob struct {
	*Snapshot
	*plainCache
	req    PlainRequest
	cancel context.CancelFunc
	// worked counts the bytes of rows. large is closed when they become too many, and work says for what.
	worked int64
	large  chan struct{}
	work   plainWork
	// turn is the semaphore that it holds, if any.
	turn chan struct{}
	// noRoom says that the disk was too full. That may pass, so the next call looks for itself.
	noRoom bool

	// done is closed, under plainState.mu, once files and err are final.
	done  chan struct{}
	files []PlainFile
	err   error
	// abandoned says that the caller is gone. plainState.mu guards it.
	abandoned bool
}

// PlainFiles returns files whose rows, without those that are deleted, are the tablet's. The caller
// releases each. Errors are those of Snapshot, a *PreparingError, or doriserr.ExceededLimit if
// the disk has no room.
func (e *Engine) PlainFiles(ctx context.Context, req PlainRequest) ([]PlainFile, error) {
	w := plainWait{began: time.Now(), req: req, ticks: time.Tick(time.Second)}
	for {
		s, err := e.pin(ctx, req.PartitionID, req.TabletID, req.Version)
		if err != nil {
			return nil, err
		}
		if len(s.rowsets) == 0 {
			return nil, s.Close()
		}
		j, started, err := e.startPlain(ctx, s, req)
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

// startPlain starts a job, which closes s, or returns the one that runs.
func (e *Engine) startPlain(ctx context.Context, s *Snapshot, req PlainRequest) (_ *plainJob, started bool, err error) {
	e.plain.mu.Lock()
	defer e.plain.mu.Unlock()
	c := e.plain.caches[s.state]
	if c == nil {
		c = &plainCache{keep: keepPlain}
		e.plain.caches[s.state] = c
	}
	if err, c.failed = c.failed, nil; err != nil || c.job != nil {
		return c.job, false, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	j := &plainJob{Snapshot: s, plainCache: c, req: req, cancel: cancel, large: make(chan struct{}), done: make(chan struct{})}
	c.job = j
	e.plain.jobs.Go(func() { j.run(ctx) })
	return j, true, nil
}

// offerAll catches a panic, which would otherwise end one replica's backend after the other.
func (j *plainJob) offerAll(ctx context.Context) (err error) {
	panicked := true
	defer func() {
		if panicked { // the cache may be half updated
			j.pieces, j.folds, j.deadSets = nil, nil, nil
		}
	}()
	defer doriserr.Catch(j.e.opts.Logger, &err)
	switch err = j.checkFiles(ctx); {
	case err != nil:
	case j.needsFolding():
		err = j.offerFolded(ctx)
	default:
		err = j.offerRowsets(ctx)
	}
	panicked = false
	return err
}

func (j *plainJob) run(ctx context.Context) {
	defer j.cancel()
	err := j.e.noteDamage(j.state, j.offerAll(ctx))
	j.endTurn()
	j.prune(j.e)
	if err = errors.Join(err, j.Close()); err != nil {
		j.err = fmt.Errorf("cannot offer the files of tablet %d: %w", j.TabletID, err)
	}

	j.e.plain.mu.Lock()
	if j.job, j.used = nil, j.e.opts.Now(); j.work.text != "" {
		j.keep = keepLargePlain
	}
	if j.abandoned && j.work.text != "" && !j.noRoom {
		j.failed = j.err
	}
	var unwanted []PlainFile
	if j.abandoned || j.err != nil {
		unwanted, j.files = j.files, nil
	}
	close(j.done)
	j.e.plain.mu.Unlock()
	for _, f := range unwanted {
		f.Release()
	}
}

// spend is called before working on that many bytes of rows. Large work waits for its turn.
func (j *plainJob) spend(ctx context.Context, bytes int64, work plainWork) error {
	turns := j.e.plain.shortTurns
	if work.long {
		turns = j.e.plain.longTurns
	}
	if j.worked += bytes; j.worked <= j.e.opts.LargeWorkBytes || j.turn == turns {
		return ctx.Err()
	}
	if j.endTurn(); j.work.text == "" {
		j.work = work
		close(j.large)
	}
	select {
	case turns <- struct{}{}:
		j.turn = turns
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (j *plainJob) endTurn() {
	if j.turn != nil {
		<-j.turn
		j.turn = nil
	}
}

// plainWait is the waiting of one call, for the jobs of others and then for its own.
type plainWait struct {
	began time.Time
	req   PlainRequest
	ticks <-chan time.Time
}

// forJob returns nil when the job is done. Only large work has a deadline and reports progress, so
// a disk that hangs in small work is noticed by its silence.
func (w plainWait) forJob(ctx context.Context, j *plainJob) error {
	var late, ticks <-chan time.Time
	for large := j.large; ; large = nil {
		select {
		case <-j.done:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-large:
			limit := w.req.Wait
			if j.work.recurs() {
				limit = max(limit, recurringWait)
			}
			if late = time.After(limit - time.Since(w.began)); w.req.Progress != nil {
				ticks = w.ticks
			}
		case <-ticks:
			if err := w.req.Progress(); err != nil {
				return err
			}
		case <-late:
			return &PreparingError{TabletID: j.TabletID, Work: j.work.text, Recurring: j.work.recurs()}
		}
	}
}

// result is for the caller that started the job, after its wait.
func (j *plainJob) result(waited error) ([]PlainFile, error) {
	j.e.plain.mu.Lock()
	defer j.e.plain.mu.Unlock()
	select {
	case <-j.done:
		return j.files, j.err
	default:
		j.abandoned = true
		return nil, waited
	}
}

// prune gives up the derived files and the memory that the cache no longer refers to.
func (c *plainCache) prune(e *Engine) {
	needed := map[*derivedFile]bool{}
	for _, p := range c.pieces {
		needed[p.file], needed[p.deletes] = true, true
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
		c.indexBytes += d.index.bytes()
	}
	e.plain.indexBytes.Add(c.indexBytes - before)
}

// sweepPlain forgets the tablets that are gone or were not asked for, and all on a root that is
// short of space.
func (e *Engine) sweepPlain() {
	e.plain.mu.Lock()
	tablets := slices.Collect(maps.Keys(e.plain.caches))
	e.plain.mu.Unlock()
	short := map[*root]bool{}
	for _, r := range e.roots {
		short[r] = r.derivedBytes.Load() > 0 && e.checkDerivedSpace(r, 0) != nil
	}
	for _, t := range tablets {
		gone := t.isDropped() || t.root.err() != nil
		e.forgetPlain(t, gone, func(c *plainCache) bool { return gone || short[t.root] || e.opts.Now().Sub(c.used) > c.keep })
	}
}

// forgetPlain removes a tablet's cache if it has no job and is due. With stop, it cancels a job.
func (e *Engine) forgetPlain(t *tabletState, stop bool, due func(*plainCache) bool) {
	e.plain.mu.Lock()
	c := e.plain.caches[t]
	if c != nil && c.job != nil && stop {
		c.job.cancel()
	}
	forget := c != nil && c.job == nil && due(c)
	if forget {
		delete(e.plain.caches, t)
	}
	e.plain.mu.Unlock()
	if forget {
		c.pieces, c.folds, c.deadSets = nil, nil, nil
		c.prune(e)
	}
}

// stopPlain ends the jobs, and removes the derived files that no Handle keeps.
func (e *Engine) stopPlain() {
	e.plain.mu.Lock()
	tablets := slices.Collect(maps.Keys(e.plain.caches))
	e.plain.mu.Unlock()
	for range 2 { // a cache with a job stays the first time
		for _, t := range tablets {
			e.forgetPlain(t, true, func(*plainCache) bool { return true })
		}
		e.plain.jobs.Wait()
	}
}
