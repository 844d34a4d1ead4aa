package value

import (
	"fmt"
	"math/big"
	"slices"
)

// Aggregation says how a column of an AGGREGATE KEY table combines the rows of one key.
// The numbers are on disk: only append.
type Aggregation uint8

// The aggregations. All but Replace ignore NULL.
const (
	NoAggregation Aggregation = iota
	// Group marks the key columns in the stored form of such a table, which may have no others.
	Group
	Sum
	Min
	Max
	Replace
	ReplaceIfNotNull
	BitmapUnion
	HLLUnion
)

var aggregationNames = [...]string{
	Sum: "SUM", Min: "MIN", Max: "MAX", Replace: "REPLACE", ReplaceIfNotNull: "REPLACE_IF_NOT_NULL",
	BitmapUnion: "BITMAP_UNION", HLLUnion: "HLL_UNION",
}

// ParseAggregation finds an aggregation by its name in upper case, NoAggregation if there is none.
func ParseAggregation(name string) Aggregation {
	return Aggregation(max(slices.Index(aggregationNames[:], name), 0))
}

// Known reports whether this build has the aggregation.
func (a Aggregation) Known() bool { return int(a) < len(aggregationNames) }

// String is the name in a column's definition, empty for NoAggregation and Group.
func (a Aggregation) String() string {
	if !a.Known() {
		return "UNKNOWN"
	}
	return aggregationNames[a]
}

// Replaces reports whether the result depends on the order of the rows.
func (a Aggregation) Replaces() bool { return a == Replace || a == ReplaceIfNotNull }

// Unites reports whether the result is a union of sets.
func (a Aggregation) Unites() bool { return a == BitmapUnion || a == HLLUnion }

// Takes reports whether a column of a type may have the aggregation.
func (a Aggregation) Takes(t Type) bool {
	if a.Unites() {
		return a == BitmapUnion && t.Kind == Bitmap || a == HLLUnion && t.Kind == HLL
	}
	switch t.Kind {
	case TinyInt, SmallInt, Int, BigInt, LargeInt, Float, Double, Decimal:
		return true
	case Date, DateTime, Time, Char, VarChar, String:
		return a != Sum
	}
	return a != Sum && a != Min && a != Max
}

// Aggregated reports whether stored columns are those of an AGGREGATE KEY table.
func Aggregated(cols []Column) bool { return len(cols) > 0 && cols[0].Aggregation != NoAggregation }

// WrapSum is high * 2^64 + low, wrapped around into the range from least to most, which
// contains 0. low is not negative. Checksums use it, since it gives the same total
// however a sum is split into parts.
func WrapSum(high, low, least, most Int128) Int128 {
	if hi, ok := high.Add(Int128FromInt64(low.Hi)).Int64(); ok {
		if v := (Int128{Hi: hi, Lo: low.Lo}); v.Cmp(least) >= 0 && v.Cmp(most) <= 0 {
			return v
		}
	}
	n, first, size := high.Big(), least.Big(), most.Big()
	size.Sub(size, first).Add(size, big.NewInt(1))
	n.Lsh(n, 64).Add(n, low.Big()).Sub(n, first).Mod(n, size).Add(n, first)
	v, _ := Int128FromBig(n)
	return v
}

// OverflowText is a reader's error for a sum that does not fit the column. The key's values go between the two texts.
func (c *Column) OverflowText() (before, after string) {
	wider := c.Type
	switch c.Type.Kind {
	case TinyInt, SmallInt, Int:
		wider.Kind = BigInt
	case BigInt:
		wider.Kind = LargeInt
	case Float:
		wider.Kind = Double
	case Decimal:
		wider.Precision = MaxDecimalPrecision
	default:
	}
	cure := fmt.Sprintf("to read it, widen the column with ALTER TABLE ... MODIFY COLUMN `%s` %s SUM", c.Name, wider)
	switch {
	case wider == c.Type:
		cure = "no type is wider, so subtract from that key, DELETE it, or exclude it by comparing a key column with constants"
	case !c.Nullable:
		cure += " NOT NULL"
	}
	return fmt.Sprintf("the sum in column %s of the key (", c.Name), fmt.Sprintf(") is out of range for %s: %s", c.Type, cure)
}
