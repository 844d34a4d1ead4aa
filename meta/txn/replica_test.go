package txn

import (
	"slices"
	"testing"

	"dorisgo/doriserr"
)

// TestANewReplicaHasNothingPrecommitted: a disk is lost and its replica replaced
// and filled while a transaction is PRECOMMITTED. The new replica never got the
// transaction's rowset, whoever had it on that backend before.
func TestANewReplicaHasNothingPrecommitted(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	d.publish(d.commit(d.begin("first", nil), rows(100, 1, 2, 3)), 1, 2, 3)
	tx := d.begin("two_phases", nil)
	if _, err := d.Commit(&Commit{TxnID: tx.ID, Owner: tx.Owner, Partitions: rows(100, 1, 2), TwoPhase: true, PrecommitTimeoutMs: 1000}, d.place); err != nil {
		t.Fatal(err)
	}
	d.ForgetDurable(100, 2)
	d.AddReplica(100, 1, 2)
	d.ReportRepaired(100, 1, 2, 2, 5, d.place)
	if v := d.GapFree(100, 1, 2); v != 2 {
		t.Fatalf("the new replica is gap-free through %d", v)
	}
	_, err := d.Commit(&Commit{TxnID: tx.ID}, d.place)
	d.wantError(err, doriserr.FewReplicas, "succ replica num 1 < load required replica num 2")
	if d.Txn(tx.ID).State != Precommitted {
		t.Errorf("it is %s", d.Txn(tx.ID).State)
	}
}

// TestTheLogWaitsForTheLastReplicas: all backends of a tablet are away while other
// tablets of its partition continue. Without the publish log each would come back
// with holes, and none could be cloned from another.
func TestTheLogWaitsForTheLastReplicas(t *testing.T) {
	for _, up := range []int64{0, 2} {
		d := newDesk(t, 1, 2, 3)
		d.lim.PublishLogMax = 2
		for _, label := range []string{"a", "b", "c", "d"} {
			d.publish(d.commit(d.begin(label, nil), rows(100, 1, 2, 3)), 1, 2, 3)
		}
		d.ReportDurable(1, 100, 2)
		d.ReportDurable(2, 100, 5)
		d.ReportDurable(3, 100, 3)
		d.TrimLagging(&d.lim, func(b int64) bool { return b == up }, d.place)
		base, missing := d.LogBase(100), d.FirstMissing(100, 1, 1)
		if up == 0 && (base != 2 || missing != 0) {
			t.Errorf("with all away the log begins after version %d, and version %d is missing", base, missing)
		}
		if up == 2 && (base != 5 || missing != 3) {
			t.Errorf("with one there the log begins after version %d, and version %d is missing", base, missing)
		}
	}
}

// TestTheLogWaitsForAClone: a backend that has reported nothing durable gets its first replica. If the
// log moved on before that report, the backend would miss versions while its replica counts as complete.
func TestTheLogWaitsForAClone(t *testing.T) {
	for _, c := range []struct {
		name          string
		cloned        bool
		then          func(d *desk)
		base, missing int64
	}{
		{"not while it is cloned", false, func(*desk) {}, 6, 2},
		{"once it is complete", true, func(*desk) {}, 3, 0},
		{"until its backend reports", true, func(d *desk) { d.ReportDurable(2, 100, 5) }, 5, 0},
		{"or is dead and known to lack versions", true, func(d *desk) {
			d.lim.PublishLogMax = 2
			d.TrimLagging(&d.lim, func(b int64) bool { return b == 1 }, d.place)
		}, 6, 4},
	} {
		d := newDesk(t, 1)
		load := func(label string, backends ...int64) {
			d.publish(d.commit(d.begin(label, nil), rows(100, backends...)), backends...)
		}
		load("a", 1)
		load("b", 1)
		d.ReportDurable(1, 100, 3)
		d.AddReplica(100, 1, 2)
		d.AddReplica(100, 2, 2)
		if c.cloned {
			d.ReportRepaired(100, 1, 2, 3, 0, d.place)
			d.place.backends = []int64{1, 2}
		}
		for _, label := range []string{"c", "d", "e"} {
			load(label, d.place.backends...)
		}
		d.ReportDurable(1, 100, 6)
		c.then(d)
		d.is(c.name, []any{d.LogBase(100), d.FirstMissing(100, 1, 2)}, []any{c.base, c.missing})
	}
}

// TestAnOlderCopyIsIncomplete: a backend's volume was put back to before what the publish
// log has. Its replicas lack what was written since, and only a clone mends that.
func TestAnOlderCopyIsIncomplete(t *testing.T) {
	d := newDesk(t, 1, 2, 3)
	for _, label := range []string{"a", "b", "c", "d"} {
		d.publish(d.commit(d.begin(label, nil), rows(100, 1, 2, 3)), 1, 2, 3)
	}
	for b := range int64(3) {
		d.ReportDurable(b+1, 100, 5)
	}
	d.TakeBack(100, 1, 2, 3)
	if base, complete := d.LogBase(100), d.GapFree(100, 1, 2); base != 5 || complete != 3 {
		t.Errorf("the log begins after version %d, the older copy is complete through %d", base, complete)
	}
	d.ReportRepaired(100, 1, 2, 5, 5, d.place)
	if complete := d.GapFree(100, 1, 2); complete != 5 {
		t.Errorf("after a clone it is complete through %d", complete)
	}
}

// When memory is short, a log of any length waits neither for the dead, nor for long for the living.
func TestShortenLogs(t *testing.T) {
	for _, c := range []struct {
		name    string
		laterMs int64
		dead    []int64
		base    int64
	}{
		{"all live", 1000, nil, 2},
		{"one is dead", 1000, []int64{1}, 5},
		{"one is far behind", 2 * longestLagMs, nil, 5},
		{"all are dead", 1000, []int64{1, 2, 3}, 2},
	} {
		d := newDesk(t, 1, 2, 3)
		for _, label := range []string{"a", "b", "c", "d"} {
			d.publish(d.commit(d.begin(label, nil), rows(100, 1, 2, 3)), 1, 2, 3)
		}
		for backend, version := range map[int64]int64{1: 2, 2: 5, 3: 5} {
			d.ReportDurable(backend, 100, version)
		}
		now := d.at(d.parts[100], 5).CommitMs + c.laterMs
		d.ShortenLogs(now, func(b int64) bool { return !slices.Contains(c.dead, b) }, d.place)
		base, missing := d.LogBase(100), d.FirstMissing(100, 1, 1)
		if base != c.base || (missing == 3) != (base == 5) || d.PublishLogBytes() != (5-base)*(loggedTxnBytes+loggedTabletBytes) {
			t.Errorf("%s: the log begins after version %d and has %d bytes, and version %d is missing", c.name, base, d.PublishLogBytes(), missing)
		}
	}
}
