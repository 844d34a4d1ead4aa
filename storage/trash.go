package storage

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
)

// rememberDropped is the least time for which a dropped tablet is known as such. Once it is
// forgotten, it looks like an empty one to a query that was planned before the drop.
const rememberDropped = time.Hour

// SetTrashExpire changes Options.TrashExpire; 0 is at once.
func (e *Engine) SetTrashExpire(d time.Duration) {
	e.trash.expire.Store(int64(max(d, 0)))
	e.trash.due.Store(true)
}

// TrashExpire is how long files stay in the trash of a disk that has room.
func (e *Engine) TrashExpire() time.Duration { return time.Duration(e.trash.expire.Load()) }

// Trash takes away the files of dropped tablets once no snapshot holds them, and removes for good
// what has been in the trash for TrashExpire. A disk that is short of space gives up more.
func (e *Engine) Trash(ctx context.Context) error { return e.trash.collect(ctx, e.TrashExpire()) }

// EmptyTrash is Trash as if everything had expired.
func (e *Engine) EmptyTrash(ctx context.Context) error { return e.trash.collect(ctx, 0) }

// trashCollector takes away what dropped tablets and removed replicas leave behind.
type trashCollector struct {
	e *Engine
	// expire is a time.Duration; due says that there is work.
	expire atomic.Int64
	due    atomic.Bool

	mu   sync.Mutex
	held []heldFiles
}

// heldFiles are files of a removed replica that readers held.
type heldFiles struct {
	state *replica.Replica
	files []string
}

// run calls Trash soon after it has got work, and when a disk runs short.
func (c *trashCollector) run(ctx context.Context) error {
	var last time.Time
	for wasShort := false; retry.Sleep(ctx, spaceEvery); {
		short := slices.ContainsFunc(c.e.roots, (*disk.Root).Short)
		due := c.due.Swap(false)
		if due || short && !wasShort || time.Since(last) >= sweepInterval {
			last = time.Now()
			if err := c.e.Trash(ctx); err != nil && ctx.Err() == nil {
				c.e.opts.Logger.Warn("cannot remove dropped or expired files", "err", err)
			}
		}
		wasShort = short
	}
	return nil
}

func (c *trashCollector) collect(ctx context.Context, age time.Duration) error {
	now := c.e.opts.Now()
	cutoff, forget := now.Add(-age).UnixMilli(), now.Add(-max(c.e.TrashExpire(), rememberDropped)).UnixMilli()
	errs := []error{ctx.Err(), c.collectHeld()}
	for _, r := range c.e.roots {
		if r.Err() != nil {
			continue
		}
		errs = append(errs, c.collectRoot(r, cutoff, forget), r.ExpireTrash(cutoff))
	}
	if slices.ContainsFunc(c.e.roots, (*disk.Root).Exhausted) {
		c.due.Store(true)
		return errors.Join(errs...)
	}
	for _, p := range c.e.partitionsSorted() {
		errs = append(errs, p.expire(forget))
	}
	return errors.Join(errs...)
}

// collectRoot looks after the dropped tablets of a root. Their rows in Pebble count as trash too.
func (c *trashCollector) collectRoot(r *disk.Root, cutoffMs, forgetMs int64) error {
	if r.Short() {
		cutoffMs = math.MaxInt64
	}
	var errs []error
	var freed bool
	exhausted := r.Exhausted()
	for _, t := range c.e.tablets.sorted() {
		switch {
		case t.Root != r || !t.Dropped():
		case exhausted:
			errs = append(errs, t.RemoveFiles())
		default:
			did, err := t.Discard(cutoffMs, forgetMs)
			if errors.Is(err, replica.ErrInUse) {
				c.due.Store(true)
				continue
			}
			freed, errs = freed || did, append(errs, err)
		}
	}
	if freed && !r.Full() {
		// Pebble frees nothing for a deletion that is still in its memtable.
		_, err := r.DB.AsyncFlush()
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// addReplica moves the files of a removed replica to the trash, or notes them
// if a reader holds the tablet.
func (c *trashCollector) addReplica(t *replica.Replica) error {
	files, err := t.Root.FS.List(t.Store.Dir())
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(files) == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	held := t.InUse()
	c.mu.Lock()
	held = held || slices.ContainsFunc(c.held, func(l heldFiles) bool { return l.state.TabletID == t.TabletID })
	if held {
		c.held = append(c.held, heldFiles{t, files})
	}
	c.mu.Unlock()
	if held {
		return nil
	}
	return t.Store.TrashDir("replica")
}

// collectHeld moves the files of removed replicas that no one holds any more.
func (c *trashCollector) collectHeld() error {
	c.mu.Lock()
	list := slices.Clone(c.held)
	c.mu.Unlock()
	var errs []error
	for _, l := range list {
		if l.state.InUse() || l.state.Root.Err() != nil {
			continue
		}
		for _, name := range l.files {
			err := l.state.Root.ToTrash(l.state.Store.Dir(), name, "replica-"+strconv.FormatInt(l.state.TabletID, 10))
			if !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
		c.mu.Lock()
		c.held = slices.DeleteFunc(c.held, func(o heldFiles) bool { return o.state == l.state })
		c.mu.Unlock()
	}
	return errors.Join(errs...)
}
