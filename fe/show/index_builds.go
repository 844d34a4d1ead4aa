package show

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/fe/result"
	"dorisgo/sql/ddl"
)

// showBuildIndex lists each table's latest jobs, with a row for each of their partitions that still exists.
func showBuildIndex(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	_, tables, err := s.tablesOf(st.DB)
	r := &Result{Columns: []string{"JobId", "TableName", "PartitionName", "AlterInvertedIndexes", "CreateTime", "FinishTime",
		"TransactionId", "State", "Msg", "Progress"}}
	for _, t := range tables {
		for _, b := range t.IndexBuilds {
			state, end := "RUNNING", result.Null
			if b.Failure != "" {
				state, end = "CANCELLED", s.localMillis(b.EndMs)
			} else if b.Ended {
				state, end = "FINISHED", s.localMillis(b.EndMs)
			}
			index := fmt.Sprintf("ADD INDEX %s (`%s`)", b.Index.Name, strings.Join(b.Index.Columns, "`, `"))
			if b.Index.Detail != "" {
				index += " USING " + b.Index.Detail
			}
			for _, p := range t.Partitions {
				if _, found := slices.BinarySearch(b.PartitionIDs, p.ID); found {
					r.Rows = append(r.Rows, []string{itoa(b.ID), t.Name, t.PartitionLabel(p), "[" + index + "], ", s.localMillis(b.StartMs), end, "-1", state, b.Failure, result.Null})
				}
			}
		}
	}
	return r, err
}
