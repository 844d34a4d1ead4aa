package txn

import (
	"fmt"
	"testing"

	"dorisgo/doriserr"
)

// is compares values as they print.
func (d *desk) is(what string, got, want any) {
	d.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		d.Errorf("%s: %v, want %v", what, got, want)
	}
}

// must takes the results of a call that has to succeed.
func (d *desk) must(t *Txn, err error) *Txn {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
	return t
}

func errOf(_ *Txn, err error) error { return err }

func ids(list []*Txn) (out []int64) {
	for _, t := range list {
		out = append(out, t.ID)
	}
	return out
}

// async begins a group with one copy of its WAL, which takes loads for half a second.
func (d *desk) async() *Txn {
	d.Helper()
	return d.begin(GroupLabel([16]byte{d.n + 1}), &GroupRecord{Async: true, LifeMs: 500})
}

func (d *desk) precommit(t *Txn, parts []PartitionCommit) (*Txn, error) {
	return d.Commit(&Commit{TxnID: t.ID, Owner: t.Owner, Partitions: parts, TwoPhase: true, PrecommitTimeoutMs: 60_000}, d.place)
}

func TestUnknownTransactions(t *testing.T) {
	d := newDesk(t, 1)
	for _, err := range []error{
		errOf(d.Abort(&Abort{TxnID: 9})),
		errOf(d.TakeOver(&TakeOver{TxnID: 9})),
		errOf(d.ReleaseLost(9, 0)),
		errOf(d.Publish(9, nil, 0, d.place)),
		d.ReportWritten(9, 100, 1, 1, [16]byte{}, 0, d.place),
	} {
		d.wantError(err, doriserr.TxnNotFound, "[9] not found")
	}
	d.is("released", d.Release(1, []int64{9}), 0)
	d.is("labels of an unknown database", d.CleanLabel(9, "", &d.lim), 0)
	d.is("enough have published it", d.Enough(9, nil, d.place), true)
}

func TestAnAbortIsRepeated(t *testing.T) {
	d := newDesk(t, 1)
	x := d.begin("x", nil)
	first := d.must(d.Abort(&Abort{TxnID: x.ID, Reason: "first"}))
	d.is("the same decision", d.must(d.Abort(&Abort{TxnID: x.ID, Reason: "second"})) == first, true)
}

func TestWhoDecidesInTwoPhases(t *testing.T) {
	d := newDesk(t, 1)
	x := d.begin("x", nil)
	withToken := &Commit{TxnID: x.ID, Owner: x.Owner, TwoPhase: true, Claim: Claim{Tokens: Tokens{}.Append(Token{Key: 1})}}
	d.wantError(errOf(d.Commit(withToken, d.place)), doriserr.TxnState, "cannot have tokens")
	d.wantError(errOf(d.precommit(d.async(), nil)), doriserr.TxnState, "no second phase")
	d.wantError(errOf(d.precommit(d.commit(d.begin("y", nil), nil), nil)), doriserr.TxnState, "not pre-committed")

	pre := d.must(d.precommit(x, append(rows(100, 1), rows(200, 1)...)))
	d.is("a repeat", d.must(d.precommit(x, nil)) == pre, true)
	d.wantError(errOf(d.tryCommit(x, nil)), doriserr.TxnState, "client alone may commit")
	d.wantError(errOf(d.Abort(&Abort{TxnID: x.ID, Owner: x.Owner})), doriserr.TxnState, "client alone may abort")
	d.place.epochs[200] = 2
	d.wantError(errOf(d.Commit(&Commit{TxnID: x.ID}, d.place)), doriserr.TxnState, "3 of its rows belong to them")
}

func TestTakeOverOfTheOnlyCopy(t *testing.T) {
	d := newDesk(t, 1)
	g, load := d.async(), d.begin("load", nil)
	take := func(x *Txn, backend int64, boot uint64, attempt bool) (*Txn, error) {
		return d.TakeOver(&TakeOver{TxnID: x.ID, BackendID: backend, BootEpoch: boot, Attempt: attempt})
	}
	d.wantError(errOf(take(load, 1, 1, true)), doriserr.StaleEpoch, "not a group of backend 1")
	d.wantError(errOf(take(g, 2, 1, true)), doriserr.StaleEpoch, "not a group of backend 2")
	d.is("the same incarnation", d.must(take(g, 1, 1, false)).Owner, Owner{1, 1, 1})
	d.is("another attempt", d.must(take(g, 1, 1, true)).Owner, Owner{1, 1, 2})
	last := d.must(take(g, 1, 3, false))
	d.is("a later incarnation", last.Owner, Owner{1, 3, 3})
	d.wantError(errOf(take(g, 1, 2, true)), doriserr.StaleEpoch, "taken over in boot epoch 3, later than 2")
	d.wantError(errOf(d.tryCommit(g, nil)), doriserr.StaleEpoch, "in owner epoch 3")
	d.commit(last, nil)
	d.is("after the decision", d.must(take(g, 1, 4, true)).Owner, last.Owner)
}

func TestALossOutlivesRestartsAndOtherTables(t *testing.T) {
	d := newDesk(t, 1)
	g := d.async()
	d.must(d.Commit(&Commit{TxnID: g.ID, Owner: g.Owner, Lost: "the end"}, d.place))
	d.ReportWALs(1, FoundWALs{Had: true}, 0)
	d.ReleaseDropped(8, 0, func(int64) bool { return true })
	d.is("lost groups", ids(d.LostGroups()), []int64{g.ID})
	d.is("status", d.Txn(g.ID).Status(), "LOST")
}

// A second release would queue the label twice.
func TestAGroupIsReleasedOnce(t *testing.T) {
	d := newDesk(t, 1)
	g, load := d.commit(d.async(), nil), d.commit(d.begin("load", nil), nil)
	d.is("released", d.Release(1, []int64{g.ID, g.ID, load.ID}), 1)
	d.must(d.ReleaseLost(g.ID, 0))
	d.is("forgotten with one label", d.CleanLabel(1, "load", &d.lim), 1)
	d.is("forgotten then", d.CleanLabel(1, "", &d.lim), 1)
}

func TestOpenGroups(t *testing.T) {
	d := newDesk(t, 1)
	first, second := d.async(), d.begin("group_commit_sync", &GroupRecord{})
	d.is("the witness of a load", d.begin("load", nil).Witness(), 0)
	d.is("open", ids(d.OpenGroups(7)), []int64{first.ID, second.ID})
	d.commit(first, nil)
	d.is("open after a commit", ids(d.OpenGroups(7)), []int64{second.ID})
}

func TestTheClock(t *testing.T) {
	d := newDesk(t, 1)
	d.tick(10)
	d.tick(-5)
	d.is("clock", d.Clock(), 10)
	d.commit(d.begin("x", nil), nil)
	next, _ := d.NextDeadline(&d.lim)
	d.is("next deadline", next, 10+d.lim.LabelKeepMs)
}

func TestGroupIDs(t *testing.T) {
	const half = "0123456789abcdef"
	for label, want := range map[string]bool{
		GroupLabelPrefix + half + "_" + half:        true,
		GroupLabelPrefix + half + "_" + half + "x":  false,
		GroupLabelPrefix + half + "00_" + half[2:]:  false,
		GroupLabelPrefix + half + "_" + half + "00": false,
		GroupLabelPrefix + half + half:              false,
		half + "_" + half:                           false,
	} {
		if id, ok := GroupID(label); ok != want || ok && GroupLabel(id) != label {
			t.Errorf("%s: %x, %v", label, id, ok)
		}
	}
}
