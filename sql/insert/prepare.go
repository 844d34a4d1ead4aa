package insert

import (
	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// MaxParams is the most parameters that a statement can have: the protocol
// counts them in two bytes.
const MaxParams = 65535

// Prepared is an INSERT ... VALUES statement with parameters. It is immutable.
type Prepared struct {
	Header *Header
	// SQL is the statement's text, a copy; Decoder.Decode reads it from
	// Header.ValuesPos on.
	SQL []byte
	// Params is the number of parameters, Rows that of rows, Width that of
	// the values of each row.
	Params, Rows, Width int
	// Upsert says that a row alias or ON DUPLICATE KEY UPDATE follows the rows. Params
	// counts the parameters there too.
	Upsert bool
}

// CountParams is the number of parameters of any statement, refused if the
// protocol cannot tell it.
func CountParams(sql []byte, noBackslash bool) (int, error) {
	n := token.Params(sql, noBackslash)
	if n > MaxParams {
		return 0, tooManyParams()
	}
	return n, nil
}

func tooManyParams() error {
	return doriserr.New(doriserr.TooManyParameters, "Prepared statement contains too many placeholders")
}

// Prepare reads an INSERT statement to be executed many times. For INSERT ...
// SELECT only Header, SQL and Params are set.
func Prepare(sql []byte, noBackslash bool) (*Prepared, error) {
	h, err := parseStatement(sql, noBackslash)
	if err != nil {
		return nil, err
	}
	if h.Set {
		if sql, err = SetAsValues(sql, &h, noBackslash); err != nil {
			return nil, err
		}
		return Prepare(sql, noBackslash)
	}
	p := &Prepared{Header: &h, SQL: append([]byte(nil), sql...)}
	if h.Select {
		p.Params, err = CountParams(sql, noBackslash)
		return p, err
	}
	r := rowReader{Src: p.SQL, Pos: h.ValuesPos, NoBackslash: noBackslash, p: p}
	if err := token.Try(r.rows); err != nil {
		return nil, err
	}
	if p.Upsert {
		p.Params, err = CountParams(sql, noBackslash)
	}
	return p, err
}

// Check compares the statement with the table it writes to.
func (p *Prepared) Check(t *Target) error {
	if p.Width == t.Width() || p.Width == 0 && t.all {
		return nil
	}
	return doriserr.New(doriserr.ColumnCount, "Column count doesn't match value count at row 1. "+
		"Column size: %d does not match with target column size: %d", p.Width, t.Width())
}

// rowReader goes over the values of a statement without a target.
type rowReader struct {
	token.Parser
	p *Prepared
}

func (r *rowReader) rows() {
	for more := true; more; more = r.AcceptSign(',') {
		width := r.row()
		r.p.Rows++
		if r.p.Rows == 1 {
			r.p.Width = width
		}
		if width != r.p.Width {
			r.Fail(doriserr.New(doriserr.ColumnCount, "Column count doesn't match value count at row %d", r.p.Rows))
		}
	}
	r.p.Upsert = startsUpsert(r.Src, r.Peek())
	if !r.p.Upsert && !token.OnlyBlank(r.Src[r.Pos:]) {
		r.Wrong(r.Peek(), "{<EOF>, ','}")
	}
}

// row reads a row and counts its values.
func (r *rowReader) row() (width int) {
	r.ExpectSign('(')
	for more := !r.AcceptSign(')'); more; more = r.value() {
		width++
	}
	return width
}

// value reads one value and the sign after it, and reports whether another value follows.
func (r *rowReader) value() (more bool) {
	src := r.Src
	for depth, first := 0, true; ; first = false {
		switch t := r.Next(); {
		case t.Kind == token.EOF, t.Kind == token.Unterminated, t.Is(src, ';'):
			r.Wrong(t, "{')', ','}")
		case t.Kind == token.Param:
			if r.p.Params++; r.p.Params > MaxParams {
				r.Fail(tooManyParams())
			}
		case t.Opens(src):
			depth++
		case depth > 0 && t.Closes(src):
			depth--
		case depth == 0 && (t.Is(src, ')') || t.Is(src, ',')):
			if first {
				r.Wrong(t, "expression")
			}
			return t.Is(src, ',')
		}
	}
}
