//go:build !linux

package bench

import (
	"time"

	"golang.org/x/sys/unix"
)

// poller is that of poll_linux.go with poll(2), which is handed all lines at each call.
type poller struct{ fds []unix.PollFd }

func newPoller() (*poller, error) { return &poller{}, nil }

func (*poller) close()             {}
func (*poller) add(*line) error    { return nil }
func (*poller) update(*line) error { return nil }

func (p *poller) wait(lines []*line, d time.Duration, ready func(c *line, write, read bool)) (int, error) {
	p.fds = p.fds[:0]
	for _, c := range lines {
		f := unix.PollFd{Fd: int32(c.fd), Events: unix.POLLIN} // poll skips the -1 of a closed line
		if c.blocked {
			f.Events |= unix.POLLOUT
		}
		p.fds = append(p.fds, f)
	}
	n, err := unix.Poll(p.fds, int(d.Milliseconds()))
	if err != nil {
		return 0, err
	}
	for i, f := range p.fds {
		ready(lines[i], f.Revents&unix.POLLOUT != 0, f.Revents&^unix.POLLOUT != 0)
	}
	return n, nil
}
