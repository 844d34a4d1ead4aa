package translate

import (
	"slices"
	"unicode/utf8"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// In the engine a VARIANT is its canonical JSON, so equal values are equal texts, and they are
// grouped as they are. Its class is text: asText takes the quotes off a string, and sortKey
// gives the order. The functions are in query/duck/variant.go.

func (e expr) isVariant() bool { return e.typ == variantType && !e.null }

// variantArray is the type of an ARRAY that a function makes of VARIANTs. It exists only within a
// translation: no column and no function of the engine knows it.
var (
	variantArray = value.Type{Kind: value.Array, Of: variantType.String()}
	stringArray  = value.Type{Kind: value.Array, Of: stringType.String()}
)

// shownType is what clients are told of a type.
func shownType(typ value.Type) value.Type {
	if typ == variantArray {
		return stringArray
	}
	return typ
}

// keepVariants lets the VARIANTs in the columns of a statement keep their types on the way into a
// table, a file or a dump. It returns the types of the columns.
func (t *translator) keepVariants(q *query, stmt syntax.Query) []value.Type {
	s, _ := stmt.(*syntax.Select)
	types := make([]value.Type, len(q.items))
	for i := range q.items {
		it := &q.items[i]
		types[i] = shownType(it.typ)
		switch {
		case it.typ == variantArray && t.env.Client == nil:
			q.want(i, variantType)
			types[i] = variantType
		case it.isVariant() && it.org != "" && t.env.Client != nil && s != nil && s.NoCache && !q.grouped && !q.distinct:
			// mysqldump reads a table so. A string keeps its quotes if an INSERT would read it as something else.
			it.sql = expand("(CASE WHEN variant_parse(variant_text($1)) = $1 THEN variant_text($1) ELSE $1 END)", it.sql)
			it.typ, types[i] = stringType, stringType
		}
	}
	return types
}

// onlyArray is the text of a document that is an array, NULL for any other.
func onlyArray(doc expr) expr {
	return expr{sql: expand("(CASE WHEN starts_with($1, '[') THEN $1 END)", doc.sql), typ: stringType}
}

// variantElements are those of an array of any kind, or of a text that spells one.
func variantElements(x expr) column {
	c, _ := elements.of(asVariant(x)) // a VARIANT has elements
	return c
}

// asVariant reads a text as a column of the type does, or gives NULL. Any other value is what
// JSON makes of it.
func asVariant(x expr) expr {
	switch {
	case x.isVariant():
		return x
	case x.class() != text:
		x = asJSON(x)
	}
	return expr{sql: "variant_parse(" + x.sql + ")", typ: variantType}
}

// variantMember is x[which]: a number chooses an element of an array, anything else a member of
// an object. A part of a document does either.
func (t *translator) variantMember(x, which expr) expr {
	if which.typ.IsJSON() && !which.null {
		which = asVariant(which)
		element, member := t.variantMember(x, t.number(which)), t.variantMember(x, expr{sql: asText(which), typ: stringType})
		return expr{sql: "COALESCE(" + element.sql + ", " + member.sql + ")", typ: variantType}
	}
	if which.class().numeric() && which.lit == nil { // the list can be made once for many positions
		tokens := t.derivedList(variantElements(x).tokens, x.sql)
		return fromToken("list_extract("+tokens+", "+t.count(which)+")", variantType)
	}
	if which.class().numeric() {
		return expr{sql: "variant_element(" + x.sql + ", CAST(" + t.count(which) + " AS VARCHAR))", typ: variantType}
	}
	path := tokenOf(which, stringType)
	if key, ok := constantString(which); ok {
		if c := t.pathColumn(x.document(), key); c != nil {
			return expr{sql: c.text(), typ: variantType, column: c}
		}
		path = quote(string(value.Path("").Child(key)))
	}
	return expr{sql: "variant_at(" + x.sql + ", " + path + ")", typ: variantType}
}

// constantString is the text of a string literal.
func constantString(x expr) (string, bool) {
	text := literalText(x)
	return text, x.lit != nil && x.lit.string && utf8.ValidString(text)
}

// fromVariant is fromText for a VARIANT, whose true and false are numbers too.
func fromVariant(x expr, typ value.Type) expr {
	switch typ.Kind {
	case value.Double:
		return expr{sql: "variant_double(" + x.sql + ")", typ: typ}
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return expr{sql: "TRY_CAST(variant_bigint(" + x.sql + ") AS " + typ.EngineName() + ")", typ: typ}
	}
	return fromText(expr{sql: expand("(CASE $1 WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE variant_text($1) END)", x.sql), typ: stringType}, typ)
}

// doubleDigits is how many digits of any number a DOUBLE keeps.
const doubleDigits = 15

// coerceVariant is coerce for two values of which one is a VARIANT. It takes the type of the other.
func (t *translator) coerceVariant(l, r expr) (_, _ expr, err error) {
	switch c := r.class(); {
	case !l.isVariant():
		r, l, err = t.coerceVariant(r, l)
		return l, r, err
	case r.typ.IsJSON():
		return expr{sql: sortKey(l), typ: stringType}, expr{sql: sortKey(asVariant(r)), typ: stringType}, nil
	case r.overlong(), r.exact() && r.wholeDigits()+int(r.typ.Scale) > doubleDigits:
		return numberKey(l), numberKey(r), nil
	case c.numeric():
		return t.coerce(t.number(l), r)
	}
	return t.coerce(unquoted(l), r)
}

// doubtQuotes warns where the order of texts decides, although a part of a document is compared with a number.
func (t *translator) doubtQuotes(vals ...expr) {
	for _, x := range vals {
		if s, ok := constantString(x); ok && numberOf(x.lit).lit != nil && slices.ContainsFunc(vals, func(v expr) bool { return v.typ.IsJSON() }) {
			t.warn("a VARIANT or JSON value is compared with '" + s + "' as a text, in which order 9 comes after 10: write the number without quotes")
		}
	}
}

// asStored restates the sides of an equality between a VARIANT and a literal that only a string
// can equal. The engine then compares the stored texts, and skips row groups by their filters.
func asStored(l, r expr) (_, _ expr) {
	if r.isVariant() && l.lit != nil {
		r, l = asStored(r, l)
		return l, r
	}
	if s, ok := constantString(r); ok && l.isVariant() && !value.ValidJSON([]byte(s)) {
		return expr{sql: l.sql, typ: stringType}, expr{sql: quote(string(value.AppendQuoted(nil, []byte(s)))), typ: stringType}
	}
	return l, r
}

// sortKey is SQL that the engine sorts as x is to be sorted. JSON has the order of a VARIANT: as texts, 100 would come before 9.
func sortKey(x expr) string {
	if x.typ.IsJSON() && !x.null {
		return "variant_key(" + x.sql + ")"
	}
	return x.sql
}

// chosen is the one of some values of a type that choose picks from the list of their sort keys.
func chosen(typ value.Type, vals []expr, choose func(keys string) string) string {
	if !typ.IsJSON() {
		return choose(list(vals))
	}
	keys := make([]expr, len(vals))
	for i, x := range vals {
		keys[i].sql = sortKey(expr{sql: x.sql, typ: typ})
	}
	return "variant_of_key(" + choose(list(keys)) + ")"
}
