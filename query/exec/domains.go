package exec

import (
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
)

// withinDomains reports whether all rows of a relation come from a tablescan.Reader, which applies the domains exactly.
func withinDomains(t *bepb.QueryTable, in *duck.TableInput) bool {
	return !t.Plain && t.Blocks == nil && t.Parts == nil && in.Files == nil && in.Runs == nil
}

// maxPickedBytes bounds the estimated rows that bypass the engine, which cuts larger results into pieces.
const maxPickedBytes = 4 << 20

// pickWithoutEngine returns the result of a query that only picks columns of a few rows, or nil if the query needs
// the engine. Planning 100 columns takes the engine many times as long as the scan takes to find a row.
func pickWithoutEngine(q *duck.Query, picks []int32) *duck.TableInput {
	in := &q.Tables[0]
	if len(picks) == 0 || len(picks) != len(q.Types) || in.Blocks != nil || in.Rows != nil || in.Feed != nil && in.Feed.RowBytes > maxPickedBytes {
		return nil
	}
	result, columns := &duck.TableInput{}, make([]int, len(picks))
	for i, pick := range picks {
		if in.Columns[pick].Type != q.Types[i] {
			return nil
		}
		result.Columns, columns[i] = append(result.Columns, in.Columns[pick]), int(pick)
	}
	if in.Feed != nil {
		result.Feed = new(*in.Feed)
		result.Feed.Open = func([]int) duck.UnitReader { return in.Feed.Open(columns) }
	}
	return result
}
