package meta

import (
	"bytes"
	"fmt"
	"testing"

	"dorisgo/meta/txn"
)

// walkChunks has chunks outlive their labels and a snapshot, but not their table.
func walkChunks(t *testing.T) [][]byte {
	w := newHistoryWalk(t)
	load := func(label string, want int) {
		t.Helper()
		table := w.table()
		x := w.send(&BeginTxn{DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: label, Owner: w.owner, TimeoutMs: 1 << 40}).Txn
		w.send(w.write(x, table.Partitions[0]))
		w.send(&AbortTxn{TxnID: x.ID, Owner: w.owner})
		w.send(&CleanLabel{DBID: w.db})
		restored, err := Restore(bytes.NewReader(snapshotBytes(t, w.s)))
		if err != nil {
			t.Fatal(err)
		}
		if got := restored.LoadsByPrefix(table, "p").Txns; len(got) != want || want > 0 && got[want-1].Wrote()[0] != table.Partitions[0].ID {
			t.Errorf("after %s: chunks %v, want %d", label, got, want)
		}
	}
	load("p:file:other", 0)
	load("p:file:a0:short:", 1)
	load("p:file:a0:long:", 1)
	load("p:file:a0:short:-r1", 2)
	load("p:file:a1:long:", 3)
	w.send(&TruncateTable{TableID: w.table().ID})
	load("p:file:a0:long:", 4)
	w.send(&DropTable{DB: "d", Name: w.table().Name, Force: true})
	if len(w.s.chunks) > 0 {
		t.Errorf("an erased table has left %v", w.s.chunks)
	}
	return w.log
}

func TestChunksOutliveTheirLabels(t *testing.T) { walkChunks(t) }

func TestTheBusiestTableForgetsItsChunks(t *testing.T) {
	s := New()
	for i, table := range []int64{1, 2, 2, 2, 2, 1} {
		s.addChunk(&txn.Txn{ID: int64(i), TableID: table, CommitMs: int64(i + 1)})
		s.forgetChunks(4 * chunkBytes(&txn.Txn{}))
	}
	for table, want := range map[int64]string{1: "2 0", 2: "2 4"} {
		if l := s.LoadsByPrefix(&Table{ID: table}, ""); fmt.Sprint(len(l.Txns), l.ForgottenMs) != want {
			t.Errorf("table %d has %d chunks, and has forgotten those before %d; want %s", table, len(l.Txns), l.ForgottenMs, want)
		}
	}
}
