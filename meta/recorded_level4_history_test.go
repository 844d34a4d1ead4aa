package meta

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"dorisgo/meta/txn"
)

var historySamples = []Command{&SetHistory{}, &CommitHistory{}, &AbandonHistory{}}

// historyWalk has a table p with a view v, whose history is to get partition a.
type historyWalk struct{ *catalogWalk }

func (w historyWalk) table() *Table { return w.s.Table(w.tables[0]) }

func (w historyWalk) history() *Table { return w.s.Table(w.table().Views[0].History().TableID) }

func (w historyWalk) expire(name string, force bool) *Partition {
	p := w.table().PartitionByName(name)
	w.send(&DropPartitions{TableID: w.tables[0], Names: []string{name}, Force: force, ExpectModIndex: w.table().ModIndex})
	return p
}

// write commits a row, and returns the command that makes it visible.
func (w historyWalk) write(x *txn.Txn, p *Partition) Command {
	on := []int64{w.owner.BackendID}
	w.send(&CommitTxn{TxnID: x.ID, Owner: w.owner, LoadedRows: 1, Partitions: []txn.PartitionCommit{{
		PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: 1, Backends: on}},
	}}})
	return &PublishDone{TxnID: x.ID, BackendIDs: on}
}

func (w historyWalk) open(t *Table) *txn.Txn {
	return w.send(&BeginTxn{DBID: w.db, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: fmt.Sprint("l", len(w.log)), Owner: w.owner, TimeoutMs: 1 << 40}).Txn
}

// copyOf does what the leader does before CommitHistory.
func (w historyWalk) copyOf(parts ...*Partition) *CommitHistory {
	c := w.emptyCopyOf(parts...)
	w.send(w.write(w.open(w.history()), w.history().Temporaries().PartitionByName(c.Temporary)))
	return c
}

func (w historyWalk) emptyCopyOf(parts ...*Partition) *CommitHistory {
	c := &CommitHistory{TableID: w.tables[0], HistoryID: w.history().ID, Temporary: fmt.Sprint("h", len(w.log)), Versions: map[int64]int64{}}
	for _, p := range parts {
		v, _ := w.s.PartitionVersion(p.ID)
		c.Versions[p.ID] = v.Visible
	}
	if len(parts) == 1 {
		c.Expired = parts[0].ID
	}
	w.send(&AddTemporary{TableID: c.HistoryID, Partitions: []*Partition{samplePartition(c.Temporary, Bounds{Lower: parts[0].Lower, Upper: parts[0].Upper, Values: []Tuple{{Key: c.Temporary}}})}})
	return c
}

// useUniqueKeys goes on with a UNIQUE KEY table that has the same partitions and a view of its own.
func (w historyWalk) useUniqueKeys() {
	unique := *w.table()
	unique.Name, unique.Keys, unique.Partitions, unique.Dropped = "unique", UniqueKeys, unique.WithPending(w.history().ID), nil
	w.tables[0] = w.send(&CreateTable{DB: "d", Table: &unique}).ID
	w.addView("of_unique")
}

// renumbered gives a table the ids from *next on, as a restore does.
func renumbered(t *Table, next *int64) *Table {
	newID := func() int64 { *next++; return *next - 1 }
	renumber := func(p *Partition) *Partition {
		p = new(*p)
		p.ID, p.Tablets = newID(), slices.Clone(p.Tablets)
		for i := range p.Tablets {
			p.Tablets[i].ID = newID()
		}
		return p
	}
	t = new(*t)
	t.ID, t.Partitions = newID(), each(t.Partitions, renumber)
	t.Dropped = each(t.Dropped, func(d *DroppedPartition) *DroppedPartition {
		d = new(*d)
		d.Partition = renumber(d.Partition)
		return d
	})
	return t
}

// after sends a command, and wants so many partitions in the bin, pending among them, and in the history.
func (w historyWalk) after(c Command, want ...int) {
	w.t.Helper()
	w.send(c)
	t, h := w.table(), w.history()
	if got := []int{len(t.KeptPartitions()) - len(t.Partitions), len(t.PendingFor(h.ID)), len(h.KeptPartitions())}; !slices.Equal(got, want) {
		w.t.Errorf("after %s: %v, want %v", CommandName(c), got, want)
	}
}

func twoDays() Command { return &Tick{DeltaMs: 48 * 3600_000, Term: 1} }

var historyCases = map[string]func(historyWalk){
	"a drop by hand": func(w historyWalk) {
		w.after(&DropPartitions{TableID: w.tables[0], Names: []string{"a"}}, 1, 0, 0)
	},
	"an older load": func(w historyWalk) {
		x, a := w.open(w.table()), w.expire("a", false)
		early := w.copyOf(a)
		w.after(early, 1, 1, 0)
		w.after(twoDays(), 1, 1, 0)
		publish := w.write(x, a)
		w.after(w.copyOf(a), 1, 1, 0)
		w.send(publish)
		w.after(early, 1, 1, 0)
		w.after(w.copyOf(a), 1, 0, 1)
		w.after(twoDays(), 0, 0, 1)
	},
	"two leaders": func(w historyWalk) {
		a := w.expire("a", false)
		first, second := w.copyOf(a), w.copyOf(a)
		for _, c := range []Command{second, first, second} {
			w.after(c, 1, 0, 1)
		}
	},
	"recovered partitions": func(w historyWalk) {
		back := &RecoverPartition{TableID: w.tables[0], Name: "a"}
		late := w.copyOf(w.expire("a", false))
		w.after(back, 0, 0, 0)
		w.after(late, 0, 0, 0)
		c := w.copyOf(w.expire("a", false))
		w.after(c, 1, 0, 1)
		w.after(&DropPartitions{TableID: c.HistoryID, Names: []string{c.Temporary}}, 1, 0, 1)
		w.after(back, 0, 0, 0)
	},
	"a merge": func(w historyWalk) {
		w.send(w.copyOf(w.expire("a", false)))
		w.send(w.copyOf(w.expire("m", false)))
		c := w.copyOf(w.history().Partitions...)
		w.after(c, 2, 0, 2)
		w.send(twoDays())
		w.send(w.write(w.open(w.history()), w.history().Partitions[0])) // as a DELETE does
		w.after(c, 0, 0, 2)
		w.after(w.copyOf(w.history().Partitions...), 0, 0, 1)
	},
	"closed periods": func(w historyWalk) {
		closed := func(parts ...*Partition) {
			w.t.Helper()
			if got := w.table().Views[0].History().Closed; !slices.Equal(got, covered(parts)) {
				w.t.Errorf("%q are closed, want %q", got, covered(parts))
			}
		}
		w.expire("a", false)
		closed()
		w.useUniqueKeys()
		a, m := w.expire("a", false), w.expire("m", false)
		closed(a, m)
		w.send(w.copyOf(a))
		w.send(w.copyOf(m))
		closed(a, m)
		w.send(&RecoverPartition{TableID: w.tables[0], Name: "a"})
		w.send(twoDays())
		closed(m)
		w.send(&TruncateTable{TableID: w.history().ID})
		closed()
		c := w.copyOf(w.expire("a", false))
		w.send(c)
		w.send(&DropPartitions{TableID: c.HistoryID, Names: []string{c.Temporary}})
		closed(a)
		w.send(twoDays())
		closed()
	},
	"a partition without rows": func(w historyWalk) {
		c := w.emptyCopyOf(w.expire("a", false))
		unknown := *c
		unknown.Temporary = "none"
		w.after(&unknown, 1, 1, 0)
		w.after(c, 1, 0, 0)
		w.after(&RecoverPartition{TableID: w.tables[0], Name: "a"}, 0, 0, 0)
	},
	"a copy that is not visible yet": func(w historyWalk) {
		c := w.emptyCopyOf(w.expire("a", false))
		publish := w.write(w.open(w.history()), w.history().Temporaries().PartitionByName(c.Temporary))
		w.after(c, 1, 1, 0)
		w.send(publish)
		w.after(c, 1, 0, 1)
	},
	"a period that was loaded again": func(w historyWalk) {
		first := w.table().PartitionByName("a")
		w.send(&DropPartitions{TableID: w.tables[0], Names: []string{"a"}})
		w.send(&AddPartitions{TableID: w.tables[0], Partitions: []*Partition{samplePartition("a", first.Bounds)}})
		w.after(w.copyOf(w.expire("a", false)), 2, 0, 1)
		w.after(&RecoverPartition{TableID: w.tables[0], ID: first.ID, Name: "a"}, 2, 0, 1)
	},
	"another ttl": func(w historyWalk) {
		c := w.copyOf(w.expire("a", false))
		w.send(c)
		w.send(&DropPartitions{TableID: c.HistoryID, Names: []string{c.Temporary}})
		w.send(&RecoverPartition{TableID: c.HistoryID, Name: c.Temporary})
		w.send(&SetHistory{TableID: w.tables[0], History: History{TTL: "3y"}})
		w.after(&SetHistory{TableID: w.tables[0], ViewID: w.table().Views[0].ID, History: History{TTL: "2y"}}, 1, 0, 1)
		if ttl, kept := w.table().Views[0].History().TTL, w.history().Partitions[0].Kept; ttl != "2y" || kept {
			w.t.Errorf("the ttl is %s; the recovered partition is kept: %t", ttl, kept)
		}
	},
	"two views": func(w historyWalk) {
		w.addView("second")
		w.create("q")
		c := w.copyOf(w.expire("a", false))
		w.after(&ReplaceTable{DB: "d", Name: "q", With: "v$history"}, 1, 1, 0)
		w.after(&DropView{DB: "d", Name: "v"}, 1, 1, 0)
		w.after(c, 1, 1, 0)
		id := w.history().ID
		w.send(&DropTable{DB: "d", Name: "p"})
		w.send(&EraseRecycled{ID: w.tables[0]})
		if r := w.s.recycled[id]; r != nil && !r.Erased {
			w.t.Error("the history outlasts its table")
		}
	},
	"a restore": func(w historyWalk) {
		w.useUniqueKeys()
		w.send(w.copyOf(w.expire("a", true)))
		w.send(&Tick{DeltaMs: 1, Term: 1})
		w.expire("m", false)
		w.send(&CreateRepository{Repository{Name: "r"}})
		job := w.send(&BeginBackupJob{BackupJob{DB: "e", Repository: "r", Restore: true}}).ID
		first := w.send(&StageRestore{JobID: job, IDs: 100}).ID
		next := first
		table, history := renumbered(w.table(), &next), renumbered(w.history(), &next)
		h := *table.Views[0].History()
		h.TableID = history.ID
		table.setHistory(table.Views[0].ID, h)
		table.Dropped = slices.DeleteFunc(table.Dropped, func(d *DroppedPartition) bool { return !d.Pending() })
		table.Dropped[0].Copies = []HistoryCopy{{TableID: history.ID}}
		w.tables[0] = table.ID
		w.after(&CommitRestore{JobID: job, FirstID: first, Tables: []*Table{table, history}, DatabaseTTL: "2d"}, 1, 1, 1)
		if ttl, closed := w.s.DatabaseByName("e").TTL, w.table().Views[0].History().Closed; ttl != "2d" || len(closed) == 0 {
			w.t.Errorf("the database has the ttl %q, and %q are closed", ttl, closed)
		}
	},
	"erasures wait": func(w historyWalk) {
		a, m := w.expire("a", true), w.expire("m", false)
		abandon := &AbandonHistory{TableID: w.tables[0], PartitionID: m.ID}
		w.after(abandon, 2, 2, 0)
		w.after(&EraseRecycled{ID: w.db}, 2, 2, 0)
		w.send(w.copyOf(a))
		w.after(&Tick{DeltaMs: 1, Term: 1}, 1, 1, 1)
		w.after(abandon, 0, 0, 1)
		if gap := w.table().Views[0].History().Gap; gap != "m" {
			w.t.Errorf("the gap is %q", gap)
		}
	},
	"drops of the table and the view": func(w historyWalk) {
		w.send(w.copyOf(w.expire("a", false)))
		m, id := w.expire("m", true), w.history().ID
		w.after(&DropTable{DB: "d", Name: "v$history"}, 2, 1, 1)
		w.send(&DropTable{DB: "d", Name: "p"})
		w.send(&RecoverTable{DB: "d", Name: "v$history"})
		w.send(&EraseRecycled{ID: id})
		w.create("v$history")
		w.after(&RecoverTable{DB: "d", Name: "p"}, 2, 1, 1)
		w.send(&DropDatabase{Name: "d"})
		w.after(&RecoverDatabase{Name: "d"}, 2, 1, 1)
		w.send(&DropView{DB: "d", Name: "v"})
		w.send(&Tick{DeltaMs: 1, Term: 1})
		if w.s.GroupTable(id) != nil || w.s.Partition(m.ID) != nil || w.s.TableByName(w.db, "v$history") == nil {
			w.t.Error("the view has left its history or a pending partition, or has taken another table along")
		}
	},
}

func newHistoryWalk(t *testing.T) historyWalk {
	w := historyWalk{newCatalogWalk(t, 0)}
	w.send(&Tick{DeltaMs: w.s.limits.TickGraceMs, Term: 1})
	w.create("p")
	w.addView("v")
	return w
}

func (w historyWalk) addView(name string) {
	v := sampleView(name, "SELECT k FROM p GROUP BY k")
	v.View.Materialized = &Materialized{}
	id := w.send(&PutView{DB: "d", View: v, TableID: w.tables[0]}).ID
	w.send(&SetHistory{TableID: w.tables[0], ViewID: id, History: History{TTL: "1y", Columns: v.Columns}})
}

func walkHistories(t *testing.T) (logs [][][]byte) {
	for _, name := range slices.Sorted(maps.Keys(historyCases)) {
		t.Run(name, func(t *testing.T) {
			w := newHistoryWalk(t)
			historyCases[name](w)
			logs = append(logs, w.log)
		})
	}
	return logs
}

func TestHistory(t *testing.T) { walkHistories(t) }

// Backends may have erased the partition after a copy that the metadata has forgotten.
func TestNoHistoryOfAnUnreconciledPartition(t *testing.T) {
	w := newHistoryWalk(t)
	a := w.expire("a", false)
	c := w.copyOf(a)
	var saved bytes.Buffer
	err := w.s.Snapshot().Write(&saved)
	if err == nil {
		w.s, err = Restore(&saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.s.StartEpoch("fe")
	v, _ := w.s.PartitionVersion(a.ID)
	c.Versions[a.ID] = v.Visible
	w.after(c, 1, 1, 0)
	w.after(twoDays(), 1, 1, 0)
}
