package insert

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"

	"dorisgo/block"
	"dorisgo/sql/function"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// value reads one value and appends it to c.
func (d *Decoder) value(c *block.Column) error {
	b := d.peek()
	if b <= '/' {
		b = d.skip()
	}
	switch {
	case b == '\'' || b == '"':
		return d.quoted(c)
	case b-'0' < 10 || b == '-' || b == '+' || b == '.':
		return d.number(c)
	case b == '?' && d.params != nil:
		d.pos++
		if !endsValue(d.peek()) && !d.ends(d.pos) {
			d.pos--
			return d.expression(c)
		}
		return d.param(c)
	case token.IsWordByte(b):
		return d.word(c)
	case b == ')' || b == ',':
		return d.syntax("expression")
	}
	return d.expression(c)
}

// ends reports whether the value ends at p: a comma or parenthesis follows.
func (d *Decoder) ends(p int) bool {
	if p < len(d.src) && (d.src[p] == ',' || d.src[p] == ')') {
		return true
	}
	p, ok := token.SkipBlank(d.src, p)
	return !ok || p == len(d.src) || d.src[p] == ',' || d.src[p] == ')'
}

// text appends b by the rules of the column's type. What is too long for a CHAR
// or VARCHAR is cut at a character's edge unless the target is strict.
func (d *Decoder) text(c *block.Column, b []byte) error {
	if string(b) == "0" && function.IsYear(d.target.table.Columns[d.at].Declared) {
		b = []byte("00") // unlike the number, it means 2000
	}
	return d.unquoted(c, b)
}

// unquoted is text for what may have been a number.
func (d *Decoder) unquoted(c *block.Column, b []byte) error {
	b, err := value.AsDeclared(b, c.Type(), d.target.table.Columns[d.at].Declared, d.target.opts.Lossy)
	if err != nil {
		return err
	}
	err = d.appendText(c, b, &d.target.opts)
	if err != nil {
		err = d.mend(c, b, err)
	}
	if err == nil || d.target.strict || c.Type().Length == 0 {
		return err
	}
	conv, ok := errors.AsType[*value.ConvError](err)
	if !ok || conv.Kind != value.TooLong {
		return err
	}
	d.altered(conv)
	return c.AppendText(value.TruncateUTF8(b, int(c.Type().Length)), &d.target.opts)
}

// appendText appends the value of a text, and notes a short year in the Result.
func (d *Decoder) appendText(c *block.Column, text []byte, o *block.ConvertOptions) error {
	date, err := c.Convert(text, o)
	if err == nil && date != nil && d.res.ShortYear == "" {
		d.res.ShortYear = string(date)
	}
	return err
}

// null appends NULL if the column may have it.
func (d *Decoder) null(c *block.Column) error {
	if !d.target.table.Columns[d.at].TakesNull() {
		return errNull
	}
	c.AppendNull()
	return nil
}

// quoted reads a string literal.
func (d *Decoder) quoted(c *block.Column) error {
	start := d.pos
	body, end, plain := d.plainString(start)
	if end < 0 {
		return d.syntax("string")
	}
	if !d.ends(end) {
		return d.expression(c)
	}
	d.pos = end
	if !plain {
		d.scratch = token.Unquote(d.scratch[:0], d.src[start:end], d.NoBackslashEscapes)
		body = d.scratch
	}
	return d.bytes(c, body)
}

// plainString finds the end of the string at p, -1 without one. plain says
// that body, the bytes between the quotes, is its text.
func (d *Decoder) plainString(p int) (body []byte, end int, plain bool) {
	rest := d.src[p+1:]
	n := bytes.IndexByte(rest, d.src[p])
	if n < 0 {
		return nil, -1, false
	}
	body = rest[:n]
	if (n+1 == len(rest) || rest[n+1] != d.src[p]) &&
		(d.NoBackslashEscapes || bytes.IndexByte(body, '\\') < 0) {
		return body, p + n + 2, true
	}
	return nil, token.StringEnd(d.src, p, d.NoBackslashEscapes), false
}

// number reads a number literal with an optional sign.
func (d *Decoder) number(c *block.Column) error {
	src, p := d.src, d.pos
	if src[p] == '-' || src[p] == '+' {
		p++
	}
	digits := p
	var v int64
	for p < len(src) && src[p]-'0' < 10 {
		v = v*10 + int64(src[p]-'0')
		p++
	}
	if n := p - digits; n == 0 || n > 18 || !d.ends(p) {
		return d.longNumber(c, digits)
	}
	if src[d.pos] == '-' {
		v = -v
	}
	if k := c.Kind(); k >= value.TinyInt && k <= value.BigInt && value.InIntegerRange(v, k) {
		d.pos = p
		c.AppendInt64(v)
		return nil
	}
	return d.appendNumber(c, digits, p)
}

// longNumber reads what number leaves over: points, exponents, long digits,
// hexadecimal, and expressions.
func (d *Decoder) longNumber(c *block.Column, digits int) error {
	l := token.Lexer{Src: d.src, Pos: digits}
	t := l.Next()
	if t.Pos != digits || !d.ends(t.End) {
		return d.expression(c)
	}
	switch t.Kind {
	case token.Integer, token.Number:
		return d.appendNumber(c, digits, t.End)
	case token.HexNumber:
		if digits == d.pos {
			d.pos = t.End
			return d.hex(c, d.src[t.Pos+2:t.End])
		}
	}
	return d.expression(c)
}

// appendNumber appends the number whose digits lie between, with the sign
// before them.
func (d *Decoder) appendNumber(c *block.Column, digits, end int) error {
	neg := d.src[d.pos] == '-'
	start := digits
	if neg {
		start = d.pos
	}
	d.pos = end
	if !c.Type().IsVar() {
		return d.numeral(c, d.src[start:end], value.Decimal)
	}
	d.scratch = appendPlain(d.scratch[:0], d.src[digits:end], neg)
	return d.numeral(c, d.scratch, value.Decimal)
}

// appendPlain appends the text that a number literal has as a string: no
// leading zeros, a digit before the point, no exponent unless it is large.
func appendPlain(dst, lit []byte, neg bool) []byte {
	if bytes.IndexByte(lit, 'e') >= 0 || bytes.IndexByte(lit, 'E') >= 0 {
		if v, err := value.ParseFloat(lit, value.Double); err == nil {
			if neg {
				v = -v
			}
			return value.AppendFloat(dst, v, value.Double)
		}
	}
	for len(lit) > 1 && lit[0] == '0' && lit[1] != '.' {
		lit = lit[1:]
	}
	lit = bytes.TrimSuffix(lit, []byte("."))
	if neg && !(len(lit) == 1 && lit[0] == '0') {
		dst = append(dst, '-')
	}
	if lit[0] == '.' {
		dst = append(dst, '0')
	}
	return append(dst, lit...)
}

// hex appends the bytes of a hexadecimal literal to strings, its number to
// every other type.
func (d *Decoder) hex(c *block.Column, digits []byte) error {
	if len(digits)%2 == 1 {
		digits = append([]byte("0"), digits...)
	}
	out, _ := hex.AppendDecode(d.scratch[:0], digits) // the callers have checked them
	d.scratch = out
	if c.Type().IsVar() {
		return d.bytes(c, out)
	}
	return d.bigEndian(c, out)
}

// bigEndian appends the number that some bytes are.
func (d *Decoder) bigEndian(c *block.Column, raw []byte) error {
	number := bytes.TrimLeft(raw, "\x00")
	if len(number) > 15 {
		return value.NewConvError(value.OutOfRange, c.Type(), fmt.Appendf(nil, "%X", raw))
	}
	var v value.Int128
	for _, b := range number {
		v = value.Int128{Hi: v.Hi<<8 | int64(v.Lo>>56), Lo: v.Lo<<8 | uint64(b)}
	}
	d.scratch = value.AppendInt128(d.scratch[:0], v)
	return d.text(c, d.scratch)
}
