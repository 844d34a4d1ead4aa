package load

import (
	"slices"
	"strings"

	"dorisgo/sql/token"
)

// conversions are the functions that give NULL only for a NULL or for an argument that they
// cannot read, and the types with parameters that a CAST names.
var conversions = strings.Fields(`
	cast convert decimal decimalv3 datetime datetimev2 char varchar time
	str_to_date to_date date timestamp convert_tz date_format date_trunc date_add date_sub
	from_unixtime from_second from_millisecond from_microsecond unix_timestamp
	year month day hour minute second round floor ceil ceiling truncate abs
	concat replace regexp_replace trim ltrim rtrim lower upper left right substr substring`)

// converts returns the positions in inputs of the source fields that an expression uses, if a
// NULL result means that it could not read them. It is nil for expressions such as
// nullif(a, '-') or json_extract(j, '$.b'), whose NULL may be meant.
func (m *Mapping) converts(expr string, inputs []int) (used []int) {
	src := []byte(expr)
	lex := token.Lexer{Src: src}
	for t, next := lex.Next(), lex.Next(); t.Kind != token.EOF; t, next = next, lex.Next() {
		text := strings.ToLower(string(src[t.Pos:t.End]))
		switch {
		case t.Kind == token.Word && next.Is(src, '('):
			if !slices.Contains(conversions, text) {
				return nil
			}
		case text == "null", text == "case", text == "[", strings.HasPrefix(expr[t.Pos:], "->"), t.Kind == token.Unterminated:
			return nil
		case t.Kind == token.Word, t.Kind == token.Quoted:
			if i := slices.Index(inputs, m.FieldOf(strings.Trim(text, "`"))); i >= 0 && !slices.Contains(used, i) {
				used = append(used, i)
			}
		}
	}
	return used
}
