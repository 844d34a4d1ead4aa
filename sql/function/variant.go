package function

import (
	"unicode/utf8"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// In the engine a VARIANT is its canonical JSON, so equal values are equal texts, and they are
// grouped as they are. Its class is text: AsText takes the quotes off a string, and SortKey
// gives the order. The functions are in query/duck/variant.go.

// IsVariant leaves out the literal NULL.
func (e Value) IsVariant() bool { return e.Type == VariantType && !e.Null }

// VariantArray is the type of an ARRAY that a function makes of VARIANTs. It exists only within a
// translation: no column and no function of the engine knows it.
var (
	VariantArray = value.Type{Kind: value.Array, Of: VariantType.String()}
	stringArray  = value.Type{Kind: value.Array, Of: StringType.String()}
)

// ShownType is what clients are told of a type.
func ShownType(typ value.Type) value.Type {
	if typ == VariantArray {
		return stringArray
	}
	return typ
}

// onlyArray is the text of a document that is an array, NULL for any other.
func onlyArray(doc Value) Value {
	return Typed(StringType, "(CASE WHEN starts_with($1, '[') THEN $1 END)", doc.Node)
}

// variantElements are those of an array of any kind, or of a text that spells one.
func variantElements(x Value) column {
	return column{splitTokens(onlyArray(asVariant(x)), elements.name), VariantType}
}

// asVariant reads a text as a column of the type does, or gives NULL. Any other value is what
// JSON makes of it.
func asVariant(x Value) Value {
	switch {
	case x.IsVariant():
		return x
	case x.Class() != TextClass:
		x = AsJSON(x)
	}
	return Typed(VariantType, "variant_parse($1)", x.Node)
}

// variantMember is x[which]: a number chooses an element of an array, anything else a member of
// an object. A part of a document does either.
func (t *Translator) variantMember(x, which Value) Value {
	if which.Type.IsJSON() && !which.Null {
		defer t.ignoreConversions()() // it need not be a number
		which = asVariant(which)
		element, member := t.variantMember(x, t.Number(which)), t.variantMember(x, Value{Node: AsText(which), Type: StringType})
		return Typed(VariantType, "COALESCE($1, $2)", element.Node, member.Node)
	}
	if which.Class().Numeric() && which.Literal == nil { // the list can be made once for many positions
		tokens := derivedList(variantElements(x).tokens, x.Node)
		return fromToken(expr.SQL("list_extract($1, $2)", tokens, t.count(which)), VariantType)
	}
	if which.Class().Numeric() {
		return Typed(VariantType, "variant_element($1, CAST($2 AS VARCHAR))", x.Node, t.count(which))
	}
	path := TokenOf(which, StringType)
	if key, ok := constantString(which); ok {
		c := t.MemberColumn(x, key)
		if c != nil {
			return Value{Node: c, Type: VariantType}
		}
		path = expr.Quote(string(value.Path("").Child(key)))
	}
	return Typed(VariantType, "variant_at($1, $2)", x.Node, path)
}

// constantString is the text of a string literal.
func constantString(x Value) (string, bool) {
	text := LiteralText(x)
	return text, x.Literal != nil && x.Literal.String && utf8.ValidString(text)
}

// fromVariant is fromText for a VARIANT, whose true and false are numbers too.
func fromVariant(x Value, typ value.Type) Value {
	switch typ.Kind {
	case value.Double:
		return Typed(typ, "variant_double($1)", x.Node)
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return Typed(typ, "TRY_CAST(variant_bigint($1) AS $2)", x.Node, typ)
	}
	return fromText(Typed(StringType, "(CASE $1 WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE variant_text($1) END)", x.Node), typ)
}

// doubleDigits is how many digits of any number a DOUBLE keeps.
const doubleDigits = 15

// coerceVariant is coerce for two values of which one is a VARIANT. It takes the type of the other.
func (t *Translator) coerceVariant(l, r Value) (_, _ Value, err error) {
	switch c := r.Class(); {
	case !l.IsVariant():
		r, l, err = t.coerceVariant(r, l)
		return l, r, err
	case r.Type.IsJSON():
		return Value{Node: SortKey(l), Type: StringType}, Value{Node: SortKey(asVariant(r)), Type: StringType}, nil
	case r.Overlong(), r.Exact() && r.wholeDigits()+int(r.Type.Scale) > doubleDigits:
		return numberKey(l), numberKey(r), nil
	case c.Numeric():
		return t.Coerce(t.Number(l), r)
	}
	return t.Coerce(Unquoted(l), r)
}

// quotesNumber reports whether a part of a document is compared with a number in quotes, as some drivers send all numbers.
func quotesNumber(doc, literal Value) bool {
	_, ok := constantString(literal)
	return ok && doc.Type.IsJSON() && !doc.Null && !literal.Literal.Hex && numberOf(literal.Literal).Literal != nil
}

// spelledOtherwise is quotesNumber where equal numbers may have different texts. A VARIANT has one spelling for each.
func spelledOtherwise(doc, literal Value) bool {
	if !quotesNumber(doc, literal) {
		return false
	}
	stored, _ := value.AppendVariant(nil, []byte(literal.Literal.Text), value.MaxStringLength) // an error leaves no equal text
	return !doc.IsVariant() || string(stored) != literal.Literal.Text
}

// byStoredType restates the sides of quotesNumber, so that a stored number is compared as a number, and anything else as a text.
func byStoredType(l, r Value) (_, _ Value) {
	if quotesNumber(r, l) {
		r, l = byStoredType(r, l)
		return l, r
	}
	if !quotesNumber(l, r) {
		return l, r
	}
	const form = "(CASE WHEN contains('-0123456789', left($1, 1)) THEN number_key($2) ELSE $3 END)"
	return Typed(StringType, form, l.Node, l.Node, besideString(l, r).Node), Typed(StringType, form, l.Node, r.Node, r.Node)
}

// asStored restates the sides of an equality between a VARIANT and a literal that only a string
// can equal. The engine then compares the stored texts, and skips row groups by their filters.
func asStored(l, r Value) (_, _ Value) {
	if r.IsVariant() && l.Literal != nil {
		r, l = asStored(r, l)
		return l, r
	}
	if s, ok := constantString(r); ok && l.IsVariant() && !value.ValidJSON([]byte(s)) {
		return Value{Node: l.Node, Type: StringType}, Value{Node: expr.Quote(string(value.AppendQuoted(nil, []byte(s)))), Type: StringType}
	}
	return l, r
}

// StoredConstant returns the text of a literal that asStored has restated.
func StoredConstant(n *expr.Node) (text string, ok bool) {
	text, ok = TextConstant(n.Uncoerced())
	return text, ok && n.Kind == expr.Coerce && n.Equal(expr.Quote(string(value.AppendQuoted(nil, []byte(text)))))
}

// TextConstant returns the text of a string literal.
func TextConstant(n *expr.Node) (text string, ok bool) {
	l := n.Literal()
	if l == nil || !l.String || l.Hex || ClassOf(n.Type) != TextClass || n.Type.IsJSON() {
		return "", false
	}
	return l.Text, utf8.ValidString(l.Text)
}

// ConvertedVariant reports whether a node only converts its first argument, a VARIANT, to a text, a DOUBLE or an
// integer, and to which. duck.VariantTest converts alike.
func ConvertedVariant(n *expr.Node) (to value.Type, ok bool) {
	if n.Kind != expr.Coerce && n.Kind != expr.Cast || len(n.Args) == 0 || n.Args[0].Type != VariantType {
		return to, false
	}
	x, to := Value{Node: n.Args[0], Type: VariantType}, value.Type{Kind: n.Type.Kind}
	switch to.Kind {
	case value.Double, value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return to, n.Equal(fromVariant(x, to).Node)
	}
	return StringType, n.Equal(AsText(x))
}

// SortKey is SQL that the engine sorts as x is to be sorted. JSON has the order of a VARIANT: as texts, 100 would come before 9.
func SortKey(x Value) *expr.Node {
	if x.Type.IsJSON() && !x.Null {
		return expr.SQL("variant_key($1)", x.Node)
	}
	return x.Node
}

// Chosen is the one of some values of a type that choose picks from the list of their sort keys.
func Chosen(typ value.Type, vals []Value, choose func(keys *expr.Node) *expr.Node) *expr.Node {
	if !typ.IsJSON() {
		return choose(expr.Join(NodesOf(vals), ", "))
	}
	return expr.SQL("variant_of_key($1)", choose(joinEach(vals, "variant_key($1)", ", ")))
}
