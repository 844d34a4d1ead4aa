package bench

import (
	"time"

	"golang.org/x/sys/unix"
)

// poller tells which lines have something to read, and which of the blocked ones can send.
type poller struct {
	fd     int
	events [256]unix.EpollEvent
}

func newPoller() (*poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	return &poller{fd: fd}, err
}

func (p *poller) close() { unix.Close(p.fd) }

func (p *poller) add(c *line) error { return p.control(unix.EPOLL_CTL_ADD, c) }

// update follows a change of c.blocked.
func (p *poller) update(c *line) error { return p.control(unix.EPOLL_CTL_MOD, c) }

func (p *poller) control(op int, c *line) error {
	e := unix.EpollEvent{Events: unix.EPOLLIN, Fd: c.i}
	if c.blocked {
		e.Events |= unix.EPOLLOUT
	}
	return unix.EpollCtl(p.fd, op, c.fd, &e)
}

// wait calls ready for each line that is ready within d, and counts them.
func (p *poller) wait(lines []*line, d time.Duration, ready func(c *line, write, read bool)) (int, error) {
	n, err := unix.EpollWait(p.fd, p.events[:], int(d.Milliseconds()))
	if err != nil {
		return 0, err
	}
	for _, e := range p.events[:n] {
		ready(lines[e.Fd], e.Events&unix.EPOLLOUT != 0, e.Events&^unix.EPOLLOUT != 0)
	}
	return n, nil
}
