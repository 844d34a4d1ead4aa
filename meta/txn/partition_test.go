package txn

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
)

// unchanged fails if f changes the Book.
func (d *desk) unchanged(what string, f func()) {
	d.Helper()
	before := restored(d.T, d.Book).Image()
	f()
	after := restored(d.T, d.Book).Image()
	before.Sort()
	if after.Sort(); !reflect.DeepEqual(before, after) {
		d.Errorf("%s changes the Book", what)
	}
}

// versions commits and publishes n versions of partition 100 on all backends.
func (d *desk) versions(n int) {
	for range n {
		d.publish(d.commit(d.begin(fmt.Sprint("V", d.n), nil), rows(100, d.place.backends...)), d.place.backends...)
	}
}

// Reports and questions may come after a partition was dropped.
func TestAnUnknownPartition(t *testing.T) {
	d := newDesk(t, 1, 2)
	x := d.commit(d.begin("x", nil), append(rows(100, 1, 2), rows(200, 1, 2)...))
	d.DropPartition(100, 0, d.place) // before the catalog forgets it
	d.is("state", d.publish(x, 1, 2).State, Visible)
	d.unchanged("an unknown partition", func() {
		d.DropPartition(100, 0, d.place)
		d.Reconcile(100, nil, d.place)
		d.ReportDurable(1, 100, 2)
		d.ReportRepaired(100, 1, 1, 2, 0, d.place)
		d.AddReplica(100, 1, 3)
		d.TakeBack(100, 1, 1, 1)
		d.DropReplica(100, 1, 1, true, 0, d.place)
		_, _, _, known := d.Versions(100)
		_, complete := d.PublishList(100, 1)
		d.is("answers", []any{known, complete, d.DecideThrough(100, 2), d.GapFree(100, 1, 1), d.DurableThrough(100, 1)}, "[false false false 0 0]")
		d.is("errors", []error{d.CheckDrop(100, 1, 1, d.place), d.ReportWritten(x.ID, 100, 1, 3, [16]byte{9}, 0, d.place)}, []error{nil, nil})
	})
	d.wantError(errOf(d.tryCommit(d.begin("y", nil), rows(100, 1, 2))), doriserr.Internal, "has no versions")
}

func TestReportsThatChangeNothing(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	old := d.publish(d.commit(d.begin("old", nil), append(rows(100, 1, 2), rows(200, 1, 2)...)), 1, 2)
	for _, be := range d.place.backends {
		d.ReportDurable(be, 100, 2)
	}
	d.is("partitions while one of them needs the list", len(d.Txn(old.ID).Partitions), 2)
	x := d.commit(d.begin("x", nil), rows(100, 1, 2))
	pre := d.must(d.precommit(d.begin("pre", nil), rows(200, 1, 2)))
	d.ReportMissing(100, 1, 2, 3)
	written := func(x *Txn, partition, tablet, backend int64) func() {
		return func() { d.is("error", d.ReportWritten(x.ID, partition, tablet, backend, [16]byte{9}, 0, d.place), nil) }
	}
	for what, report := range map[string]func(){
		"a write into another partition":     written(x, 200, 1, 3),
		"a write into another tablet":        written(x, 100, 2, 3),
		"a write that is known":              written(x, 100, 1, 2),
		"a write that has no version":        written(pre, 200, 1, 3),
		"a write that the log has forgotten": written(old, 100, 1, 3),
		"an older durable version":           func() { d.ReportDurable(1, 100, 1) },
		"one of a backend without a replica": func() { d.ReportDurable(4, 100, 2) },
		"a hole that is known":               func() { d.ReportMissing(100, 1, 2, 3) },
		"a recovery's word of a commit":      func() { d.Decided([]int64{x.ID}, 0) },
		"a decision without a recovery":      func() { d.DecideThrough(100, 2) },
	} {
		d.unchanged(what, report)
	}
	list, complete := d.PublishList(100, 9)
	d.is("versions that do not exist yet", []any{len(list), complete}, "[0 true]")
	d.is("durable", d.DurableThrough(100, 1), 2)
	d.is("enough", []bool{d.Enough(x.ID, nil, d.place), d.Enough(pre.ID, nil, d.place)}, []bool{false, true})
}

func TestAForgottenLabelStaysSoInASnapshot(t *testing.T) {
	d := newDesk(t, 1)
	d.publish(d.commit(d.begin("x", nil), rows(100, 1)), 1)
	d.CleanLabel(1, "x", &d.lim)
	d.is("the label is known", restored(t, d.Book).ByLabel(1, "x") != nil, false)
}

func TestWhoHoldsRows(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	x := d.commit(d.begin("x", nil), append(rows(100, 1, 2), rows(200, 2, 3)...))
	d.is("holders", []bool{x.Holds(100, 1, 1), x.Holds(200, 1, 1), x.Holds(200, 2, 1), x.HoldsAny(3), x.HoldsAny(4)}, "[true false true true false]")
	d.ReportRepaired(100, 1, 1, 2, 0, d.place)
	d.is("a clone of one partition holds the other", d.Txn(x.ID).Holds(200, 1, 1), false)
}

func TestANewReplicaOfOneTablet(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	pre := d.must(d.precommit(d.begin("pre", nil), rows(100, 1, 2)))
	d.AddReplica(200, 1, 1)
	d.AddReplica(100, 2, 1)
	d.AddReplica(100, 1, 3)
	d.is("the transaction is untouched", d.Txn(pre.ID) == pre, true)
	// Replicas that lack nothing are not listed in a snapshot.
	d.versions(1)
	d.ReportMissing(100, 1, 3, 2)
	d.ReportRepaired(100, 1, 3, 2, 0, d.place)
	img := d.Image()
	img.Sort()
	for _, p := range img.Partitions {
		d.is("holes", p.Missing, "[]")
	}
}

func TestWhichReplicaMayGo(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	d.commit(d.begin("x", nil), rows(100, 1, 2))
	d.wantError(d.CheckDrop(100, 1, 1, d.place), doriserr.Blocked, "1 complete replicas of 2")
	d.is("the one with a hole", d.CheckDrop(100, 1, 3, d.place), nil)
	d.ReportMissing(100, 1, 2, 2)
	d.is("one that does not count", d.CheckDrop(100, 1, 4, d.place), nil)

	d.must(d.precommit(d.begin("pre", nil), rows(200, 1, 2)))
	d.wantError(d.CheckDrop(200, 1, 1, d.place), doriserr.Blocked, "is pre-committed")
	d.is("one of another tablet", d.CheckDrop(200, 2, 1, d.place), nil)
}

func TestWhomThePublishLogGivesUp(t *testing.T) {
	for _, tt := range []struct {
		name   string
		limit  int
		before func(*desk)
		// base is where the log begins afterwards, missing are backend 3's holes.
		base    int64
		missing string
	}{
		{"nobody below the limit", 3, func(d *desk) { d.ReportDurable(1, 100, 4) }, 1, "[]"},
		{"the dead beside a living one", 2, func(d *desk) { d.ReportDurable(1, 100, 4) }, 4, "[2]"},
		{"not the last complete replica", 2, func(d *desk) { d.ReportDurable(1, 100, 4); d.ReportMissing(100, 1, 1, 2) }, 1, "[]"},
		{"but one that does not count yet", 2, func(d *desk) {
			d.ReportDurable(1, 100, 4)
			d.ReportMissing(100, 1, 1, 2)
			d.place.backends = []int64{1}
		}, 4, "[2]"},
		{"or lacks what it had", 2, func(d *desk) {
			d.ReportDurable(1, 100, 4)
			d.ReportDurable(2, 100, 4)
			d.ReportDurable(3, 100, 2)
			d.ReportMissing(100, 1, 1, 2)
			d.ReportMissing(100, 1, 3, 2)
			d.lim.PublishLogMax = 1
		}, 4, "[2]"},
		{"nobody twice", 2, func(d *desk) {
			d.ReportDurable(1, 100, 4)
			d.TrimLagging(&d.lim, func(be int64) bool { return be == 1 }, d.place)
			d.ReportRepaired(100, 1, 2, 4, 0, d.place)
			d.ReportDurable(2, 100, 4)
			d.versions(3)
			d.ReportDurable(1, 100, 7)
		}, 7, "[2]"},
	} {
		d := newDesk(t, 1, 2, 3)
		d.lim.PublishLogMax = tt.limit
		d.versions(3)
		tt.before(d)
		d.TrimLagging(&d.lim, func(be int64) bool { return be == 1 }, d.place)
		d.is(tt.name, []any{d.LogBase(100), d.parts[100].missing[replica{1, 3}]}, []any{tt.base, tt.missing})
	}
}

func TestAContradictoryImageIsRefused(t *testing.T) {
	for _, tt := range []struct {
		want  string
		spoil func(*Image)
	}{
		{"transaction id 0", func(img *Image) { img.Txns = append(img.Txns, &Txn{}) }},
		{"transaction id 3", func(img *Image) { img.Txns = append(img.Txns, &Txn{ID: 3}) }},
		{"transaction id 1", func(img *Image) { img.Txns = slices.Concat(img.Txns, img.Txns) }},
		{"finished transaction 9", func(img *Image) { img.Finished[0].TxnID = 9 }},
		{"finished transaction 2", func(img *Image) { img.Finished[0].TxnID = 2 }},
		{"of database 9", func(img *Image) { img.Finished[0].DBID = 9 }},
		{"visible version 0", func(img *Image) { img.Partitions[0].Visible = 0 }},
		{"visible version 9", func(img *Image) { img.Partitions[0].Visible = 9 }},
		{"unknown transaction 9", func(img *Image) { img.Partitions[0].Log = []int64{9} }},
	} {
		d := newDesk(t, 1)
		d.versions(1)
		d.begin("open", nil)
		img := d.Image()
		img.Sort()
		tt.spoil(img)
		if _, err := FromImage(img); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%v, want %q", err, tt.want)
		}
	}
}
