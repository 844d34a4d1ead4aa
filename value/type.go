package value

import (
	"cmp"
	"fmt"
)

// Kind is a Doris column type without its parameters. The numbers are written
// to disk (WAL header, rowset header, catalog): never renumber, only append.
type Kind uint8

// The kinds that a column may have.
const (
	Invalid  Kind = 0
	Boolean  Kind = 1
	TinyInt  Kind = 2
	SmallInt Kind = 3
	Int      Kind = 4
	BigInt   Kind = 5
	LargeInt Kind = 6
	Float    Kind = 7
	Double   Kind = 8
	Decimal  Kind = 9
	Date     Kind = 10
	DateTime Kind = 11
	Char     Kind = 12
	VarChar  Kind = 13
	String   Kind = 14
	JSON     Kind = 15
	Time     Kind = 16
	Array    Kind = 17
	Map      Kind = 18
	Struct   Kind = 19
	Variant  Kind = 20
	Bitmap   Kind = 21
	HLL      Kind = 22
)

// Limits of the type parameters.
const (
	MaxDecimalPrecision = 38
	MaxDateTimeScale    = 6
	MaxCharLength       = 255
	MaxVarCharLength    = 65533
	// MaxStringLength is the default of the BE key
	// string_type_length_soft_limit_bytes, in bytes.
	MaxStringLength = 10485760
)

// Type is a column type. The zero value is invalid. Types are comparable.
type Type struct {
	Kind Kind
	// Precision is the number of digits of a Decimal, 1 to 38. In a DateTime it is the mark of an instant.
	Precision uint8
	// Scale is the digits after the point of a Decimal, or the fraction
	// digits (0 to 6) of a DateTime or a Time.
	Scale uint8
	// Length is the limit of Char and VarChar in bytes.
	Length uint32
	// Of is the members of an Array, a Map or a Struct as they stand between its angle
	// brackets, such as "text,int". Nest makes it, Members reads it.
	Of string
}

// Width is the number of bytes of one value in a block vector, 0 for types of
// variable length. Booleans take one byte (0 or 1).
func (t Type) Width() int {
	switch t.Kind {
	case Boolean, TinyInt:
		return 1
	case SmallInt:
		return 2
	case Int, Float, Date:
		return 4
	case BigInt, Double, DateTime, Time:
		return 8
	case LargeInt, Decimal:
		return 16
	default:
		return 0
	}
}

// IsVar reports whether values have variable length (strings, JSON, VARIANT, sets and nested types).
func (t Type) IsVar() bool { return t.Kind >= Char && t.Kind != Time }

// IsJSON reports whether values are kept as JSON texts.
func (t Type) IsJSON() bool { return t.Kind == JSON || t.Kind == Variant }

// IsSet reports whether the type is BITMAP or HLL, whose values are the texts of package sets.
func (t Type) IsSet() bool { return t.Kind == Bitmap || t.Kind == HLL }

var kindNames = [...]string{
	Invalid: "invalid", Boolean: "boolean", TinyInt: "tinyint", SmallInt: "smallint", Int: "int", BigInt: "bigint", LargeInt: "largeint",
	Float: "float", Double: "double", Decimal: "decimal", Date: "date", DateTime: "datetime", Time: "time",
	Char: "char", VarChar: "varchar", String: "text", JSON: "json", Variant: "variant",
	Array: "array", Map: "map", Struct: "struct", Bitmap: "bitmap", HLL: "hll",
}

// Name is the name of the type without its parameters and members.
func (t Type) Name() string {
	switch {
	case t.ShowsOffset():
		return "timestamptz"
	case int(t.Kind) >= len(kindNames):
		return kindNames[Invalid]
	}
	return kindNames[t.Kind]
}

// String is the type as SHOW CREATE TABLE and DESC print it: lower case, with
// parameters, for example "varchar(50)", "decimal(9,3)", "datetime(6)".
func (t Type) String() string {
	name := t.Name()
	switch {
	case t.Kind == Decimal:
		return fmt.Sprintf("%s(%d,%d)", name, t.Precision, t.Scale)
	case (t.Kind == DateTime || t.Kind == Time) && t.Scale > 0:
		return fmt.Sprintf("%s(%d)", name, t.Scale)
	case t.Kind == Char, t.Kind == VarChar:
		return fmt.Sprintf("%s(%d)", name, t.Length)
	case t.IsNested():
		return name + "<" + t.Of + ">"
	case name == kindNames[Invalid]:
		return fmt.Sprintf("%s(%d)", name, t.Kind)
	}
	return name
}

var engineNames = map[Kind]string{
	Boolean: "BOOLEAN", TinyInt: "TINYINT", SmallInt: "SMALLINT", Int: "INTEGER", BigInt: "BIGINT", LargeInt: "HUGEINT",
	Float: "FLOAT", Double: "DOUBLE", Date: "DATE", DateTime: "TIMESTAMP", Time: "BIGINT",
}

// EngineName is the type that the values have inside a query, in DuckDB's dialect.
func (t Type) EngineName() string {
	if t.Kind == Decimal {
		return fmt.Sprintf("DECIMAL(%d,%d)", t.Precision, t.Scale)
	}
	return cmp.Or(engineNames[t.Kind], "VARCHAR")
}
