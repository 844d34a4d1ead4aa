package meta

import (
	"bytes"
	"fmt"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// holders is a room whose backend has the replicas of an ordered table u. Three more take
// its loads: an origin and two witnesses.
type holders struct {
	*room
	origin, witness, other int64
	groups                 byte
}

func newHolders(t *testing.T) *holders {
	h := &holders{room: uniqueRoom(t, "")}
	h.s.featureLevel = 2
	h.origin, h.witness, h.other = h.do(starting("a")).ID, h.do(starting("w")).ID, h.do(starting("o")).ID
	return h
}

func starting(name string, wals ...*txn.Txn) *RegisterBackend {
	c := &RegisterBackend{
		UUID: name, Host: name, HeartbeatPort: 9050, FeatureLevel: FeatureLevel, WALsReported: true, WALFirst: true, WallMs: 9,
		Dirs: []BackendDir{{UUID: "wal-" + name, WAL: true}}, LastBootEpoch: 1,
	}
	for _, g := range wals {
		c.WALLabels = append(c.WALLabels, g.Label)
	}
	return c
}

// opening is the origin's next begin.
func (h *holders) opening(witness int64) *BeginTxn {
	h.groups++
	id, u := [16]byte{h.groups}, h.table("u")
	return &BeginTxn{
		RequestID: id, DBID: h.db, TableID: u.ID, TableEpoch: u.Epoch, SchemaVersion: u.SchemaVersion, Label: txn.GroupLabel(id), TimeoutMs: 60_000,
		Owner: txn.Owner{BackendID: h.origin, BootEpoch: 1}, WitnessBootEpoch: 1,
		Group: &txn.GroupRecord{Async: true, LifeMs: 5000, Copies: []txn.Copy{{BackendID: h.origin}, {BackendID: witness}}},
	}
}

func (h *holders) open(witness int64) *txn.Txn { return h.do(h.opening(witness)).Txn }

func (h *holders) asking(g *txn.Txn, backend int64) *TakeOver {
	return &TakeOver{TxnID: g.ID, BackendID: backend, BootEpoch: h.s.Backend(backend).BootEpoch, Attempt: true}
}

func (h *holders) takeOver(g *txn.Txn, backend int64) *txn.Txn { return h.do(h.asking(g, backend)).Txn }

// byOwner is the commit of g by the owner that g names.
func (h *holders) byOwner(g *txn.Txn) *CommitTxn {
	c := h.commit(g, h.table("u"))
	c.Owner = g.Owner
	return c
}

func (h *holders) release(g *txn.Txn, backend int64) {
	h.do(&ReleaseGroups{BackendID: backend, BootEpoch: h.s.Backend(backend).BootEpoch, TxnIDs: []int64{g.ID}})
}

func (h *holders) die(backend int64) {
	h.do(&SetBackendAlive{ID: backend, BootEpoch: h.s.Backend(backend).BootEpoch})
}

// want compares a group's status and copies, on a state that went through a snapshot.
func (h *holders) want(g *txn.Txn, want string) {
	h.Helper()
	var b bytes.Buffer
	err := h.s.Snapshot().Write(&b)
	if err == nil {
		h.s, err = Restore(&b)
	}
	if err != nil {
		h.Fatal(err)
	}
	g = h.s.Txn(g.ID)
	got := g.Status()
	for _, c := range g.Group.Copies {
		got += " " + c.State.String()
	}
	if !g.HasWAL() {
		got += ", released"
	}
	if got != want {
		h.Errorf("group %d is %s, want %s", g.ID, got, want)
	}
}

func TestWhoMayBeAWitness(t *testing.T) {
	for why, change := range map[string]func(*holders, *BeginTxn){
		"has restarted":           func(h *holders, _ *BeginTxn) { h.do(starting("w")) },
		"is not alive":            func(h *holders, _ *BeginTxn) { h.die(h.witness) },
		"is being decommissioned": func(h *holders, _ *BeginTxn) { h.do(&DecommissionBackend{ID: h.witness}) },
		"is not registered":       func(h *holders, _ *BeginTxn) { h.do(&DropBackend{ID: h.witness}) },
		"is its origin":           func(h *holders, c *BeginTxn) { c.Group.Copies[1].BackendID = h.origin },
		"feature level":           func(h *holders, _ *BeginTxn) { h.s.featureLevel = 1 },
		"only an async group":     func(_ *holders, c *BeginTxn) { c.Group.Async = false },
		"one on its witness":      func(_ *holders, c *BeginTxn) { c.Group.Copies = c.Group.Copies[:1] },
		"sound one on its":        func(h *holders, c *BeginTxn) { c.Group.Copies[0].BackendID = h.other },
	} {
		h := newHolders(t)
		c := h.opening(h.witness)
		change(h, c)
		h.refused(c, doriserr.Conflict, why)
	}
}

// A witness that has only kept copies must not come back with an older directory unnoticed.
func TestAWitnessWithAnOlderDirectory(t *testing.T) {
	h := newHolders(t)
	g := h.open(h.witness)
	c := starting("w", g)
	c.LastBootEpoch = 0
	h.refused(c, doriserr.Conflict, "is an older copy")
	c.AcceptLoss = []string{"wal-w"}
	h.do(c)
	h.want(g, "PREPARE sound spoiled")
	h.do(starting("w", g))
	if got := h.takeOver(g, h.witness); got.Owner != g.Owner {
		t.Errorf("a spoiled copy makes %+v the owner", got.Owner)
	}
}

// The origin may add a load after the witness's take-over, take the group back and commit it.
func TestTruncateWaitsForTheOrigin(t *testing.T) {
	for name, tt := range map[string]struct{ before, end func(*holders, *txn.Txn) }{
		"its take-over": {end: func(h *holders, g *txn.Txn) { h.takeOver(g, h.origin) }},
		"the decision":  {end: func(h *holders, g *txn.Txn) { h.do(h.byOwner(g)) }},
		"the end of the group's life, though it is dropped": {
			before: func(h *holders, _ *txn.Txn) { h.do(&DropBackend{ID: h.origin, Force: true}) },
			end:    func(h *holders, _ *txn.Txn) { h.do(&Tick{DeltaMs: 5000, Term: 1}) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHolders(t)
			g := h.takeOver(h.open(h.witness), h.witness)
			if tt.before != nil {
				tt.before(h, g)
			}
			truncate := &TruncateTable{TableID: g.TableID}
			h.refused(truncate, doriserr.Blocked, fmt.Sprintf("group %d on backend %d", g.ID, h.origin))
			tt.end(h, g)
			h.do(truncate)
		})
	}
}

func TestALateBeginFails(t *testing.T) {
	h := newHolders(t)
	late := h.opening(h.witness)
	bury := &BuryGroup{DBID: h.db, TableID: late.TableID, Label: late.Label, BackendID: h.witness, BootEpoch: 2}
	h.refused(bury, doriserr.StaleEpoch, "boot epoch")
	bury.BootEpoch = 1
	buried := h.do(bury).Txn
	h.want(buried, "ABORTED gone, released")
	h.refused(late, doriserr.TxnState, "was closed")

	repeated := h.opening(h.witness)
	g := h.do(repeated).Txn
	bury.Label = g.Label
	if a, b := h.do(bury).Txn, h.do(repeated).Txn; a != g || b != g {
		t.Errorf("a group that has begun is %+v to its witness and %+v to its origin", a, b)
	}
	h.takeOver(g, h.witness)
	h.refused(repeated, doriserr.TxnState, "was closed")

	h.s.featureLevel = 1
	h.refused(bury, doriserr.Conflict, "feature level")
}

func TestWitnessedGroupsAreNeverPassed(t *testing.T) {
	h := newHolders(t)
	first, second := h.open(h.witness), h.open(h.other)
	h.die(h.origin)
	h.do(&Tick{DeltaMs: 5000, Term: 1})
	first, second = h.takeOver(first, h.witness), h.takeOver(second, h.other)

	load, next := h.begin("u", "load", nil), h.opening(h.other)
	next.Owner.BackendID, next.Group.Copies[0].BackendID = h.witness, h.witness
	for _, g := range []*txn.Txn{first, second} {
		h.refused(next, doriserr.Blocked, fmt.Sprintf("backend %d orders", h.origin))
		h.refused(h.byOwner(load), doriserr.Blocked, fmt.Sprintf("waits for group [%d]", g.ID))
		if g == first {
			h.refused(h.byOwner(second), doriserr.Blocked, fmt.Sprintf("waits for group [%d]", g.ID))
		}
		if pc := h.do(h.byOwner(g)).Txn.Partitions[0]; pc.CountsAs != 0 {
			t.Errorf("group %d was passed at version %d", g.ID, pc.CountsAs)
		}
	}
	h.do(h.byOwner(load))
	h.do(next)
}

// The table got its second copy, or the cluster its level, between two groups.
func TestAWitnessPassesAGroupWithOneCopy(t *testing.T) {
	h := newHolders(t)
	c := h.opening(0)
	c.Group.Copies = nil
	single, g := h.do(c).Txn, h.open(h.witness)
	h.refused(h.byOwner(g), doriserr.Blocked, "waits for group")
	h.do(h.byOwner(h.takeOver(g, h.witness)))
	if pc := h.do(h.byOwner(single)).Txn.Partitions[0]; pc.CountsAs != txn.FirstVersion {
		t.Errorf("the earlier group counts as version %d", pc.CountsAs)
	}
}

func TestWhoIsLeftTheGroup(t *testing.T) {
	h := newHolders(t)
	g := h.open(h.witness)
	check := func(when string, backend int64, spoiled, patient, want bool) {
		t.Helper()
		c, waited := h.asking(g, backend), HolderPatience
		if c.Spoiled = spoiled; patient {
			waited--
		}
		if err := h.s.MayTakeOver(c, waited); (err == nil) != want || err != nil && !doriserr.Is(err, doriserr.Blocked) {
			t.Errorf("%s: %v", when, err)
		}
	}
	check("the owner", h.origin, false, true, true)
	check("beside a healthy owner", h.witness, false, true, false)
	check("beside one that gets nowhere", h.witness, false, false, true)
	check("to report a spoiled copy", h.witness, true, true, true)
	h.die(h.origin)
	check("beside a dead owner", h.witness, false, true, true)
	h.do(starting("a", g))
	check("beside one that is back", h.witness, false, true, false)
	c := h.asking(g, h.origin)
	c.Spoiled = true
	h.do(c)
	check("with a spoiled copy", h.origin, true, false, false)
	check("beside a spoiled copy", h.witness, false, true, true)
	h.do(h.byOwner(h.takeOver(g, h.witness)))
	check("after the decision", h.origin, true, true, true)
}

func TestForWhomAGroupWaits(t *testing.T) {
	h := newHolders(t)
	g := h.open(h.witness)
	check := func(want int64) {
		t.Helper()
		if got := h.s.AwaitedBackend(h.s.Txn(g.ID)); got != h.s.Backend(want) {
			t.Errorf("it waits for %+v, want backend %d", got, want)
		}
	}
	h.die(h.origin)
	check(0)
	h.die(h.witness)
	check(h.origin)
	h.do(starting("a"))
	check(h.witness)
	h.do(starting("w"))
	check(0)
	h.want(g, "LOST gone gone")
	h.do(h.byOwner(h.begin("u", "load", nil)))
}

func TestDroppingAHolder(t *testing.T) {
	h := newHolders(t)
	decided, open := h.open(h.witness), h.open(h.witness)
	h.do(h.byOwner(decided))
	if n := h.s.GroupCount(h.origin); n != 2 {
		t.Errorf("the decommission of a living holder waits for %d groups", n)
	}
	h.die(h.origin)
	if n := h.s.GroupCount(h.origin); n != 0 || h.s.LostWithWAL(open, h.origin) {
		t.Errorf("%d groups need a dead backend whose witness has them", n)
	}
	h.do(&DropBackend{ID: h.origin})
	h.want(open, "PREPARE gone sound")
	h.release(decided, h.witness)
	h.want(decided, "COMMITTED gone gone, released")

	h.die(h.witness)
	if !h.s.LostWithWAL(h.s.Txn(open.ID), h.witness) {
		t.Error("the last copy is no loss")
	}
	h.refused(&DropBackend{ID: h.witness}, doriserr.Blocked, "1 unfinished WALs")
	h.do(&DropBackend{ID: h.witness, Force: true})
	h.want(open, "LOST gone gone")
	if got := h.s.Txn(open.ID).State; got != txn.Aborted || h.s.LostCount() != 1 {
		t.Errorf("the group is %s, and %d are lost", got, h.s.LostCount())
	}
}

// A replica with a hole does not make another one dispensable.
func TestOnlyOnLooksForHoles(t *testing.T) {
	h := newHolders(t)
	u := h.table("u")
	for _, tablet := range u.Partitions[0].Tablets {
		id := h.do(&AddReplica{TabletID: tablet.ID, BackendID: h.other}).ID
		h.do(&ReportReplica{Event: ReplicaRepaired, TabletID: tablet.ID, BackendID: h.other, BootEpoch: 1, ReplicaID: id, Version: 1})
	}
	c := h.commit(h.begin("u", "load", nil), u)
	c.Partitions[0].Tablets[0].Backends = []int64{h.be, h.other}
	h.do(c)
	if tables := h.s.OnlyOn(h.be); len(tables) != 1 {
		t.Errorf("%d tables are only there, want t", len(tables))
	}
	h.s.book.ReportMissing(u.Partitions[0].ID, u.Partitions[0].Tablets[0].ID, h.other, 2)
	if tables := h.s.OnlyOn(h.be); len(tables) != 2 {
		t.Errorf("%d tables are only there, want t and u", len(tables))
	}
}

func TestBadRowsHaveAsManyCopies(t *testing.T) {
	h := newHolders(t)
	props := h.table("t").Props
	props.BadRows.Keep = true
	for _, n := range []int32{2, 1} {
		props.GroupCommitWALReplicas = n
		h.do(&AlterTableProps{TableID: h.table("t").ID, Props: props})
		if got := h.table("t" + RejectedSuffix).WALReplicas(); got != int(n) {
			t.Errorf("%d copies, want %d", got, n)
		}
	}
}

func TestDispensable(t *testing.T) {
	h := newHolders(t)
	want := func(backend int64, want bool, when string) {
		t.Helper()
		if got := h.s.Dispensable(h.s.Backend(backend)); got != want {
			t.Errorf("%s: dispensable is %t", when, got)
		}
	}
	h.open(h.witness)
	want(h.origin, false, "alive")
	h.die(h.origin)
	want(h.origin, true, "its witness lives")
	h.die(h.witness)
	want(h.origin, false, "its witness is dead too")

	h = newHolders(t)
	for _, name := range []string{"t", "u"} {
		for _, p := range h.table(name).Partitions {
			for _, tablet := range p.Tablets {
				id := h.do(&AddReplica{TabletID: tablet.ID, BackendID: h.other}).ID
				h.do(&ReportReplica{Event: ReplicaRepaired, TabletID: tablet.ID, BackendID: h.other, BootEpoch: 1, ReplicaID: id, Version: 1})
			}
		}
	}
	h.die(h.be)
	want(h.be, true, "the other replicas live")
	h.die(h.other)
	want(h.be, false, "the other replicas are dead too")

	h = newHolders(t)
	for _, name := range []string{"t", "u"} {
		h.do(&DropTable{DB: h.s.Database(h.db).Name, Name: name})
	}
	h.die(h.be)
	want(h.be, false, "its tables are in the recycle bin")
}
