// Package program keeps the engine's plans of small statements, so that the next statement of the same
// shape is not planned again. A shape is the SQL of a translate.Formula with the types of its columns.
//
// Invariants:
//   - A program gives the values that the statement's own query would, or it declines. It declines whatever
//     fails or warns, so errors and warnings are always those of that query (TestProgramsAgree).
//   - The plans that are kept have a bound (TestCacheIsBounded).
package program

import (
	"context"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/sql/expr"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

const (
	// MaxRows bounds the rows of a run. With more, planning is a small part of the work.
	MaxRows = 2048
	// maxBytes bounds the rows that go into a run, and those that come out.
	maxBytes = 16 << 20
	// slots is how many programs run at a time, and so how many plans of one shape are of use.
	slots = 4
	// cacheBytes bounds the SQL of the idle plans, which take about a hundred times as much. Each
	// counts planBytes more, for its connection.
	cacheBytes, planBytes = 256 << 10, 1 << 10
)

// Cache runs formulas in an engine of its own. It is safe for concurrent use.
type Cache struct {
	mu sync.Mutex
	// engine is opened for the first run.
	engine *duck.DB
	logger *slog.Logger
	closed bool
	// shapes are keyed by their SQL. bytes is the sum of their sizes.
	shapes *simplelru.LRU[string, *shape]
	bytes  int
}

// shape has the plans of a formula that are not running.
type shape struct {
	columns []value.Column
	types   []value.Type
	idle    []*duck.Prepared
}

func (s *shape) serves(f *translate.Formula) bool {
	sameColumn := func(a, b value.Column) bool { return a.Name == b.Name && a.Type == b.Type }
	return slices.Equal(s.types, f.Types) && slices.EqualFunc(s.columns, f.Columns, sameColumn)
}

// NewCache returns an empty Cache. The caller closes it.
func NewCache(logger *slog.Logger) *Cache {
	c := &Cache{logger: logger}
	c.shapes, _ = simplelru.NewLRU(math.MaxInt, c.forget) //nolint:errcheck // the size is positive
	return c
}

func (c *Cache) forget(sql string, s *shape) {
	for _, p := range s.idle {
		p.Close()
		c.bytes -= len(sql) + planBytes
	}
}

// Close interrupts the runs, and waits for them.
func (c *Cache) Close() error {
	c.mu.Lock()
	c.closed = true
	c.shapes.Purge()
	engine := c.engine
	c.mu.Unlock()
	if engine == nil {
		return nil
	}
	return engine.Close()
}

// Run computes a formula for rows that have its Columns. Both c and f may be nil. If it returns nil, the caller runs the statement's own query.
func (c *Cache) Run(ctx context.Context, f *translate.Formula, rows *block.Block) *block.Block {
	if c == nil || f == nil || rows.Rows() > MaxRows {
		return nil
	}
	constants := newConstants(f)
	bytes := 0
	for i, b := range f.Constants {
		bytes += rows.Rows() * len(b.Text)
		if bytes > maxBytes {
			return nil
		}
		appendConstant(constants.Col(i), b, rows.Rows())
	}
	constants.EndRows(rows.Rows())
	return c.run(ctx, f, rows.Beside(constants))
}

// newConstants returns an empty block with a column for each constant of f.
func newConstants(f *translate.Formula) *block.Block {
	types := make([]value.Type, len(f.Constants))
	for i, b := range f.Constants {
		types[i] = translate.ConstantType(b)
	}
	return block.New(types)
}

// appendConstant appends a constant to its column so many times.
func appendConstant(c *block.Column, b *expr.Bindable, times int) {
	if c.Type().IsVar() {
		for range times {
			c.AppendBytes([]byte(b.Text))
		}
		return
	}
	n, _ := strconv.ParseInt(b.Text, 10, 64) // these digits have given the constant its type
	for range times {
		c.AppendInt64(n)
	}
}

// run computes a formula for its whole relation.
func (c *Cache) run(ctx context.Context, f *translate.Formula, relation *block.Block) *block.Block {
	p := c.take(f)
	if p == nil {
		return nil
	}
	defer c.put(f, p)
	return p.Try(ctx, relation, maxBytes)
}

// take returns a plan that nobody else has, or nil without an engine.
func (c *Cache) take(f *translate.Formula) *duck.Prepared {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s, ok := c.shapes.Get(f.SQL); ok && s.serves(f) {
		p := s.idle[len(s.idle)-1]
		s.idle = s.idle[:len(s.idle)-1]
		c.bytes -= len(f.SQL) + planBytes
		if len(s.idle) == 0 {
			c.shapes.Remove(f.SQL)
		}
		return p
	}
	if c.engine == nil && !c.closed {
		// An engine that cannot be opened is reported by the statement's own query.
		c.engine, _ = duck.Open(duck.Options{MemoryLimitBytes: 256 << 20, Threads: 1, MaxConcurrent: slots, Unoptimized: true, Logger: c.logger})
	}
	if c.engine == nil {
		return nil
	}
	columns := slices.Clone(f.Columns)
	for i, b := range f.Constants {
		columns = append(columns, value.Column{Name: translate.ConstantName(i, b), Type: translate.ConstantType(b)})
	}
	return c.engine.PrepareSelect(f.SQL, translate.FormulaRelation, columns, f.Types)
}

// put keeps a plan for the next run, in place of those that were used least recently.
func (c *Cache) put(f *translate.Formula, p *duck.Prepared) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.shapes.Get(f.SQL)
	if c.closed || ok && len(s.idle) == slots {
		p.Close()
		return
	}
	if !ok || !s.serves(f) {
		c.shapes.Remove(f.SQL)
		s = &shape{columns: f.Columns, types: f.Types}
		c.shapes.Add(f.SQL, s)
	}
	s.idle = append(s.idle, p)
	c.bytes += len(f.SQL) + planBytes
	for c.bytes > cacheBytes {
		c.shapes.RemoveOldest()
	}
}
