package ingest

import (
	"cmp"
	"context"
	"time"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/meta"
)

// Source is where the rows of one load come from.
type Source interface {
	// Map checks the load against its table, l.Plan, and says how fields become columns. See Load.NewMapping.
	Map(ctx context.Context, l *Load) (*load.Mapping, error)
	// Open returns the decoder of the rows, and o with the hooks that the decoder needs.
	Open(ctx context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error)
}

// Load is one load from Open to Finish. One goroutine at a time uses it. It holds its parts by value, so that a
// Source which contains its Load needs a single allocation.
type Load struct {
	Request
	// Plan is set before the Source is called.
	Plan *write.Plan
	// The Source adds the bytes that it has read to Received, and the time that it has waited for them to Waited.
	Received int64
	Waited   time.Duration
	Result   Result

	p *Pipeline
	// admitted says that the load counts against Config.MaxOpenLoads.
	admitted bool
	// started is the time of the load for defaults and expressions.
	started time.Time
	reader  reader
	bad     badRows
	group   write.GroupLoad
}

// KeptMapping keeps a mapping for later loads that have the same options. Its zero value is empty.
type KeptMapping struct {
	mapping *load.Mapping
	key     mappingKey
}

// mappingKey has all that decides a mapping, besides the options. A table that has changed is another *meta.Table.
type mappingKey struct {
	table    *meta.Table
	location *time.Location
	keepsBad bool
	limits   Limits
}

// NewMapping returns the mapping in kept, if that is still valid. Otherwise it calls build with the options that all
// loads share, and keeps the result. kept may be nil.
func (l *Load) NewMapping(ctx context.Context, kept *KeptMapping, build func(load.MappingOptions) (*load.Mapping, error)) (*load.Mapping, error) {
	key, now := mappingKey{l.Plan.Table, l.Plan.Location, l.Plan.Rejected != nil, l.Limits}, l.started
	if kept != nil && kept.mapping != nil && kept.key == key && kept.mapping.Renew(now) {
		return kept.mapping, nil
	}
	p := l.p // a kept mapping must not pin the load
	m, err := build(load.MappingOptions{
		Location: cmp.Or(l.Location, l.Plan.Location), Now: now, StringLimit: l.Limits.StringLimit, MaxRow: l.Limits.MaxDecodedBytes,
		Partial: l.Partial, Lossless: key.keepsBad, Compile: func(s *load.ProgramSpec) (*load.Program, error) { return p.Compile(ctx, s) },
	})
	if kept != nil {
		*kept = KeptMapping{m, key}
	}
	return m, err
}

// Idle lets another load decode while wait runs. Getting the decoder slot back needs no time limit, since every
// load that has a slot soon ends or calls Idle.
func (l *Load) Idle(wait func()) {
	if l.reader.decoding {
		l.p.Memory.decoders.Release(1)
		defer func() { _ = l.p.Memory.decoders.Acquire(context.Background(), 1) }()
	}
	wait()
}

// Rows returns the converter of the rows, which also counts them. It is nil until the Source is open.
func (l *Load) Rows() *load.Rows { return l.reader.rows }

// ErrorURL returns the address of the load's error log, or "" if the log has no row.
func (l *Load) ErrorURL() string { return l.bad.errorURL() }

// Collect decodes all rows into one block. complete is false if they outgrow limit bytes or the free memory.
func (l *Load) Collect(ctx context.Context, limit int) (b *block.Block, complete bool, err error) {
	return l.reader.collect(ctx, limit)
}

// KeepBadRows stores the bad rows, if the table keeps them. Options.Store must call it before the good rows commit.
func (l *Load) KeepBadRows(ctx context.Context, async bool) error { return l.bad.keep(ctx, async) }

// KeptBadRows reports whether bad rows were stored, even if the load has failed afterwards.
func (l *Load) KeptBadRows() bool { return l.bad.kept }
