package insert

import (
	"bytes"
	"cmp"
	"errors"
	"strconv"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// expression reads a value that is not a literal: ErrExpression, or what the
// constant expression computes to.
func (d *Decoder) expression(c *block.Column) error {
	if c.Type().IsNested() {
		return d.nested(c)
	}
	if c.Type().IsSet() {
		return d.set(c)
	}
	return d.evaluate(c)
}

func (d *Decoder) evaluate(c *block.Column) error {
	if !d.Expressions {
		return ErrExpression
	}
	start := d.place()
	if len(d.pending) > 0 && d.pending[0].start == start.pos {
		return d.takeComputed(c)
	}
	e, err := d.parse()
	if err != nil {
		return err
	}
	env := eval.Env{Mode: eval.Values, Into: c.Kind(), Now: d.target.now, Resolve: d.resolve}
	v, err := env.Eval(e)
	switch {
	case errors.Is(err, eval.ErrDeclined):
		return d.delegate(c, start)
	case doriserr.Is(err, doriserr.DataQuality): // a bad value like any other, which need not fail the statement
		text, errText := d.spelled(start)
		bad := value.NewConvError(value.Malformed, c.Type(), token.WithoutKeys(text))
		bad.Reason = err.Error()
		return cmp.Or(errText, error(bad))
	case err != nil:
		return err
	case v.Null:
		return d.null(c)
	}
	d.scratch = v.For(c.Type()).AppendText(d.scratch[:0])
	if v.Type.Kind == value.Boolean {
		return d.truth(c, string(d.scratch) != "0")
	}
	if v.IsNumber() {
		return d.numeral(c, d.scratch, v.Type.Kind)
	}
	if v.Type.IsVar() {
		return d.text(c, d.scratch)
	}
	return d.moment(c, d.scratch)
}

// parsed is an expression and its text.
type parsed struct {
	expr syntax.Expr
	text []byte
}

// parse reads an expression. Rows tend to repeat that of a column, such as now(), which is then
// not parsed again.
func (d *Decoder) parse() (syntax.Expr, error) {
	start := d.pos
	if p, ok := d.parsed[d.at]; ok && bytes.HasPrefix(d.src[start:], p.text) && d.ends(start+len(p.text)) {
		d.pos += len(p.text)
		return p.expr, nil
	}
	lex := token.Lexer{Src: d.src, Pos: start, NoBackslash: d.NoBackslashEscapes}
	if t := lex.Peek(); t.IsWord(d.src, "SELECT") || t.IsWord(d.src, "WITH") {
		// A subquery needs no parentheses of its own here: Compute adds them.
		lex.Expression()
		d.pos = lex.Pos
		return &syntax.Subquery{}, nil
	}
	e, err := syntax.ReadExpr(&lex)
	if d.pos = lex.Pos; err == nil && !d.ends(d.pos) {
		err = d.syntax("{')', ','}")
	}
	if d.parsed == nil {
		d.parsed = map[int]parsed{}
	}
	d.parsed[d.at] = parsed{e, d.src[start:d.pos]}
	return e, err
}

// resolve gives package eval the next parameter, and LAST_INSERT_ID().
func (d *Decoder) resolve(e syntax.Expr) (eval.Value, bool) {
	largeint := value.Type{Kind: value.LargeInt}
	if f, ok := e.(*syntax.Call); ok && f.Name == "last_insert_id" && len(f.Args) == 0 {
		return eval.Literal(largeint, strconv.FormatInt(d.LastInsertID, 10))
	}
	if _, ok := e.(*syntax.Param); !ok || d.params == nil {
		return eval.Value{}, false
	}
	switch t, b, ok := d.params.Next(); {
	case !ok, t.Type == typeNull:
		return eval.Value{Null: true}, ok
	case isIntegerType(t.Type):
		return eval.Literal(largeint, string(AppendParam(nil, t, b)))
	case t.Type == typeFloat, t.Type == typeDouble:
		return eval.Double(value.Float64FromBytes(b)), true
	default:
		return eval.Text(string(AppendParam(nil, t, b))), true
	}
}

// Deferred is an expression for Decoder.Compute. Target is the kind of its column, Instant says that this holds instants,
// and Strict that a failed conversion fails the statement.
type Deferred struct {
	SQL             []byte
	Target          value.Kind
	Instant, Strict bool

	start int
	end   place
}

// Computed is the value of a Deferred: a row of a column.
type Computed struct {
	Column *block.Column
	Row    int
}

// maxDeferred bounds the work that one statement gives to Compute.
const maxDeferred = 100_000

// delegate leaves the expression that was read from start on to Compute. The first pass over
// the rows notes it, and the second one calls takeComputed.
func (d *Decoder) delegate(c *block.Column, start place) error {
	expr, err := d.spelled(start)
	switch {
	case err != nil:
		return err
	case d.Compute == nil:
		return doriserr.New(doriserr.Unsupported, "%s is not supported in VALUES", token.Shown(token.WithoutKeys(expr)))
	case d.pending != nil:
		return errors.New("BUG: an expression of VALUES was not computed")
	case len(d.deferred) == maxDeferred:
		return doriserr.New(doriserr.ExceededLimit, "VALUES has more than %d expressions: split the statement", maxDeferred)
	}
	d.deferred = append(d.deferred, Deferred{expr, c.Kind(), c.Type().IsInstant(), d.target.strict, start.pos, d.place()})
	c.AppendNull()
	return nil
}

// takeComputed passes the next pending expression without reading it again, and appends its value.
func (d *Decoder) takeComputed(c *block.Column) error {
	v := d.computed[0]
	d.back(d.pending[0].end)
	d.pending = d.pending[1:]
	d.computed = d.computed[1:]
	return d.convert(c, v.Column, v.Row)
}

// spelled is the expression that was read from start on, with its parameters written in. It passes all of them.
func (d *Decoder) spelled(start place) ([]byte, error) {
	expr, end := d.src[start.pos:d.pos], d.pos
	d.back(start)
	if d.pos = end; d.params == nil {
		return expr, nil
	}
	return d.params.AppendSQL(nil, expr, d.NoBackslashEscapes)
}
