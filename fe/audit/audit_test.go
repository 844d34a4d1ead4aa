package audit

import (
	"errors"
	"strings"
	"sync"
	"testing"
)

// file notes each write; one that is full loses it.
type file struct {
	mu     sync.Mutex
	writes []string
	full   bool
	closed bool
}

func (f *file) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.full {
		return 0, errors.New("no space left on device")
	}
	f.writes = append(f.writes, string(b))
	return len(b), nil
}

func (f *file) Close() error { f.closed = true; return nil }

func TestEachWriteIsOfWholeLines(t *testing.T) {
	f := &file{}
	l := New(f)
	const n = 1000
	long := strings.Repeat("x", 2*maxStatement)
	for range n {
		l.Statement(&Entry{User: "u", Statement: []byte("INSERT INTO t VALUES ('" + long + "')"), Err: errors.New("boom")})
	}
	if err := l.Close(); err != nil || !f.closed {
		t.Errorf("close: %v, closed %v", err, f.closed)
	}
	lines := 0
	for i, w := range f.writes {
		if !strings.HasPrefix(w, "time=") || !strings.HasSuffix(w, "err=boom\n") {
			t.Errorf("write %d splits a line: %.20q … %.20q", i, w, w[len(w)-20:])
		}
		lines += strings.Count(w, "\n")
	}
	if lines != n || len(f.writes) < 2 {
		t.Errorf("%d lines in %d writes, want %d lines", lines, len(f.writes), n)
	}
}

func TestAFullDiskLosesLinesAlone(t *testing.T) {
	f := &file{full: true}
	l := New(f)
	for range 1000 {
		l.Statement(&Entry{Statement: []byte(strings.Repeat("x", maxStatement))})
	}
	l.mu.Lock()
	held := l.buf.Len()
	l.mu.Unlock()
	if held > flushAt+2*maxStatement {
		t.Errorf("%d bytes wait for space", held)
	}
	if err := l.Close(); err == nil && held > 0 {
		t.Error("the lost lines are not reported")
	}
}
