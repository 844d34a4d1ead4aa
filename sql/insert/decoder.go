package insert

import (
	"cmp"
	"errors"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/badrows"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Decoder turns VALUES lists into rows of a block. Its zero value is ready; a
// session keeps one and sets the fields as its SQL mode changes. It belongs to
// one goroutine.
type Decoder struct {
	// NoBackslashEscapes is the SQL mode of that name.
	NoBackslashEscapes bool
	// Expressions makes values that are not literals be computed, as far as
	// package eval can. Without it they end in ErrExpression.
	Expressions bool
	// Compute, if it is set, gets all other expressions of a statement, with their
	// parameters written in, and returns their values.
	Compute func(exprs []Deferred, now time.Time) ([]Computed, error)
	// MaxBytes bounds the memory of one statement's rows, which defaults make
	// many times larger than its text; 0 is 1 GiB.
	MaxBytes int
	// LastInsertID is the value of that function.
	LastInsertID int64
	// Rejected, if it is set, is the table for the target's bad rows. Result.Bad then has them,
	// and a strict target filters a row instead of failing.
	Rejected *meta.Table
	// Dump, if it is set, reports whether the statement is one of a dump, whose zero dates and
	// bytes get stand-ins (dump.go). It is asked only about such values.
	Dump func() bool

	src    []byte
	pos    int
	target *Target
	// ruled are the ownRules of the table ruledOf.
	ruled   []int
	ruledOf *meta.Table
	params  *Params
	// row is the number of the row being read, from 1; at is the block column
	// being filled.
	row, at int
	res     Result
	// flaw is the first reason to filter the row being read.
	flaw error
	// rowUnconverted counts towards Result.Unconverted unless the row being read is filtered.
	rowUnconverted int
	scratch        []byte
	// deferred are the expressions for Compute. pending are those whose values are yet to be used, and computed those values.
	deferred, pending []Deferred
	computed          []Computed
	// parsed has the last expression of each column.
	parsed map[int]parsed
	// cells has the parameters of the batch being read.
	cells block.Cells
	// nextBatch is the number of rows after which readBatch tries again.
	nextBatch int
	// noBatches lets tests decode every row by itself.
	noBatches bool
}

// defaultMaxBytes is what Decoder.MaxBytes is without a setting.
const defaultMaxBytes = 1 << 30

// rowsBetweenChecks is after how many rows MaxBytes is looked at.
const rowsBetweenChecks = 64

// Result is what became of a statement's rows.
type Result struct {
	// Loaded rows are in the block. Filtered rows were left out for a bad
	// value, which happens only if the target is not strict or they are kept;
	// whether there are too many of them is the caller's decision.
	Loaded, Filtered int
	// SkippedDeletes counts the rows with a delete sign that were left out because their keys have no partition.
	SkippedDeletes int
	// FirstError is the text of the first bad value, of a filtered row or one
	// that became NULL.
	FirstError string
	// Unconverted counts the values of loaded rows that became NULL or were cut, and
	// FirstUnconverted describes the first.
	Unconverted      int
	FirstUnconverted string
	// ShortYear is the first date that may begin with a day or a month, such as 03/09/24.
	ShortYear string
	// Mended tells of the values that have stand-ins.
	Mended []Mended
	// Bad are the filtered rows if there are any and they are kept, Refusal then the error of
	// the first.
	Bad     *badrows.List
	Refusal error
	// FirstID is the first automatic id that a backend gave the rows of a query, or 0.
	FirstID int64
	// Upsert is the position of a row alias or ON DUPLICATE KEY UPDATE after the rows,
	// which the caller has to read; 0 for none.
	Upsert int
}

// Decode reads the rows that start at pos (Header.ValuesPos) of sql into b, which
// has the columns of the target's table. After an error b is as before.
// The errors are *doriserr.Error and ErrExpression.
//
// p is nil unless the statement is a prepared one: each question mark then takes
// the next value of p. Literals may stand beside them.
func (d *Decoder) Decode(sql []byte, pos int, p *Params, t *Target, b *block.Block) (Result, error) {
	base := b.Rows()
	d.src, d.params, d.target = sql, p, t
	err := d.rows(pos, b)
	if p != nil && err == nil {
		err = p.CheckRest()
	}
	if err == nil && d.deferred != nil {
		b.Truncate(base)
		if d.computed, err = d.Compute(d.deferred, t.now); err == nil {
			d.pending = d.deferred
			d.deferred = nil
			err = d.rows(pos, b)
		}
	}
	d.src, d.params, d.target, d.deferred, d.computed, d.parsed = nil, nil, nil, nil, nil, nil
	d.pending = nil
	if err != nil {
		b.Truncate(base)
		if errors.Is(err, block.ErrFull) {
			err = doriserr.Wrap(doriserr.ExceededLimit, err, "the statement is too large")
		}
		return Result{}, err
	}
	d.res.Loaded = b.Rows() - base
	return d.res, nil
}

// rows reads (values), ... from pos to the end of the statement.
func (d *Decoder) rows(pos int, b *block.Block) error {
	d.pos, d.row, d.res, d.flaw, d.rowUnconverted = pos, 0, Result{}, nil, 0
	if d.params != nil {
		d.params.rewind()
		d.nextBatch = 0
	}
	limit := cmp.Or(d.MaxBytes, defaultMaxBytes)
	limit += b.Bytes()
	for {
		if d.row%rowsBetweenChecks == rowsBetweenChecks-1 && b.Bytes() > limit {
			return doriserr.New(doriserr.ExceededLimit, "the rows of the statement take too much memory, row=%d", d.row)
		}
		if d.skip() != '(' {
			return d.syntax("'('")
		}
		start := d.place()
		if batched := d.readBatch(b); !batched {
			d.pos++
			d.row++
			if err := d.readRow(b); err != nil {
				return err
			}
		}
		if d.flaw != nil {
			d.keep(start)
		}
		switch c := d.skip(); {
		case c == ',':
			d.pos++
		case c == ';':
			d.pos++
			return d.end()
		case d.pos == len(d.src):
			return d.end()
		case startsUpsert(d.src, (&token.Lexer{Src: d.src, Pos: d.pos}).Next()):
			d.res.Upsert = d.pos
			return nil
		default:
			return d.syntax("{<EOF>, ';', ','}")
		}
	}
}

func startsUpsert(sql []byte, t token.Token) bool { return t.IsWord(sql, "ON") || t.IsWord(sql, "AS") }

// end checks what follows the statement.
func (d *Decoder) end() error {
	if !token.OnlyBlank(d.src[d.pos:]) {
		return d.syntax("<EOF>")
	}
	return nil
}

// readRow reads one row after its opening parenthesis and closes it.
func (d *Decoder) readRow(b *block.Block) error {
	t := d.target
	bad := false
	n := 0
	for ; ; n++ {
		if n == 0 && t.all && d.skip() == ')' {
			return d.emptyRow(b)
		}
		if n == len(t.cols) {
			return d.columnCount()
		}
		d.at = t.cols[n]
		if err := d.value(b.Col(d.at)); err != nil {
			if err = d.rejected(b.Col(d.at), err, &bad); err != nil {
				return err
			}
		}
		c := d.peek()
		if !endsValue(c) {
			c = d.skip()
		}
		if !endsValue(c) {
			return d.syntax("{')', ','}")
		}
		d.pos++
		if c == ')' {
			break
		}
	}
	if n+1 != len(t.cols) {
		return d.columnCount()
	}
	return d.endRow(b, bad)
}

// endRow completes a row with its defaults, or drops a bad one.
func (d *Decoder) endRow(b *block.Block, bad bool) error {
	t := d.target
	if bad {
		d.res.Filtered++
		d.rowUnconverted = 0
		b.Truncate(b.Rows())
		return nil
	}
	for _, i := range t.fill {
		if err := t.appendFill(b.Col(i), i); err != nil {
			return err
		}
	}
	for _, at := range d.ownRules() {
		if c := b.Col(at); c.Kind() == value.SmallInt {
			completeYear(c)
		}
	}
	return d.admit(b)
}

// admit ends a complete row, unless it has no partition.
func (d *Decoder) admit(b *block.Block) error {
	switch reason := d.target.filter.Refuses(b, b.Rows(), 1); {
	case reason == "", d.deferred != nil: // the pass with the computed values decides
		b.EndRow()
		d.res.Unconverted += d.rowUnconverted
	case d.target.filter.Skips(b, b.Rows()):
		d.res.SkippedDeletes++
		b.Truncate(b.Rows())
	case d.target.strict && d.Rejected == nil:
		return d.noPartition(reason)
	default:
		if d.Rejected != nil {
			d.flaw = d.noPartition(reason)
		}
		d.res.Filtered++
		d.res.FirstError = cmp.Or(d.res.FirstError, reason)
		b.Truncate(b.Rows())
	}
	d.rowUnconverted = 0
	return nil
}

// emptyRow is the row of (): every column takes its default.
func (d *Decoder) emptyRow(b *block.Block) error {
	d.pos++
	for i := range b.NumCols() {
		d.at = i
		if err := d.defaultValue(b.Col(i)); err != nil {
			return err
		}
	}
	return d.admit(b)
}

// skip passes over blanks and comments and gives the next byte, 0 at the end
// and at a comment that never ends (which no caller expects, so that it comes
// out as a syntax error).
func (d *Decoder) skip() byte {
	if c := d.peek(); c > '/' || c == '\'' || c == '(' || endsValue(c) {
		return c
	}
	pos, ok := token.SkipBlank(d.src, d.pos)
	d.pos = pos
	if !ok || pos == len(d.src) {
		return 0
	}
	return d.src[pos]
}

// peek is the next byte, 0 at the end. Unlike skip, it is inlined.
func (d *Decoder) peek() byte {
	if d.pos < len(d.src) {
		return d.src[d.pos]
	}
	return 0
}

func endsValue(c byte) bool { return c == ',' || c == ')' }

// syntax is the parse error at the present position.
func (d *Decoder) syntax(expecting string) error {
	l := token.Lexer{Src: d.src, Pos: d.pos, NoBackslash: d.NoBackslashEscapes}
	return token.SyntaxError(d.src, l.Next(), expecting)
}

func (d *Decoder) columnCount() error {
	return doriserr.New(doriserr.ColumnCount, "Column count doesn't match value count at row %d", d.row)
}
