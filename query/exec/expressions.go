package exec

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"dorisgo/block"
	"dorisgo/doriserr"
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
	wg       sync.WaitGroup

	mu       sync.Mutex
	db       *duck.DB
	programs *simplelru.LRU[string, *program]
	closed   bool
}

// NewExpressions makes an Expressions whose engine is opened when the first
// expression comes: most nodes never see one. It owns the engine.
func NewExpressions(open func() (*duck.DB, error)) *Expressions {
	e := &Expressions{open: open, reads: share.NewQueue(ParquetReads)}
	e.programs, _ = simplelru.NewLRU[string, *program](maxPrograms, nil) //nolint:errcheck // the size is positive
	e.lifetime, e.end = context.WithCancelCause(context.Background())
	return e
}

// Close ends what runs and closes the engine.
func (e *Expressions) Close() error {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.end(stopping())
	e.wg.Wait()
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

	mu      sync.Mutex
	waiting []*evaluation
	running bool
	// retired programs hold no connection between runs.
	retired bool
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
	p.mu.Lock()
	p.retired = true
	idle := !p.running
	p.mu.Unlock()
	if idle {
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
	if err := p.join(v); err != nil {
		return nil, err
	}
	select {
	case <-v.done:
		return v.out, v.err
	case <-ctx.Done():
		// The rows are read for some time yet; they are the program's now.
		return nil, context.Cause(ctx)
	}
}

func (p *program) join(v *evaluation) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = append(p.waiting, v)
	if p.running {
		return nil
	}
	// Close waits for runs, so none may start behind it.
	p.e.mu.Lock()
	defer p.e.mu.Unlock()
	if p.e.closed {
		p.waiting = nil
		return stopping()
	}
	p.running = true
	p.e.wg.Go(p.run)
	return nil
}

// maxBatchBytes bounds what is evaluated together.
const maxBatchBytes = 8 << 20

// run evaluates until no one waits.
func (p *program) run() {
	for {
		batch := p.take()
		if batch == nil {
			return
		}
		p.evaluate(batch)
	}
}

// take is the next requests, in order, that are evaluated together.
func (p *program) take() (batch []*evaluation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	rows, bytes, n := 0, 0, 0
	for _, v := range p.waiting {
		rows, bytes = rows+v.in.Rows(), bytes+v.in.Bytes()
		if n > 0 && (rows > load.MaxBatch || bytes > maxBatchBytes) {
			break
		}
		n++
	}
	if n == 0 {
		p.running, p.waiting = false, nil
		if p.retired {
			p.prepared.Release()
		}
		return nil
	}
	batch, p.waiting = p.waiting[:n:n], p.waiting[n:]
	return batch
}

// evaluate runs a batch. If it fails, each request has its own try: it pays for
// its own rows alone.
func (p *program) evaluate(batch []*evaluation) {
	if len(batch) == 1 {
		v := batch[0]
		v.out, v.err = p.attempt(batch, v.in)
		close(v.done)
		return
	}
	all := block.New(batch[0].in.Types())
	for _, v := range batch {
		all.AppendBlock(v.in)
	}
	out, err := p.attempt(batch, all)
	if err != nil {
		for i := range batch {
			p.evaluate(batch[i : i+1])
		}
		return
	}
	from := 0
	for _, v := range batch {
		v.out = out.Slice(from, from+v.in.Rows())
		from += v.in.Rows()
		close(v.done)
	}
}

// attempt runs the engine until the last request of the batch has given up.
func (p *program) attempt(batch []*evaluation, in *block.Block) (*block.Block, error) {
	ctx, cancel := context.WithCancelCause(share.WithUser(p.e.lifetime, share.User(batch[0].ctx)))
	defer cancel(nil)
	left := make(chan struct{}, len(batch))
	for _, v := range batch {
		defer context.AfterFunc(v.ctx, func() {
			if left <- struct{}{}; len(left) == cap(left) {
				cancel(context.Cause(v.ctx))
			}
		})()
	}
	return p.prepared.Run(ctx, in)
}
