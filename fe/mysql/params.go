package mysql

import (
	"encoding/binary"
	"math"
	"strconv"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/doriserr"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Bind has p read the parameters from the first one on.
func (a *ExecuteArgs) Bind(p *insert.Params) {
	var long [][]byte
	if len(a.LongData) > 0 {
		long = make([][]byte, len(a.Types))
		for i, b := range a.LongData {
			long[i] = b
		}
	}
	p.Bind(a.Types, a.NullBitmap, a.Values, long)
}

// check walks over all values.
func (a *ExecuteArgs) check() error {
	var p insert.Params
	a.Bind(&p)
	return p.CheckRest()
}

// Literals calls yield for each parameter with its SQL literal, which is
// valid until the next call: NULL, a number, or a text in single quotes with
// quotes doubled and backslashes too (unless noBackslash, for the SQL mode
// NO_BACKSLASH_ESCAPES). It serves statements that have no binary way, where
// the literal goes in the place of the `?`.
func (a *ExecuteArgs) Literals(noBackslash bool, yield func(i int, literal []byte) error) (err error) {
	var p insert.Params
	a.Bind(&p)
	var buf []byte
	for i := range a.Types {
		t, sent, ok := p.Next()
		if !ok {
			return p.CheckRest()
		}
		if buf, err = appendLiteral(buf[:0], t, sent, noBackslash); err != nil {
			return err
		}
		if err := yield(i, buf); err != nil {
			return err
		}
	}
	return nil
}

// Substitute appends sql to dst with each `?` outside of strings, quoted names
// and comments replaced by its parameter's literal.
func (a *ExecuteArgs) Substitute(dst, sql []byte, noBackslash bool) ([]byte, error) {
	at := 0
	err := a.Literals(noBackslash, func(_ int, literal []byte) error {
		i := token.Index(sql, at, '?', noBackslash)
		if i < 0 {
			return doriserr.New(doriserr.Internal, "more parameters than placeholders")
		}
		dst = append(append(dst, sql[at:i]...), literal...)
		at = i + 1
		return nil
	})
	return append(dst, sql[at:]...), err
}

func appendLiteral(b []byte, t insert.ParamType, p []byte, noBackslash bool) ([]byte, error) {
	switch t.Type {
	case proto.MYSQL_TYPE_NULL:
		return append(b, "NULL"...), nil
	case proto.MYSQL_TYPE_FLOAT, proto.MYSQL_TYPE_DOUBLE:
		// A FLOAT has the digits of a DOUBLE, as which it is compared: 36.6 would equal no stored FLOAT.
		return appendFloat(b, value.Float64FromBytes(p))
	case proto.MYSQL_TYPE_DECIMAL, proto.MYSQL_TYPE_NEWDECIMAL:
		if decimalText(p) {
			return append(b, p...), nil
		}
	case proto.MYSQL_TYPE_TINY, proto.MYSQL_TYPE_SHORT, proto.MYSQL_TYPE_INT24, proto.MYSQL_TYPE_LONG, proto.MYSQL_TYPE_LONGLONG:
		return insert.AppendParam(b, t, p), nil
	case proto.MYSQL_TYPE_YEAR:
		return insert.AppendParam(b, insert.ParamType{Type: proto.MYSQL_TYPE_SHORT, Unsigned: t.Unsigned}, p), nil
	case proto.MYSQL_TYPE_DATE, proto.MYSQL_TYPE_DATETIME, proto.MYSQL_TYPE_TIMESTAMP, proto.MYSQL_TYPE_TIME:
		return append(insert.AppendParam(append(b, '\''), t, significant(t.Type, p)), '\''), nil
	}
	return token.AppendString(b, p, noBackslash), nil
}

// significant cuts off what a literal does not show: the time of a DATE, and a fraction of zero.
func significant(typ byte, p []byte) []byte {
	switch n := len(p); {
	case typ == proto.MYSQL_TYPE_DATE:
		return p[:min(n, 4)]
	case n >= 11 && binary.LittleEndian.Uint32(p[n-4:]) == 0:
		return p[:n-4]
	}
	return p
}

func appendFloat(b []byte, f float64) ([]byte, error) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, doriserr.New(doriserr.OutOfRange, "a parameter is not a finite number")
	}
	return strconv.AppendFloat(b, f, 'e', -1, 64), nil
}

// decimalText reports whether p is digits with at most a sign and a point, and
// hence safe as it is.
func decimalText(p []byte) bool {
	digits, points := 0, 0
	for i, x := range p {
		switch {
		case x >= '0' && x <= '9':
			digits++
		case x == '.':
			points++
		case (x == '-' || x == '+') && i == 0:
		default:
			return false
		}
	}
	return digits > 0 && points <= 1
}
