package audit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// writeBytes is the size of a write, and how much is written without waiting for the next second.
	writeBytes = 64 << 10
	// maxBacklog bounds the lines that wait, in bytes. Its second half is kept for sources with less than writeBytes in it.
	maxBacklog = 16 << 20
	// maxKeptBacklog is the bound for kept statements that have waited in vain, of which each session adds one in roomWait.
	maxKeptBacklog = 2 * maxBacklog
	// maxGroups bounds the groups of one source. Further events are counted without their address and table.
	maxGroups = 32
	// A statement waits for room for at most roomWait. One that loads rows does not wait once a write has taken stalledAfter.
	roomWait, stalledAfter = time.Minute, 2 * time.Second
	// closeWait bounds the last write.
	closeWait = 5 * time.Second
)

// source is one kind of line of one user. Each has its own allowance, so a flood folds only its own lines.
type source struct {
	kind, user string
	// kept is true for statements other than loads, and for unchecked logins. Their lines are queued, not dropped, while the destination stalls.
	kept bool
}

// group has what the events share that are counted together.
type group struct {
	client, via, db, table string
	failed                 bool
}

func (g group) state() string {
	if g.failed {
		return "ERR"
	}
	return "OK"
}

// usage is what a source has logged in this second.
type usage struct {
	lines, waitingBytes int
	folded              map[group]*tally
}

type tally struct {
	events, rows int64
	lastErr      error
}

// Log is an open audit log. It is safe for concurrent use.
type Log struct {
	loadsPerSecond int
	full, stop     chan struct{}
	done           chan error

	mu     sync.Mutex
	format *slog.Logger
	// backlog has whole lines, which stand for waiting events.
	backlog bytes.Buffer
	waiting int64
	sources map[source]*usage
	// emptied is closed and replaced whenever the backlog is taken.
	emptied chan struct{}

	// moved is when the writing goroutine last went on, in Unix nanoseconds.
	moved atomic.Int64

	// The writing goroutine owns these fields. lost counts the events of failed writes that no line has reported yet.
	out    io.WriteCloser
	logger *slog.Logger
	lost   int64
	// midLine says that a failed write has left half a line.
	midLine bool
}

// New writes to out, at least once a second, and closes it. logger hears of failed writes.
func New(out io.WriteCloser, loadsPerSecond int, logger *slog.Logger) *Log {
	l := &Log{
		out: out, logger: logger, loadsPerSecond: loadsPerSecond, sources: map[source]*usage{},
		full: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan error, 1), emptied: make(chan struct{}),
	}
	l.format = slog.New(slog.NewTextHandler(&l.backlog, &slog.HandlerOptions{ReplaceAttr: quoteDelete}))
	go l.run()
	return l
}

// add gives an event a line with the fields, or else counts the event in its group.
func (l *Log) add(from source, g group, rows int64, err error, fields func() []any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if from.kind == statement {
		l.awaitRoom(from)
	}
	u := l.usageOf(from)
	if !l.allows(from.kind, u) && (!from.kept || l.backlog.Len() >= maxKeptBacklog) {
		u.fold(g, rows, err)
		return
	}
	before := l.backlog.Len()
	l.line(from.kind, fields(), err)
	u.lines, u.waitingBytes, l.waiting = u.lines+1, u.waitingBytes+l.backlog.Len()-before, l.waiting+1
	if l.backlog.Len() >= writeBytes {
		select {
		case l.full <- struct{}{}:
		default:
		}
	}
}

func (l *Log) usageOf(from source) *usage {
	if l.sources[from] == nil {
		l.sources[from] = &usage{folded: map[group]*tally{}}
	}
	return l.sources[from]
}

// awaitRoom slows a source down to the pace of the destination. Otherwise a user could hide a statement in a flood
// of others. It releases l.mu while it waits.
func (l *Log) awaitRoom(from source) {
	for until := time.Now().Add(roomWait); !l.allows(from.kind, l.usageOf(from)); {
		left, emptied := time.Until(until), l.emptied
		if !from.kept {
			left = min(left, stalledAfter-time.Since(time.Unix(0, l.moved.Load())))
		}
		if left <= 0 {
			return
		}
		l.mu.Unlock()
		select {
		case <-emptied:
		case <-time.After(left):
		}
		l.mu.Lock()
	}
}

func (l *Log) allows(kind string, u *usage) bool {
	if size := l.backlog.Len(); size >= maxBacklog || size >= maxBacklog/2 && u.waitingBytes >= writeBytes {
		return false
	}
	if kind == login {
		return u.lines < loginsPerSecond
	}
	return kind == statement || u.lines < l.loadsPerSecond
}

func (u *usage) fold(g group, rows int64, err error) {
	t := u.folded[g]
	if t == nil && len(u.folded) >= maxGroups {
		g = group{failed: g.failed}
		t = u.folded[g]
	}
	if t == nil {
		t = &tally{}
		u.folded[g] = t
	}
	t.events, t.rows, t.lastErr = t.events+1, t.rows+rows, err
}

func (l *Log) line(kind string, fields []any, err error) {
	if err != nil {
		fields = append(fields, "err", clip(err.Error(), maxText))
	}
	l.format.Info(kind, fields...)
}

func (l *Log) run() {
	second := time.NewTicker(time.Second)
	defer second.Stop()
	for {
		select {
		case <-l.full:
			_ = l.write(false) // write has counted the loss
		case <-second.C:
			_ = l.write(true) // likewise
		case <-l.stop:
			l.done <- errors.Join(l.write(true), l.out.Close())
			return
		}
	}
}

// take empties the backlog. At the end of a second it adds the counts, and renews the allowances.
func (l *Log) take(secondEnds bool) (lines []byte, events int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for from, u := range l.sources {
		u.waitingBytes = 0
		if !secondEnds {
			continue
		}
		for g, t := range u.folded {
			l.waiting += t.events
			l.line("folded", []any{
				"kind", from.kind, "client", g.client, "user", clip(from.user, maxName), "db", clip(g.db, maxName), "table", g.table,
				"state", g.state(), "count", t.events, "rows", t.rows, "via", g.via,
			}, t.lastErr)
		}
		delete(l.sources, from)
	}
	if l.lost > 0 {
		l.line("lost", []any{"count", l.lost}, nil)
	}
	lines, events = l.backlog.Bytes(), l.waiting
	close(l.emptied)
	l.backlog, l.waiting, l.emptied = bytes.Buffer{}, 0, make(chan struct{})
	l.moved.Store(time.Now().UnixNano())
	return lines, events
}

// write writes the backlog in pieces of whole lines, so that a file that rotates between two writes splits no line.
func (l *Log) write(secondEnds bool) error {
	lines, events := l.take(secondEnds)
	if l.midLine {
		lines = append([]byte{'\n'}, lines...)
	}
	for len(lines) > 0 {
		size := min(len(lines), writeBytes)
		size += bytes.IndexByte(lines[size-1:], '\n')
		n, err := l.out.Write(lines[:size])
		if n > 0 { // a line of counts passes for one event here, so a loss may be overstated, but never understated
			events, l.midLine = events-int64(bytes.Count(lines[1:n], []byte{'\n'})), lines[n-1] != '\n'
		}
		if err != nil {
			if l.lost == 0 {
				l.logger.Warn("cannot write the audit log: its lines are lost until a write succeeds", "err", err)
			}
			l.lost += events
			return fmt.Errorf("cannot write the audit log, which lacks %d events: %w", l.lost, err)
		}
		lines = lines[size:]
		l.moved.Store(time.Now().UnixNano())
	}
	l.lost = 0
	return nil
}

// Close writes what is left.
func (l *Log) Close() error {
	close(l.stop)
	select {
	case err := <-l.done:
		return err
	case <-time.After(closeWait):
		return fmt.Errorf("the audit log lacks its last lines: a write has not returned within %s", closeWait)
	}
}
