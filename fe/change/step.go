package change

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/insert"
)

// Counts are what a client is told of a statement.
type Counts struct {
	// Matched rows were there, Changed ones of them are different now.
	Matched, Changed int
	// Affected follows MySQL's rules for the statement.
	Affected int
	// FirstID is the lowest automatic id of a row that was inserted, 0 for none.
	FirstID int64
}

func (c *Counts) add(o Counts) {
	c.Matched, c.Changed, c.Affected = c.Matched+o.Matched, c.Changed+o.Changed, c.Affected+o.Affected
	if c.FirstID == 0 || o.FirstID != 0 && o.FirstID < c.FirstID {
		c.FirstID = o.FirstID
	}
}

// Step is what one statement does to one table. It refers to nothing of its session,
// which may continue while a batch still runs the step.
type Step struct {
	table *table
	// conv converts the values that it assigns.
	conv *insert.Converter
	// keys are those whose rows it reads; nil if it only writes.
	keys *keySet
	// deletes is set in the step of a Delete, which writes only the rows that it spares.
	deletes *Delete
	// compute fills in an outcome from what that saw. Without it the step needs the rows
	// that first saw.
	compute func(context.Context, *outcome) error
	// first is the outcome that the client was told, if any.
	first *outcome
	// size estimates the memory that compute holds.
	size int
}

// Converted says which values the step has rounded, or may have misread. The step must have run.
func (s *Step) Converted() insert.Result { return s.conv.Result() }

// outcome is one run of a step.
type outcome struct {
	// saw and counts have an entry for each key.
	saw    []row
	counts []Counts
	wrote  *block.Block
}

func (t *table) newOutcome(saw []row) *outcome {
	return &outcome{saw: saw, counts: make([]Counts, len(saw)), wrote: block.New(t.types)}
}

func (o *outcome) total() (sum Counts) {
	for _, c := range o.counts {
		sum.add(c)
	}
	return sum
}

// Found returns what a step of Update.Found writes and reports.
func (s *Step) Found() (*block.Block, Counts) { return s.first.wrote, s.first.total() }

// run applies the step to the present rows of its keys.
func (s *Step) run(ctx context.Context, rows []row) (*outcome, error) {
	if s.first != nil && slices.EqualFunc(rows, s.first.saw, row.equal) {
		return s.first, nil
	}
	if s.compute == nil {
		return nil, Lost("another one changed a row of %s that it had read", s.table.Name)
	}
	o := s.table.newOutcome(rows)
	err := s.compute(ctx, o)
	switch {
	case s.first == nil, ctx.Err() != nil && err != nil:
		return o, err
	case err != nil:
		return nil, Lost("after the changes of another one, its statement on %s fails: %s", s.table.Name, err)
	case !slices.EqualFunc(o.counts, s.first.counts, func(a, b Counts) bool { return a.Matched == b.Matched }):
		// Affected may differ: two transactions that give a row the same value are in no conflict.
		return nil, Lost("after the changes of another one, its statement affects other rows of %s", s.table.Name)
	}
	return o, nil
}

// Estimates of what the bookkeeping of a step takes, beside its values.
const (
	stepBytes   = 512
	columnBytes = 512
	keyBytes    = 256
)

// bytes estimates the memory of a step that has run.
func (s *Step) bytes() int {
	n := stepBytes + columnBytes*len(s.table.types) + s.size + s.first.wrote.Bytes()
	for i, r := range s.first.saw {
		n += keyBytes + 2*len(s.keys.ids[i]) + r.bytes()
	}
	return n
}

// Lost is error 1213, which tells a client to run its transaction again.
func Lost(why string, args ...any) error {
	return doriserr.New(doriserr.Deadlock, "The transaction was rolled back: "+why+"; try restarting transaction", args...)
}

// Reader reads the visible rows of some keys, which are a block of the key columns. The
// result has all columns, in any order of rows.
type Reader interface {
	Rows(ctx context.Context, t *meta.Table, keys *block.Block) (*block.Block, error)
}
