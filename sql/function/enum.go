package function

import (
	"strconv"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// MySQL's ENUM and SET are stored as texts, and its YEAR as an integer. Value.MySQLType tells them from other columns.

// IsEnumerated reports whether a declared type is an ENUM or a SET.
func IsEnumerated(declared string) bool {
	return strings.HasPrefix(declared, "enum(") || strings.HasPrefix(declared, "set(")
}

// IsYear reports whether a declared type is YEAR.
func IsYear(declared string) bool { return declared == "year" || declared == "year(4)" }

// Members lists the strings in the declaration of an ENUM or a SET.
func Members(declared string) (members [][]byte) {
	lex := token.Lexer{Src: []byte(declared)}
	for t := lex.Next(); t.Kind != token.EOF && t.Kind != token.Unterminated; t = lex.Next() {
		if t.Kind == token.String {
			members = append(members, token.Unquote(nil, lex.Src[t.Pos:t.End], false))
		}
	}
	return members
}

// Numbered converts an ENUM to its member's position, counted from 1, and a SET to its bit mask. A text that
// is not a member counts as 0. Values of other types are returned unchanged.
func Numbered(x Value) Value {
	if !IsEnumerated(x.MySQLType) {
		return x
	}
	var list []*expr.Node
	for _, m := range Members(x.MySQLType) {
		list = append(list, expr.Quote(string(m)))
	}
	if strings.HasPrefix(x.MySQLType, "enum") {
		return Typed(BigType, "CAST(COALESCE(list_position([$2], $1), 0 * strlen($1)) AS BIGINT)", x.Node, list)
	}
	typ := BigType
	if len(list) >= 64 {
		typ = largeType
	}
	return Typed(typ, "CAST(list_aggr(list_transform(list_distinct(string_split($1, ',')), "+
		"lambda __m: COALESCE(CAST(1 AS HUGEINT) << (list_position([$2], __m) - 1), 0)), 'sum') AS $3)", x.Node, list, typ)
}

// OrderKey is the SortKey for ORDER BY, which sorts an ENUM or a SET by number. As in MySQL, min and max compare the texts.
func OrderKey(x Value) *expr.Node { return SortKey(Numbered(x)) }

// besideYear adds the century to the literal x if it is compared with a YEAR.
func besideYear(x, other Value) Value {
	if x.Literal != nil && IsYear(other.MySQLType) {
		if year, ok := value.FullYear(x.Literal.Text, x.Literal.String); ok {
			return integerLiteral(strconv.Itoa(year)).Meaning(expr.Node{})
		}
	}
	return x
}
