package ingest

import (
	"fmt"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

const (
	// presentDays is how far from now a row of a direct write may always have a partition made.
	// Later rows get none.
	presentDays = 7
	// mostPastPartitions is the number of a table's partitions from which earlier rows get none.
	// It leaves the rest of max_auto_partition_num to the senders whose clocks are right.
	mostPastPartitions = 1000
	// quarterHour is in microseconds. In no time zone does a partition begin within one.
	quarterHour = int64(15 * time.Minute / time.Microsecond)
)

// partitionGuard keeps a sender with a wrong clock from filling a table with partitions.
type partitionGuard struct {
	// m is nil if the rows' times make no partitions.
	m   *load.Mapping
	now int64
	// added are the lower bounds of the past partitions that the load will make.
	added map[string]bool
	// probe is a row with nothing but a time. verdict is that for the quarter of an hour that it was last in.
	probe   *block.Block
	quarter int64
	verdict string
}

func newPartitionGuard(m *load.Mapping, timeColumn string, now time.Time) partitionGuard {
	t := m.Table()
	if p := &t.Partitioning; !p.Auto || p.Kind == meta.ByList || !strings.EqualFold(t.Columns[p.Columns[0]].Name, timeColumn) {
		return partitionGuard{}
	}
	return partitionGuard{m: m, now: now.UnixMicro()}
}

// refuses gives the reason to filter a row of some time, or "".
func (g *partitionGuard) refuses(micros int64) (reason string) {
	const present = presentDays * 24 * 4 * quarterHour
	if g.m == nil || g.now-present <= micros && micros <= g.now+present {
		return ""
	}
	quarter := time.UnixMicro(micros).Truncate(15 * time.Minute).UnixMicro()
	if g.probe == nil {
		g.probe, g.added = block.New(g.m.Types()[:g.m.Table().Partitioning.Columns[0]+1]), map[string]bool{}
	} else if quarter == g.quarter {
		return g.verdict
	}
	g.quarter, g.verdict = quarter, g.judge(quarter)
	return g.verdict
}

func (g *partitionGuard) judge(micros int64) (reason string) {
	t := g.m.Table()
	g.probe.Reset()
	if err := g.probe.Col(t.Partitioning.Columns[0]).AppendText(record.AppendTime(nil, micros), &block.ConvertOptions{Loc: g.m.Location()}); err != nil {
		return err.Error()
	}
	g.probe.EndRow()
	needed, err := partition.Needed(t, t.Epoch, g.probe)
	if err != nil {
		return err.Error()
	}
	if len(needed) == 0 || g.added[needed[0].Lower.Key] {
		return ""
	}
	day := time.UnixMicro(micros).In(g.m.Location()).Format(time.DateOnly)
	switch {
	case micros > g.now:
		return fmt.Sprintf("no partition is made for %s, which is more than %d days ahead: check the sender's clock and precision", day, presentDays)
	case len(t.Partitions)+len(g.added) >= mostPastPartitions:
		return fmt.Sprintf("no partition is made for %s, since the table has %d: check the sender's clock and precision", day, mostPastPartitions)
	}
	g.added[needed[0].Lower.Key] = true
	return ""
}
