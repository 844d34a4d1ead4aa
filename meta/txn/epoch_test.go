package txn

import (
	"fmt"
	"testing"

	"dorisgo/doriserr"
)

// TestAPartitionIsReconciled: the metadata went back while a version was not published yet,
// and a group counted as lost that was committed since.
func TestAPartitionIsReconciled(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	group := d.begin("group_commit_1", &GroupRecord{Async: true})
	lost := *group
	lost.Group = &GroupRecord{Async: true, Lost: true, LostMs: 1}
	d.replace(group, &lost)
	ended := d.begin("ended", nil)
	if _, err := d.Abort(&Abort{TxnID: ended.ID, Owner: ended.Owner}); err != nil {
		t.Fatal(err)
	}
	last := d.commit(d.begin("last", nil), rows(100, 1, 2))
	complete := map[int64][]int64{1: {1, 2}, 2: {1, 2}}
	reconciling := func() string { return fmt.Sprint(d.Reconciling()) }

	d.StartEpoch(1000)
	if id := d.begin("next", nil).ID; id != 1000 {
		t.Errorf("the next transaction is %d", id)
	}
	d.Reconcile(100, complete, d.place)
	if got, want := reconciling(), fmt.Sprint([]Reconciling{{100, 2 + versionLeap, 0}, {200, 1 + versionLeap, 0}}); got != want {
		t.Errorf("while a version waits for its publish %s are being reconciled, want %s", got, want)
	}
	if !d.DecideThrough(100, 5) || d.DecideThrough(100, 6) || !d.Unreconciled(func(id int64) bool { return id == 100 }) {
		t.Error("the first decision about partition 100 does not hold")
	}
	if got := d.Reconciling()[0]; got.Through != 5 {
		t.Errorf("of partition 100 the versions through %d count", got.Through)
	}
	_, err := d.tryCommit(d.Txn(1000), rows(100, 1, 2, 3))
	d.wantError(err, doriserr.NotAdmitted, "partition 100 takes rows again")

	d.Decided([]int64{group.ID, ended.ID, 999}, 7)
	if got := d.Txn(ended.ID); got.Status() != "VISIBLE" {
		t.Errorf("what was aborted since the copy, and published before, is %s", got.Status())
	}
	if got := d.Txn(group.ID); got.Status() != "VISIBLE" || !got.HasWAL() {
		t.Errorf("the group is %s, has a WAL: %t", got.Status(), got.HasWAL())
	}
	d.publish(last, 1, 2)
	for range 2 {
		d.Reconcile(100, complete, d.place)
		if got, want := reconciling(), fmt.Sprint([]Reconciling{{200, 1 + versionLeap, 0}}); got != want {
			t.Errorf("%s are being reconciled, want %s", got, want)
		}
	}
	if got := d.Txn(last.ID); len(got.Partitions) > 0 {
		t.Errorf("the publish list of what is reconciled stays: %v", got.Partitions)
	}
	if complete, behind := d.GapFree(100, 1, 1), d.FirstMissing(100, 1, 3); complete != 2+versionLeap || behind != 2 {
		t.Errorf("a whole replica has all through %d, the other one lacks version %d", complete, behind)
	}
	if d.BehindLog(100, 1) || !d.BehindLog(100, 3) {
		t.Errorf("backend 1 is behind the publish log: %t, backend 3: %t", d.BehindLog(100, 1), d.BehindLog(100, 3))
	}
	if got := d.commit(d.Txn(1000), rows(100, 1, 2)); got.Version(100) != 3+versionLeap {
		t.Errorf("the next version is %d", got.Version(100))
	}
}
