package backup

import (
	"testing"

	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep/upkeeptest"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

func TestARestoreAvoidsABrokenBackend(t *testing.T) {
	restoreBeside(t, func(r *router.Router, id int64) { r.Avoid(router.Suspects{id: fepb.Suspicion_BROKEN}) })
}

func TestARestoreAvoidsAFullBackend(t *testing.T) {
	restoreBeside(t, func(r *router.Router, id int64) { r.Hint(&fepb.Hints{Full: []int64{id}}) })
}

func restoreBeside(t *testing.T, harm func(*router.Router, int64)) {
	for replicas, needed := range map[int32]bool{2: false, 3: true} {
		l := upkeeptest.New(t, meta.FeatureLevel)
		saved := upkeeptest.New(t, meta.FeatureLevel).Create(meta.DuplicateKeys, meta.Properties{}, -2, 0)
		saved.Props.ReplicationNum = replicas
		p := &restoration{manifest: &bepb.Manifest{}, tables: []*meta.Table{saved}, backends: map[int64]*meta.Backend{}}
		broken, r := l.BackendIDs[0], &router.Router{}
		harm(r, broken)
		if err := p.place(l.State, "restored", r.Health()); err != nil {
			t.Fatal(err)
		}
		if used := p.backends[broken] != nil; used != needed {
			t.Errorf("with %d replicas, that backend is used: %v", replicas, used)
		}
	}
}

func TestARestoreFillsNoDisk(t *testing.T) {
	const total = 100 << 30
	for _, c := range []struct {
		free, needs int64
		fits        bool
	}{
		{50 << 30, 44 << 30, true},
		{50 << 30, 46 << 30, false},
		{12 << 30, 8 << 30, false},
		{4 << 30, 1 << 30, true},
		{4 << 30, 3 << 30, false},
	} {
		l := upkeeptest.New(t, meta.FeatureLevel)
		saved := upkeeptest.New(t, meta.FeatureLevel).Create(meta.DuplicateKeys, meta.Properties{}, -2, 0)
		saved.Props.ReplicationNum = 3
		tablet := &bepb.SavedTablet{Id: saved.Partitions[0].Tablets[0].ID, Objects: []*bepb.SavedObject{{Bytes: c.needs / 2}, {Bytes: c.needs / 2}}}
		p := &restoration{manifest: &bepb.Manifest{Tablets: []*bepb.SavedTablet{tablet}}, tables: []*meta.Table{saved}, backends: map[int64]*meta.Backend{}}
		if err := p.place(l.State, "restored", router.Health{}); err != nil {
			t.Fatal(err)
		}
		if err := p.checkRoom(l.State, 0, map[int64]reports.Beat{l.BackendIDs[1]: {AvailBytes: c.free, TotalBytes: total}}); (err == nil) != c.fits {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestARestoreStartsOverBesideItsEarlierAttempt(t *testing.T) {
	l := upkeeptest.New(t, meta.FeatureLevel)
	saved := upkeeptest.New(t, meta.FeatureLevel).Create(meta.DuplicateKeys, meta.Properties{}, -2, 0)
	saved.Props.ReplicationNum = 3
	tablet := &bepb.SavedTablet{Id: saved.Partitions[0].Tablets[0].ID, Objects: []*bepb.SavedObject{{Bytes: 40 << 30}}}
	p := &restoration{manifest: &bepb.Manifest{Tablets: []*bepb.SavedTablet{tablet}}, tables: []*meta.Table{saved}, backends: map[int64]*meta.Backend{}}
	if err := p.place(l.State, "restored", router.Health{}); err != nil {
		t.Fatal(err)
	}
	l.Do(&meta.CreateRepository{Repository: meta.Repository{Name: "r"}})
	job := l.Do(&meta.BeginBackupJob{Job: meta.BackupJob{Restore: true, DB: "restored", Repository: "r"}}).ID
	check := func(free int64) error {
		return p.checkRoom(l.State, job, map[int64]reports.Beat{l.BackendIDs[1]: {AvailBytes: free, TotalBytes: 100 << 30}})
	}
	if err := check(30 << 30); err == nil {
		t.Error("a first attempt may fill a disk")
	}
	if err := check(60 << 30); err != nil {
		t.Fatal(err)
	}
	l.Do(&meta.StageRestore{JobID: job, IDs: p.ids})
	if err := check(30 << 30); err != nil { // the first attempt has written 30 GiB
		t.Errorf("the second attempt is refused: %v", err)
	}
}
