package duck

import (
	"fmt"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/doriserr"
	"dorisgo/value"
)

// fileType is the type that a column of t has in a Parquet file: DuckDB would
// write a HUGEINT as DOUBLE.
func fileType(t value.Type) string {
	if t.Kind == value.LargeInt {
		return "VARCHAR"
	}
	return t.EngineName()
}

var engineTypes = map[value.Kind]mapping.Type{
	value.Boolean: mapping.TypeBoolean, value.TinyInt: mapping.TypeTinyInt, value.SmallInt: mapping.TypeSmallInt,
	value.Int: mapping.TypeInteger, value.BigInt: mapping.TypeBigInt, value.LargeInt: mapping.TypeHugeInt,
	value.Float: mapping.TypeFloat, value.Double: mapping.TypeDouble,
	value.Date: mapping.TypeDate, value.DateTime: mapping.TypeTimestamp, value.Time: mapping.TypeBigInt,
}

// logicalType is Type.EngineName for the C interface; the caller destroys it.
func logicalType(t value.Type) mapping.LogicalType {
	if t.Kind == value.Decimal {
		return mapping.CreateDecimalType(t.Precision, t.Scale)
	}
	id, ok := engineTypes[t.Kind]
	if !ok {
		id = mapping.TypeVarchar
	}
	return mapping.CreateLogicalType(id)
}

// resultKinds has the engine's types whose Doris types need no parameter.
var resultKinds = map[mapping.Type]value.Kind{
	mapping.TypeBoolean: value.Boolean, mapping.TypeTinyInt: value.TinyInt, mapping.TypeSmallInt: value.SmallInt,
	mapping.TypeInteger: value.Int, mapping.TypeBigInt: value.BigInt, mapping.TypeHugeInt: value.LargeInt,
	mapping.TypeUTinyInt: value.SmallInt, mapping.TypeUSmallInt: value.Int, mapping.TypeUInteger: value.BigInt, mapping.TypeUBigInt: value.LargeInt,
	mapping.TypeFloat: value.Float, mapping.TypeDouble: value.Double, mapping.TypeDate: value.Date, mapping.TypeTimestampS: value.DateTime,
	mapping.TypeVarchar: value.String, mapping.TypeSQLNull: value.Int,
}

// resultType is the Doris type of a result column.
func resultType(lt mapping.LogicalType) (value.Type, error) {
	id := mapping.GetTypeId(lt)
	switch {
	case id == mapping.TypeDecimal:
		return value.Type{Kind: value.Decimal, Precision: mapping.DecimalWidth(lt), Scale: mapping.DecimalScale(lt)}, nil
	case id == mapping.TypeTimestamp:
		return value.Type{Kind: value.DateTime, Scale: value.MaxDateTimeScale}, nil
	case id == mapping.TypeVarchar && mapping.LogicalTypeGetAlias(lt) == "JSON":
		return value.Type{Kind: value.JSON}, nil
	case resultKinds[id] == value.Invalid:
		return value.Type{}, doriserr.New(doriserr.Unsupported, "result columns of the engine's type %s are not supported", typeName(id))
	}
	return value.Type{Kind: resultKinds[id]}, nil
}

func typeName(id mapping.Type) string {
	name, ok := map[mapping.Type]string{
		mapping.TypeUHugeInt: "UHUGEINT", mapping.TypeTime: "TIME", mapping.TypeInterval: "INTERVAL", mapping.TypeBlob: "BLOB",
		mapping.TypeEnum: "ENUM", mapping.TypeList: "LIST", mapping.TypeStruct: "STRUCT", mapping.TypeMap: "MAP",
		mapping.TypeArray: "ARRAY", mapping.TypeUUID: "UUID", mapping.TypeUnion: "UNION", mapping.TypeBit: "BIT",
		mapping.TypeTimeTZ: "TIME WITH TIME ZONE", mapping.TypeTimestampTZ: "TIMESTAMP WITH TIME ZONE",
		mapping.TypeTimestampMS: "TIMESTAMP_MS", mapping.TypeTimestampNS: "TIMESTAMP_NS",
	}[id]
	if !ok {
		return fmt.Sprintf("number %d", id)
	}
	return name
}
