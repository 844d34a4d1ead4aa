package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// script makes the requests of one connection. refused is about the previous one.
type script func(refused bool) request

type request struct {
	// bytes stay valid until the script is asked again; nil ends it.
	bytes []byte
	// count is what its success adds to the rate.
	count int64
	// rows is how many rows the answer must return or affect, or anyRows.
	rows int64
	// more says that the next request belongs to the same transaction: it is sent even if
	// the time is up, and they share one latency.
	more bool
}

const anyRows = -1

// loop drives all connections from one thread: send, wait for the answer, send again. The
// zero value has no connections.
type loop struct {
	poll  *poller
	lines []*line
	busy  int // lines that wait for an answer
	pass  *pass
	// drain, if set, waits for the work that the server does after its answers.
	drain func() error
	// answered, if set, is shown each answer that reports success.
	answered func(answer []byte, now time.Time)
	// watcher, if set, is shown the pass a few times a second.
	watcher func(*pass)
	// query, if set, is what a soak asks beside the writers.
	query string
	// read, if set, is repeated during each pass, and must see all acknowledged rows.
	read string
	// pace, unless it is 0, is the least time between a line's requests. Their turns are spread evenly.
	pace time.Duration
	// resting are the lines that wait for their turn.
	resting []*line

	// Totals of all passes. The first two add up the counts of requests.
	acknowledged, unanswered, retries int64
	errors, mismatches                Problems
}

// line is one connection.
type line struct {
	i        int32 // its place in lines
	fd       int
	next     script
	reply    replyReader
	request  request // the latest
	out      []byte  // not yet sent
	in       []byte  // received
	since    time.Time
	turn     time.Duration // from the start of the pass, if the loop has a pace
	waits    bool          // an answer is due
	blocked  bool          // it waits for room to send
	refusals int           // in a row
}

// pass is what was acknowledged between a first request and the last answer.
type pass struct {
	start time.Time
	// No transaction begins after limit, unless that is 0.
	limit, elapsed time.Duration
	count, bytes   int64
	// lag is how long after elapsed the last row was visible, and longestLag how long any row was
	// invisible after its answer.
	lag, longestLag time.Duration
	// bySecond has the count at the start of each second.
	bySecond []int64
	latency  Histogram
}

func (p *pass) rate() float64 { return float64(p.count) / p.elapsed.Seconds() }

// recentRate is the rate of the last n seconds.
func (p *pass) recentRate(n int) float64 {
	from := len(p.bySecond) - 1 - n
	if from <= 0 {
		return p.rate()
	}
	return float64(p.count-p.bySecond[from]) / (p.elapsed.Seconds() - float64(from))
}

func (p *pass) add(count int64, from, to time.Time) {
	for len(p.bySecond) <= int(to.Sub(p.start)/time.Second) {
		p.bySecond = append(p.bySecond, p.count)
	}
	p.count += count
	p.latency.Add(to.Sub(from))
}

const (
	// maxRefusals in a row end a connection: it would spin.
	maxRefusals = 1000
	// codeDeadlock asks the client to try its transaction again.
	codeDeadlock = 1213
)

// add takes over a connection: the loop has a descriptor of its own, nc is
// closed.
func (l *loop) add(nc net.Conn, next script, reply replyReader) error {
	defer nc.Close()
	if err := nc.SetDeadline(time.Time{}); err != nil {
		return err
	}
	raw, err := nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		return err
	}
	fd, dupErr := -1, error(nil)
	if err := raw.Control(func(s uintptr) { fd, dupErr = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) }); err != nil {
		return err
	}
	if dupErr != nil {
		return dupErr
	}
	l.lines = append(l.lines, &line{i: int32(len(l.lines)), fd: fd, next: next, reply: reply, in: make([]byte, 0, 4096)})
	return nil
}

func (l *loop) close() {
	for _, c := range l.lines {
		if c.fd >= 0 {
			unix.Close(c.fd)
		}
	}
}

// play sends requests for d, or until the scripts end if d is 0, and waits for the last answers.
// It gives up on a server that is silent for timeout.
func (l *loop) play(ctx context.Context, d, timeout time.Duration, progress func(*pass)) (p *pass, err error) {
	if l.poll, err = newPoller(); err != nil {
		return nil, fmt.Errorf("cannot poll: %w", err)
	}
	defer l.poll.close()
	p = &pass{start: time.Now(), limit: d}
	l.pass = p
	for _, c := range l.lines {
		if c.fd < 0 {
			continue
		}
		if err := l.poll.add(c); err != nil {
			return nil, fmt.Errorf("cannot poll: %w", err)
		}
		c.turn = l.pace * time.Duration(c.i) / time.Duration(len(l.lines))
		l.schedule(c)
	}
	p.elapsed = time.Since(p.start)
	for heard, shown := p.elapsed, p.elapsed; l.busy+len(l.resting) > 0 && ctx.Err() == nil; {
		n, err := l.poll.wait(l.lines, l.wake(), l.serve)
		if err != nil && !errors.Is(err, unix.EINTR) {
			return nil, fmt.Errorf("cannot poll: %w", err)
		}
		if p.elapsed = time.Since(p.start); n > 0 {
			heard = p.elapsed
		}
		if p.elapsed-heard > timeout {
			return nil, fmt.Errorf("no answer for %s on %s", timeout, connections(l.busy))
		}
		if p.elapsed-shown > 250*time.Millisecond {
			shown = p.elapsed
			progress(p)
			if l.watcher != nil {
				l.watcher(p)
			}
		}
	}
	if l.pace > 0 { // the last turn lies before the limit
		p.elapsed = max(p.elapsed, d)
	}
	if l.watcher != nil {
		l.watcher(p)
	}
	return p, ctx.Err()
}

// schedule has a line send at once or, if the loop has a pace, at its turn.
func (l *loop) schedule(c *line) {
	switch {
	case l.pace == 0 || c.request.more:
		l.send(c)
	case l.pass.limit == 0 || c.turn < l.pass.limit:
		l.resting = append(l.resting, c)
	}
}

// wake has the lines send whose turn it is, and returns how long the loop may wait for answers.
func (l *loop) wake() time.Duration {
	wait := 100 * time.Millisecond
	if len(l.resting) == 0 {
		return wait
	}
	now, still := time.Since(l.pass.start), l.resting[:0]
	for _, c := range l.resting {
		if c.turn > now {
			still, wait = append(still, c), min(wait, c.turn-now+time.Millisecond) // polls round down
		} else if c.fd >= 0 {
			c.turn += l.pace
			l.send(c)
		}
	}
	l.resting = still
	return wait
}

// serve does what a line is ready for.
func (l *loop) serve(c *line, write, read bool) {
	if write && c.fd >= 0 {
		l.flush(c)
	}
	if read && c.fd >= 0 {
		l.receive(c)
	}
}

// send starts the script's next request, if it has one.
func (l *loop) send(c *line) {
	begins := !c.request.more
	if c.request = c.next(c.refusals > 0); c.request.bytes == nil {
		return
	}
	if begins {
		c.since = time.Now()
	}
	l.busy++
	c.out, c.waits = c.request.bytes, true
	l.flush(c)
}

func (l *loop) flush(c *line) {
	for len(c.out) > 0 {
		n, err := unix.Write(c.fd, c.out)
		switch {
		case err == nil:
			c.out = c.out[n:]
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			l.watch(c, true)
			return
		default:
			l.fail(c, err)
			return
		}
	}
	l.watch(c, false)
}

// watch asks to hear when more can be sent, or no longer.
func (l *loop) watch(c *line, out bool) {
	if c.blocked == out {
		return
	}
	c.blocked = out
	if err := l.poll.update(c); err != nil {
		l.fail(c, err)
	}
}

func (l *loop) receive(c *line) {
	if len(c.in) == cap(c.in) {
		c.in = append(make([]byte, 0, 2*cap(c.in)), c.in...)
	}
	n, err := unix.Read(c.fd, c.in[len(c.in):cap(c.in)])
	switch {
	case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EINTR):
		return
	case err != nil:
		l.fail(c, err)
		return
	case n == 0:
		l.fail(c, io.ErrUnexpectedEOF)
		return
	}
	c.in = c.in[:len(c.in)+n]
	size, rows, err := c.reply(c.in)
	refusal, refused := errors.AsType[*ServerError](err)
	if err != nil && !refused {
		l.fail(c, err)
		return
	}
	if size == 0 {
		return
	}
	if size < len(c.in) || !c.waits {
		l.fail(c, fmt.Errorf("%w: %d bytes too many", errReply, len(c.in)-size))
		return
	}
	c.in, c.waits = c.in[:0], false
	l.busy--
	now := time.Now()
	if refused {
		l.refused(c, refusal)
	} else {
		l.succeeded(c, now, size, rows)
	}
	switch p := l.pass; {
	case len(c.out) > 0:
		l.fail(c, errors.New("the server answered before it had the whole request"))
	case c.refusals > maxRefusals:
		l.fail(c, errors.New("given up after too many refusals in a row"))
	case c.request.more || p.limit == 0 || now.Sub(p.start) < p.limit:
		l.schedule(c)
	}
}

func (l *loop) refused(c *line, err *ServerError) {
	c.refusals++
	if err.Code == codeDeadlock {
		l.retries++
	} else {
		l.errors.add(err.Error(), 1)
	}
}

func (l *loop) succeeded(c *line, now time.Time, size int, rows int64) {
	q := c.request
	c.refusals = 0
	if q.rows != anyRows && rows != q.rows {
		l.mismatches.add(fmt.Sprintf("a statement found %d rows instead of %d", rows, q.rows), 1)
	}
	if l.answered != nil {
		l.answered(c.in[:size], now)
	}
	l.pass.bytes += int64(len(q.bytes) + size)
	if q.count > 0 {
		l.acknowledged += q.count
		l.pass.add(q.count, c.since, now)
	}
}

// fail ends a connection. The outcome of what it sent stays unknown.
func (l *loop) fail(c *line, err error) {
	l.errors.add(err.Error(), 1)
	unix.Close(c.fd)
	c.fd = -1
	if c.waits {
		l.busy--
		l.unanswered += c.request.count
	}
}
