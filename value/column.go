package value

import "slices"

// PointColumn is the hidden last column of a table with merge_points. Together with the time, it identifies a point.
const PointColumn = "__DORIS_POINT__"

// Column is a column as rows are written and read with it: in the WAL, in
// rowsets, in Parquet files, between backends and in queries.
type Column struct {
	// UniqueID never changes and is never used again within a table. Rows that
	// were written before an ALTER are read by it, since a later schema may have
	// renamed, widened or dropped the column. It is the field_id in Parquet files.
	UniqueID int32
	Name     string
	Type     Type
	Nullable bool
	// Key says that the column is part of the table's key, in column order.
	Key bool
	// DeleteSign marks the integer column of a UNIQUE KEY table in which a value other
	// than 0 or NULL deletes the row's key. Every such table has one, and no other does.
	DeleteSign bool
	// Sequence marks the column of a UNIQUE KEY table, hidden or not, whose highest
	// value wins among rows with the same key.
	Sequence bool
	// RowStore marks the columns of a UNIQUE KEY table that are also stored row by row.
	RowStore bool
	// Aggregation is set for the value columns of an AGGREGATE KEY table; see also Group.
	Aggregation Aggregation
	// Default is the text of the value that rows written before the column existed
	// have; nil means NULL.
	Default *string
	// Path is set only in queries. The values are then those at that path of the VARIANT column
	// that the other fields, but for Name, describe.
	Path Path
}

// Types are the types of columns, in order.
func Types(cols []Column) []Type {
	types := make([]Type, len(cols))
	for i := range cols {
		types[i] = cols[i].Type
	}
	return types
}

// SameColumns reports whether rows of columns a can be read as rows of columns b.
func SameColumns(a, b []Column) bool {
	return slices.EqualFunc(a, b, func(a, b Column) bool { return a.UniqueID == b.UniqueID && a.Type == b.Type && a.Path == b.Path })
}
