package reports_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

func TestFindingsLastForAnIncarnation(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	id, found := l.BackendIDs[0], &fepb.Findings{}
	l.Reports.NoteBeat(id, reports.Beat{BootEpoch: 1, Findings: found})
	for i, want := range []*fepb.Findings{found, nil} {
		l.Reports.NoteBeat(id, reports.Beat{BootEpoch: uint64(i + 1)})
		if l.Reports.Beats()[id].Findings != want {
			t.Errorf("incarnation %d has the wrong findings", i+1)
		}
	}
}

type deposed struct{ reports.Node }

func (deposed) IsLeader() bool { return false }

func TestAFormerLeaderShowsNoReports(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	l.Reports = reports.New(deposed{l})
	p := l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0).Partitions[0]
	l.Report(p, 1, 0, 0)
	l.Reports.NoteBeat(l.BackendIDs[0], reports.Beat{})
	if s := l.Reports; len(s.Beats()) != 0 || len(s.LastBeats()) != 1 || !s.Size(p).Unknown {
		t.Errorf("beats %v, last beats %v, size %v", s.Beats(), s.LastBeats(), s.Size(p))
	}
}

// A sweep keeps what the catalog has, tables in the recycle bin included.
func TestReplicaSweep(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	parts := map[string]*meta.Partition{}
	for _, fate := range []string{"dropped", "erased", "kept"} {
		parts[fate] = l.Create(meta.DuplicateKeys, meta.Properties{}, 0, 0).Partitions[0]
		l.Report(parts[fate], 1, 0, 0)
		if fate != "kept" {
			l.Do(&meta.DropTable{DB: "d", Name: "t", Force: fate == "erased"})
		}
	}
	for i := range int64(1024) {
		l.Reports.NoteReplicas(l.BackendIDs[0], &fepb.ReplicaState{TabletId: 1_000_000 + i, ReplicaId: 1})
	}
	if _, ok := l.Reports.Replica(l.BackendIDs[0], 1_000_000, 1); ok {
		t.Error("the report of an unknown tablet is kept")
	}
	for fate, p := range parts {
		if size := l.Reports.Size(p); size.Unknown != (fate == "erased") {
			t.Errorf("%s: %+v", fate, size)
		}
	}
}

func TestSize(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	table := l.Create(meta.DuplicateKeys, meta.Properties{}, -1, 0)
	p := table.Partitions[0]
	l.Report(p, 100, 40, 1000)
	newest := p.Tablets[0].Replicas[1]
	l.Reports.NoteReplicas(newest.BackendID, &fepb.ReplicaState{TabletId: p.Tablets[0].ID, ReplicaId: newest.ID, Through: 2, Rows: 7, Bytes: 70})
	if got := l.Reports.Size(p); got != (reports.Size{Rows: 7, Bytes: 270, Replicas: 3, ColdBytes: 1000, LiveAll: 190, LiveOne: 70}) {
		t.Errorf("%+v", got)
	}
	if got, replicas := l.Reports.Charged(table.DBID); replicas != 6 || got != (reports.Size{Replicas: 6, ColdBytes: 1000, LiveAll: 190, LiveOne: 70, Unknown: true}) {
		t.Errorf("with a tablet that is not reported: %+v, %d replicas", got, replicas)
	}
}

// answers has the reply of each host. The others hang.
type answers map[string]*bepb.MeasureTabletReply

func (a answers) MeasureTablet(ctx context.Context, be *meta.Backend, _ *bepb.MeasureTabletRequest) (*bepb.MeasureTabletReply, error) {
	if a[be.Host] == nil {
		<-ctx.Done()
	}
	return a[be.Host], ctx.Err()
}

func TestMeasureTakesTheSmallestReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := upkeeptest.New(t, meta.FeatureLevel)
		parts := l.Create(meta.DuplicateKeys, meta.Properties{}, -1, 0).Partitions
		l.Write(parts[0])
		replies, err := l.Reports.Measure(t.Context(), answers{"be0": {Bytes: 9}, "be1": {Bytes: 5, Local: true}}, parts, true)
		written, fresh := replies[parts[0].Tablets[0].ID], replies[parts[1].Tablets[0].ID]
		if written.Bytes != 5 || written.Local || !fresh.Empty || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v, %v", replies, err)
		}
	})
}
