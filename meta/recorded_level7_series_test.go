package meta

import (
	"slices"
	"testing"

	"dorisgo/meta/txn"
)

// walkSeries commits a DELETE and a load, each twice, and returns by how much the table's epoch has risen.
func walkSeries(w historyWalk, claim string) uint64 {
	w.send(&ClaimNames{TableID: w.table().ID, Sent: claim})
	before := w.table().Epoch
	for rows := range int64(2) {
		p, on := w.table().Partitions[0], []int64{w.owner.BackendID}
		commit := CommitTxn{TxnID: w.open(w.table()).ID, Owner: w.owner, Partitions: []txn.PartitionCommit{{
			PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: rows, Backends: on}},
		}}}
		epoch := w.table().Epoch
		w.send(new(commit))
		if w.table().Epoch > epoch && w.s.CatalogIndex() != w.s.index {
			w.t.Error("backends would not hear of the epoch")
		}
		w.send(new(commit))
	}
	return w.table().Epoch - before
}

func seriesLog(t *testing.T) [][]byte {
	w := newHistoryWalk(t)
	walkSeries(w, "series")
	walkOverwrite(w, "series")
	walkLostOverwrite(w, false)
	return w.log
}

// walkLostOverwrite stages an overwrite, and returns its state a second after its backend has counted as alive or down.
func walkLostOverwrite(w historyWalk, alive bool) txn.State {
	overwrite := w.open(w.table())
	w.send(&StageOverwrite{TableID: w.table().ID, TxnID: overwrite.ID, Whole: true})
	w.send(&SetBackendAlive{ID: w.owner.BackendID, BootEpoch: w.owner.BootEpoch, Alive: alive})
	w.send(&Tick{DeltaMs: 1000, Term: 1})
	return w.s.Txn(overwrite.ID).State
}

func TestADeleteRaisesTheEpochOfSeries(t *testing.T) {
	for _, c := range []struct {
		level uint32
		claim string
		want  uint64
	}{{7, "series", 1}, {7, "samples", 0}, {6, "series", 0}} {
		w := newHistoryWalk(t)
		w.s.featureLevel = c.level
		if got := walkSeries(w, c.claim); got != c.want {
			t.Errorf("%+v: the epoch has risen by %d", c, got)
		}
	}
}

// walkOverwrite has a load commit while an overwrite is staged, while it is committed, and after it has replaced the
// partitions. It returns the load's state after each.
func walkOverwrite(w historyWalk, claim string) (states []txn.State) {
	w.send(&ClaimNames{TableID: w.table().ID, Sent: claim})
	load, overwrite := w.open(w.table()), w.open(w.table())
	commitLoad := func() {
		w.write(load, w.table().Partitions[0])
		states = append(states, w.s.Txn(load.ID).State)
	}
	w.send(&StageOverwrite{TableID: w.table().ID, TxnID: overwrite.ID, Whole: true, Partitions: []string{w.table().Partitions[0].Name}})
	commitLoad()
	w.send(&RaiseTableEpoch{TableID: w.table().ID})
	published := w.write(overwrite, w.table().OverwriteOf(overwrite.ID).Staged[0])
	commitLoad()
	w.send(published)
	commitLoad()
	if dropped := w.s.Txn(load.ID).DroppedRows; dropped > 0 {
		w.t.Errorf("the commit has left out %d rows", dropped)
	}
	return states
}

func TestLabelsWaitForAnOverwrite(t *testing.T) {
	waits, passes := []txn.State{txn.Prepare, txn.Prepare, txn.Committed}, []txn.State{txn.Committed}
	for _, c := range []struct {
		level uint32
		claim string
		want  []txn.State
	}{{7, "series", waits}, {7, "samples", passes}, {6, "series", passes}} {
		w := newHistoryWalk(t)
		w.s.featureLevel = c.level
		if got := walkOverwrite(w, c.claim); !slices.Equal(got[:len(c.want)], c.want) {
			t.Errorf("%+v: the load is %v", c, got)
		}
	}
}

// TestLabelsDoNotWaitForADeadBackend: other transactions of a backend that is down have five minutes.
func TestLabelsDoNotWaitForADeadBackend(t *testing.T) {
	for _, c := range []struct {
		level uint32
		claim string
		alive bool
		want  txn.State
	}{
		{7, "series", false, txn.Aborted},
		{7, "series", true, txn.Prepare},
		{7, "samples", false, txn.Prepare},
		{6, "series", false, txn.Prepare},
	} {
		w := newHistoryWalk(t)
		w.s.featureLevel = c.level
		w.send(&ClaimNames{TableID: w.table().ID, Sent: c.claim})
		got := walkLostOverwrite(w, c.alive)
		staged := len(w.table().Overwrites) > 0
		if got != c.want || staged != (got == txn.Prepare) {
			t.Errorf("%+v: the overwrite is %v, staged: %v", c, got, staged)
		}
	}
}
