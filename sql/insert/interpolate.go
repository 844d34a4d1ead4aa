package insert

import (
	"bytes"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// AppendSQL appends sql with each question mark replaced by the next parameter as a literal.
// noBackslash is the SQL mode NO_BACKSLASH_ESCAPES in which sql is read.
func (p *Params) AppendSQL(dst, sql []byte, noBackslash bool) ([]byte, error) {
	done := 0
	for at := token.Index(sql, 0, '?', noBackslash); at >= 0; at = token.Index(sql, done, '?', noBackslash) {
		pt, b, ok := p.Next()
		if !ok {
			return nil, malformed("the statement has more parameters than the packet")
		}
		dst = append(dst, sql[done:at]...)
		var err error
		if dst, err = appendLiteral(dst, pt, b, noBackslash); err != nil {
			return nil, err
		}
		done = at + 1
	}
	return append(dst, sql[done:]...), nil
}

func appendLiteral(dst []byte, t ParamType, b []byte, noBackslash bool) ([]byte, error) {
	switch {
	case t.Type == typeNull:
		return append(dst, "NULL"...), nil
	case isIntegerType(t.Type):
		return appendNumberText(dst, AppendParam(nil, t, b)), nil
	case t.Type == typeFloat, t.Type == typeDouble:
		v := value.Float64FromBytes(b)
		if v-v != 0 {
			return nil, doriserr.New(doriserr.OutOfRange, "a parameter is not a finite number")
		}
		return appendNumberText(dst, AppendParam(nil, t, b)), nil
	case t.Type == typeDecimal, t.Type == typeNewDecimal:
		if _, err := value.ParseFloat(b, value.Double); err == nil && len(b) > 0 && b[len(b)-1]-'0' < 10 {
			return appendNumberText(dst, b), nil
		}
	}
	return token.AppendString(dst, AppendParam(nil, t, b), noBackslash), nil
}

// appendNumberText appends a number without blanks before it. A minus sign is
// set off, so that it makes no comment with one that stands before.
func appendNumberText(dst, b []byte) []byte {
	b = bytes.TrimLeftFunc(b, func(c rune) bool { return c <= ' ' })
	if len(b) > 0 && b[0] == '-' {
		dst = append(dst, ' ')
	}
	return append(dst, b...)
}
