package arrow

import (
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"dorisgo/value"
)

// Field describes a column of a result.
type Field struct {
	Name string
	// Type may be a DECIMAL of 39 digits, which is how results describe a computed LARGEINT.
	Type value.Type
	// NotNull says that no value is NULL.
	NotNull bool
	// Schema and Table may be empty.
	Schema, Table string
}

// Schema describes fields to a client, with Flight SQL's metadata of columns.
func Schema(fields []Field) *arrow.Schema {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = arrow.Field{Name: validText(f.Name), Type: typeOf(f.Type), Nullable: !f.NotNull, Metadata: metadata(f)}
	}
	return arrow.NewSchema(out, nil)
}

func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

func metadata(f Field) arrow.Metadata {
	var keys, values []string
	add := func(key, text string) {
		if text != "" {
			keys, values = append(keys, key), append(values, validText(text))
		}
	}
	const prefix = "ARROW:FLIGHT:SQL:"
	t := f.Type
	add(prefix+"SCHEMA_NAME", f.Schema)
	add(prefix+"TABLE_NAME", f.Table)
	if t.Kind != value.Invalid {
		add(prefix+"TYPE_NAME", strings.ToUpper(t.Name()))
	}
	switch {
	case t.Kind == value.Decimal:
		add(prefix+"PRECISION", strconv.Itoa(int(min(t.Precision, value.MaxDecimalPrecision))))
		add(prefix+"SCALE", strconv.Itoa(int(t.Scale)))
	case t.Kind == value.DateTime || t.Kind == value.Time:
		add(prefix+"SCALE", strconv.Itoa(int(t.Scale)))
	case t.Kind == value.LargeInt:
		add("doris_type", "LARGEINT")
	case t.Length > 0:
		add(prefix+"PRECISION", strconv.Itoa(int(t.Length)))
	}
	return arrow.NewMetadata(keys, values)
}

// simpleTypes are the types without parameters, except for texts.
var simpleTypes = map[value.Kind]arrow.DataType{
	value.Invalid:  arrow.Null,
	value.Boolean:  arrow.FixedWidthTypes.Boolean,
	value.TinyInt:  arrow.PrimitiveTypes.Int8,
	value.SmallInt: arrow.PrimitiveTypes.Int16,
	value.Int:      arrow.PrimitiveTypes.Int32,
	value.BigInt:   arrow.PrimitiveTypes.Int64,
	value.Float:    arrow.PrimitiveTypes.Float32,
	value.Double:   arrow.PrimitiveTypes.Float64,
	value.Date:     arrow.PrimitiveTypes.Date32,
	value.Time:     arrow.PrimitiveTypes.Float64,
}

func typeOf(t value.Type) arrow.DataType {
	if simple, ok := simpleTypes[t.Kind]; ok {
		return simple
	}
	members := t.Members()
	switch {
	case t.Kind == value.Decimal:
		return &arrow.Decimal128Type{Precision: int32(min(t.Precision, value.MaxDecimalPrecision)), Scale: int32(t.Scale)}
	case t.ShowsOffset():
		return &arrow.TimestampType{Unit: typeOf(t.Local()).(*arrow.TimestampType).Unit, TimeZone: "UTC"}
	case t.Kind == value.DateTime && t.Scale == 0:
		return &arrow.TimestampType{Unit: arrow.Second}
	case t.Kind == value.DateTime && t.Scale <= 3:
		return &arrow.TimestampType{Unit: arrow.Millisecond}
	case t.Kind == value.DateTime:
		return &arrow.TimestampType{Unit: arrow.Microsecond}
	case len(members) == 0:
		return arrow.BinaryTypes.String
	case t.Kind == value.Array:
		return arrow.ListOf(typeOf(members[0].Type))
	case t.Kind == value.Map:
		return arrow.MapOf(typeOf(keyType(members[0].Type)), typeOf(members[1].Type))
	}
	fields := make([]arrow.Field, len(members))
	for i, m := range members {
		fields[i] = arrow.Field{Name: m.Name, Type: typeOf(m.Type), Nullable: true}
	}
	return arrow.StructOf(fields...)
}

// keyType gives a type to the keys of an empty map(), since Arrow's cannot be NULL.
func keyType(t value.Type) value.Type {
	if t.Kind == value.Invalid {
		return value.Type{Kind: value.String}
	}
	return t
}
