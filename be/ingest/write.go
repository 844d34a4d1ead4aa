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
	"dorisgo/meta/txn"
)

// write decides between group commit and a normal load (docs/group-commit.md), and stores the
// rows. A load with a label or partitions of its own, in two phases or without a body is a
// normal load, and so is a partial update.
func (l *Load) write(ctx context.Context, src *source) (err error) {
	h := l.spec
	mode := l.plan.Table.Props.CommitModeOf(h.mode, l.d.Length == 0 || h.label != "" || h.twoPhase || h.partitions != nil || h.update != "")
	async := mode == meta.AsyncMode && l.d.Length >= 0
	switch {
	case mode == meta.OffMode:
		err = l.writeNormal(ctx, src)
	case mode == meta.AsyncMode && !async:
		err = l.writeGrouped(ctx, src, false, groupcommit.SyncChunked)
	default:
		err = l.writeGrouped(ctx, src, async, "")
	}
	if doriserr.Is(err, doriserr.DataQuality) && l.bad.keptAlone {
		return cmp.Or(l.bad.keep(ctx, async), err)
	}
	return err
}

// writeNormal runs the load as a transaction of its own.
func (l *Load) writeNormal(ctx context.Context, src *source) error {
	o := &l.out
	o.GroupCommit, o.Label = false, l.label()
	src.rows.StopEarly(l.bad.ratio == 0)
	start := time.Now()
	n := &write.NormalLoad{
		Table: l.plan.Table, Label: l.label(), RequestID: l.id, Token: src.token, TwoPhase: l.spec.twoPhase, Timeout: l.spec.timeout,
		Blocks: src, Partial: src.rows.Partial(l.spec.newKeys()),
		Written: func() (int64, error) { return src.rows.Counts().Filtered, l.bad.keep(ctx, false) },
	}
	if l.d.Messages != nil {
		n.Job = write.Job{Progress: l.progress, Source: txn.RoutineLoadTask, Failure: errBatchFailed}
	}
	res, err := l.p.o.Store.Normal(ctx, n)
	o.TxnID, o.BeginTime, o.CommitTime = res.TxnID, res.BeginTime, res.CommitTime
	o.WriteTime = max(0, time.Since(start)-l.body.spent-res.BeginTime-res.CommitTime)
	if err != nil {
		return err
	}
	if last := src.rows.Block(); last != nil {
		src.rows.Start(nil)
		recycle(last, l.d.Length) // the replicas have got encoded copies
	}
	if h := res.Repeats; h != nil {
		o.Label, o.TxnID, o.Duplicate = h.Label, h.TxnID, true
	}
	if !res.Visible && !l.spec.twoPhase {
		o.publishTimedOut()
	}
	return nil
}

// groupLimit is how large the load may be to join a group. No load takes more
// than half of the budget, nor a block more than its vectors can hold.
func (l *Load) groupLimit() int {
	const most = 1 << 30
	property := int64(l.plan.Table.Props.GroupCommitDataBytes)
	if property <= 0 {
		property = 64 << 20
	}
	return int(min(property, l.p.budget.total/2, most))
}

// writeGrouped collects the body and adds it to a group. A load without rows is a normal load:
// there is nothing to merge, and its label is taken as elsewhere. whySync is set if the load
// asked for async_mode and cannot have it.
func (l *Load) writeGrouped(ctx context.Context, src *source, async bool, whySync groupcommit.SyncReason) error {
	o, limit := &l.out, l.groupLimit()
	o.GroupCommit = true
	b, complete, err := src.collect(ctx, limit)
	if err != nil {
		return err
	}
	g := &l.group
	*g = write.GroupLoad{Table: l.plan.Table, RequestID: l.id, Token: src.token, Switched: whySync}
	// Shippers give up before the default interval ends, and send their rows again.
	g.Urgent = l.d.part != nil && l.plan.Table.Props.GroupCommitIntervalMs == meta.DefaultIntervalMs
	if complete {
		if err := l.bad.check(src.rows); err != nil {
			return err
		}
		if b.Rows() == 0 && l.d.part != nil { // it has no label to take
			return l.bad.keep(ctx, async)
		}
		if b.Rows() == 0 {
			return l.writeNormal(ctx, src)
		}
		if err := l.bad.keep(ctx, async); err != nil {
			return err
		}
		g.Async, g.Block, g.Admitted = async, b, func() {
			recycle(src.rows.Block(), l.d.Length)
			src.rows.Start(nil) // no budget counts the block from now on
			src.share.release()
		}
	} else {
		if async && b.Bytes() < limit {
			g.Switched = groupcommit.SyncMemory
		} else if async {
			g.Switched = groupcommit.SyncSize
		}
		src.first, g.Own = b, keepAtEnd{src}
	}
	start := time.Now()
	res, err := l.p.o.Store.GroupCommit(ctx, g)
	o.WriteTime, o.Label, o.TxnID, o.Duplicate = time.Since(start), res.Label, res.TxnID, res.Duplicate
	if err != nil {
		return err
	}
	if src.rows.Counts().TooMany(l.bad.ratio) {
		o.Message = fmt.Sprintf("OK, max_filter_ratio was not enforced: the load has more than %d rows (group_commit_memory_rows_for_max_filter_ratio)", l.limits.MemoryRows)
	}
	if !res.Async && !res.Visible {
		o.publishTimedOut()
	}
	if res.Switched != "" {
		l.p.m.switched.WithLabelValues(string(res.Switched)).Inc()
	}
	return nil
}
