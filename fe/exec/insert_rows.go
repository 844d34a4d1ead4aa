package exec

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/sql/badrows"
	"dorisgo/sql/insert"
	"dorisgo/sql/partition"
)

// keptBytes bounds each buffer that an inserter keeps for the next statement.
const keptBytes = 1 << 20

// spareBlock lets statements for the same table decode their rows into the same memory.
type spareBlock struct {
	*block.Block
	table *meta.Table
}

// empty returns a block for the rows of t, which is valid until the next call.
func (b *spareBlock) empty(t *meta.Table) *block.Block {
	if b.table != t || b.MemSize() > keptBytes {
		b.Block, b.table = block.New(t.Types()), t
	}
	b.Reset()
	return b.Block
}

// decode reads the VALUES of a statement into rows. It also returns where the values come from.
func (in *inserter) decode(ctx context.Context, p *insertPlan, st *statement, rows *block.Block) (insert.Result, rowSource, error) {
	res, err := in.decodeValues(p, st, rows, false)
	if !errors.Is(err, insert.ErrExpression) {
		return res, fromLiterals, err
	}
	from := fromExpressions
	in.decoder.LastInsertID = in.vars.Int("last_insert_id")
	in.decoder.Compute = func(exprs []insert.Deferred, now time.Time) ([]insert.Computed, error) {
		values, source, err := in.evaluator.compute(in.withDeadline(ctx, st, meta.OffMode), exprs, now)
		from = source
		return values, dispatch.NotStored(err)
	}
	res, err = in.decodeValues(p, st, rows, true)
	in.decoder.Compute = nil
	return res, from, err
}

// decodeValues reads the VALUES once. Unless expressions is set, it fails at the first expression.
func (in *inserter) decodeValues(p *insertPlan, st *statement, rows *block.Block, expressions bool) (insert.Result, error) {
	d := &in.decoder
	d.NoBackslashEscapes, d.Rejected, d.Expressions = in.vars.NoBackslashEscapes(), in.srv.rejectedOf(p.table), expressions
	return d.Decode(st.text, p.header.ValuesPos, st.params, p.target, rows)
}

// checkFiltered applies insert_max_filter_ratio, and warns of the rows and values that a statement loses.
func (in *inserter) checkFiltered(res *insert.Result) error {
	if res.Filtered > 0 {
		total, ratio := res.Loaded+res.Filtered, in.vars.MaxFilterRatio()
		if res.Bad != nil {
			if err := in.checkKept(res); err != nil {
				return err
			}
			ratio = in.vars.Float("insert_max_filter_ratio")
		}
		// When the ratio is just reached, the quotient is the same double as the ratio. A product could lie below the count.
		if float64(res.Filtered)/float64(total) > ratio {
			return doriserr.New(doriserr.DataQuality, "Insert has too many filtered data %d/%d insert_max_filter_ratio is %f. first_error_msg: %s",
				res.Filtered, total, ratio, res.FirstError)
		}
	}
	in.warnOfLosses(res)
	return nil
}

// checkKept fails a strict INSERT that would lose a bad row, or that has no good row.
func (in *inserter) checkKept(res *insert.Result) error {
	if !in.vars.InsertStrict() {
		return nil
	}
	if err := res.Bad.Check(int64(res.Loaded)); errors.Is(err, badrows.ErrNoGoodRow) {
		return res.Refusal
	} else if err != nil {
		return doriserr.New(doriserr.DataQuality, "%s. first_error_msg: %s", err, res.FirstError)
	}
	return nil
}

// warnOfLosses warns about the values and rows that an INSERT does not store as they were given.
func (in *inserter) warnOfLosses(res *insert.Result) {
	const cure = "With enable_insert_strict the statement would fail instead"
	in.warnShortYear(res.ShortYear)
	for _, m := range res.Mended {
		in.user.WarnOnce(m.String())
	}
	if res.SkippedDeletes > 0 {
		in.user.WarnOnce(partition.SkipWarning(int64(res.SkippedDeletes)))
	}
	if res.Unconverted > 0 {
		in.srv.Unconverted.Add(int64(res.Unconverted))
		in.user.WarnOnce(fmt.Sprintf("values that could not be converted became NULL or were cut: %d, the first: %s. %s", res.Unconverted, strings.ToValidUTF8(res.FirstUnconverted, "?"), cure))
	}
	if res.Filtered > 0 && res.Bad == nil {
		in.user.WarnOnce(fmt.Sprintf("rows were filtered: %d. first_error_msg: %s. %s", res.Filtered, strings.ToValidUTF8(res.FirstError, "?"), cure))
	}
}

// fillAutoIncrement fills the AUTO_INCREMENT column of rows, and returns the first id that it gave out. If the rows
// brought all their ids, first is 0 and given is the id of the last row, which MySQL reports then. checked says that a duplicate key fails the INSERT.
func (in *inserter) fillAutoIncrement(ctx context.Context, t *meta.Table, rows *block.Block, checked bool) (first int64, given uint64, err error) {
	at := t.AutoColumn()
	if at < 0 || rows.Rows() == 0 {
		return 0, 0, nil
	}
	// Drivers compute the ids of further rows from this variable.
	if in.vars.Int("auto_increment_increment") != 1 {
		return 0, 0, doriserr.New(doriserr.Unsupported, "auto_increment_increment other than 1 is not supported")
	}
	fill := in.srv.IDs.Fill
	if checked {
		fill = in.srv.IDs.FillChecked
	}
	ids, err := fill(ctx, t, rows, in.numbersZero(t))
	if err != nil {
		return 0, 0, err
	}
	if ids.Count == 0 {
		given = uint64(rows.Col(at).Int64(rows.Rows() - 1))
	}
	return ids.First, given, nil
}

// numbersZero reports whether 0 asks for an automatic id, as in MySQL. In Doris, 0 is a value.
func (in *inserter) numbersZero(t *meta.Table) bool {
	return t.MySQL && !in.vars.HasMode(session.NoAutoValueOnZero)
}
