package demo

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"dorisgo/client"
	"dorisgo/internal/retry"
)

const (
	devices = 40
	// period is the time between two readings of a device.
	period = 200 * time.Millisecond
	// maxRows ends the load, so that a forgotten demo fills no disk.
	maxRows = 1_000_000
	// retryTime is how long a reading is sent again. The cluster remembers its token for ten minutes.
	retryTime = 5 * time.Minute
	// insertTime bounds one try of an INSERT.
	insertTime = 30 * time.Second
)

const createTable = `CREATE TABLE IF NOT EXISTS demo.readings (device INT NOT NULL, seq BIGINT NOT NULL, at DATETIME(3), celsius DOUBLE)
DUPLICATE KEY(device, seq) DISTRIBUTED BY HASH(device) BUCKETS 4
PROPERTIES ("replication_num" = "3", "group_commit_mode" = "async_mode", "group_commit_interval_ms" = "auto")`

// session runs statements on any frontend that answers. It belongs to one goroutine.
type session struct {
	frontends []client.Address
	conn      *client.Conn
}

// Run implements admin.Runner. After an error, the next statement goes to another frontend first.
func (s *session) Run(ctx context.Context, stmt string) (r *client.Result, err error) {
	if s.conn == nil {
		s.conn, err = client.Connect(ctx, s.frontends)
	}
	if err == nil {
		r, err = s.conn.Run(ctx, stmt)
	}
	if err != nil {
		s.close()
		s.frontends = rotated(s.frontends, 1)
	}
	return r, err
}

func (s *session) close() {
	if s.conn != nil {
		_ = s.conn.Close() // its frontend may be dead
		s.conn = nil
	}
}

func rotated(all []client.Address, by int) []client.Address {
	by %= len(all)
	return slices.Concat(all[by:], all[:by])
}

// number reads a cell of a result, and is 0 for NULL.
func number(cell *string) int64 {
	if cell == nil {
		return 0
	}
	n, _ := strconv.ParseInt(*cell, 10, 64) // the demo asks only for integers
	return n
}

// load is the simulated devices. Each sends one row in each INSERT, numbers its rows from 1, and sends the next
// one only when the last is acknowledged. So one number for each device says which rows the table must have.
type load struct {
	mu    sync.Mutex
	last  map[int64]int64
	total int64
}

func (l *load) acknowledged() (total int64, byDevice map[int64]int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.total, maps.Clone(l.last)
}

// acknowledge records a row, and reports whether the load goes on.
func (l *load) acknowledge(device, seq int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last[device] = seq
	l.total++
	return l.total < maxRows
}

// run returns when ctx ends, or maxRows are acknowledged.
func (l *load) run(ctx context.Context, frontends []client.Address) {
	var wg sync.WaitGroup
	for i := range devices {
		wg.Go(func() {
			s := &session{frontends: rotated(frontends, i)}
			defer s.close()
			retry.Sleep(ctx, period*time.Duration(i)/devices)
			l.runDevice(ctx, s, int64(i+1))
		})
	}
	wg.Wait()
}

func (l *load) runDevice(ctx context.Context, s *session, device int64) {
	var seq int64
	for range retry.Every(ctx, period) {
		seq++
		if stored := send(ctx, s, device, seq); !stored {
			// Nobody knows whether the row is stored, so a new device takes over.
			device, seq = device+devices, 0
			continue
		}
		if more := l.acknowledge(device, seq); !more {
			return
		}
	}
}

// send repeats an INSERT until it is acknowledged. The token keeps a repeat from being stored twice.
func send(ctx context.Context, s *session, device, seq int64) bool {
	now := time.Now()
	celsius := 20 + 5*math.Sin(float64(device)+float64(seq)/300)
	stmt := fmt.Sprintf("INSERT /* group_commit_token='%d-%d' */ INTO demo.readings VALUES (%[1]d, %[2]d, '%s', %.1f)", device, seq, now.Format("2006-01-02 15:04:05.000"), celsius)
	for time.Since(now) < retryTime {
		try, cancel := context.WithTimeout(ctx, insertTime)
		_, err := s.Run(try, stmt)
		cancel()
		if err == nil {
			return true
		}
		if !retry.Sleep(ctx, period) {
			break
		}
	}
	return false
}

// compare counts the acknowledged rows that the table lacks, and the rows that it has more than once.
func compare(ctx context.Context, s *session, last map[int64]int64) (missing, repeated int64, _ error) {
	bound := "CASE device WHEN 0 THEN 0"
	for device, seq := range last {
		bound += fmt.Sprintf(" WHEN %d THEN %d", device, seq)
		missing += seq
	}
	r, err := s.Run(ctx, "SELECT COUNT(*), SUM(n - 1) FROM (SELECT COUNT(*) AS n FROM demo.readings WHERE seq BETWEEN 1 AND "+bound+" END GROUP BY device, seq) AS t")
	if err != nil {
		return 0, 0, err
	}
	return missing - number(r.Rows[0][0]), number(r.Rows[0][1]), nil
}
