package be

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
)

// quietFor is how long a line about a full disk is not repeated.
const quietFor = time.Minute

// quietHandler writes each message once in quietFor while its error is a full disk or another limit.
// All work fails alike then, each piece again and again, and the log may be on that disk.
type quietHandler struct {
	slog.Handler
	seen *seenLines
}

// seenLines has the lines by their messages, which are constants.
type seenLines struct {
	mu    sync.Mutex
	lines map[string]seenLine
}

type seenLine struct {
	written time.Time
	leftOut int
}

func quiet(log *slog.Logger) *slog.Logger {
	return slog.New(quietHandler{log.Handler(), &seenLines{lines: map[string]seenLine{}}})
}

// Handle implements slog.Handler.
func (h quietHandler) Handle(ctx context.Context, r slog.Record) error {
	if !aboutALimit(&r) {
		return h.Handler.Handle(ctx, r)
	}
	leftOut, due := h.seen.note(r.Message, r.Time)
	if !due {
		return nil
	}
	if leftOut > 0 {
		r = r.Clone()
		r.Add("lines_left_out", leftOut)
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h quietHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return quietHandler{h.Handler.WithAttrs(attrs), h.seen}
}

// WithGroup implements slog.Handler.
func (h quietHandler) WithGroup(name string) slog.Handler {
	return quietHandler{h.Handler.WithGroup(name), h.seen}
}

// aboutALimit also knows the full disk of another backend, of whose error only the kind arrives.
func aboutALimit(r *slog.Record) (is bool) {
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "err" {
			err, ok := a.Value.Any().(error)
			is = ok && (disk.Passing(err) || doriserr.Is(err, doriserr.ExceededLimit))
		}
		return !is
	})
	return is
}

// note says whether a line is due, and how many have been left out since the last one.
func (s *seenLines) note(message string, now time.Time) (leftOut int, due bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	line := s.lines[message]
	if now.Sub(line.written) < quietFor {
		line.leftOut++
		s.lines[message] = line
		return 0, false
	}
	s.lines[message] = seenLine{written: now}
	return line.leftOut, true
}
