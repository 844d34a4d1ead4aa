package translate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// In the engine an ARRAY, a MAP or a STRUCT is its canonical text, so equal values of one
// type are equal texts. Functions split it into a list of tokens, the texts of its members
// (query/duck/nested.go), and join such a list to make a value.

// nest is value.Nest with an error for the client.
func nest(k value.Kind, members ...value.Member) (value.Type, error) {
	if k == value.Array && members[0].Type == variantType {
		return variantArray, nil
	}
	typ, err := value.Nest(k, members...)
	if err != nil {
		return typ, doriserr.New(doriserr.Analysis, "%s", err.Error())
	}
	return typ, nil
}

// arrayOf is the ARRAY whose text has the joined tokens between its brackets.
func arrayOf(element value.Type, joined string) (expr, error) {
	typ, err := nest(value.Array, value.Member{Type: element})
	// Without the cast a constant NULL would lose its type.
	return expr{sql: "CAST('[' || " + joined + " || ']' AS VARCHAR)", typ: typ}, err
}

// elementsType is the common type of values that become elements: Invalid if all are NULL.
func elementsType(vals []expr) value.Type {
	typ := common(vals)
	switch {
	case slices.ContainsFunc(vals, func(v expr) bool { return v.typ.IsJSON() || v.typ == variantArray }):
		return variantType
	case typ.Kind == value.Invalid && slices.ContainsFunc(vals, func(v expr) bool { return !v.null }):
		return stringType
	}
	return typ
}

// memberType is elementsType for a MAP or a STRUCT, which hold no VARIANTs.
func (t *translator) memberType(vals []expr) value.Type {
	typ := elementsType(vals)
	if typ != variantType {
		return typ
	}
	t.warn("a VARIANT or JSON value in a MAP or a STRUCT becomes a string: cast it to the type that is meant")
	if common(vals) == variantArray {
		return stringArray
	}
	return stringType
}

// widerNested is the common type of two nested types, member by member. Without one they
// meet as texts.
func widerNested(a, b value.Type) value.Type {
	as, bs := a.Members(), b.Members()
	if a.Kind != b.Kind || len(as) != len(bs) {
		return stringType
	}
	if a == variantArray || b == variantArray {
		return variantArray
	}
	for i, m := range bs {
		switch {
		case as[i].Type.Kind == value.Invalid:
			as[i].Type = m.Type
		case m.Type.Kind != value.Invalid:
			as[i].Type = wider(as[i].Type, m.Type)
		}
	}
	typ, err := value.Nest(a.Kind, as...)
	if err != nil {
		return stringType
	}
	return typ
}

// keepsShape reports whether a value keeps all its nesting in a wider type.
func keepsShape(own, wide value.Type) bool {
	if !own.IsNested() || wide == variantType || wide == variantArray {
		return true
	}
	return own.Kind == wide.Kind && slices.EqualFunc(own.Members(), wide.Members(), func(a, b value.Member) bool { return keepsShape(a.Type, b.Type) })
}

// sameShape refuses members of one ARRAY or MAP that could meet only as strings.
func sameShape(vals []expr, wide value.Type) error {
	for _, x := range vals {
		if !keepsShape(x.typ, wide) {
			return doriserr.New(doriserr.Analysis, "%s has no type in common with the values beside it: cast them to one type", x.typ)
		}
	}
	return nil
}

// tokenIn is x as a member of a type, NULL if it is NULL or does not convert. zone is SQL for
// the zone of texts that name their own.
func tokenIn(x expr, typ value.Type, zone string) string {
	switch {
	case x.null:
		return asText(x)
	case x.typ == typ && typ.IsNested():
		return x.sql
	case typ == variantType && x.class() == text && !x.typ.IsJSON(): // a string, whatever it spells
		return "variant_parse(CAST(to_json(" + x.sql + ") AS VARCHAR))"
	case typ == variantType:
		return asVariant(x).sql
	case typ == variantArray:
		array, _ := variantElements(x).arrayOnce() // the type is valid
		return array.sql
	}
	return "nested_token(" + asText(x) + ", " + quote(typ.String()) + ", " + zone + ")"
}

// tokenOf is tokenIn for a type that is x's own or a wider one, where no zone matters.
func tokenOf(x expr, typ value.Type) string { return tokenIn(x, typ, "'0'") }

// memberOf is tokenOf with null for NULL.
func memberOf(x expr, typ value.Type) string { return "COALESCE(" + tokenOf(x, typ) + ", 'null')" }

// fromToken is the value that a token of a type stands for.
func fromToken(token string, typ value.Type) expr {
	plain := expr{sql: "nested_plain(" + token + ")", typ: stringType}
	switch {
	case typ.Kind == value.Invalid:
		typ = tinyType // as in Doris
	case typ.IsJSON():
		return expr{sql: "variant_element('[' || " + token + " || ']', '1')", typ: typ}
	case typ.Kind == value.Time:
		return castTime(plain, typ)
	case typ.IsVar():
		return expr{sql: plain.sql, typ: typ}
	}
	return expr{sql: "CAST(" + plain.sql + " AS " + typ.EngineName() + ")", typ: typ}
}

// column is the members of a nested value that have one type: the elements of an ARRAY,
// or the keys or the values of a MAP.
type column struct {
	// tokens is SQL for a list of texts, NULL if the value is.
	tokens string
	typ    value.Type
}

func tokensOf(x expr, part string) string {
	return "list_slice(string_split(nested_tokens(" + asText(x) + ", '" + part + "'), chr(10)), 2, -1)"
}

// part selects a column of a function's argument.
type part struct {
	kind   value.Kind
	member int
	name   string
}

var (
	elements  = part{value.Array, 0, "values"}
	mapKeys   = part{value.Map, 0, "keys"}
	mapValues = part{value.Map, 1, "values"}
)

func (p part) of(x expr) (column, error) {
	if x.null {
		return column{tokens: tokensOf(x, p.name)}, nil
	}
	if x.typ.IsJSON() && p.kind == value.Array {
		return column{tokensOf(onlyArray(asVariant(x)), p.name), variantType}, nil
	}
	if x.typ.Kind != p.kind {
		return column{}, wrongType(x, "of type "+strings.ToUpper(value.Type{Kind: p.kind}.Name()))
	}
	return column{tokensOf(x, p.name), x.typ.Members()[p.member].Type}, nil
}

func wrongType(x expr, want string) error {
	if x.typ.Kind == value.Invalid {
		return doriserr.New(doriserr.Analysis, "the argument must be %s", want)
	}
	if x.isVariant() {
		return doriserr.New(doriserr.Analysis, "the argument must be %s, not variant: cast it, as in CAST(v['votes'] AS MAP<STRING, INT>)", want)
	}
	return doriserr.New(doriserr.Analysis, "the argument must be %s, not %s", want, x.typ)
}

// member is the value in the body of each.
func (c column) member() expr { return fromToken("__e", c.typ) }

// each is the list of what body, in which __e is the token, gives for each member.
func (c column) each(body string) string {
	return "list_transform(" + c.tokens + ", lambda __e: " + body + ")"
}

func (c column) values() string { return c.each(c.member().sql) }

// array is the ARRAY of the members.
func (c column) array() (expr, error) { return arrayOf(c.typ, joinList(c.tokens, "', '")) }

// joinList joins texts by a constant separator.
func joinList(list, separator string) string {
	return expand("(CASE len($1) WHEN 0 THEN '' ELSE list_aggr($1, 'string_agg', $2) END)", list, separator)
}

// position is the place of the first member that equals x, or is NULL like x; NULL for none.
func (t *translator) position(c column, x expr) (string, error) {
	m, wanted, err := t.coerce(c.member(), x)
	at := "list_position(" + t.derivedList(c.each(m.sql), c.tokens) + ", " + wanted.sql + ")"
	if m.sql == c.member().sql && wanted.sql == x.sql {
		return at, err
	}
	// A value that does not convert becomes NULL, and must not equal a real one.
	return expand("(CASE WHEN $1 IS NULL THEN list_position($2, 'null') WHEN $3 IS NOT NULL THEN $4 END)", x.sql, c.tokens, wanted.sql, at), err
}

// castNested converts a text, or a nested value member by member. A malformed text gives
// NULL, a member that does not convert null. Only those of a STRUCT may go by position.
func (t *translator) castNested(x expr, typ value.Type) (expr, error) {
	if x.class() != text && (x.typ.Kind != typ.Kind || len(x.typ.Members()) != len(typ.Members())) {
		return expr{}, cannotCast(x, typ)
	}
	if (expr{typ: elementType(typ)}).class() == date {
		for _, m := range shortYears.FindAllStringSubmatch(x.sql, maxWarnings) {
			t.doubtDate(m[1])
		}
	}
	if (x.class() == text || x.typ == variantArray) && strings.Contains(typ.String(), "struct<") && t.env.hasLevel(3) {
		return result(typ, "nested_by_name(", asText(x), ", ", quote(typ.String()), ", ", t.zone(), ")")
	}
	return expr{sql: tokenIn(x, typ, t.zone()), typ: typ}, nil
}

func cannotCast(x expr, typ value.Type) error {
	return doriserr.New(doriserr.Analysis, "cannot cast %s to %s", x.typ, typ)
}

// coerceNested is coerce for two values of which one is nested. A string takes its type.
func (t *translator) coerceNested(l, r expr) (_, _ expr, err error) {
	typ := common([]expr{l, r})
	switch {
	case l.class() == text:
		typ = r.typ
	case r.class() == text:
		typ = l.typ
	case typ == variantArray && elementType(l.typ).Kind != value.Invalid && elementType(r.typ).Kind != value.Invalid: // VARIANTs take the type of the other side
		typ = l.typ
		if typ == variantArray {
			typ = r.typ
		}
	case !typ.IsNested():
		return l, r, doriserr.New(doriserr.Analysis, "cannot compare %s with %s", l.typ, r.typ)
	}
	for _, x := range []expr{l, r} {
		if s, ok := constantString(x); ok && !value.BeginsDocument([]byte(s)) {
			return l, r, doriserr.New(doriserr.Analysis, "cannot compare %s with '%.40s': compare one of its members, or use array_contains", typ, s)
		}
	}
	if l, err = t.castNested(l, typ); err == nil {
		r, err = t.castNested(r, typ)
	}
	return l, r, err
}

// scalars refuses nested values where an order or a number is needed: their texts have
// the wrong ones.
func scalars(use string, vals ...expr) error {
	for _, x := range vals {
		if x.class() == nested {
			return doriserr.New(doriserr.Unsupported, "%s is not supported for type %s: use one of its members", use, x.typ)
		}
	}
	return nil
}

// field resolves s.name and t.s.name, where s is a STRUCT. It reports false if it is not.
func (t *translator) field(n *syntax.Column, sc *scope) (expr, bool, error) {
	if n.Table == "" {
		return expr{}, false, nil
	}
	record, _ := t.column(&syntax.Column{Span: n.Span, Table: n.DB, Name: n.Table}, sc)
	if record.typ.Kind != value.Struct {
		return expr{}, false, nil
	}
	t.pins.noteField(n)
	e, err := structElement(t, []expr{record, {lit: &literal{text: n.Name, string: true}}})
	return e, true, err
}
