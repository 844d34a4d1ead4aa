package meta

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"dorisgo/meta/txn"
	"dorisgo/rpc/metapb"
	"dorisgo/test/effort"
)

const (
	goldenCommands = "testdata/commands-v1.txt"
	goldenSnapshot = "testdata/snapshot-v1.bin"
)

// golden reads a frozen file. What a later level adds gets files of its own beside it.
func golden(t *testing.T, path string) []byte {
	t.Helper()
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return want
}

func TestEverySampleHasEveryCommand(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range slices.Concat(samples(), level2Samples, replaceSamples(), indexSamples(), routineSamples(), claimSamples, lockSamples, accountSamples, quotaSamples, heldBackSamples, rebuildSamples, sizeSamples, coldSamples, folderSamples, siteSamples, floorSamples, ttlSamples, historySamples) {
		seen[CommandName(c)] = true
	}
	fields := (&metapb.Command{}).ProtoReflect().Descriptor().Oneofs().ByName("body").Fields()
	for i := range fields.Len() {
		if name := string(fields.Get(i).Name()); !seen[name] {
			t.Errorf("no sample of %s", name)
		}
	}
	if fields.Len() != len(seen) {
		t.Errorf("%d kinds of commands are sampled, the log knows %d", len(seen), fields.Len())
	}
}

func TestCommandsSurviveTheLog(t *testing.T) {
	var lines strings.Builder
	for _, c := range samples() {
		data, err := EncodeCommand(c, 1)
		if err != nil {
			t.Fatal(err)
		}
		back, err := DecodeCommand(data)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(c, back) {
			t.Errorf("%s: %+v became %+v", CommandName(c), c, back)
		}
		fmt.Fprintf(&lines, "%s %s\n", CommandName(c), hex.EncodeToString(data))
	}
	want := golden(t, goldenCommands)
	if lines.String() != string(want) {
		t.Error("commands have another form than in " + goldenCommands)
	}
	all := samples()
	for i, line := range strings.Split(strings.TrimSpace(string(want)), "\n") {
		_, text, _ := strings.Cut(line, " ")
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if c, err := DecodeCommand(data); err != nil || !reflect.DeepEqual(c, all[i]) {
			t.Errorf("line %d of %s reads as %+v, %v", i+1, goldenCommands, c, err)
		}
	}
}

// TestFirstReleaseIsRead: its tables have a field that is reserved now.
func TestFirstReleaseIsRead(t *testing.T) {
	for line := range strings.Lines(string(golden(t, "testdata/commands-0.1.0.txt"))) {
		name, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		data, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if c, err := DecodeCommand(data); err != nil || CommandName(c) != name {
			t.Errorf("%s reads as %+v, %v", name, c, err)
		}
	}
	s, err := Restore(bytes.NewReader(golden(t, "testdata/snapshot-0.1.0.bin")))
	if err != nil {
		t.Fatal(err)
	}
	if table := s.TableByName(s.DatabaseByName("d").ID, "t"); !table.Columns[0].Key || table.Columns[1].Key {
		t.Errorf("the key is lost: %+v", table.Columns)
	}
}

// level2Samples have commands and fields of feature level 2.
var level2Samples = []Command{
	&BeginTxn{Group: &txn.GroupRecord{Reclaimed: true, Copies: []txn.Copy{{BackendID: 1}, {BackendID: 2, State: txn.Gone}}}, WitnessBootEpoch: 3},
	&TakeOver{Spoiled: true, WallMs: 1},
	&BuryGroup{DBID: 1, TableID: 2, Label: "l", BackendID: 3, BootEpoch: 4, WallMs: 5},
	&AlterTableProps{Props: Properties{GroupCommitWALReplicas: 2}},
}

// TestOptionalFieldsSurviveTheLog: those that the golden commands leave out.
func TestOptionalFieldsSurviveTheLog(t *testing.T) {
	for _, c := range append([]Command{
		&RegisterBackend{UUID: "u", Dirs: []BackendDir{{UUID: "r", BootEpoch: 7}}, Durable: []DurableVersion{{8, 9}}},
		&CreateTable{Table: &Table{CreatedMs: 1, Props: Properties{ColocateWith: "g"}}, WallMs: 2},
		&CreateTable{Table: &Table{RejectedID: 1, Emptied: 4, Props: Properties{BadRows: BadRows{true, 2, 3, true}}}},
		&ReconcilePartition{PartitionID: 1, Forget: 3, Through: 7, Groups: []uint64{8}},
		&ReportDurable{BackendID: 1, BootEpoch: 2, Counted: 3},
		&ReserveIDs{TableID: 1, Fence: 2},
		&CreateTable{Table: &Table{AutoFence: 1}},
		&RegisterFrontend{RequestID: [16]byte{4}, Frontend: Frontend{ID: "fe", Number: 5, BootEpoch: 6, FeatureLevel: 7}},
		&RegisterBackend{UUID: "u", FeatureLevel: 8},
		&InitCluster{ClusterID: "c", MetaEpoch: 1, Config: map[string]string{"k": "v", "a": "b"}, NativeHash: []byte{1}, SHA2Hash: []byte{2}},
		&Statement{Frontend: "fe", BootEpoch: 7, Seq: 8, Done: 9, Command: &DropTable{Name: "t", WallMs: 10, TableID: 11}},
	}, level2Samples...) {
		data, err := EncodeCommand(c, 1)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := DecodeCommand(data); err != nil || !reflect.DeepEqual(c, back) {
			t.Errorf("%+v became %+v, %v", c, back, err)
		}
	}
}

func TestNewerCommandsAreRefused(t *testing.T) {
	good, err := EncodeCommand(&CreateDatabase{Name: "d"}, 1)
	if err != nil {
		t.Fatal(err)
	}
	newer := func(change func(*metapb.Command)) []byte {
		p := &metapb.Command{}
		if err := proto.Unmarshal(good, p); err != nil {
			t.Fatal(err)
		}
		change(p)
		data, err := marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	for name, data := range map[string][]byte{
		"newer version": newer(func(p *metapb.Command) { p.Version = FeatureLevel + 1 }),
		"no version":    newer(func(p *metapb.Command) { p.Version = 0 }),
		"no body":       newer(func(p *metapb.Command) { p.Body = nil }),
		"unknown type":  append(newer(func(p *metapb.Command) { p.Body = nil }), 0xc2, 0x3e, 0),
		"unknown field": append(bytes.Clone(good), 0xc0, 0x3e, 1),
		"field in body": newer(func(p *metapb.Command) { p.GetCreateDatabase().ProtoReflect().SetUnknown([]byte{0xc0, 0x3e, 1}) }),
		"field deep in it": newer(func(p *metapb.Command) {
			column := &metapb.Column{}
			column.ProtoReflect().SetUnknown([]byte{0xc0, 0x3e, 1})
			p.Body = &metapb.Command_CreateTable{CreateTable: &metapb.CreateTable{Table: &metapb.Table{Columns: []*metapb.Column{{}, column}}}}
		}),
		"field behind a reserved one": newer(func(p *metapb.Command) {
			table := &metapb.Table{}
			table.ProtoReflect().SetUnknown([]byte{5 << 3, 1, 0xc0, 0x3e, 1})
			p.Body = &metapb.Command_CreateTable{CreateTable: &metapb.CreateTable{Table: table}}
		}),
		"floor": newer(func(p *metapb.Command) {
			p.Body = &metapb.Command_RaiseToFloor{RaiseToFloor: &metapb.RaiseToFloor{Level: FeatureLevel + 1}}
		}),
		"feature level": newer(func(p *metapb.Command) {
			p.Body = &metapb.Command_RaiseFeatureLevel{RaiseFeatureLevel: &metapb.RaiseFeatureLevel{Level: FeatureLevel + 1}}
		}),
		"empty log data": nil,
	} {
		if c, err := DecodeCommand(data); !errors.Is(err, ErrUnknownCommand) {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
	if _, err := DecodeCommand([]byte{0xff}); err == nil || errors.Is(err, ErrUnknownCommand) {
		t.Errorf("damage: %v", err)
	}
}

func snapshotBytes(t *testing.T, s *State) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := s.Snapshot().Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestSnapshotIsTheGoldenOne(t *testing.T) {
	got := snapshotBytes(t, applySamples(t))
	want := golden(t, goldenSnapshot)
	if !bytes.Equal(got, want) {
		t.Errorf("the same commands give another snapshot (%d bytes) than %s (%d bytes)", len(got), goldenSnapshot, len(want))
	}
	s, err := Restore(bytes.NewReader(want))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(snapshotBytes(t, s), want) {
		t.Error("a restored state has another snapshot")
	}
	db := s.DatabaseByName("d")
	table := s.TableByName(db.ID, "t")
	if v, _ := s.PartitionVersion(table.Partitions[0].ID); v.Visible != 2 || v.Committed != 3 {
		t.Errorf("versions %+v", v)
	}
	if c := table.Columns[1]; c.UniqueID != 2 || c.Type.String() != "decimal(9,3)" || c.Default.Text != "1.5" {
		t.Errorf("column %+v", c)
	}
	if got := s.Txn(2); got == nil || got.Label != "mine" || got.State.String() != "COMMITTED" {
		t.Errorf("transaction 2: %+v", got)
	}
	if s.Clock() != 1000 || s.ClusterID() != "c1" || s.GlobalVars()["time_zone"] != "UTC" || s.Limits().LabelMax != 100 {
		t.Errorf("clock %d, cluster %s, vars %v, limits %+v", s.Clock(), s.ClusterID(), s.GlobalVars(), s.Limits())
	}
}

func TestSameCommandsGiveTheSameBytes(t *testing.T) {
	want := snapshotBytes(t, applySamples(t))
	for range 20 {
		s := New()
		for i, c := range samples() {
			data, err := EncodeCommand(c, 1)
			if err != nil {
				t.Fatal(err)
			}
			decoded, err := DecodeCommand(data)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.Apply(uint64(i)+1, decoded); err != nil && i != len(samples())-1 {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(snapshotBytes(t, s), want) {
			t.Fatal("the same commands gave another snapshot")
		}
	}
}

// TestWhatANewerClusterWroteIsRefused: a build that does not know the cluster's
// features would drop what it does not understand, and decide otherwise.
func TestWhatANewerClusterWroteIsRefused(t *testing.T) {
	s := applySamples(t)
	s.featureLevel = FeatureLevel + 1
	if _, err := Restore(bytes.NewReader(snapshotBytes(t, s))); !errors.Is(err, ErrNewerSnapshot) || !strings.Contains(err.Error(), "start a newer one") {
		t.Errorf("a snapshot of a newer feature level: %v", err)
	}
	tag := &metapb.Tag{}
	tag.ProtoReflect().SetUnknown([]byte{0xc0, 0x3e, 1})
	rec := &metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Backend{Backend: &metapb.Backend{Tags: []*metapb.Tag{tag}}}}
	if err := New().restoreRecord(rec, &txn.Image{}, false); !errors.Is(err, ErrNewerSnapshot) {
		t.Errorf("a record with a field of a newer build: %v", err)
	}
	raise := &RaiseFeatureLevel{Level: FeatureLevel + 1}
	if _, err := EncodeCommand(raise, 1); err == nil {
		t.Error("the raise to a level that this build does not know goes into the log")
	}
	if _, err := New().Apply(1, raise); err == nil {
		t.Error("it is applied")
	}
}

// TestWhoKnowsLessIsNotAdmitted: a node of a build before the cluster's level.
func TestWhoKnowsLessIsNotAdmitted(t *testing.T) {
	r := newRoom(t)
	r.s.featureLevel = 3
	for level, ok := range map[uint32]bool{0: false, 2: false, 3: true, 4: true} {
		_, fe := r.try(&RegisterFrontend{Frontend: Frontend{ID: fmt.Sprint("fe", level), BootEpoch: 1, Version: "v9", FeatureLevel: level}})
		_, be := r.try(&RegisterBackend{UUID: fmt.Sprint("be", level), Host: fmt.Sprint("h", level), HeartbeatPort: 1, Version: "v9", FeatureLevel: level})
		for _, err := range []error{fe, be} {
			if (err == nil) != ok || err != nil && !strings.Contains(err.Error(), "build v9 knows up to") {
				t.Errorf("a build that knows level %d: %v", level, err)
			}
		}
	}
}

// TestWhatMetadataForgotIsNotGone: metadata that went back may have forgotten what
// exists. Of transactions they can tell once all partitions are reconciled.
func TestWhatMetadataForgotIsNotGone(t *testing.T) {
	r := newRoom(t)
	gone := func() int64 {
		x := r.begin("t", "l", nil)
		r.do(&AbortTxn{TxnID: x.ID})
		r.do(&CleanLabel{DBID: r.db})
		return x.ID
	}
	before := gone()
	object := r.s.nextID
	r.s.StartEpoch("fe")
	after := gone()
	for _, reconciled := range []bool{false, true} {
		for id, want := range map[int64]bool{before: reconciled, before + 1: reconciled, after - 1: reconciled, after: true, after + 1: false} {
			if got := r.s.TxnGone(id); got != want {
				t.Errorf("reconciled %v: transaction %d is gone: %v, want %v", reconciled, id, got, want)
			}
		}
		p := r.table("t").Partitions[0]
		reconcile := &ReconcilePartition{PartitionID: p.ID}
		for _, tablet := range p.Tablets {
			reconcile.Complete = append(reconcile.Complete, CompleteTablet{tablet.ID, []int64{r.be}})
		}
		r.do(reconcile)
	}
	if r.s.Erased(object) || r.s.Erased(r.s.nextID-1) || !r.s.Erased(firstID) {
		t.Error("a partition that the metadata may have forgotten counts as dropped, or one that was dropped does not")
	}
}

func TestDamagedSnapshotsAreRefused(t *testing.T) {
	good := snapshotBytes(t, applySamples(t))
	step := effort.Pick(289, 17, 1)
	for n := 0; n < len(good); n += step {
		if _, err := Restore(bytes.NewReader(good[:n])); err == nil {
			t.Fatalf("a snapshot cut after %d of %d bytes is accepted", n, len(good))
		}
	}
	for i := 0; i < len(good); i += step {
		bad := bytes.Clone(good)
		bad[i] ^= 0x10
		if _, err := Restore(bytes.NewReader(bad)); err == nil {
			t.Fatalf("a snapshot with byte %d changed is accepted", i)
		}
	}
	bad := bytes.Clone(good)
	bad[len(snapshotMagic)] = SnapshotVersion + 1
	if _, err := Restore(bytes.NewReader(bad)); !errors.Is(err, ErrNewerSnapshot) {
		t.Errorf("a newer version: %v", err)
	}
}

func TestASnapshotIsOfOneMoment(t *testing.T) {
	s := applySamples(t)
	want := snapshotBytes(t, s)
	snap := s.Snapshot()
	for i, c := range samples() {
		_, _ = s.Apply(uint64(1000+i), c) // whatever they decide now
	}
	_, _ = s.Apply(2000, &Tick{DeltaMs: 1 << 40, Term: 9})
	var b bytes.Buffer
	if err := snap.Write(&b); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(b.Bytes(), want) {
		t.Error("later commands show in an earlier snapshot")
	}
}

func TestResultsAndObjectsTravel(t *testing.T) {
	s := applySamples(t)
	res := Result{Index: 3, ID: 4, BootEpoch: 5, Epoch: 6, Count: 7, Existed: true, Txn: s.Txn(1)}
	data, err := EncodeResult(res)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := DecodeResult(data); err != nil || !reflect.DeepEqual(back, res) {
		t.Errorf("result %+v became %+v, %v", res, back, err)
	}
	table := s.TableByName(s.DatabaseByName("d").ID, "t")
	travel(t, table, EncodeTable, DecodeTable)
	travel(t, s.Backends()[0], EncodeBackend, DecodeBackend)
	travel(t, s.Frontends()[0], EncodeFrontend, DecodeFrontend)
	travel(t, s.User("u"), EncodeUser, DecodeUser)
	travel(t, s.Role("r"), EncodeRole, DecodeRole)
	travel(t, s.Databases()[0], EncodeDatabase, DecodeDatabase)
	travel(t, Result{Txn: s.Txn(2)}, EncodeResult, DecodeResult)
}

func travel[T any](t *testing.T, v T, enc func(T) ([]byte, error), dec func([]byte) (T, error)) {
	t.Helper()
	data, err := enc(v)
	if err != nil {
		t.Fatal(err)
	}
	if back, err := dec(data); err != nil || !reflect.DeepEqual(back, v) {
		t.Errorf("%+v became %+v, %v", v, back, err)
	}
}
