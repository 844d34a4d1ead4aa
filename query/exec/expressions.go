package exec

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/batch"
	"dorisgo/internal/share"
	"dorisgo/load"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// maxPrograms is how many programs are kept for later loads of the same
// mapping; each that was used holds a connection of the engine.
const maxPrograms = 128

// Expressions compiles and evaluates the expressions of loads. It is safe for
// concurrent use.
type Expressions struct {
	open func() (*duck.DB, error)
	// reads has room for the Parquet files that are read at a time.
	reads *share.Queue

	lifetime context.Context
	end      context.CancelCauseFunc
	rounds   *batch.Batcher[*program, round]

	mu       sync.Mutex
	db       *duck.DB
	programs *simplelru.LRU[string, *program]
	closed   bool
}

// NewExpressions makes an Expressions whose engine is opened when the first
// expression comes: most nodes never see one. It owns the engine.
func NewExpressions(open func() (*duck.DB, error)) *Expressions {
	e := &Expressions{open: open, reads: share.NewQueue(ParquetReads), rounds: batch.New[*program](batch.Options[round]{Run: (*round).run})}
	e.programs, _ = simplelru.NewLRU[string, *program](maxPrograms, nil) //nolint:errcheck // the size is positive
	e.lifetime, e.end = context.WithCancelCause(context.Background())
	return e
}

// Close ends what runs and closes the engine.
func (e *Expressions) Close() error {
	e.mu.Lock()
	first := !e.closed
	e.closed = true
	e.mu.Unlock()
	e.end(stopping())
	if first {
		e.rounds.Close()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range e.programs.Values() {
		p.close()
	}
	if e.db == nil {
		return nil
	}
	return e.db.Close()
}

func stopping() error {
	return doriserr.New(doriserr.Stopping, "the backend is stopping")
}

// engine is the engine, opened by the first who asks.
func (e *Expressions) engine() (*duck.DB, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, stopping()
	}
	if e.db == nil {
		db, err := e.open()
		if err != nil {
			return nil, fmt.Errorf("cannot open the engine of loads: %w", err)
		}
		e.db = db
	}
	return e.db, nil
}

// Compile is a load.Compile. What the engine has against the expressions is
// known when it returns.
func (e *Expressions) Compile(ctx context.Context, s *load.ProgramSpec) (*load.Program, error) {
	key := specKey(s)
	if p := e.cached(key); p != nil {
		return &p.Program, nil
	}
	db, err := e.engine()
	if err != nil {
		return nil, err
	}
	p, timed, err := e.translate(ctx, db, s)
	if err != nil {
		return nil, err
	}
	if err := p.prepared.Check(ctx); err != nil {
		p.close()
		return nil, s.Outputs[0].Wrap(err)
	}
	if timed {
		// Good for this request alone.
		p.retire()
		return &p.Program, nil
	}
	return &e.keep(key, p).Program, nil
}

// specKey has everything that results depend on but the time.
func specKey(s *load.ProgramSpec) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "%s", s.Now.Location())
	for _, o := range s.Outputs {
		fmt.Fprintf(&sb, "\x00%s\x00%t %t %v", o.Text, o.OverColumns, o.Condition, o.Want)
	}
	sb.WriteString("\x00\x00")
	sb.WriteString(strings.Join(s.Sources, "\x00"))
	for _, c := range s.Columns {
		fmt.Fprintf(&sb, "\x00%s\x00%v", c.Name, c.Type)
	}
	return sb.String()
}

func (e *Expressions) cached(key string) *program {
	e.mu.Lock()
	defer e.mu.Unlock()
	p, _ := e.programs.Get(key)
	return p
}

// keep remembers a program, unless another request was faster, and lets the
// least recently used one go.
func (e *Expressions) keep(key string, p *program) *program {
	kept, gone := e.remember(key, p)
	if gone != nil {
		gone.retire()
	}
	return kept
}

func (e *Expressions) remember(key string, p *program) (kept, gone *program) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return p, p
	}
	if first, ok := e.programs.Get(key); ok {
		return first, p
	}
	if e.programs.Len() == maxPrograms {
		_, gone, _ = e.programs.RemoveOldest()
	}
	e.programs.Add(key, p)
	return p, gone
}

// translate makes a program of a spec's expressions.
func (e *Expressions) translate(ctx context.Context, db *duck.DB, s *load.ProgramSpec) (p *program, timed bool, err error) {
	sources := make([]translate.Input, len(s.Sources))
	for i, name := range s.Sources {
		sources[i] = translate.Input{Name: name, Type: value.Type{Kind: value.String}, SQL: fmt.Sprintf("s%d", i)}
	}
	columns := make([]translate.Input, len(s.Columns))
	for i, c := range s.Columns {
		columns[i] = translate.Input{Name: c.Name, Type: c.Type, SQL: fmt.Sprintf("c%d", i)}
	}
	usedSources, usedColumns := make([]bool, len(sources)), make([]bool, len(columns))
	p = &program{e: e}
	var exprs []string
	var scalars []*translate.Scalar
	for _, o := range s.Outputs {
		inputs, used := sources, usedSources
		if o.OverColumns {
			inputs, used = columns, usedColumns
		}
		x, err := translate.NewScalar(o.Text, inputs, translate.ScalarOptions{Want: o.Want, Condition: o.Condition, Unknown: o.Unknown}, &translate.Env{Now: s.Now, Ended: ctx.Err})
		if err != nil {
			return nil, false, o.Wrap(err)
		}
		exprs, scalars = append(exprs, x.SQL), append(scalars, x)
		p.Types, p.Uses = append(p.Types, x.Type), append(p.Uses, x.Uses)
		timed = timed || x.Timed
		for _, i := range x.Uses {
			used[i] = true
		}
	}
	p.Sources, p.Columns = indexes(usedSources), indexes(usedColumns)
	if len(p.Sources)+len(p.Columns) == 0 {
		p.Sources = []int{0} // the rows must be counted
	}
	var cols []value.Column
	for _, i := range p.Sources {
		cols = append(cols, value.Column{Name: sources[i].SQL, Type: sources[i].Type})
	}
	for _, i := range p.Columns {
		cols = append(cols, value.Column{Name: columns[i].SQL, Type: columns[i].Type})
	}
	exprs, later := p.listProbes(s, scalars, exprs)
	texts := func(n int) []value.Type { return slices.Repeat([]value.Type{{Kind: value.String}}, n) }
	p.prepared, p.Eval = db.Prepare(cols, exprs, slices.Concat(p.Types, texts(len(exprs)-len(p.Types)))), p.eval
	if later != nil {
		p.prober = &program{e: e, prepared: db.Prepare(cols, later, texts(len(later)))}
		p.prober.Eval, p.Prober = p.prober.eval, &p.prober.Program
	}
	return p, timed, nil
}

// listProbes fills in the program's probes. It adds the SQL of the hidden ones to exprs, and
// returns that of the others as later.
func (p *program) listProbes(s *load.ProgramSpec, scalars []*translate.Scalar, exprs []string) (all, later []string) {
	for n, x := range scalars {
		probe := load.Probe{Output: n, Nested: s.Outputs[n].Want.IsNested()}
		for _, i := range x.Uses {
			if s.Outputs[n].OverColumns {
				probe.Inputs = append(probe.Inputs, len(p.Sources)+slices.Index(p.Columns, i))
			} else {
				probe.Inputs = append(probe.Inputs, slices.Index(p.Sources, i))
			}
		}
		for finds, sql := range []string{load.Unreadable: x.Unreadable, load.Fraction: x.Fraction, load.ShortYear: x.ShortYear} {
			if sql == "" {
				continue
			}
			probe.Finds = load.Misread(finds)
			into := &later
			if probe.Hidden = x.Hidden && probe.Finds == load.Unreadable; probe.Hidden {
				into = &exprs
			}
			probe.Result = len(*into)
			p.Probes, *into = append(p.Probes, probe), append(*into, sql)
		}
	}
	return exprs, later
}

func indexes(used []bool) (out []int) {
	for i, u := range used {
		if u {
			out = append(out, i)
		}
	}
	return out
}

// program is a compiled set of expressions. Requests that wait for it while it
// runs are evaluated together when that run ends: no one waits for company.
type program struct {
	load.Program
	e        *Expressions
	prepared *duck.Prepared
	// prober is the Prober, or nil. It takes a connection only when a row gives cause.
	prober *program

	// retired programs hold no connection between runs.
	retired, running atomic.Bool
}

// evaluation is one request's rows.
type evaluation struct {
	ctx  context.Context
	in   *block.Block
	out  *block.Block
	err  error
	done chan struct{}
}

// retire is called for a program that no one will find any more; who has it may
// still use it.
func (p *program) retire() {
	p.retired.Store(true)
	if !p.running.Load() {
		p.prepared.Release()
	}
	if p.prober != nil {
		p.prober.retire()
	}
}

func (p *program) close() {
	p.prepared.Close()
	if p.prober != nil {
		p.prober.close()
	}
}

func (p *program) eval(ctx context.Context, in *block.Block) (*block.Block, error) {
	v := &evaluation{ctx: ctx, in: in, done: make(chan struct{})}
	if b, first := p.e.rounds.Join(p, func(r *round) bool { return r.add(p, v) }); first {
		p.e.rounds.Go(b)
	}
	select {
	case <-v.done:
		return v.out, v.err
	case <-ctx.Done():
		// The rows are read for some time yet; they are the program's now.
		return nil, context.Cause(ctx)
	}
}

// maxBatchBytes bounds what is evaluated together.
const maxBatchBytes = 8 << 20

// round is the requests that a program evaluates together, in order.
type round struct {
	program     *program
	requests    []*evaluation
	rows, bytes int
}

// add reports whether the round has room for a request.
func (r *round) add(p *program, v *evaluation) bool {
	rows, bytes := r.rows+v.in.Rows(), r.bytes+v.in.Bytes()
	if r.requests != nil && (rows > load.MaxBatch || bytes > maxBatchBytes) {
		return false
	}
	*r = round{p, append(r.requests, v), rows, bytes}
	return true
}

func (r *round) run() {
	p := r.program
	p.running.Store(true)
	p.evaluate(r.requests)
	p.running.Store(false)
	if p.retired.Load() {
		p.prepared.Release()
	}
}

// evaluate runs a batch. If it fails, each request has its own try: it pays for
// its own rows alone.
func (p *program) evaluate(requests []*evaluation) {
	if len(requests) == 1 {
		v := requests[0]
		v.out, v.err = p.attempt(requests, v.in)
		close(v.done)
		return
	}
	all := block.New(requests[0].in.Types())
	for _, v := range requests {
		all.AppendBlock(v.in)
	}
	out, err := p.attempt(requests, all)
	if err != nil {
		for i := range requests {
			p.evaluate(requests[i : i+1])
		}
		return
	}
	from := 0
	for _, v := range requests {
		v.out = out.Slice(from, from+v.in.Rows())
		from += v.in.Rows()
		close(v.done)
	}
}

// attempt runs the engine until the last request of the batch has given up.
func (p *program) attempt(requests []*evaluation, in *block.Block) (*block.Block, error) {
	if err := context.Cause(p.e.lifetime); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(share.WithUser(p.e.lifetime, share.User(requests[0].ctx)))
	defer cancel(nil)
	left := make(chan struct{}, len(requests))
	for _, v := range requests {
		defer context.AfterFunc(v.ctx, func() {
			if left <- struct{}{}; len(left) == cap(left) {
				cancel(context.Cause(v.ctx))
			}
		})()
	}
	return p.prepared.Run(ctx, in)
}
