package ingest

import (
	"context"
	"errors"
	"io"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/arrow"
	"dorisgo/load/csv"
	"dorisgo/sql/partition"
)

// source turns a body into blocks. It implements Blocks.
type source struct {
	body *body
	in   *load.Input
	dec  load.Decoder
	rows *load.Rows
	// closer is the decompressor or the Parquet file, if there is one.
	closer io.Closer
	token  write.Token
	// size is the largest block of a stream, least the one that is made however
	// short the memory is, in bytes.
	size, least int
	// length is that of the body, -1 if it is not known.
	length int64
	share  share
	// first is a block that was collected before the rest became a stream.
	first *block.Block
	done  bool
	// bad takes the filtered rows, and decides whether they fail the load.
	bad *badRows
	// negated are the columns whose signs header negative changes.
	negated []int
}

// openSource makes the decoder that a load's headers ask for. ctx is the load's.
func (l *Load) openSource(ctx context.Context, m *load.Mapping) (*source, error) {
	h, body, hint := l.spec, l.input, l.d.Length
	s := &l.source
	s.body, s.bad, s.length = &l.body, &l.bad, l.d.Length
	s.size, s.least = l.limits.BlockBytes, min(firstStep(l.d.Length), l.limits.BlockBytes)
	s.share.of(l.p.budget)
	if h.negative {
		s.negated = sumColumns(l.plan.Table)
	}
	filter, err := partition.NewFilter(l.plan.Table, h.partitions)
	if err != nil {
		return nil, err
	}
	o := load.RowOptions{Partitions: filter, Sink: s.bad, Keep: s.bad.list, Canceled: ctx.Err, Evaluate: func(p *load.Program, in *block.Block) (*block.Block, error) {
		return p.Eval(ctx, in)
	}}
	if l.d.Kind == LoadData {
		o.Setting = clauseOf
	}
	if l.d.Messages != nil {
		l.openMessages(ctx, m, o)
		return s, nil
	}
	if l.d.part != nil {
		d := l.partDecoder(m)
		o.Line, o.Omit = d.source, d.documents.Omit
		if d.key.Replaces || d.collisions != nil {
			o.Check, o.Redact = d.check, d.redact
		}
		s.dec, s.rows = d, load.NewRows(m, o)
		return s, nil
	}
	s.rows = load.NewRows(m, o)
	if h.compress != "" {
		hint = -1
		r, err := load.Decompress(h.compress, body, l.body.limitMB<<20)
		if err != nil {
			return nil, err
		}
		body, s.closer = r, r
	}
	s.token, body = h.withToken(body)
	if h.parquet {
		d := l.parquetDecoder(ctx, m, body)
		s.dec, s.closer = d, d
		return s, nil
	}
	s.in = load.NewInput(body, hint, l.limits.MaxRowBytes)
	switch {
	case h.arrow:
		s.dec = arrow.NewDecoder(s.in, m, arrow.Options{MaxBytes: l.body.limitMB << 20, Canceled: ctx.Err})
	case h.json:
		s.dec = l.setup.jsonDecoder(s.in, m, h.jsonForm)
	default:
		if h.update != "" {
			h.csv.Padding = load.Missing
		}
		s.dec = csv.NewDecoder(s.in, m.Fields(), h.csv)
	}
	return s, nil
}

func (s *source) close() {
	if s.in != nil {
		s.in.Close()
	}
	if s.closer != nil {
		_ = s.closer.Close() // reading has reported its errors
	}
	s.share.release()
}

// fill decodes into b until it has about n bytes; io.EOF after the last row.
func (s *source) fill(b *block.Block, n int) error {
	if s.done {
		return io.EOF
	}
	s.rows.Start(b)
	if s.share.bulk() > 0 {
		_ = s.share.b.decoders.Acquire(context.Background(), 1) // see body.withoutSlot
		s.body.slot = s.share.b.decoders
		defer func() {
			s.body.slot = nil
			s.share.b.decoders.Release(1)
		}()
	}
	first := b.Rows()
	err := s.dec.Decode(s.rows, n)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := s.rows.Flush(); err != nil {
		return err
	}
	for _, i := range s.negated {
		b.Col(i).Negate(first)
	}
	if s.done = err != nil; !s.done {
		return s.bad.checkSoFar()
	}
	return err
}

// Next implements Blocks. The block before is the caller's to account for by
// now.
func (s *source) Next(ctx context.Context) (*block.Block, error) {
	if b := s.first; b != nil {
		s.first = nil
		return b, nil
	}
	if !s.done {
		b, err := s.part(ctx)
		if err != nil || b.Rows() > 0 {
			return b, err
		}
	}
	if err := s.bad.check(s.rows); err != nil {
		return nil, err
	}
	return nil, io.EOF
}

// part decodes the next block of a stream. While memory is short it stays
// small, so that slow clients pin little memory.
func (s *source) part(ctx context.Context) (*block.Block, error) {
	defer s.body.watch(ctx)()
	s.share.shrink(int64(s.least))
	if err := s.share.grow(ctx, int64(s.least)); err != nil {
		return nil, err
	}
	b := blockFor(s.length, s.rows.Mapping().Types())
	for limit := s.least; ; {
		if err := s.fill(b, limit); s.done {
			return b, nil
		} else if err != nil {
			return nil, err
		}
		limit = min(max(limit, b.Bytes())+collectStep, s.size)
		if b.Bytes() >= s.size || int64(limit) > s.share.b.room(streamPart, &s.share) || !s.share.tryGrow(int64(limit)) {
			return b, nil
		}
	}
}

// collectStep is how many bytes a block grows by before more of the budget is
// asked for. A small body starts with less, since thousands of them may wait for
// their groups.
const collectStep = 256 << 10

// One streamed load takes no more than a fourth of the memory that the others
// leave, and one that is collected for a group no more than half.
const (
	streamPart  = 4
	collectPart = 2
)

func firstStep(length int64) int {
	if length < 0 || length > collectStep {
		return collectStep
	}
	return int(min(collectStep, 4*length+1024))
}

// collect decodes the whole body into one block, unless it outgrows limit
// bytes or, being large, the memory that is left: then complete is false and the
// source continues from there.
func (s *source) collect(ctx context.Context, limit int) (b *block.Block, complete bool, err error) {
	// A Read needs no watch: ctx is the load's, and ends with the connection or its deadline.
	s.body.ctx = ctx
	defer func() { s.body.ctx = nil }()
	b = blockFor(s.length, s.rows.Mapping().Types())
	for step := firstStep(s.length); ; step = collectStep {
		have := b.Bytes()
		if have >= limit {
			return b, false, nil
		}
		need := int64(have + min(step, limit-have))
		if have >= collectStep && (need > s.share.b.room(collectPart, &s.share) || !s.share.tryGrow(need)) {
			return b, false, nil
		}
		if err := s.share.grow(ctx, need); err != nil {
			return nil, false, err
		}
		if err := s.fill(b, int(need)); s.done {
			return b, true, nil
		} else if err != nil {
			return nil, false, err
		}
	}
}
