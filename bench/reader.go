package bench

import (
	"context"
	"fmt"
	"time"
)

// readerPeriod is that of a dashboard with ten queries a second.
const readerPeriod = 100 * time.Millisecond

// reader returns a loop's beside, which repeats a query that sees all acknowledged rows.
func (s *session) reader(query string) func(context.Context, <-chan struct{}) error {
	return func(ctx context.Context, stop <-chan struct{}) error {
		c, err := Dial(ctx, s.Login)
		if err != nil {
			return err
		}
		defer c.Close()
		defer context.AfterFunc(ctx, func() { c.Close() })()
		c.timeout = s.Timeout
		if s.Doris {
			if err := c.Exec("SET read_own_writes = 'all'"); err != nil {
				return err
			}
		}
		tick := time.NewTicker(readerPeriod)
		defer tick.Stop()
		for {
			if err := c.Exec(query); err != nil {
				return fmt.Errorf("%s: %w", query, err)
			}
			select {
			case <-stop:
				return nil
			case <-tick.C:
			}
		}
	}
}

// startBeside starts l.beside, if there is one. stop waits for its end.
func (l *loop) startBeside(ctx context.Context) (stop func() error) {
	if l.beside == nil {
		return func() error { return nil }
	}
	stopping, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- l.beside(ctx, stopping) }()
	return func() error {
		close(stopping)
		return <-ended
	}
}
