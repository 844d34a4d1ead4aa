package salvage_test

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/salvage"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

var columns = []value.Column{{UniqueID: 1, Name: "k", Key: true, Type: value.Type{Kind: value.BigInt}}}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// filled has a DUPLICATE tablet 1, whose versions 2 to 4 are files with so many rows. It returns the path of the second.
func filled(t *testing.T, fs vfs.FS) (*storage.Engine, string) {
	e, err := storage.Open(t.Context(), storage.Options{FS: fs, Roots: []storage.Root{{Path: "/r"}}, InlineLimitBytes: 1, MemTableBytes: 128 << 10})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	for version := int64(2); version <= 4; version++ {
		rows := block.New(value.Types(columns))
		for k := range version {
			rows.Col(0).AppendInt64(k)
			rows.EndRow()
		}
		data := block.AppendEncoded(nil, rows)
		rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
			ID: rowset.ID{byte(version)}, TabletID: 1, PartitionID: 1, TxnID: version, Columns: columns,
			Rows: version, Bytes: int64(len(data)), Checksum: rowset.Checksum(data),
		}}
		must(t, e.WritePending(t.Context(), version, 1, []storage.PendingRowset{rs}))
		_, err := e.Publish(t.Context(), storage.Publish{PartitionID: 1, Version: version, TxnID: version, Tablets: []storage.PublishTablet{{TabletID: 1, RowsetID: rs.ID}}})
		must(t, err)
	}
	s, err := e.Snapshot(t.Context(), 1, 1, 4)
	must(t, err)
	defer s.Close()
	return e, storagetest.Files(s.Live)[1].Path
}

func TestOnlyAcceptedLossesAreGivenUp(t *testing.T) {
	cutShort := func(fs vfs.FS, path string) error { return fsutil.WriteFile(fs, path, []byte("PAR1")) }
	for name, c := range map[string]struct {
		damage func(vfs.FS, string) error
		accept bool
		// dir begins the path that is reported, and rows are those that can be read afterwards.
		dir        string
		hole, rows int64
	}{
		"damaged, reported": {damage: cutShort, dir: "/r/data/", hole: 3},
		"damaged, given up": {damage: cutShort, accept: true, dir: "/r/trash/", rows: 6},
		"missing, reported": {damage: vfs.FS.Remove, hole: 3},
		"missing, given up": {damage: vfs.FS.Remove, accept: true, rows: 6},
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			e, path := filled(t, fs)
			must(t, c.damage(fs, path))
			res, err := e.Salvage(t.Context(), 1, storage.TabletReplica{TabletID: 1}, 4, salvage.Options{Accept: c.accept, MaxRows: 1000})
			lost := res.Lost
			if err != nil || len(lost) != 1 || lost[0].Start != 3 || lost[0].End != 3 || lost[0].Rows != 3 {
				t.Fatalf("lost %+v, %v", lost, err)
			}
			if _, err := fs.Stat(lost[0].Path); !strings.HasPrefix(lost[0].Path, c.dir) || c.dir != "" && err != nil || c.dir == "" && lost[0].Path != "" {
				t.Errorf("the file is at %q: %v", lost[0].Path, err)
			}
			sum, _ := e.Checksum(t.Context(), 1, 1, 0, 4)
			if hole := e.Replicas()[0].Hole; hole != c.hole || sum.Rows != c.rows {
				t.Errorf("the hole is %d, and %d rows can be read", hole, sum.Rows)
			}
		})
	}
}

func TestASoundReplicaLosesNothing(t *testing.T) {
	e, _ := filled(t, vfs.NewMem())
	res, err := e.Salvage(t.Context(), 1, storage.TabletReplica{TabletID: 1}, 4, salvage.Options{Accept: true, MaxRows: 1000})
	if err != nil || len(res.Lost) != 0 || e.Replicas()[0].Rows != 9 {
		t.Errorf("lost %+v, %v; left %+v", res.Lost, err, e.Replicas())
	}
}

func TestADistrustedReplicaIsRefused(t *testing.T) {
	e, _ := filled(t, vfs.NewMem())
	r := storage.TabletReplica{TabletID: 1}
	must(t, e.Distrust(t.Context(), 1, r))
	if _, err := e.Salvage(t.Context(), 1, r, 4, salvage.Options{Accept: true, MaxRows: 1000}); !doriserr.Is(err, doriserr.Corrupt) || e.Replicas()[0].Hole != 2 {
		t.Errorf("%v; left %+v", err, e.Replicas())
	}
}
