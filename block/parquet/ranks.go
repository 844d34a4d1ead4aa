package parquet

import (
	"fmt"

	"dorisgo/value"
)

// The ids of the columns in which the folded files of AGGREGATE tablets keep ranks
// (docs/internals/format/rowset.md).
const (
	// RowRankID is that of the row's rank.
	RowRankID = 1<<30 + 3
	// ValueRankID plus the unique id of a REPLACE_IF_NOT_NULL column is that of the rank of its
	// value, which may be older than its row.
	ValueRankID = 1<<30 + 1<<29
)

// RankColumn is the column of ranks that has an id.
func RankColumn(id int32) value.Column {
	return value.Column{UniqueID: id, Name: fmt.Sprintf("__DORIS_RANK_%d__", id), Type: value.Type{Kind: value.BigInt}, Nullable: true}
}

// RankColumns follow cols in a folded file. The row's rank is there even if nothing
// replaces yet, since ALTER TABLE may add such a column.
func RankColumns(cols []value.Column) []value.Column {
	ranks := []value.Column{RankColumn(RowRankID)}
	for _, c := range cols {
		if c.Aggregation == value.ReplaceIfNotNull {
			ranks = append(ranks, RankColumn(ValueRankID+c.UniqueID))
		}
	}
	return ranks
}
