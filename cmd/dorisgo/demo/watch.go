package demo

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dorisgo/client/admin"
	"dorisgo/internal/retry"
)

// askTime bounds a question to the cluster.
const askTime = 10 * time.Second

// tableState is what the cluster says of the table.
type tableState struct {
	rows int64
	// version grows by one with each commit.
	version int64
	at      time.Time
}

func readTable(ctx context.Context, s *session) (*tableState, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	partitions, err := s.Run(ctx, "SHOW PARTITIONS FROM demo.readings")
	if err != nil {
		return nil, err
	}
	t := &tableState{at: time.Now()}
	for _, row := range partitions.Rows {
		t.version += number(row[slices.Index(partitions.Columns, "VisibleVersion")])
	}
	count, err := s.Run(ctx, "SELECT COUNT(*) FROM demo.readings")
	if err != nil {
		return nil, err
	}
	t.rows = number(count.Rows[0][0])
	return t, nil
}

// watchFigures shows the figures each second. Those that the cluster does not give in time are "?".
func (d *demo) watchFigures(ctx context.Context) {
	s := d.session()
	defer s.close()
	var before *tableState
	var acknowledgedBefore int64
	since := time.Now()
	for range retry.Every(ctx, time.Second) {
		commits, stored := "?", "?"
		if now, err := readTable(ctx, s); err == nil {
			stored = strconv.FormatInt(now.rows, 10)
			if before != nil {
				commits = fmt.Sprintf("%.0f", float64(now.version-before.version)/now.at.Sub(before.at).Seconds())
			}
			before = now
		}
		acknowledged, _ := d.load.acknowledged()
		loads := float64(acknowledged-acknowledgedBefore) / time.Since(since).Seconds()
		acknowledgedBefore, since = acknowledged, time.Now()
		if ctx.Err() == nil {
			d.screen.showFigures(fmt.Sprintf("%s | %3.0f loads/s %3s commits/s | rows: %d acknowledged, %s stored", *d.mode.Load(), loads, commits, acknowledged, stored))
		}
	}
}

// watchCluster prints the leader and the status' verdict whenever they change.
func (d *demo) watchCluster(ctx context.Context) {
	s := d.session()
	defer s.close()
	var leader, verdict string
	for range retry.Every(ctx, time.Second) {
		status, err := look(ctx, s)
		if err != nil { // its frontend has died, or has been without a leader for long
			continue
		}
		if now := d.frontendAt(status.Leader); now != nil && now.name != leader {
			leader = now.name
			d.screen.say("%s is the leader.", leader)
		}
		if status.Availability.Summary != verdict {
			verdict = status.Availability.Summary
			d.screen.say("%s", verdict)
		}
	}
}

func look(ctx context.Context, s *session) (*admin.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	return admin.Look(ctx, s)
}
