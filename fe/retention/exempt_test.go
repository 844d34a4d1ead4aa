package retention

import (
	"errors"
	"testing"

	"dorisgo/meta"
)

// sized gives the world three days of 10 bytes, which fill the bound, and returns their sizes for the test to change.
func (w *world) sized(policy string) map[int]*answer {
	w.Do(&meta.PutResource{Resource: meta.Resource{Name: "r", Location: "s3://b"}})
	w.Do(&meta.PutStoragePolicy{Policy: meta.StoragePolicy{Name: "p", Resource: "r"}})
	w.fill(w.Create(meta.DuplicateKeys, meta.Properties{StoragePolicy: policy, Dynamic: meta.Dynamic{RetentionBytes: 30}}, -2, 0).ID, -2)
	sizes := map[int]*answer{-2: {Bytes: 10}, -1: {Bytes: 10}, 0: {Bytes: 10}}
	w.measure = func(day, _ int, a *answer) error {
		s := sizes[day]
		if s == nil {
			return errors.New("no answer")
		}
		a.Bytes, a.GrownBytes, a.MostBytes = s.Bytes, s.GrownBytes, max(s.Bytes, s.MostBytes)
		return nil
	}
	return sizes
}

// replace does what REPLACE PARTITION does for a day.
func (w *world) replace(day int) {
	t := w.table()
	if err := w.keeper.RecordCounted(w.T.Context(), t); err != nil {
		w.T.Fatal(err)
	}
	temporary := w.Days(t, day, day)
	temporary[0].Name = "x"
	w.Do(&meta.AddTemporary{TableID: t.ID, Partitions: temporary})
	epoch := w.Do(&meta.RaiseTableEpoch{TableID: t.ID}).Epoch
	w.Do(&meta.ReplacePartitions{TableID: t.ID, Epoch: epoch, Names: []string{w.parts[day].Name}, Temporary: []string{"x"}})
	w.fill(t.ID, -2)
}

// leaves runs a round, and checks the days that are left and the excess in the status.
func (w *world) leaves(excess int64, days ...int) {
	w.T.Helper()
	w.round()
	w.keeps(days...)
	if got := w.keeper.Status(w.tableID).Excess; got != excess {
		w.T.Errorf("the excess is %d, want %d", got, excess)
	}
}

func TestOnlyLoadsEraseBySize(t *testing.T) {
	scenario(t, "a larger replacement", func(w *world) {
		sizes := w.sized("")
		w.replace(0)
		sizes[0].Bytes = 50
		w.leaves(40, -2, -1, 0)
		w.says("", 0)
		sizes[0].Bytes++
		w.leaves(31, -1, 0)
	})
	scenario(t, "a smaller one makes room", func(w *world) {
		sizes := w.sized("")
		w.replace(-1)
		sizes[-1].Bytes, sizes[0].Bytes = 4, 16
		w.leaves(0, -2, -1, 0)
	})
	scenario(t, "one that is still being merged", func(w *world) {
		sizes := w.sized("")
		w.replace(-1)
		sizes[-1] = &answer{MostBytes: 50}
		w.leaves(0, -2, -1, 0)
		sizes[-1].Bytes = 50
		w.leaves(40, -2, -1, 0)
	})
	scenario(t, "one that is measured late", func(w *world) {
		sizes := w.sized("")
		w.replace(-1)
		delete(sizes, -1)
		w.leaves(0, -2, -1, 0)
		w.says("no answer", 1)
		sizes[-1] = &answer{Bytes: 50}
		w.leaves(40, -2, -1, 0)
	})
	scenario(t, "a second replacement", func(w *world) {
		sizes := w.sized("")
		for _, bytes := range []int64{50, 90} {
			w.replace(-1)
			sizes[-1].Bytes = bytes
			w.leaves(bytes-10, -2, -1, 0)
		}
	})
	scenario(t, "the replacement of what may have been cold", func(w *world) {
		sizes := w.sized("p")
		w.replace(-2)
		sizes[0].Bytes = 25
		w.leaves(5, -2, 0)
	})
	scenario(t, "a compaction", func(w *world) {
		w.sized("")[-1].GrownBytes = 7
		w.leaves(7, -2, -1, 0)
	})
	scenario(t, "a recovered day, until the bound is lowered", func(w *world) {
		sizes, name := w.sized(""), w.parts[-1].Name
		w.Do(&meta.DropPartitions{TableID: w.tableID, Names: []string{name}})
		sizes[0].Bytes = 20
		w.Do(&meta.RecoverPartition{TableID: w.tableID, Name: name})
		w.leaves(10, -2, -1, 0)
		props := w.table().Props
		props.Dynamic.RetentionBytes = 31
		w.Do(&meta.AlterTableProps{TableID: w.tableID, Props: props})
		w.leaves(9, -2, -1, 0)
		props.Dynamic.RetentionBytes = 30
		w.Do(&meta.AlterTableProps{TableID: w.tableID, Props: props})
		w.leaves(0, -1, 0)
	})
}
