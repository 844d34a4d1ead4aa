// Package audit writes one line for each statement of a client: when, who,
// what, how long, and how it ended. Plain prepared INSERTs are left out unless the
// session sets enable_prepared_stmt_audit_log.
package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/sql/token"
)

// Recorder receives each finished statement.
type Recorder interface {
	Statement(e *Entry)
}

// Entry is one line of the audit log.
type Entry struct {
	Time       time.Time
	ConnID     uint32
	User, DB   string
	RemoteHost string
	QueryID    string
	Statement  []byte
	Elapsed    time.Duration
	Rows       int64
	Prepared   bool
	Err        error
}

// maxStatement is how much of a statement's text is kept.
const maxStatement = 4096

// Log is an open audit log. It is safe for concurrent use.
type Log struct {
	out  io.WriteCloser
	log  *slog.Logger
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu sync.Mutex
	// buf has whole lines, which are written together: a file that rotates
	// between two writes splits none.
	buf bytes.Buffer
}

var _ Recorder = (*Log)(nil)

// flushAt is how many bytes are written without waiting for the next second.
const flushAt = 64 << 10

// New writes to out, at least once a second, and closes it.
func New(out io.WriteCloser) *Log {
	ctx, stop := context.WithCancel(context.Background())
	l := &Log{out: out, stop: stop}
	l.log = slog.New(slog.NewTextHandler(&l.buf, nil))
	l.wg.Go(func() { l.flushEachSecond(ctx) })
	return l
}

func (l *Log) flushEachSecond(ctx context.Context) {
	for range retry.Every(ctx, time.Second) {
		l.mu.Lock()
		// A full disk must not end the service; the lines are lost.
		_ = l.flush()
		l.mu.Unlock()
	}
}

// flush writes what is buffered. l.mu is held.
func (l *Log) flush() error {
	if l.buf.Len() == 0 {
		return nil
	}
	_, err := l.out.Write(l.buf.Bytes())
	l.buf.Reset()
	return err
}

// Statement implements Recorder.
func (l *Log) Statement(e *Entry) {
	text := string(token.WithoutKeys(e.Statement[:min(len(e.Statement), maxStatement)]))
	state := "OK"
	if e.Err != nil {
		state = "ERR"
	}
	attrs := []any{
		"client", e.RemoteHost, "user", e.User, "db", e.DB, "state", state, "time_ms", e.Elapsed.Milliseconds(), "rows", e.Rows,
		"query_id", e.QueryID, "conn_id", e.ConnID, "prepared", e.Prepared, "stmt", text,
	}
	if e.Err != nil {
		attrs = append(attrs, "err", e.Err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.log.Info("statement", attrs...)
	if l.buf.Len() >= flushAt {
		_ = l.flush()
	}
}

// Close writes what is left.
func (l *Log) Close() error {
	l.stop()
	l.wg.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := errors.Join(l.flush(), l.out.Close()); err != nil {
		return fmt.Errorf("cannot write the audit log: %w", err)
	}
	return nil
}
