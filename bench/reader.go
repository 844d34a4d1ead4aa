package bench

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/internal/retry"
)

// readerPeriod is that of a dashboard with ten queries a second.
const readerPeriod = 100 * time.Millisecond

// readBeside repeats a query on a connection of its own, until stop is called. setup runs before that, and took is
// told how long each answer took.
func (s *session) readBeside(ctx context.Context, setup []string, query string, period time.Duration, took func(time.Duration)) (stop func() error) {
	reading, cancel := context.WithCancel(ctx)
	var reader errgroup.Group
	reader.Go(func() error {
		c, hangUp, err := s.open(ctx, setup...)
		if err != nil {
			return err
		}
		defer hangUp()
		for from := range retry.NowAndEvery(reading, period) {
			if err := c.Exec(query); err != nil {
				return fmt.Errorf("%s: %w", query, err)
			}
			took(time.Since(from))
		}
		return nil
	})
	return func() error {
		cancel()
		return reader.Wait()
	}
}
