package export

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/storage/replica"
)

// work is a kind of work that may be large.
type work struct {
	text string
	// long is work that may take minutes. It must not hold up what each call needs.
	long bool
}

// recurs reports whether steady writes can make each version need the work.
func (w work) recurs() bool { return !w.long || w == foldWork || w == matchWork }

var (
	copyWork    = work{"files from before an ALTER TABLE or with split documents are being converted", true}
	matchWork   = work{"the rows of a DELETE are being looked up", true}
	foldWork    = work{"the rows of an AGGREGATE KEY table are being folded", true}
	stepWork    = work{"the new rows of an AGGREGATE KEY table are being folded", false}
	inlineWork  = work{"rows that are in no file yet are being written to one", false}
	addressWork = work{"the replaced rows of a UNIQUE KEY table are being looked up", false}
)

// job is the work of one call. A tablet has one at a time.
type job struct {
	*replica.View
	*cache
	e      *Exporter
	req    Request
	began  time.Time
	cancel context.CancelFunc
	// worked counts the bytes of rows. large is closed when they become too many, and kind says for what.
	worked int64
	large  chan struct{}
	kind   work
	// turn is the queue in which it holds a slot, if any, and leave frees that slot.
	turn  *share.Queue
	leave func()
	// noRoom says that the disk was too full. That may pass, so the next call looks for itself.
	noRoom bool

	// done is closed, under Exporter.mu, once files and err are final.
	done  chan struct{}
	files []File
	err   error
	// abandoned says that the caller is gone. Exporter.mu guards it.
	abandoned bool
}

// offerAll catches a panic, which would otherwise end one replica's backend after the other.
func (j *job) offerAll(ctx context.Context) (err error) {
	panicked := true
	defer func() {
		if panicked { // the cache may be half updated
			j.pieces, j.folds, j.deadSets = nil, nil, nil
		}
	}()
	defer doriserr.Catch(j.e.opts.Logger, &err)
	err = j.checkFiles(ctx)
	switch {
	case err != nil:
	case j.NeedsFolding():
		err = j.offerFolded(ctx)
	default:
		err = j.offerRowsets(ctx)
	}
	panicked = false
	return err
}

func (j *job) run(ctx context.Context) {
	defer j.cancel()
	err := j.NoteDamage(j.offerAll(ctx))
	j.endTurn()
	j.prune(j.e)
	if err = errors.Join(err, j.Close()); err != nil {
		j.err = fmt.Errorf("cannot offer the files of tablet %d: %w", j.req.TabletID, err)
	}

	j.e.mu.Lock()
	j.running, j.used = nil, j.e.opts.Now()
	if j.kind.text != "" {
		j.keep = keepAfterLargeWork
	}
	if j.abandoned && j.kind.text != "" && !j.noRoom && ctx.Err() == nil {
		j.failed = j.err
	}
	var unwanted []File
	if j.abandoned || j.err != nil {
		unwanted, j.files = j.files, nil
	}
	close(j.done)
	j.e.mu.Unlock()
	for _, f := range unwanted {
		f.Release()
	}
}

// spend is called before working on that many bytes of rows. Large work waits for its turn.
func (j *job) spend(ctx context.Context, bytes int64, kind work) error {
	turns := j.e.shortTurns
	if kind.long {
		turns = j.e.longTurns
	}
	j.worked += bytes
	if j.worked <= j.e.opts.LargeWorkBytes || j.turn == turns {
		return ctx.Err()
	}
	j.endTurn()
	if j.kind.text == "" {
		j.kind = kind
		close(j.large)
	}
	leave, err := turns.EnterAs(ctx, strconv.FormatInt(j.req.TableID, 10))
	if err == nil {
		j.turn, j.leave = turns, leave
	}
	return err
}

func (j *job) isLarge() bool {
	select {
	case <-j.large:
		return true
	default:
		return false
	}
}

func (j *job) endTurn() {
	if j.turn != nil {
		j.leave()
		j.turn = nil
	}
}

// wait is the waiting of one call, for the jobs of others and then for its own.
type wait struct {
	began time.Time
	req   Request
	ticks <-chan time.Time
}

// forJob returns nil when the job is done. Only large work has a deadline and reports progress, so
// a disk that hangs in small work is noticed by its silence.
func (w wait) forJob(ctx context.Context, j *job) error {
	var late, ticks <-chan time.Time
	for large := j.large; ; large = nil {
		select {
		case <-j.done:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-large:
			limit := w.req.Wait
			if j.kind.recurs() {
				limit = max(limit, recurringWait)
			}
			late = time.After(limit - time.Since(w.began))
			if w.req.Progress != nil {
				ticks = w.ticks
			}
		case <-ticks:
			if err := w.req.Progress(); err != nil {
				return err
			}
		case <-late:
			return &PreparingError{TabletID: j.req.TabletID, Work: j.kind.text, Recurring: j.kind.recurs()}
		}
	}
}

// result is for the caller that started the job, after its wait.
func (j *job) result(waited error) ([]File, error) {
	j.e.mu.Lock()
	defer j.e.mu.Unlock()
	select {
	case <-j.done:
		return j.files, j.err
	default:
		j.abandoned = true
		return nil, waited
	}
}
