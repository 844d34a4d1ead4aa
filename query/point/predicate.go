package point

import (
	"bytes"
	"math/big"
	"slices"
	"time"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Predicate reads a condition as Where does, for a table of any kind. It returns nil unless
// it understands all of it, and no test has several columns. Unlike Where it takes literals
// that are not values of their columns, and matches what a SELECT does (TestPredicateAgrees in
// test/sqltest). evaluate gives the value of an operand that is no literal, or nil.
func Predicate(from From, cond syntax.Expr, loc *time.Location, evaluate func(syntax.Expr) *block.Column) (out block.Predicate) {
	list, all := from.appendComparisons(nil, cond)
	if !all || slices.ContainsFunc(list, func(c comparison) bool { return len(c.cols) > 1 }) {
		return nil
	}
	cols := from.Table.Stored()
	for _, c := range list {
		column := cols[c.cols[0]]
		ops, values := c.onValues(column.Type, loc, evaluate)
		if ops == nil {
			return nil
		}
		for _, op := range ops {
			out = append(out, block.Term{Column: column, Op: op, Values: values})
		}
	}
	return out
}

// place is where a literal lies among the values of a type.
type place uint8

const (
	// undecided is a comparison that no test of the column's own values can stand for.
	undecided place = iota
	// nowhere is NULL, and what becomes NULL when it is compared.
	nowhere
	belowAll
	aboveAll
	// onValue is at a value, afterValue between it and the next.
	onValue
	afterValue
)

// onValues restates a comparison of one column as tests against values of its type. It returns
// no tests if it cannot.
func (c *comparison) onValues(typ value.Type, loc *time.Location, evaluate func(syntax.Expr) *block.Column) ([]block.Op, *block.Block) {
	kept, one := block.New([]value.Type{typ}), block.New([]value.Type{typ})
	op, at, none := c.op, undecided, false
	for _, e := range c.operands {
		k := literalConstant(e)
		if k.kind == noConstant {
			k = valueConstant(evaluate(e))
			if typ.IsInstant() && !function.IsZeroDate(string(k.text)) {
				k = valueConstant(evaluate(syntax.InstantOf(e))) // now() knows which of two equal times it is
			}
		}
		one.Reset()
		if at = locate(one.Col(0), k, loc); at == undecided {
			return nil, nil
		}
		if at == onValue || at == afterValue && op != block.In && op != block.NotIn {
			kept.Col(0).AppendFrom(one.Col(0), 0)
			kept.EndRow()
		}
		none = none || at == nowhere && op != block.In
	}
	never, less := []block.Op{block.IsNull, block.NotNull}, op == block.Less || op == block.LessEqual
	switch {
	case c.operands == nil:
	case c.nullSafe && at == nowhere:
		op = block.IsNull
	case none:
		return never, block.New([]value.Type{typ})
	case kept.Rows() == 0 && (op == block.NotIn || op != block.In && less == (at == aboveAll)):
		op = block.NotNull
	case kept.Rows() == 0:
		return never, kept
	case at == afterValue && less:
		op = block.LessEqual
	case at == afterValue && op == block.GreaterEqual:
		op = block.Greater
	}
	return []block.Op{op}, distinct(kept)
}

// locate finds the place of k. For onValue and afterValue it appends that value to c.
func locate(c *block.Column, k constant, loc *time.Location) place {
	typ := c.Type()
	switch typ.Kind {
	case value.Char, value.VarChar, value.String:
		return locateText(c, k)
	}
	lo, hi := valueRange(typ)
	if lo == nil {
		return undecided
	}
	steps, at := k.steps(typ, loc)
	if steps == nil {
		return at
	}
	floor := new(big.Int).Div(steps.Num(), steps.Denom())
	switch {
	case floor.Cmp(lo) < 0:
		return belowAll
	case floor.Cmp(hi) > 0:
		return aboveAll
	}
	if typ.Kind == value.DateTime || typ.Kind == value.Time {
		floor.Mul(floor, big.NewInt(microsOfStep(typ)))
	}
	if wide, _ := value.Int128FromBig(floor); typ.Width() == 16 {
		c.AppendInt128(wide)
	} else {
		c.AppendInt64(floor.Int64())
	}
	if steps.IsInt() {
		return onValue
	}
	return afterValue
}

// locateText: a text that is too long follows its start, with no value between them.
func locateText(c *block.Column, k constant) place {
	if k.kind == nullConstant {
		return nowhere
	}
	start, at := k.text, onValue
	if n := int(c.Type().Length); n > 0 && len(start) > n {
		start, at = start[:n], afterValue
	}
	if k.kind != textConstant && k.kind != hexConstant || !utf8.Valid(start) ||
		c.AppendText(start, &block.ConvertOptions{}) != nil || !bytes.Equal(c.Raw(0), start) {
		return undecided
	}
	return at
}

// valueRange is the least and the greatest value of a type in its steps, nil if it has none.
func valueRange(t value.Type) (lo, hi *big.Int) {
	switch t.Kind {
	case value.Boolean:
		return big.NewInt(0), big.NewInt(1)
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt:
		hi = new(big.Int).Lsh(big.NewInt(1), uint(8*t.Width()-1))
		lo = new(big.Int).Neg(hi)
		return lo, hi.Sub(hi, big.NewInt(1))
	case value.Decimal:
		hi = new(big.Int).Sub(value.Pow10(int(t.Precision)), big.NewInt(1))
		return new(big.Int).Neg(hi), hi
	case value.Date, value.DateTime:
		return big.NewInt(value.MinDateTime / microsOfStep(t)), big.NewInt(value.MaxDateTime / microsOfStep(t))
	case value.Time:
		return big.NewInt(-value.MaxTime / microsOfStep(t)), big.NewInt(value.MaxTime / microsOfStep(t))
	}
	return nil, nil
}

// microsOfStep is the distance between neighbouring values of a DATE, a DATETIME or a TIME.
func microsOfStep(t value.Type) int64 {
	if t.Kind == value.Date {
		return int64(24 * time.Hour / time.Microsecond)
	}
	return value.Pow10(int(value.MaxDateTimeScale - t.Scale)).Int64()
}
