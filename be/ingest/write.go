package ingest

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
)

// write chooses between a group and a transaction of the load's own (docs/group-commit.md), and stores the rows.
func (l *Load) write(ctx context.Context) (err error) {
	if l.Store != nil {
		return l.Store(ctx)
	}
	mode := l.Plan.Table.Props.CommitModeOf(l.Mode, l.Length == 0 || l.Label != "" || l.TwoPhase || l.Partitions != nil || l.Partial)
	async := mode == meta.AsyncMode && l.Length >= 0
	switch {
	case mode == meta.OffMode:
		err = l.writeNormal(ctx)
	case mode == meta.AsyncMode && !async:
		err = l.writeGrouped(ctx, false, groupcommit.SyncChunked)
	default:
		err = l.writeGrouped(ctx, async, "")
	}
	if doriserr.Is(err, doriserr.DataQuality) && l.bad.keptAlone {
		return cmp.Or(l.bad.keep(ctx, async), err)
	}
	return err
}

// writeNormal runs the load as a transaction of its own.
func (l *Load) writeNormal(ctx context.Context) error {
	o, src := &l.Result, &l.reader
	o.GroupCommit, o.Label = false, l.label()
	src.rows.StopEarly(l.bad.ratio == 0)
	start := time.Now()
	n := &write.NormalLoad{
		Table: l.Plan.Table, Label: o.Label, RequestID: l.id, Token: l.Token, TwoPhase: l.TwoPhase, Timeout: l.Timeout,
		Blocks: src, Partial: src.rows.Partial(l.NewKeys), Job: l.Job,
		Written: func() (int64, error) { return src.rows.Counts().Filtered, l.bad.keep(ctx, false) },
	}
	res, err := l.p.Store.Normal(ctx, n)
	o.TxnID, o.BeginTime, o.CommitTime = res.TxnID, res.BeginTime, res.CommitTime
	o.WriteTime = max(0, time.Since(start)-l.Waited-res.BeginTime-res.CommitTime)
	if err != nil {
		return err
	}
	if last := src.rows.Block(); last != nil {
		src.rows.Start(nil)
		recycle(last, l.Length) // the replicas have got encoded copies
	}
	if h := res.Repeats; h != nil {
		o.Label, o.TxnID, o.Duplicate = h.Label, h.TxnID, true
	}
	if !res.Visible && !l.TwoPhase {
		o.publishTimedOut()
	}
	return nil
}

// groupLimit returns the bytes up to which the load may join a group. No load takes more than half of the budget, and
// no block more than its vectors can hold.
func (l *Load) groupLimit() int {
	const most = 1 << 30
	property := int64(l.Plan.Table.Props.GroupCommitDataBytes)
	if property <= 0 {
		property = 64 << 20
	}
	return int(min(property, l.p.Memory.Total/2, most))
}

// writeGrouped collects the rows and adds them to a group. A load without rows gets a transaction of its own, since it
// has nothing to merge. whySync is set if the load asked for async_mode and cannot have it.
func (l *Load) writeGrouped(ctx context.Context, async bool, whySync groupcommit.SyncReason) error {
	o, src, limit := &l.Result, &l.reader, l.groupLimit()
	o.GroupCommit = true
	b, complete, err := src.collect(ctx, limit)
	if err != nil {
		return err
	}
	g := &l.group
	*g = write.GroupLoad{Table: l.Plan.Table, RequestID: l.id, Token: l.Token, Switched: whySync}
	g.Urgent = l.Urgent && l.Plan.Table.Props.GroupCommitIntervalMs == meta.DefaultIntervalMs
	if complete {
		if err := l.bad.check(src.rows); err != nil {
			return err
		}
		if b.Rows() == 0 && l.SkipEmpty {
			return l.bad.keep(ctx, async)
		}
		if b.Rows() == 0 {
			return l.writeNormal(ctx)
		}
		if err := l.bad.keep(ctx, async); err != nil {
			return err
		}
		g.Async, g.Block, g.Admitted = async, b, func() {
			recycle(src.rows.Block(), l.Length)
			src.rows.Start(nil) // no budget counts the block from now on
			src.share.Release()
		}
	} else {
		if async && b.Bytes() < limit {
			g.Switched = groupcommit.SyncMemory
		} else if async {
			g.Switched = groupcommit.SyncSize
		}
		src.first, src.ownGroup, g.Own = b, true, src
	}
	start := time.Now()
	res, err := l.p.Store.GroupCommit(ctx, g)
	o.WriteTime, o.Label, o.TxnID, o.Duplicate = time.Since(start), res.Label, res.TxnID, res.Duplicate
	if err != nil {
		return err
	}
	if src.rows.Counts().TooMany(l.bad.ratio) {
		o.Message = fmt.Sprintf("OK, max_filter_ratio was not enforced: the load has more than %d rows (group_commit_memory_rows_for_max_filter_ratio)", l.Limits.MemoryRows)
	}
	if !res.Async && !res.Visible {
		o.publishTimedOut()
	}
	if res.Switched != "" {
		l.p.m.switched.WithLabelValues(string(res.Switched)).Inc()
	}
	return nil
}
