package point

import (
	"bytes"
	"slices"
	"time"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// The functions here append a literal to a column, and report whether it is exactly a value of
// the column's type.

// appendNext appends the literal that is next in a text.
func appendNext(c *block.Column, l *token.Lexer, loc *time.Location) bool {
	switch t := nextSigned(l); {
	case t.Kind == token.String:
		return appendString(c, token.Unquote(nil, l.Src[t.Pos:t.End], l.NoBackslash), loc)
	case t.IsWord(l.Src, "TRUE"):
		return appendNumber(c, []byte("1"))
	case t.IsWord(l.Src, "FALSE"):
		return appendNumber(c, []byte("0"))
	default:
		return appendNumber(c, l.Src[t.Pos:t.End])
	}
}

func appendConstant(c *block.Column, k constant, loc *time.Location) bool {
	if k.kind == textConstant {
		return appendString(c, k.text, loc)
	}
	return (k.kind == exactConstant || k.kind == truthConstant) && appendNumber(c, k.text)
}

func appendString(c *block.Column, text []byte, loc *time.Location) bool {
	switch c.Type().Kind {
	case value.Char, value.VarChar, value.String:
		return utf8.Valid(text) && c.AppendText(text, &block.ConvertOptions{}) == nil && bytes.Equal(c.Raw(c.Len()-1), text)
	case value.Date, value.DateTime:
		return !value.MayBeginWithDay(text) && appendMoment(c, text, loc) // the translator warns
	case value.Time:
		micros, err := value.ParseTime(text, value.MaxDateTimeScale)
		c.AppendInt64(micros)
		return err == nil && value.RoundDateTime(micros, c.Type().Scale) == micros
	}
	return appendNumber(c, text)
}

func isDigits(text []byte) bool {
	return len(text) > 0 && !slices.ContainsFunc(text, func(c byte) bool { return c < '0' || c > '9' })
}

func appendNumber(c *block.Column, text []byte) bool {
	whole, fraction, point := bytes.Cut(bytes.TrimPrefix(text, []byte("-")), []byte("."))
	// Longer numbers may be compared as DOUBLEs.
	if !isDigits(whole) || point && !isDigits(fraction) || len(whole)+len(fraction) > value.MaxDecimalPrecision {
		return false
	}
	var exact bool
	switch t := c.Type(); t.Kind {
	case value.Boolean:
		exact = string(text) == "0" || string(text) == "1"
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt, value.Decimal:
		exact = len(fraction) <= int(t.Scale)
	}
	return exact && c.AppendText(text, &block.ConvertOptions{}) == nil
}

func appendMoment(c *block.Column, text []byte, loc *time.Location) bool {
	const day = int64(24 * time.Hour / time.Microsecond)
	micros, err := parseMoment(bytes.TrimSpace(text), c.Type(), loc)
	if c.Type().Kind == value.Date {
		c.AppendInt64(micros / day)
		return err == nil && micros%day == 0
	}
	c.AppendInt64(micros)
	return err == nil && value.RoundDateTime(micros, c.Type().Scale) == micros
}

// parseMoment reads a text that is compared with a column of a type.
func parseMoment(text []byte, t value.Type, loc *time.Location) (int64, error) {
	if t.IsInstant() {
		return (&value.Clock{Zone: loc}).Parse(text, value.MaxDateTimeScale)
	}
	return value.ParseDateTime(text, value.MaxDateTimeScale, loc)
}
