package change

import (
	"bytes"
	"math/big"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// cell is one value of a column.
type cell struct {
	col *block.Column
	i   int
}

func newCell(t value.Type) cell { return cell{col: block.New([]value.Type{t}).Col(0)} }

// quick is an expression that needs no engine, which takes a millisecond for any query:
// an operand, or the sum or difference of two exact numbers.
type quick struct {
	left, right operand
	// op is '+', '-' or 0, and typ the type of its result.
	op  byte
	typ value.Type
}

// operand is a constant, or else a column of the row.
type operand struct {
	constant cell
	column   int
	typ      value.Type
}

var (
	bigint = value.Type{Kind: value.BigInt}
	text   = value.Type{Kind: value.String}
)

func parseQuick(expr string, t *meta.Table, alias string, now time.Time) (q quick, ok bool) {
	switch strings.ToUpper(expr) {
	case "NOW()", "CURRENT_TIMESTAMP", "CURRENT_TIMESTAMP()":
		q.left, ok = constant(value.Type{Kind: value.DateTime}, []byte(now.Format(time.DateTime)))
		return q, ok
	}
	if strings.HasPrefix(expr, "(") && strings.HasSuffix(expr, ")") {
		expr = expr[1 : len(expr)-1]
	}
	l := &token.Lexer{Src: []byte(expr)}
	if q.left, ok = parseOperand(l, t, alias); !ok {
		return q, false
	}
	op := l.Next()
	if !op.Is(l.Src, '+') && !op.Is(l.Src, '-') {
		return q, op.Kind == token.EOF
	}
	if q.right, ok = parseOperand(l, t, alias); !ok || l.Next().Kind != token.EOF {
		return q, false
	}
	a, b := q.left.typ, q.right.typ
	q.op, q.typ = l.Src[op.Pos], bigint
	if a.Kind == value.Decimal || b.Kind == value.Decimal {
		q.typ = value.Type{Kind: value.Decimal, Precision: value.MaxDecimalPrecision, Scale: max(a.Scale, b.Scale)}
	}
	return q, max(wholeDigits(a), wholeDigits(b))+q.typ.Scale < value.MaxDecimalPrecision
}

// wholeDigits bounds the digits before the point; too many for anything but an exact number.
func wholeDigits(t value.Type) uint8 {
	switch t.Kind {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return 20
	case value.Decimal:
		return t.Precision - t.Scale
	}
	return value.MaxDecimalPrecision
}

func parseOperand(l *token.Lexer, t *meta.Table, alias string) (operand, bool) {
	src, tok := l.Src, l.Next()
	word := src[tok.Pos:tok.End]
	switch {
	case tok.Kind == token.String:
		return constant(text, token.Unquote(nil, word, false))
	case tok.Kind == token.Integer, tok.Kind == token.Number:
		return number(word)
	case tok.Is(src, '-'):
		if next := l.Next(); next.Pos == tok.End && (next.Kind == token.Integer || next.Kind == token.Number) {
			return number(src[tok.Pos:next.End])
		}
	case tok.IsWord(src, "NULL"):
		null := newCell(text)
		null.col.AppendNull()
		return operand{constant: null, typ: text}, true
	case tok.IsWord(src, "TRUE"), tok.IsWord(src, "FALSE"):
		return constant(value.Type{Kind: value.Boolean}, bytes.ToLower(word))
	case tok.Kind == token.Word, tok.Kind == token.Quoted:
		if token.Name(word) == alias && l.Peek().Is(src, '.') {
			l.Next()
			tok = l.Next()
		}
		if at := columnIndex(t, token.Name(src[tok.Pos:tok.End])); at >= 0 {
			return operand{column: at, typ: t.Columns[at].Type}, true
		}
	}
	return operand{}, false
}

func number(digits []byte) (operand, bool) {
	_, fraction, point := bytes.Cut(digits, []byte("."))
	switch {
	case len(digits) > value.MaxDecimalPrecision:
		return operand{}, false
	case bytes.ContainsAny(digits, "eE"):
		return constant(value.Type{Kind: value.Double}, digits)
	case point:
		return constant(value.Type{Kind: value.Decimal, Precision: uint8(len(digits)), Scale: uint8(len(fraction))}, digits)
	}
	return constant(bigint, digits)
}

func constant(t value.Type, text []byte) (operand, bool) {
	c := newCell(t)
	return operand{constant: c, typ: t}, c.col.AppendText(text, &block.ConvertOptions{}) == nil
}

func (o *operand) of(r row) cell {
	if o.constant.col != nil {
		return o.constant
	}
	return cell{r.b.Col(o.column), r.i}
}

func (q *quick) eval(r row) (cell, error) {
	a := q.left.of(r)
	if q.op == 0 || a.col.IsNull(a.i) {
		return a, nil
	}
	b := q.right.of(r)
	if b.col.IsNull(b.i) {
		return b, nil
	}
	sum, term := a.scaled(q.typ.Scale), b.scaled(q.typ.Scale)
	if q.op == '-' {
		term.Neg(term)
	}
	sum.Add(sum, term)
	out := newCell(q.typ)
	switch {
	case q.typ.Kind == value.Decimal:
		v, _ := value.Int128FromBig(sum) // parseQuick has counted the digits
		out.col.AppendInt128(v)
	case sum.IsInt64():
		out.col.AppendInt64(sum.Int64())
	default:
		return out, doriserr.New(doriserr.OutOfRange, "BIGINT value %s is out of range", sum)
	}
	return out, nil
}

// scaled is an exact number times 10 to the power of scale.
func (c cell) scaled(scale uint8) (v *big.Int) {
	if c.col.Type().Kind == value.Decimal {
		v = c.col.Int128(c.i).Big()
	} else {
		v = big.NewInt(c.col.Int64(c.i))
	}
	for range scale - c.col.Type().Scale {
		v.Mul(v, big.NewInt(10))
	}
	return v
}
