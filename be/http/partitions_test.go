package behttp

import (
	"slices"
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/sql/partition"
)

func TestRowsWithoutAPartitionAreFiltered(t *testing.T) {
	_, compile := withExpressions()
	r := newRig(t, compile)
	table := r.f.tables["db.t3"]
	table.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}
	table.Partitions, _ = partition.Series(table, partition.Literal{Text: "1"}, partition.Literal{Text: "3"}, 1, "")
	for _, tt := range []struct {
		headers []string
		loaded  int64
	}{
		{nil, 2},
		{[]string{"group_commit", "async_mode"}, 2},
		{[]string{"where", "n >= 5"}, 2},
		{[]string{"partitions", "p_2_3"}, 1},
	} {
		l := r.put("3,c,5\n1,a,5\n2,b,5\n", slices.Concat(tt.headers, []string{"max_filter_ratio", "1"})...).load
		if l.NumberLoadedRows != tt.loaded || l.NumberFilteredRows != 3-tt.loaded || !strings.HasPrefix(l.FirstErrorMsg, "no partition for this tuple") {
			t.Errorf("%v: %+v", tt.headers, l)
		}
	}
}
