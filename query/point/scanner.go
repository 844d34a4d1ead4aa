package point

import (
	"bytes"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// From is the one table of a statement.
type From struct {
	// Alias is empty if the table goes by its name.
	DB, Alias string
	Table     *meta.Table
}

// scanner stands at a token. A copy is a place to return to.
type scanner struct {
	lex token.Lexer
	tok token.Token
}

func scan(text []byte) scanner {
	s := scanner{lex: token.Lexer{Src: text}}
	s.next()
	return s
}

func (s *scanner) next()        { s.tok = s.lex.Next() }
func (s *scanner) text() []byte { return s.lex.Src[s.tok.Pos:s.tok.End] }
func (s *scanner) ended() bool  { return s.tok.Kind == token.EOF }

func (s *scanner) at(words ...string) bool {
	return s.tok.Kind == token.Word && slices.ContainsFunc(words, func(w string) bool { return token.EqualFold(s.text(), w) })
}

func (s *scanner) atSign(signs string) bool {
	return s.tok.Kind == token.Punct && strings.IndexByte(signs, s.text()[0]) >= 0
}

// word takes a keyword if it is next.
func (s *scanner) word(upper string) bool {
	ok := s.at(upper)
	if ok {
		s.next()
	}
	return ok
}

// sign takes one sign, or several without a blank between them, if they are next.
func (s *scanner) sign(signs string) bool {
	ok := s.tok.Kind == token.Punct && bytes.HasPrefix(s.lex.Src[s.tok.Pos:], []byte(signs))
	if ok {
		s.lex.Pos = s.tok.Pos + len(signs)
		s.next()
	}
	return ok
}

// valueWords are not names unless they are quoted, even if a column is called so.
var valueWords = []string{"NULL", "TRUE", "FALSE", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP", "CURRENT_USER",
	"LOCALTIME", "LOCALTIMESTAMP", "UTC_DATE", "UTC_TIME", "UTC_TIMESTAMP"}

func (s *scanner) name() (string, bool) {
	bare := s.tok.Kind == token.Word && !s.at(valueWords...) && !isDigits(s.text()[:1]) // 0b1 is a number
	if !bare && s.tok.Kind != token.Quoted {
		return "", false
	}
	name := token.Name(s.text())
	s.next()
	return name, name != ""
}

// path is a name and its qualifiers, from the right: column, table, database.
type path [3]string

// path takes a qualified name. The name of * is empty.
func (s *scanner) path() (p path, ok bool) {
	for range p {
		copy(p[1:], p[:])
		if p[0] = ""; s.sign("*") {
			return p, true
		}
		if p[0], ok = s.name(); !ok || !s.sign(".") {
			return p, ok
		}
	}
	return p, false
}

// column returns the index of the column that p names, or -1.
func (f *From) column(p path) int {
	table := f.Alias
	if table == "" {
		table = f.Table.Name
	}
	if p[1] != "" && p[1] != table || p[2] != "" && p[2] != f.DB {
		return -1
	}
	return slices.IndexFunc(f.Table.Columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, p[0]) })
}

// literal takes a literal and appends it to c, if it is exactly a value of c's type.
func (s *scanner) literal(c *block.Column, loc *time.Location) bool {
	defer s.next()
	switch {
	case s.at("TRUE"):
		return appendNumber(c, []byte("1"))
	case s.at("FALSE"):
		return appendNumber(c, []byte("0"))
	case s.tok.Kind != token.String:
		start := s.tok.Pos
		s.sign("-")
		return appendNumber(c, s.lex.Src[start:s.tok.End])
	}
	text := token.Unquote(nil, s.text(), false)
	switch c.Type().Kind {
	case value.Char, value.VarChar, value.String:
		return utf8.Valid(text) && c.AppendText(text, &block.ConvertOptions{}) == nil && bytes.Equal(c.Raw(c.Len()-1), text)
	case value.Date, value.DateTime:
		return !c.Doubtful(text) && appendMoment(c, text, loc) // the translator warns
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
	micros, err := value.ParseDateTime(bytes.TrimSpace(text), value.MaxDateTimeScale, loc)
	if c.Type().Kind == value.Date {
		c.AppendInt64(micros / day)
		return err == nil && micros%day == 0
	}
	c.AppendInt64(micros)
	return err == nil && value.RoundDateTime(micros, c.Type().Scale) == micros
}
