package sink

import (
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/sql/partition"
)

func TestAWideGroupSlowsTheNextOne(t *testing.T) {
	tb := table(meta.DuplicateKeys, []int{0}, []int64{1})
	tb.Partitioning = meta.Partitioning{Kind: meta.ByRange, Columns: []int{0}}
	tb.Partitions, _ = partition.Series(tb, partition.Literal{Text: "0"}, partition.Literal{Text: "300"}, 1, "")
	var rows []row
	for i, p := range tb.Partitions {
		p.ID, p.Tablets = int64(i), []*meta.Tablet{{ID: int64(i), Replicas: []meta.Replica{{BackendID: 1}}}}
		rows = append(rows, row{key(int64(i)), ""})
	}
	g := Groups{Sink: newSink(nil, &writer{})}
	g.Catalog = catalogOf(t)
	for _, want := range []time.Duration{30 * time.Millisecond, 0} {
		if _, err := g.Write(t.Context(), Txn{}, tb, blockOf(tb, rows...)); err != nil || g.Pace(tb.ID) != want {
			t.Errorf("after %d tablets: %s, %v", len(rows), g.Pace(tb.ID), err)
		}
		rows = rows[:freeTablets]
	}
}
