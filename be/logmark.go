package be

import (
	"context"
	"sync"
	"time"

	"dorisgo/internal/logmark"
	"dorisgo/internal/retry"
	"dorisgo/rpc/fepb"
)

// logMarkFile is in every storage root. It names the last entry of the frontends' log that this backend has heard of.
const logMarkFile = "LOGMARK"

// logMarkPause is the shortest time between two writes of that file.
const logMarkPause = 10 * time.Millisecond

// logMarks remembers how far the frontends' log has come, so that a leader on an older copy of
// that log can notice. It is safe for concurrent use.
type logMarks struct {
	mu     sync.Mutex
	newest logmark.Mark
	// unwritten has room for one signal.
	unwritten chan struct{}
}

// note takes a mark that a frontend has sent.
func (l *logMarks) note(sent *fepb.LogMark) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m := logmark.FromProto(sent); m.After(l.newest) {
		l.newest = m
		select {
		case l.unwritten <- struct{}{}:
		default:
		}
	}
}

func (l *logMarks) get() logmark.Mark {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest
}

// readLogMarks takes the newest mark that a root has.
func (n *Node) readLogMarks() {
	for _, root := range n.cfg.Roots {
		m, _ := logmark.Read(n.cfg.FS, n.cfg.FS.PathJoin(root, logMarkFile))
		n.logMarks.note(m.Proto())
	}
}

// writeLogMarks keeps the files up to date until ctx ends. Commits do not wait for it.
func (n *Node) writeLogMarks(ctx context.Context) {
	var files []*logmark.File
	for _, root := range n.cfg.Roots {
		f := &logmark.File{FS: n.cfg.FS, Path: n.cfg.FS.PathJoin(root, logMarkFile)}
		defer f.Close()
		files = append(files, f)
	}
	for running := true; running; retry.Sleep(ctx, logMarkPause) {
		select {
		case <-n.logMarks.unwritten:
		case <-ctx.Done():
			running = false
		}
		for _, f := range files {
			_ = f.Write(n.logMarks.get()) // a full or failed disk keeps an earlier mark, which is still true
		}
	}
}
