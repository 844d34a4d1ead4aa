package bulkload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/client/streamload"
	"dorisgo/internal/retry"
)

// DefaultChunkBytes is where a chunk ends at the next row: large enough that
// thousands of gigabytes need few labels, small enough to send again.
const DefaultChunkBytes = 128 << 20

// Server is where loads go; *streamload.Client implements it.
type Server interface {
	Load(ctx context.Context, label string, headers map[string]string, body streamload.Body) (*streamload.Reply, error)
	State(ctx context.Context, label string) (string, error)
	Advise(ctx context.Context, label string) (*streamload.Advice, error)
	History(ctx context.Context, prefix string) (streamload.History, error)
	Count(ctx context.Context) (int64, error)
}

// Options are what a run is made of.
type Options struct {
	Server Server
	// Table is the target as text, db.table: it is part of labels.
	Table string
	// Headers are Stream Load's, of every chunk.
	Headers map[string]string
	// Prepare, if set, says how to read a source, just before it is cut. An error leaves the
	// source out; a *StopError ends the run.
	Prepare func(ctx context.Context, s *Source) (*Reading, error)
	// Prefix starts all labels.
	Prefix string
	// Force loads a file whole, as a new one, that would be refused because of earlier loads.
	Force bool
	// ChunkBytes is the size from which on a chunk ends; 0 is the default.
	ChunkBytes int64
	// Workers is how many chunks are sent at a time, unless the order of rows matters to the table.
	Workers int
	// Compress sends bodies as LZ4 frames.
	Compress bool
	// CheckUTF8 refuses chunks that are not UTF-8 before they are sent.
	CheckUTF8 bool
	// Timeout bounds one request, and how long an earlier load under the same
	// label is waited for.
	Timeout time.Duration
	// Retries is how often a chunk is sent again, RetryPause the longest pause
	// before that. The first is a second, each later one twice as long, and up to
	// half of it is taken off by chance.
	Retries    int
	RetryPause time.Duration
	// Rand is for pauses, 0 to 1; nil is math/rand.
	Rand func() float64
	// Sleep waits; nil is a timer.
	Sleep func(ctx context.Context, d time.Duration)
	Events
}

// Events tell a run's progress. Each may be nil; they are called by several
// goroutines.
type Events struct {
	// Sent counts bytes on their way, in steps that are negative when an attempt
	// was in vain.
	Sent func(bytes int64)
	// Done counts a chunk that is loaded, now or before, and its rows if known.
	Done func(bytes, rows int64)
	// Chunk names a chunk that is about to be sent, and its label.
	Chunk func(name, label string)
	// Note says why something takes longer.
	Note func(text string)
}

// resolveTime bounds how long an interrupted run asks what became of the loads
// that were under way.
const resolveTime = 5 * time.Second

// Run loads sources. It returns when every chunk has its outcome or ctx ended:
// then requests are cut and what became of them is asked for. The error is one
// of the options; everything else is in the report.
func Run(ctx context.Context, sources []*Source, o Options) (*Report, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	o.ChunkBytes = cmp.Or(max(o.ChunkBytes, 0), DefaultChunkBytes)
	o.fill()
	began := time.Now()
	r := &run{o: &o, report: newReport(&o, sources)}
	r.all(ctx, sources)
	r.report.finish(time.Since(began), ctx.Err() != nil)
	return r.report, nil
}

// Check reports what Run would refuse of the options.
func (o *Options) Check() error {
	_, err := o.form(&Reading{Headers: o.Headers})
	return cmp.Or(err, checkPrefix(o.Prefix))
}

// fill sets the functions that are nil.
func (o *Options) fill() {
	if o.Rand == nil {
		o.Rand = rand.Float64
	}
	if o.Sleep == nil {
		o.Sleep = func(ctx context.Context, d time.Duration) { retry.Sleep(ctx, d) }
	}
}

// Ask puts a question to the server until it is answered or refused, as often and with such
// pauses as a chunk is sent.
func (o Options) Ask(ctx context.Context, question func(context.Context) error) error {
	o.fill()
	r := &run{o: &o}
	for try := 1; ; try++ {
		bounded, cancel := context.WithTimeout(ctx, askTime)
		err := question(bounded)
		cancel()
		if _, refused := errors.AsType[*streamload.Refusal](err); err == nil || refused || try > o.Retries || ctx.Err() != nil {
			return err
		}
		pause := r.pause(try)
		r.note("%s; attempt %d of %d in %s", err, try+1, o.Retries+1, pause.Round(100*time.Millisecond))
		o.Sleep(ctx, pause)
	}
}

// run is one call of Run.
type run struct {
	o *Options

	mu     sync.Mutex
	report *Report
	// stopped says that no further chunk is worth sending.
	stopped atomic.Bool
	// counted guards empty: the table had no rows when the first finished label was met.
	counted sync.Once
	empty   bool
	// history is nil until the first source is prepared, which may create the table.
	history *history
}

// all cuts and sends.
func (r *run) all(ctx context.Context, sources []*Source) {
	chunks := make(chan *chunk)
	cutting, stop := context.WithCancel(ctx)
	defer stop()
	var workers sync.WaitGroup
	work := func() {
		for c := range chunks {
			r.deliver(ctx, c)
			c.close()
			if r.stopped.Load() {
				stop()
			}
		}
	}
	start := sync.OnceFunc(func() {
		workers.Go(work)
		for i := 1; i < r.o.Workers && !r.history.Ordered; i++ {
			workers.Go(work)
		}
	})
	cut := &cutter{
		size: r.o.ChunkBytes, labelStart: labelStart(r.o.Prefix), warn: r.warn,
		emit: func(ctx context.Context, c *chunk) error {
			start()
			select {
			case chunks <- c:
				return nil
			case <-ctx.Done():
				c.close()
				return ctx.Err()
			}
		},
	}
	for _, s := range rotatedFirst(sources) {
		var p *plan
		var err error
		if cut.form, err = r.prepare(cutting, s); err == nil {
			p, err = r.plan(cutting, s, cut.form)
		} else if _, stop := errors.AsType[*StopError](err); !stop {
			_ = r.recall(cutting) // the next source meets the same error
		}
		if err == nil {
			cut.utf8 = r.o.CheckUTF8 && !cut.form.whole && !cut.form.reading.Encoded
			err = cut.cut(cutting, s, p)
		}
		if cutting.Err() != nil {
			break
		}
		r.mu.Lock()
		r.report.read(s, err)
		r.mu.Unlock()
		if _, stop := errors.AsType[*StopError](err); stop || err != nil && r.history != nil && r.history.Ordered {
			break
		}
	}
	close(chunks)
	workers.Wait()
}

// deliver sends one chunk until it has an outcome.
func (r *run) deliver(ctx context.Context, c *chunk) {
	out := outcome{chunk: c}
	switch {
	case c.bad != nil:
		out.result, out.reason = failed, c.bad.Error()
	case ctx.Err() != nil || r.stopped.Load():
		out.result = untried
	default:
		if r.o.Chunk != nil {
			r.o.Chunk(c.String(), c.label)
		}
		r.send(ctx, c, &out)
		if ctx.Err() != nil && out.result == unknown {
			r.resolve(ctx, c, &out)
		}
	}
	if out.result > already && r.history.Ordered {
		r.stopped.Store(true) // or its rows, once they are fixed, would replace later ones
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.add(&out)
	if out.result <= already && r.o.Done != nil {
		r.o.Done(c.size, out.rows())
	}
}

// send is the loop of attempts.
func (r *run) send(ctx context.Context, c *chunk, out *outcome) {
	waited := time.Duration(0)
	// lost says that an attempt may have been loaded without our knowing.
	lost := false
	for try := 0; ; {
		reply, err := r.attempt(ctx, c)
		out.reply = reply
		verdict := streamload.Again
		if err != nil {
			out.reason = err.Error()
			lost = lost || !streamload.Unreachable(err) && !errors.Is(err, errNoAdvice)
			if _, mine := errors.AsType[*streamload.SourceError](err); mine {
				// The request was cut, so that nothing of it is loaded.
				out.result, out.passing = failed, errors.Is(err, errChanged)
				return
			}
		} else {
			out.reason = reply.Message
			verdict = reply.Verdict()
			// An answer with a transaction of its own says that the label was free.
			lost = reply.Status == "Unknown" || lost && reply.TxnID <= 0
		}
		out.result, out.passing = failed, verdict == streamload.Again || verdict == streamload.Running
		if lost {
			out.result = unknown
		}
		switch verdict {
		case streamload.Loaded:
			out.result = loaded
			return
		case streamload.Already:
			if out.result = already; try == 0 && waited == 0 && r.emptied(ctx, c) {
				out.result, out.reason, out.reply = failed, errEmptied.Error(), nil
			}
			return
		case streamload.BadData:
			return
		case streamload.Refused:
			r.stopped.Store(true) // the next chunk would fare no better
			return
		case streamload.Running:
			lost, out.result = true, unknown
			if waited = r.await(ctx, c, waited); waited > r.o.Timeout || ctx.Err() != nil {
				out.reason = "an earlier load under the label has not ended: " + reply.Message
				return
			}
			continue
		}
		if try++; try > r.o.Retries || ctx.Err() != nil {
			if err != nil {
				r.stopped.Store(true) // no one answers
			}
			return
		}
		pause := r.pause(try)
		r.note("%s: %s; attempt %d of %d in %s", c, out.reason, try+1, r.o.Retries+1, pause.Round(100*time.Millisecond))
		if r.o.Sleep(ctx, pause); ctx.Err() != nil {
			return
		}
	}
}

// await pauses before a label is tried again that an earlier load holds, and
// returns how long it was waited for in all.
func (r *run) await(ctx context.Context, c *chunk, waited time.Duration) time.Duration {
	pause := min(500*time.Millisecond<<min(waited/time.Second, 4), 5*time.Second)
	if waited += pause; waited > 5*time.Second {
		r.note("%s: waiting for an earlier load under label %s", c, c.label)
	}
	r.o.Sleep(ctx, pause)
	return waited
}

// attempt is one request.
func (r *run) attempt(ctx context.Context, c *chunk) (*streamload.Reply, error) {
	if r.o.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.o.Timeout)
		defer cancel()
	}
	headers, reply, err := r.advise(ctx, c)
	if reply != nil || err != nil {
		return reply, err
	}
	var sent atomic.Int64
	count := func(n int) {
		sent.Add(int64(n))
		if r.o.Sent != nil {
			r.o.Sent(int64(n))
		}
	}
	reply, err = r.o.Server.Load(ctx, c.label, headers, c.body(r.o.Compress, count))
	if r.o.Sent != nil {
		// The bytes of an answered chunk are counted by Done.
		r.o.Sent(-sent.Load())
	}
	return reply, err
}

// pause is the time before an attempt; attempts are counted from 1.
func (r *run) pause(try int) time.Duration {
	d := min(time.Second<<min(try-1, 20), r.o.RetryPause)
	return d - time.Duration(r.o.Rand()*float64(d)/2)
}

// resolve asks what became of a load whose request was cut by an interrupt.
func (r *run) resolve(ctx context.Context, c *chunk, out *outcome) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resolveTime)
	defer cancel()
	for quiet := 0; ; {
		state, err := r.o.Server.State(ctx, c.label)
		switch {
		case err != nil:
			out.reason = "interrupted, and " + err.Error()
			return
		case state == "VISIBLE" || state == "COMMITTED":
			out.result, out.reply = already, nil
			return
		case state == "ABORTED" || state == "UNKNOWN":
			// The server takes nothing of a request that was cut. One that had come
			// whole may not have begun yet: a moment tells.
			if quiet++; quiet == 6 {
				out.result, out.reason = failed, "interrupted"
				return
			}
		default:
			quiet = 0
			out.reason = "interrupted while the server was loading it"
		}
		if r.o.Sleep(ctx, 200*time.Millisecond); ctx.Err() != nil {
			return
		}
	}
}

func (r *run) warn(s *Source, warnings []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.warn(s, warnings)
}

func (r *run) note(format string, args ...any) {
	if r.o.Note != nil {
		r.o.Note(fmt.Sprintf(format, args...))
	}
}
