package function

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// Functions of BITMAP and HLL. The engine's set_call is ours (package duck).

// The types of sets.
var (
	BitmapType = value.Type{Kind: value.Bitmap}
	HLLType    = value.Type{Kind: value.HLL}
)

const emptySet = "'" + sets.Empty + "'"

func setFuncs() map[string]entry {
	andNot, signed := setCall("and_not", 2), setCall("signed_members", 1)
	table := map[string]entry{
		"bitmap_empty":         formula(BitmapType, emptySet),
		"to_bitmap_with_check": takes(1, 1, checkedBitmap).with(Parses),
		"bitmap_from_string":   bare(BitmapType, setCall("parse", 1), aText).with(Parses),
		"bitmap_from_base64":   bare(BitmapType, setCall("bitmap", 1), aText).with(Parses),
		"bitmap_from_array":    takes(1, 1, bitmapOfArray).with(Parses),

		"bitmap_and": leftToRight("and", "$1"), "bitmap_xor": leftToRight("xor", "$1"), "bitmap_or": unlessAllNull(leftToRight("or", orEmpty)),
		"bitmap_not":             bare(BitmapType, andNot, aBitmap, aBitmap),
		"bitmap_and_not":         bare(BitmapType, andNot, aBitmap, aBitmap),
		"bitmap_andnot":          bare(BitmapType, andNot, aBitmap, aBitmap),
		"bitmap_remove":          bare(BitmapType, setCall("remove", 2), aBitmap, theDigits),
		"bitmap_subset_in_range": bare(BitmapType, setCall("in_range", 3), aBitmap, theDigits, theDigits),
		"bitmap_subset_limit":    bare(BitmapType, setCall("from_member", 3), aBitmap, theDigits, theDigits),
		"sub_bitmap":             bare(BitmapType, setCall("from_position", 3), aBitmap, theDigits, theDigits),

		"bitmap_count":     formula(BigType, "COALESCE("+setCall("count", 1)+", '0')", aBitmap),
		"bitmap_min":       formula(BigType, setCall("min", 1), aBitmap),
		"bitmap_max":       formula(BigType, setCall("max", 1), aBitmap),
		"bitmap_contains":  formula(BoolType, setCall("contains", 2), aBitmap, theDigits),
		"bitmap_has_any":   formula(BoolType, setCall("and", 2)+" <> "+emptySet, aBitmap, aBitmap),
		"bitmap_has_all":   formula(BoolType, expand(andNot, "$2", "$1")+" = "+emptySet, aBitmap, aBitmap),
		"bitmap_to_string": bare(StringType, setCall("members", 1), aBitmap),
		"bitmap_to_array":  formula(value.Type{Kind: value.Array, Of: BigType.String()}, "'[' || "+signed+" || ']'", aBitmap),
		"bitmap_to_base64": formula(StringType, "$1", aBitmap),

		"hll_empty":       formula(HLLType, emptySet),
		"hll_from_base64": bare(HLLType, setCall("hll", 1), aText).with(Parses),
		"hll_cardinality": formula(BigType, "COALESCE("+setCall("estimate", 1)+", '0')", anHLL),
		"hll_to_base64":   formula(StringType, "$1", anHLL),
	}
	for name, maker := range sets.Makers {
		table[name] = bare(value.Type{Kind: maker.Kind}, expand(orEmpty, setCall(name, 1)), aScalarText)
	}
	for _, name := range []string{"to_bitmap", "bitmap_contains", "bitmap_remove", "bitmap_from_array"} {
		table[name] = withExactMembers(table[name])
	}
	for _, name := range []string{"bitmap_and", "bitmap_or", "bitmap_xor", "bitmap_and_not", "bitmap_andnot"} {
		table[name+"_count"] = countOfResult(table[name])
	}
	return table
}

const orEmpty = "COALESCE($1, " + emptySet + ")"

// OrEmpty replaces NULL by the empty set.
func OrEmpty(set Value) Value { return Typed(set.Type, orEmpty, set.Node) }

// IsEmptySet tests a BITMAP or an HLL.
func IsEmptySet(set Value) *expr.Node { return expr.SQL("$1 = "+emptySet, set.Node) }

func setCall(name string, args int) expr.Template {
	return expr.Template("set_call('" + name + "', " + [...]string{1: "$1, '', ''", 2: "$1, $2, ''", 3: "$1, $2, $3"}[args] + ")")
}

// Set is an argument that must have the type BITMAP or HLL.
func (t *Translator) Set(x Value, typ value.Type) *expr.Node {
	if !x.Null && x.Type != typ {
		t.refuse(doriserr.New(doriserr.Analysis, "the function needs an argument of type %s, not %s: to_bitmap and hll_hash make sets of values", typ, x.Type))
	}
	return AsText(x)
}

// CastToSet takes only NULL and sets of that type, since a text could mean a member, a list or a serialized set.
func (t *Translator) CastToSet(x Value, typ value.Type) (Value, error) {
	if !x.Null && x.Type != typ {
		instead := map[value.Type]string{BitmapType: "to_bitmap, bitmap_from_string or bitmap_from_base64", HLLType: "hll_hash or hll_from_base64"}[typ]
		return Value{}, doriserr.New(doriserr.Analysis, "cannot cast %s to %s: use %s", x.Type, typ, instead)
	}
	return Value{Node: t.Set(x, typ), Type: typ}, nil
}

func aBitmap(t *Translator, x Value) *expr.Node { return t.Set(x, BitmapType) }

func anHLL(t *Translator, x Value) *expr.Node { return t.Set(x, HLLType) }

func aScalarText(t *Translator, x Value) *expr.Node {
	t.refuse(RequireScalars("a member of a set", x))
	return AsText(x)
}

// theDigits are those of an integer, which may be beyond BIGINT.
func theDigits(t *Translator, x Value) *expr.Node {
	t.refuse(RequireScalars("a number", x))
	return expr.SQL("CAST(TRY_CAST(trunc($1) AS HUGEINT) AS VARCHAR)", t.whole(x).Node)
}

// MisusedSet refuses to treat a BITMAP or an HLL as the text that it is in the engine.
func MisusedSet(use string, typ value.Type) error {
	examples := map[value.Type]string{BitmapType: "bitmap_count and bitmap_contains", HLLType: "hll_cardinality"}[typ]
	return doriserr.New(doriserr.Analysis, "%s is not supported for type %s: use its functions, such as %s", use, strings.ToUpper(typ.String()), examples)
}

// leftToRight combines bitmaps from left to right, each in the form operand.
func leftToRight(operation string, operand expr.Template) entry {
	return takes(2, syntax.MaxDepth, func(t *Translator, a []Value) (Value, error) {
		all := expr.SQL(operand, aBitmap(t, a[0]))
		for _, x := range a[1:] {
			all = expr.SQL(setCall(operation, 2), all, expr.SQL(operand, aBitmap(t, x)))
		}
		return Value{Node: all, Type: BitmapType}, nil
	})
}

// unlessAllNull has a function that skips NULLs give NULL if it gets nothing else.
func unlessAllNull(f entry) entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		set, err := f.build(t, a)
		return Typed(set.Type, "(CASE WHEN COALESCE($1) IS NOT NULL THEN $2 END)", each(a, AsText), set.Node), err
	})
}

func countOfResult(f entry) entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		set, _ := f.build(t, a) // its errors are in t.Refusal
		return t.Call("bitmap_count", []Value{set})
	})
}

// withExactMembers has a function fail if its last argument has a floating-point number that several integers are rounded to.
func withExactMembers(f entry) entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		result, err := f.build(t, a)
		x := a[len(a)-1]
		typ := x.Type
		if typ.Kind == value.Array {
			typ = typ.Members()[0].Type
		}
		inexact, isFloat := sets.RoundedFrom[typ.Kind]
		if err == nil && isFloat && typ != x.Type {
			x, err = t.Call("array_max", []Value{x})
		}
		if err != nil || !isFloat {
			return result, err
		}
		failure := t.FailureAbout("the "+typ.String()+" ", AsText(x), " may be a rounded member of a BITMAP: cast the operands to LARGEINT")
		return Typed(result.Type, "(CASE WHEN $1 >= $2 THEN $3 ELSE $4 END)", x.Node, expr.SQL("$1", inexact), failure, result.Node), nil
	}).with(f.traits)
}

func checkedBitmap(t *Translator, a []Value) (Value, error) {
	set, err := t.Call("to_bitmap", a)
	text := AsText(a[0])
	failure := t.FailureAbout("to_bitmap_with_check: '", text, "' is no integer from 0 to 18446744073709551615")
	return Typed(BitmapType, "(CASE WHEN $1 IS NOT NULL AND $2 THEN $3 ELSE $4 END)", text, IsEmptySet(set), failure, set.Node), err
}

func bitmapOfArray(t *Translator, a []Value) (Value, error) {
	array, err := t.Cast(a[0], value.Type{Kind: value.Array, Of: largeType.String()})
	if err != nil {
		return Value{}, err
	}
	return Typed(BitmapType, expand(setCall("parse", 1), "trim($1, '[]')"), array.Node), nil
}

// bitmapMembers is explode_bitmap.
func (t *Translator) bitmapMembers(x Value) column {
	return column{expr.SQL("nullif(string_split("+setCall("signed_members", 1)+", ', '), [''])", aBitmap(t, x)), BigType}
}
