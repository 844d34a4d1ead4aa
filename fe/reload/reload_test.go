package reload

import (
	"regexp"
	"slices"
	"testing"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// listed is a table in epoch 3 with one partition for each id.
func listed(ids ...int64) *meta.Table {
	t := &meta.Table{
		ID: 1, Name: "t", Epoch: 3, Columns: []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}}},
		Partitioning: meta.Partitioning{Kind: meta.ByList, Columns: []int{0}},
	}
	for i, id := range ids {
		t.Partitions = append(t.Partitions, &meta.Partition{ID: id, Bounds: meta.Bounds{Values: []meta.Tuple{{Literals: []string{string(rune('1' + i))}}}}})
	}
	return t
}

func wrote(id int64, label string, partitions ...int64) *txn.Txn {
	x := &txn.Txn{ID: id, TableID: 1, Label: label, State: txn.Visible, TableEpoch: 1, LoadedRows: int64(len(partitions))}
	for _, p := range partitions {
		x.Versions = append(x.Versions, txn.Base{PartitionID: p})
	}
	return x
}

func with[T any](v *T, change func(*T)) *T {
	change(v)
	return v
}

func TestAdvise(t *testing.T) {
	whole := wrote(7, "L", 10, 20)
	first, err := Advise(listed(11, 20), "L", []*txn.Txn{whole})
	if err != nil {
		t.Fatal(err)
	}
	mended := wrote(8, first.Label, 11)
	rewritten := func(t *meta.Table) { t.Rewritten = 2 }
	for _, tt := range []struct {
		name  string
		table *meta.Table
		txns  []*txn.Txn
		// want matches label, state and condition, or the error.
		want string
	}{
		{"a first load", listed(10), nil, `^L,,$`},
		{"an aborted one", listed(10), []*txn.Txn{with(wrote(7, "L"), func(x *txn.Txn) { x.State = txn.Aborted })}, `^L,,$`},
		{"another chunk", listed(10), []*txn.Txn{wrote(7, "L_2", 10)}, `^L,,$`},
		{"rows that are there", listed(10, 20), []*txn.Txn{whole}, `^L,FINISHED,$`},
		{"a load without rows", listed(10), []*txn.Txn{wrote(7, "L")}, `^L,FINISHED,$`},
		{"another partition is truncated", listed(10, 20, 31), []*txn.Txn{whole}, `^L,FINISHED,$`},
		{"all are truncated", listed(11, 21), []*txn.Txn{whole}, `^L-r7,,$`},
		{"a new table", with(listed(11), func(t *meta.Table) { t.ID = 2 }), []*txn.Txn{whole}, `^L-r7,,$`},
		{"loaded again", listed(11, 21), []*txn.Txn{whole, wrote(8, "L-r7", 11, 21)}, `^L-r7,FINISHED,$`},
		{"and the first label is forgotten", listed(11, 21), []*txn.Txn{wrote(8, "L-r7", 11, 21)}, `^L-r7,FINISHED,$`},
		{"and truncated again", listed(12, 22), []*txn.Txn{whole, wrote(8, "L-r7", 11, 21)}, `^L-r8,,$`},
		{"the old table is recovered", listed(10, 20), []*txn.Txn{whole, with(wrote(8, "L-r7", 30), func(x *txn.Txn) { x.TableID = 2 })}, `^L,FINISHED,$`},
		{"a load is running", listed(11, 21), []*txn.Txn{whole, with(wrote(8, "L-r7"), func(x *txn.Txn) { x.State = txn.Prepare })}, `^L-r7,RUNNING,$`},
		{"one is truncated", listed(11, 20), []*txn.Txn{whole}, "^L-p\\w{8},,NOT \\(`k` <=> 2\\)$"},
		{"during the load", listed(11, 20), []*txn.Txn{with(wrote(7, "L", 20), func(x *txn.Txn) { x.LoadedRows, x.DroppedRows = 2, 1 })}, "^L-p\\w{8},,NOT \\(`k` <=> 2\\)$"},
		{"and loaded again", listed(11, 20), []*txn.Txn{whole, mended}, `^L-p\w{8},FINISHED,$`},
		{"then the other", listed(11, 21), []*txn.Txn{whole, mended}, "^L-p\\w{8},,NOT \\(`k` <=> 1\\)$"},
		{"each in its turn", with(listed(11, 21), func(t *meta.Table) { t.Partitions[0].Epoch, t.Partitions[1].Epoch = 2, 3 }),
			[]*txn.Txn{whole, with(wrote(8, first.Label, 11), func(x *txn.Txn) { x.TableEpoch = 2 })}, "^L-p\\w{8},,NOT \\(`k` <=> 1\\)$"},
		{"the whole load is forgotten", listed(11, 20), []*txn.Txn{mended}, `not known which`},
		{"a rewritten table", with(listed(15, 25), func(t *meta.Table) { t.Rewritten, t.Epoch = 2, 1 }), []*txn.Txn{whole}, `^L,FINISHED,$`},
		{"then truncated", with(with(listed(16, 26), rewritten), func(t *meta.Table) { t.Emptied = 3 }), []*txn.Txn{whole}, `^L-r7,,$`},
		{"or a part of it", with(listed(16, 25), rewritten), []*txn.Txn{whole}, `not known which`},
	} {
		a, err := Advise(tt.table, "L", tt.txns)
		got := a.Label + "," + a.State + "," + a.Where
		if err != nil {
			got = err.Error()
		}
		if !regexp.MustCompile(tt.want).MatchString(got) {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
		for _, x := range tt.txns {
			if err == nil && a.State == "" && x.Label == a.Label && x.State != txn.Aborted {
				t.Errorf("%s: label %s is taken", tt.name, a.Label)
			}
		}
	}
}

func TestRecall(t *testing.T) {
	txns := []*txn.Txn{
		wrote(1, "p:file:a:4:", 10), wrote(2, "p:file:a:2:", 10), wrote(3, "p:file:a:3:", 10, 20), wrote(4, "p:file:a:4:-r1", 20),
		with(wrote(5, "p:file:a:5:", 20), func(x *txn.Txn) { x.State = txn.Aborted }), wrote(6, "p:file:other", 20),
	}
	want := []Chunk{{Label: "p:file:a:4:", Kept: true}, {Label: "p:file:a:2:", Gone: true}, {Label: "p:file:a:3:"}}
	if h := Recall(meta.Loads{Table: listed(11, 20), Txns: txns}); !slices.Equal(h.Chunks, want) || h.Ordered || h.Replaces {
		t.Errorf("%+v", h)
	}
	eras := map[string]bool{}
	for _, table := range []*meta.Table{{ID: 1}, {ID: 2}, {ID: 1, Emptied: 2}} {
		eras[Recall(meta.Loads{Table: table}).Era] = true
	}
	if len(eras) != 3 {
		t.Errorf("the eras are %v", eras)
	}
	keyed := with(listed(), func(t *meta.Table) { t.Keys, t.Columns[0].Key = meta.UniqueKeys, true })
	for _, auto := range []bool{false, true} {
		keyed.Columns[0].AutoIncrement = auto
		if h := Recall(meta.Loads{Table: keyed}); !h.Ordered || h.Replaces == auto {
			t.Errorf("automatic key %v: %+v", auto, h)
		}
	}
}
