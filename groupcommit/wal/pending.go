package wal

import "dorisgo/internal/buffer"

// Pending is a frame that is not yet on disk. It is written once somebody waits for
// it: what was enqueued until then shares the fsync, and so does what arrives while
// another frame is written.
type Pending struct {
	w    *Writer
	buf  *buffer.Buffer
	n    int64
	done chan struct{}
	err  error
	// wanted says that somebody waits. w.mu guards it.
	wanted bool
}

// Done is closed when the frame is on disk or its file is dead.
func (p *Pending) Done() <-chan struct{} {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if !p.wanted {
		p.wanted = true
		p.w.signal()
	}
	return p.done
}

// Err is the result, valid once Done is closed: nil means durable. Any error
// means that it is not known whether the records will be found by a replay.
func (p *Pending) Err() error { return p.err }
