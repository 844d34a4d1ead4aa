package function

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// In the engine an ARRAY, a MAP or a STRUCT is its canonical text, so equal values of one
// type are equal texts. Functions split it into a list of tokens, the texts of its members
// (query/duck/nested.go), and join such a list to make a value.

// nest is value.Nest with an error for the client.
func nest(k value.Kind, members ...value.Member) (value.Type, error) {
	if k == value.Array && members[0].Type == VariantType {
		return VariantArray, nil
	}
	typ, err := value.Nest(k, members...)
	if err != nil {
		return typ, doriserr.New(doriserr.Analysis, "%s", err.Error())
	}
	return typ, nil
}

// ArrayOf is the ARRAY whose text has the joined tokens between its brackets.
func ArrayOf(element value.Type, joined *expr.Node) (Value, error) {
	typ, err := nest(value.Array, value.Member{Type: element})
	// Without the cast a constant NULL would lose its type.
	return Typed(typ, "CAST('[' || $1 || ']' AS VARCHAR)", joined), err
}

// ElementsType is the common type of values that become elements: Invalid if all are NULL.
func ElementsType(vals []Value) value.Type {
	typ := CommonType(vals)
	switch {
	case slices.ContainsFunc(vals, func(v Value) bool { return v.Type.IsJSON() || v.Type == VariantArray }):
		return VariantType
	case typ.Kind == value.Invalid && slices.ContainsFunc(vals, func(v Value) bool { return !v.Null }):
		return StringType
	}
	return typ.Local()
}

// memberType is ElementsType for a MAP or a STRUCT, which hold no VARIANTs.
func (t *Translator) memberType(vals []Value) value.Type {
	typ := ElementsType(vals)
	if typ != VariantType {
		return typ
	}
	t.Warn("a VARIANT or JSON value in a MAP or a STRUCT becomes a string: cast it to the type that is meant")
	if CommonType(vals) == VariantArray {
		return stringArray
	}
	return StringType
}

// widerNested is the common type of two nested types, member by member. Without one they
// meet as texts.
func widerNested(a, b value.Type) value.Type {
	as, bs := a.Members(), b.Members()
	if a.Kind != b.Kind || len(as) != len(bs) {
		return StringType
	}
	if a == VariantArray || b == VariantArray {
		return VariantArray
	}
	for i, m := range bs {
		switch {
		case as[i].Type.Kind == value.Invalid:
			as[i].Type = m.Type
		case m.Type.Kind != value.Invalid:
			as[i].Type = Wider(as[i].Type, m.Type)
		}
	}
	typ, err := value.Nest(a.Kind, as...)
	if err != nil {
		return StringType
	}
	return typ
}

// keepsShape reports whether a value keeps all its nesting in a wider type.
func keepsShape(own, wide value.Type) bool {
	if !own.IsNested() || wide == VariantType || wide == VariantArray {
		return true
	}
	return own.Kind == wide.Kind && slices.EqualFunc(own.Members(), wide.Members(), func(a, b value.Member) bool { return keepsShape(a.Type, b.Type) })
}

// sameShape refuses members of one ARRAY or MAP that could meet only as strings.
func sameShape(vals []Value, wide value.Type) error {
	for _, x := range vals {
		if !keepsShape(x.Type, wide) {
			return doriserr.New(doriserr.Analysis, "%s has no type in common with the values beside it: cast them to one type", x.Type)
		}
	}
	return nil
}

// tokenIn is x as a member of a type, NULL if it is NULL or does not convert. zone is SQL for
// the zone of texts that name their own.
func tokenIn(x Value, typ value.Type, zone *expr.Node) *expr.Node {
	switch {
	case x.Null:
		return AsText(x)
	case x.Type == typ && typ.IsNested():
		return x.Node
	case typ == VariantType && x.Class() == TextClass && !x.Type.IsJSON(): // a string, whatever it spells
		return expr.SQL("variant_parse(CAST(to_json($1) AS VARCHAR))", x.Node)
	case typ == VariantType:
		return asVariant(x).Node
	case typ == VariantArray:
		array, _ := variantElements(x).arrayOnce() // the type is valid
		return array.Node
	}
	return expr.SQL("nested_token($1, $2, $3)", AsText(x.Local()), expr.Quote(typ.Local().String()), zone)
}

// TokenOf is tokenIn for a type that is x's own or a wider one, where no zone matters.
func TokenOf(x Value, typ value.Type) *expr.Node { return tokenIn(x, typ, expr.SQL("'0'")) }

// MemberOf is TokenOf with null for NULL. A DECIMAL that has too many digits, as a sum can, fails the statement.
func MemberOf(x Value, typ value.Type) *expr.Node {
	if !x.Null && x.Type.Kind == value.Decimal && typ.Kind == value.Decimal && typ.Precision == value.MaxDecimalPrecision {
		return expr.SQL("(CASE WHEN $2 IS NULL THEN 'null' ELSE COALESCE($1, error('Arithmetic overflow: a DECIMAL has more than 38 digits')) END)", TokenOf(x, typ), x.Node)
	}
	return expr.SQL("COALESCE($1, 'null')", TokenOf(x, typ))
}

// fromToken is the value that a token of a type stands for.
func fromToken(token *expr.Node, typ value.Type) Value {
	plain := Typed(StringType, "nested_plain($1)", token)
	switch {
	case typ.Kind == value.Invalid:
		typ = tinyType // as in Doris
	case typ.IsJSON():
		return Typed(typ, "variant_element('[' || $1 || ']', '1')", token)
	case typ.Kind == value.Time:
		return castTime(plain, typ)
	case typ.IsVar():
		return Value{Node: plain.Node, Type: typ}
	}
	if ClassOf(typ).Numeric() { // every token but null is a number
		return Typed(typ, "TRY_CAST($1 AS $2)", token, typ)
	}
	return Typed(typ.Local(), "CAST($1 AS $2)", plain.Node, typ)
}

// column is the members of a nested value that have one type: the elements of an ARRAY,
// or the keys or the values of a MAP.
type column struct {
	// tokens is SQL for a list of texts, NULL if the value is.
	tokens *expr.Node
	typ    value.Type
}

// inPlaceLevel is the feature level from which backends take a nested value or a URL apart in one pass.
const inPlaceLevel = 8

func (t *Translator) tokensOf(x Value, part string) *expr.Node {
	if !t.HasLevel(inPlaceLevel) {
		return splitTokens(x, part)
	}
	return expr.SQL("nested_list($1, '$2')", AsText(x), part)
}

// splitTokens is tokensOf for backends of any level.
func splitTokens(x Value, part string) *expr.Node {
	return expr.SQL("list_slice(string_split(nested_tokens($1, '$2'), chr(10)), 2, -1)", AsText(x), part)
}

// tokenAt is a token of an ARRAY or a STRUCT. For a position that varies, as in a lambda, the list can be made once.
func (t *Translator) tokenAt(x Value, position *expr.Node) *expr.Node {
	if position.IsConstant() && t.HasLevel(inPlaceLevel) {
		return expr.SQL("nested_at($1, CAST($2 AS VARCHAR))", x.Node, position)
	}
	return expr.SQL("list_extract($1, $2)", derivedList(t.tokensOf(x, elements.name), x.Node), position)
}

// soughtToken is the token of a constant that equals a member only if their tokens are equal, and otherwise nil.
func (t *Translator) soughtToken(c column, wanted Value) *expr.Node {
	typ := StringType
	if wanted.Class() == IntegerClass {
		typ = largeType
	}
	if ClassOf(c.typ) != ClassOf(typ) || wanted.Class() != ClassOf(typ) || c.typ.IsJSON() || wanted.Type.IsJSON() || wanted.Type.IsSet() ||
		!wanted.Node.IsConstant() || !t.HasLevel(inPlaceLevel) {
		return nil
	}
	return MemberOf(wanted, typ)
}

// part selects a column of a function's argument.
type part struct {
	kind   value.Kind
	member int
	name   string
}

var (
	elements         = part{value.Array, 0, "values"}
	distinctElements = part{value.Array, 0, "distinct"}
	mapKeys          = part{value.Map, 0, "keys"}
	mapValues        = part{value.Map, 1, "values"}
)

func (p part) of(t *Translator, x Value) (column, error) {
	if x.Null {
		return column{tokens: t.tokensOf(x, p.name)}, nil
	}
	if x.Type.IsJSON() && p.kind == value.Array {
		return column{t.tokensOf(onlyArray(asVariant(x)), p.name), VariantType}, nil
	}
	if x.Type.Kind != p.kind {
		return column{}, wrongType(x, "of type "+strings.ToUpper(value.Type{Kind: p.kind}.Name()))
	}
	return column{t.tokensOf(x, p.name), x.Type.Members()[p.member].Type}, nil
}

func wrongType(x Value, want string) error {
	if x.Type.Kind == value.Invalid {
		return doriserr.New(doriserr.Analysis, "the argument must be %s", want)
	}
	if x.IsVariant() {
		return doriserr.New(doriserr.Analysis, "the argument must be %s, not variant: cast it, as in CAST(v['votes'] AS MAP<STRING, INT>)", want)
	}
	return doriserr.New(doriserr.Analysis, "the argument must be %s, not %s", want, x.Type)
}

// member is the value in the body of each.
func (c column) member() Value { return fromToken(expr.Raw("__e"), c.typ) }

// each is the list of what body, in which __e is the token, gives for each member.
func (c column) each(body *expr.Node) *expr.Node {
	return expr.SQL("list_transform($1, lambda __e: $2)", c.tokens, body)
}

func (c column) values() *expr.Node { return c.each(c.member().Node) }

// array is the ARRAY of the members.
func (c column) array() (Value, error) { return ArrayOf(c.typ, joinList(c.tokens, expr.SQL("', '"))) }

// Elements turns an ARRAY into a list of the engine. The result's Type is that of the elements.
func (t *Translator) Elements(array Value) (Value, error) {
	c, err := elements.of(t, array)
	return Value{Node: c.values(), Type: c.member().Type}, err
}

// FromElements is the inverse of Elements.
func FromElements(list Value) (Value, error) {
	return column{column{tokens: list.Node}.each(MemberOf(Typed(list.Type, "__e"), list.Type)), list.Type}.arrayOnce()
}

// joinList joins texts by a constant separator.
func joinList(list, separator *expr.Node) *expr.Node {
	return expr.SQL("(CASE len($1) WHEN 0 THEN '' ELSE list_aggr($1, 'string_agg', $2) END)", list, separator)
}

// position is the place of the first member that equals x, or is NULL like x; NULL for none.
func (t *Translator) position(c column, x Value) (*expr.Node, error) {
	m, wanted, err := t.Coerce(c.member(), x)
	at := expr.SQL("list_position($1, $2)", derivedList(c.each(m.Node), c.tokens), wanted.Node)
	if m.Node.Equal(c.member().Node) && wanted.Node.Equal(x.Node) {
		return at, err
	}
	// A value that does not convert becomes NULL, and must not equal a real one.
	return expr.SQL("(CASE WHEN $1 IS NULL THEN list_position($2, 'null') WHEN $3 IS NOT NULL THEN $4 END)", x.Node, c.tokens, wanted.Node, at), err
}

// castNested converts a text, or a nested value member by member. A malformed text gives
// NULL, a member that does not convert null. Only those of a STRUCT may go by position.
func (t *Translator) castNested(x Value, typ value.Type) (Value, error) {
	if x.Class() != TextClass && (x.Type.Kind != typ.Kind || len(x.Type.Members()) != len(typ.Members())) {
		return Value{}, cannotCast(x, typ)
	}
	if ClassOf(elementType(typ)) == DateClass {
		for _, s := range x.Node.Find(func(n *expr.Node) bool { return n.Kind == expr.Text }) {
			for _, m := range shortYears.FindAllStringSubmatch(s.Name, maxWarnings) {
				t.warnOfShortYear(m[1])
			}
		}
	}
	if (x.Class() == TextClass || x.Type == VariantArray) && strings.Contains(typ.String(), "struct<") {
		return Typed(typ, "nested_by_name($1, $2, $3)", AsText(x), expr.Quote(typ.String()), t.zone()), nil
	}
	return Value{Node: tokenIn(x, typ, t.zone()), Type: typ}, nil
}

func cannotCast(x Value, typ value.Type) error {
	return doriserr.New(doriserr.Analysis, "cannot cast %s to %s", x.Type, typ)
}

// coerceNested is coerce for two values of which one is nested. A string takes its type.
func (t *Translator) coerceNested(l, r Value) (_, _ Value, err error) {
	typ := CommonType([]Value{l, r})
	switch {
	case l.Class() == TextClass:
		typ = r.Type
	case r.Class() == TextClass:
		typ = l.Type
	case typ == VariantArray && elementType(l.Type).Kind != value.Invalid && elementType(r.Type).Kind != value.Invalid: // VARIANTs take the type of the other side
		typ = l.Type
		if typ == VariantArray {
			typ = r.Type
		}
	case !typ.IsNested():
		return l, r, doriserr.New(doriserr.Analysis, "cannot compare %s with %s", l.Type, r.Type)
	}
	for _, x := range []Value{l, r} {
		if s, ok := constantString(x); ok && !value.BeginsDocument([]byte(s)) {
			return l, r, doriserr.New(doriserr.Analysis, "cannot compare %s with '%.40s': compare one of its members, or use array_contains", typ, s)
		}
	}
	l, err = t.castNested(l, typ)
	if err == nil {
		r, err = t.castNested(r, typ)
	}
	return l, r, err
}

// RequireScalars refuses nested values and sets where an order or a number is needed: their texts have
// the wrong ones.
func RequireScalars(use string, vals ...Value) error {
	for _, x := range vals {
		if x.Class() == NestedClass {
			return doriserr.New(doriserr.Unsupported, "%s is not supported for type %s: use one of its members", use, x.Type)
		}
		if x.Type.IsSet() {
			return MisusedSet(use, x.Type)
		}
	}
	return nil
}

// elementType is what the innermost ARRAY holds, or typ itself.
func elementType(typ value.Type) value.Type {
	for typ.Kind == value.Array {
		typ = typ.Members()[0].Type
	}
	return typ
}

// derivedList is a list that is made of one operand alone, so that it can be computed once too.
func derivedList(list, operand *expr.Node) *expr.Node {
	if !operand.IsOperand() {
		return list
	}
	return expr.New(expr.Node{Kind: expr.Part}, list)
}
