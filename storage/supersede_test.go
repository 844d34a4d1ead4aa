package storage_test

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/rowio"
	"dorisgo/storage/salvage"
)

var replica11 = storage.TabletReplica{TabletID: 11}

// missing has the versions 2 to 5 of tablet 11, but for the rows of one. Version v brings the row base+v.
func missing(t *testing.T, version, base int64) (vfs.FS, *storage.Engine) {
	fs := vfs.NewMem()
	e := opened(t, options(fs))
	for v := int64(2); v <= 5; v++ {
		rs := rows(v, v, 11, base+v)
		if v != version {
			write(t, e, v, rs)
		}
		_, err := e.Publish(t.Context(), order(v, v, rs))
		noError(t, err)
	}
	return fs, e
}

func TestOnlyAReplicaThatLacksTheVersionIsSuperseded(t *testing.T) {
	for hole, refused := range map[int64]bool{0: true, 5: true, 4: false} {
		_, e := missing(t, hole, 0)
		if err := e.Supersede(part, replica11, 4, 7); doriserr.Is(err, doriserr.Conflict) != refused || !refused && err != nil {
			t.Errorf("with the hole %d: %v", hole, err)
		}
	}
}

func TestOnlyANewFullCloneRepairsASupersededReplica(t *testing.T) {
	fs, e := missing(t, 3, 0)
	_, other := missing(t, 5, 0)
	_, salvaged := missing(t, 0, 10)

	early, err := clone.Begin(t.Context(), e, part, 0, replica11)
	noError(t, err)
	src, err := clone.Open(t.Context(), other, part, 11, early.Ends(), early.Least(3))
	noError(t, err)
	noError(t, fetch(t.Context(), src, early))
	noError(t, src.Close())
	noError(t, e.Supersede(part, replica11, 5, 7))
	if _, err := early.Finish(t.Context(), src.Keep, src.Through); !doriserr.Is(err, doriserr.VersionGone) {
		t.Errorf("a clone that began earlier: %v", err)
	}
	noError(t, early.Close())

	if _, err := cloneFrom(t.Context(), other, e, 0, replica11, 3); !doriserr.Is(err, doriserr.VersionGone) {
		t.Errorf("a clone from a replica that is out of service too: %v", err)
	}
	write(t, e, 3, rows(3, 3, 11, 3))
	wantReplica(t, e, 11, 0, 3, 2)

	wantClone(t, salvaged, e, 0, replica11, 3, 5)
	wantRows(t, fs, e, 11, 5, 12, 13, 14, 15)
	if res, err := e.Salvage(t.Context(), part, replica11, 5, salvage.Options{}); err != nil || res.Superseded {
		t.Errorf("after the clone: %+v, %v", res, err)
	}
}

func TestOnlyTheLastSalvageIsTakenBack(t *testing.T) {
	fs, e := missing(t, 3, 0)
	noError(t, e.Supersede(part, replica11, 5, 7))
	noError(t, e.Supersede(part, replica11, 5, 8))
	if err := e.Supersede(part, replica11, 4, 6); !doriserr.Is(err, doriserr.Conflict) {
		t.Errorf("a late mark with an older version: %v", err)
	}
	write(t, e, 3, rows(3, 3, 11, 3))
	for _, o := range []salvage.Options{{Accept: true}, {Accept: true, ID: 7}} {
		if _, err := e.Salvage(t.Context(), part, replica11, 5, o); !doriserr.Is(err, doriserr.Conflict) {
			t.Errorf("%+v: %v", o, err)
		}
	}
	if res, err := e.Salvage(t.Context(), part, replica11, 5, salvage.Options{}); err != nil || !res.Superseded {
		t.Errorf("the list: %+v, %v", res, err)
	}
	wantReplica(t, e, 11, 0, 3, 2)
	_, err := e.Salvage(t.Context(), part, replica11, 5, salvage.Options{Accept: true, ID: 8})
	noError(t, err)
	wantRows(t, fs, e, 11, 5, 2, 3, 4, 5)
}

func TestAReplicaIsSupersededBelowTheFloodStage(t *testing.T) {
	fs := vfs.NewMem()
	o := options(fs)
	o.MinFreeBytes = 100 << 20
	e := opened(t, o)
	wantHoles(t, e, order(2, 2, rows(2, 2, 11, 0)), map[int64]int64{11: 2})
	fs.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 90 << 20, TotalBytes: 1 << 40})
	storage.PollSpace(e)
	noError(t, e.Supersede(part, replica11, 2, 7))
}

func TestARefusedSalvageLeavesNoListOfKeys(t *testing.T) {
	fs := vfs.NewMem()
	r := newUnique(t, fs, 1, 6).start()
	defer r.stop()
	r.load(2, 6)
	flush(t, r.Engine, uniqueTablet)
	for _, f := range files(t, r.Engine, uniqueTablet, 6) {
		rewrite(t, fs, f.Path, flip)
	}
	_, err := r.Salvage(t.Context(), part, storage.TabletReplica{TabletID: uniqueTablet}, 6, salvage.Options{Accept: true})
	if left := list(t, fs, "/r1/trash/"+list(t, fs, "/r1/trash")[0]); !doriserr.Is(err, doriserr.Conflict) || len(left) > 0 {
		t.Errorf("%v, and the trash has %v", err, left)
	}
}

func TestARebuiltIndexLeavesAReplicaSuperseded(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 1, 20).start()
	defer r.stop()
	r.load(2, 20)
	noError(t, storage.DeleteIndexKeys(r.Engine, uniqueTablet, "k", "l"))
	if err := r.Scrub(t.Context(), uniqueTablet); len(r.LostIndexes()) != 1 {
		t.Fatalf("the index is not lost: %v", err)
	}
	noError(t, r.Supersede(part, storage.TabletReplica{TabletID: uniqueTablet}, 20, 7))
	noError(t, r.RebuildIndex(t.Context(), uniqueTablet))
	if r.hole() != 2 || r.LostIndexes() != nil {
		t.Errorf("the hole is %d, and the indexes to rebuild are %v", r.hole(), r.LostIndexes())
	}
}

func TestASalvageStopsWhenAnotherMarksItsReplica(t *testing.T) {
	fs, meanwhile := vfs.NewMem(), func() {}
	o := options(fs)
	o.WrapCodec = func(c rowio.Codec) rowio.Codec { return watchedCodec{c, func() { meanwhile() }} }
	e := opened(t, o)
	load(t, e, 2, 2, many(2, 2, 11, 0))
	path := files(t, e, 11, 2)[0].Path
	rewrite(t, fs, path, flip)
	meanwhile = func() { noError(t, e.Supersede(part, replica11, 2, 7)) }
	if _, err := e.Salvage(t.Context(), part, replica11, 2, salvage.Options{Accept: true, MaxRows: 200}); !doriserr.Is(err, doriserr.Conflict) {
		t.Errorf("the salvage: %v", err)
	}
	_, err := fs.Stat(path)
	noError(t, err)
}
