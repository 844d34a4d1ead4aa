package txn

import (
	"testing"

	"dorisgo/doriserr"
)

// ordered commits rows into partitions of an ordered table.
func (d *desk) ordered(t *Txn, partitions ...int64) (*Txn, error) {
	r := &Commit{TxnID: t.ID, Owner: t.Owner, Ordered: true}
	for _, p := range partitions {
		r.Partitions = append(r.Partitions, rows(p, 1)...)
	}
	return d.Commit(r, d.place)
}

func TestGroupsCommitInOrder(t *testing.T) {
	d := newDesk(t, 1)
	first, second := d.async(), d.async()
	d.wantError(d.CheckOrderer(7, 2), doriserr.Blocked, "backend 1 orders")
	d.wantError(errOf(d.ordered(second, 100)), doriserr.Blocked, "waits for group [1]")
	d.must(d.ordered(first, 100))
	d.must(d.ordered(second, 100))
	// Where the order does not matter, neither waits.
	d.async()
	d.commit(d.async(), rows(100, 1))
}

func TestALoadPassesAGroupThatTakesNoLoads(t *testing.T) {
	d := newDesk(t, 1)
	lost := d.async()
	d.ReportWALs(1, FoundWALs{Had: true}, 0)
	first, load := d.async(), d.begin("load", nil)
	d.wantError(errOf(d.ordered(load, 100)), doriserr.Blocked, "waits for group [2]")
	d.tick(500)
	d.must(d.ordered(load, 100))
	d.is("another backend orders", d.CheckOrderer(7, 2), nil)

	// Between groups of equal rank the later commit wins, so the later group waits.
	d.ReportWALs(1, FoundWALs{TxnIDs: []int64{lost.ID, first.ID}}, 0)
	d.wantError(errOf(d.tryCommit(first, rows(100, 1))), doriserr.Blocked, "waits for group [1]")
	got := d.must(d.ordered(lost, 100, 200)).Partitions
	d.is("ranks", []int64{got[0].CountsAs, got[1].CountsAs}, []int64{FirstVersion, 0})
}

// A client was promised that the second phase succeeds.
func TestASecondPhaseWaitsForNoGroup(t *testing.T) {
	d := newDesk(t, 1)
	g, x := d.async(), d.begin("x", nil)
	d.ReportWALs(1, FoundWALs{Had: true}, 0)
	d.must(d.Commit(&Commit{TxnID: x.ID, Owner: x.Owner, Partitions: rows(100, 1), Ordered: true, TwoPhase: true}, d.place))
	d.ReportWALs(1, FoundWALs{TxnIDs: []int64{g.ID}}, 0)
	d.must(d.Commit(&Commit{TxnID: x.ID, Ordered: true}, d.place))
}

func TestRanksWithoutOrder(t *testing.T) {
	d := newDesk(t, 1)
	commit := func(r Commit) PartitionCommit {
		x := d.begin(StreamLabel([16]byte{d.n}), nil)
		r.TxnID, r.Owner, r.Partitions = x.ID, x.Owner, rows(100, 1)
		return d.must(d.Commit(&r, d.place)).Partitions[0]
	}
	d.is("the rank of the oldest rows", commit(Commit{Oldest: true}).CountsAs, FirstVersion)
	for _, want := range []int64{0, 3} {
		d.tick(DeleteKeepMs)
		d.is("deletes are forgotten through", commit(Commit{Sequenced: true}).Forget, want)
	}
}

func TestLeases(t *testing.T) {
	d := newDesk(t, 1)
	// Its first table is not the one that it writes.
	begin := &Begin{RequestID: [16]byte{99}, DBID: 1, TableID: 8, Label: "lease", TimeoutMs: 5000, Uses: []Use{{TableID: 8}, {TableID: 7, Read: true}}}
	lease := d.must(d.Begin(begin, &d.lim))
	d.is("tables", lease.Tables(), begin.Uses)
	d.wantError(errOf(d.tryCommit(d.begin("load", nil), rows(100, 1))), doriserr.Blocked, "another statement")
	d.tick(1000)
	d.is("renewed until", d.must(d.Begin(begin, &d.lim)).DeadlineFSM, 6000)
	d.is("never shortened", d.must(d.BeginAgain(d.Txn(lease.ID), 1)).DeadlineFSM, 6000)

	// It waited for the groups before it when it began.
	d.must(d.Begin(&Begin{DBID: 1, TableID: 8, Label: "group_commit_1", Owner: Owner{BackendID: 1}, Group: &GroupRecord{Async: true, LifeMs: 500}}, &d.lim))
	done := d.must(d.ordered(lease, 100))
	d.is("version", done.Version(100), 2)
	d.tick(1000)
	d.is("renewed after its commit", d.must(d.Begin(begin, &d.lim)) != done, false)

	begin.RequestID, begin.Label = [16]byte{98}, "expired"
	d.must(d.Begin(begin, &d.lim))
	d.tick(5000)
	d.wantError(errOf(d.Begin(begin, &d.lim)), doriserr.Conflict, "lost its table lease")
}
