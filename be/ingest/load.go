package ingest

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/meta"
)

// Source supplies the rows of one load.
type Source interface {
	// Map checks the load against its table, l.Plan, and says how fields become columns. See Load.NewMapping.
	Map(ctx context.Context, l *Load) (*load.Mapping, error)
	// Open returns the decoder of the rows, and o with the hooks that the decoder needs.
	Open(ctx context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error)
}

// Load holds the state of one load from Open to Finish. One goroutine at a time uses it. Its parts are values and
// not pointers, so that a Source which contains its Load needs a single allocation.
type Load struct {
	Request
	// Plan is set before the Source is called.
	Plan *write.Plan
	// The Source adds the bytes that it has read to Received, and the time that it has waited for them to Waited.
	Received int64
	Waited   time.Duration
	Result   Result

	p *Pipeline
	// started is the time of the load for defaults and expressions.
	started time.Time
	reader  reader
	bad     badRows
	group   write.GroupLoad
	// onlyNew says that the load must check its keys.
	onlyNew bool
	// sharers counts the members of a shared load after the first. parts has all, once any has a derived token.
	sharers int
	parts   []groupcommit.Part
}

// KeptMapping keeps a mapping for later loads that have the same options. Its zero value is empty.
type KeptMapping struct {
	mapping *load.Mapping
	key     mappingKey
}

// mappingKey holds the inputs of a mapping other than the options. A table gets a new *meta.Table when it changes.
type mappingKey struct {
	table    *meta.Table
	location *time.Location
	limits   Limits
}

// NewMapping returns the mapping in kept, if that mapping is still valid. Otherwise NewMapping calls build with the
// options that all loads share, and stores the result in kept. kept may be nil.
func (l *Load) NewMapping(ctx context.Context, kept *KeptMapping, build func(load.MappingOptions) (*load.Mapping, error)) (*load.Mapping, error) {
	key, now := mappingKey{l.Plan.Table, l.Plan.Location, l.Limits}, l.started
	if renewed := kept != nil && kept.mapping != nil && kept.key == key && kept.mapping.Renew(now); renewed {
		return kept.mapping, nil
	}
	p := l.p // a kept mapping must not pin the load
	m, err := build(load.MappingOptions{
		Location: cmp.Or(l.Location, l.Plan.Location), Now: now, StringLimit: l.Limits.StringLimit, MaxRow: l.Limits.MaxDecodedBytes,
		Partial: l.Partial, Lossless: true, Compile: func(s *load.ProgramSpec) (*load.Program, error) { return p.Compile(ctx, s) },
	})
	if kept != nil {
		*kept = KeptMapping{m, key}
	}
	return m, err
}

// Idle lets another load decode while wait runs.
func (l *Load) Idle(wait func()) {
	if l.reader.leave != nil {
		l.reader.giveDecoder()
		defer l.reader.takeDecoder()
	}
	wait()
}

// Rows returns the converter of the rows, which also counts them. It is nil until the Source is open.
func (l *Load) Rows() *load.Rows { return l.reader.rows }

// ErrorURL returns the address of the load's error log, or "" if the log has no row.
func (l *Load) ErrorURL() string {
	if l.bad.log == nil || l.bad.log.Name() == "" {
		return ""
	}
	return l.p.ErrorURL(l.Host, l.bad.log.Name())
}

// Collect decodes all rows into one block. complete is false if the rows outgrow limit bytes or the free memory.
func (l *Load) Collect(ctx context.Context, limit int) (b *block.Block, complete bool, err error) {
	return l.reader.collect(ctx, limit)
}

// KeepBadRows stores the bad rows, if the table keeps them. Options.StoreRows must call it before the good rows commit.
func (l *Load) KeepBadRows(ctx context.Context, async bool) error { return l.bad.keep(ctx, async) }

// KeptBadRows reports whether bad rows were stored, even if the load has failed afterwards.
func (l *Load) KeptBadRows() bool { return l.bad.kept }

// write chooses between a group and a transaction of the load's own (docs/group-commit.md), and stores the rows.
func (l *Load) write(ctx context.Context) (err error) {
	if l.StoreRows != nil {
		return l.StoreRows(ctx)
	}
	mode := l.Plan.Table.Props.CommitModeOf(l.Mode, l.Length == 0 || l.Label != "" || l.TwoPhase || l.Partitions != nil || l.Partial)
	async := mode == meta.AsyncMode && l.Length >= 0
	switch {
	case l.onlyNew:
		err = l.writeNewKeys(ctx)
	case mode == meta.OffMode:
		err = l.writeInTxn(ctx)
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

// smallBody is the size up to which a load outside groups may be read before its transaction begins.
const smallBody = 64 << 10

// writeInTxn runs the load as a transaction of its own.
func (l *Load) writeInTxn(ctx context.Context) error {
	o, src := &l.Result, &l.reader
	o.GroupCommit, o.Label = false, l.label()
	src.rows.StopEarly(l.bad.ratio == 0)
	start := time.Now()
	n := &write.TxnLoad{
		Table: l.Plan.Table, Label: o.Label, RequestID: l.id, Token: l.Token, TwoPhase: l.TwoPhase, Timeout: l.Timeout,
		Blocks: src, Partial: src.rows.Partial(l.NewKeys), Job: l.Job, OnlyNew: l.onlyNew,
		// Only a begin keeps the rows from a partition that has taken the place of a named one.
		Small:   l.Length > 0 && l.Length <= smallBody && l.Partitions == nil,
		Clean:   func() bool { return src.done && src.rows.Counts().Filtered == 0 },
		Written: func() (int64, error) { return src.rows.Counts().Filtered, l.bad.keep(ctx, false) },
	}
	res, err := l.p.Store.TxnCommit(ctx, n)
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

// groupLimit returns the most bytes with which the load may share a group. No load may take more than half of the
// budget, and no block more than its vectors can hold.
func (l *Load) groupLimit() int {
	property := cmp.Or(max(0, int64(l.Plan.Table.Props.GroupCommitDataBytes)), 64<<20)
	return int(min(property, l.p.Memory.Total/2, 1<<30))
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
	if !complete && l.sharers > 0 { // the members' tokens are not known yet
		return errNotShareable
	}
	g := &l.group
	*g = write.GroupLoad{Table: l.Plan.Table, RequestID: l.id, Token: l.Token, Switched: whySync, Sharers: l.sharers, Parts: l.parts}
	g.Urgent, g.Forward = l.Urgent, l.Forward
	if complete {
		if err := l.bad.check(src.rows); err != nil {
			return err
		}
		if b.Rows() == 0 && l.SkipEmpty {
			return l.bad.keep(ctx, async)
		}
		if b.Rows() == 0 {
			return l.writeInTxn(ctx)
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
	if waits := complete && !async && whySync == "" && !g.Urgent; waits {
		if text := load.IntervalWarning(g.Table, o.WriteTime); text != "" {
			l.Warnings = append(l.Warnings, text+".")
		}
	}
	if !res.Async && !res.Visible {
		o.publishTimedOut()
	}
	if res.Switched != "" {
		l.p.m.switched.WithLabelValues(string(res.Switched)).Add(float64(1 + l.sharers))
	}
	return nil
}
