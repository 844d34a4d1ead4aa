package clone_test

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/internal/fsutil"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, fs vfs.FS) *storage.Engine {
	e, err := storage.Open(t.Context(), storage.Options{FS: fs, Roots: []storage.Root{{Path: "/r"}}, InlineLimitBytes: 300, MemTableBytes: 128 << 10})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	return e
}

// filled has a UNIQUE tablet 1 in partition 1, with inline rowsets and files. It returns its last version.
func filled(t *testing.T, fs vfs.FS) (e *storage.Engine, version int64) {
	e = open(t, fs)
	for _, u := range storagetest.History(rand.New(rand.NewPCG(1, 1)), 12, false) {
		version = u.Number
		data := block.AppendEncoded(nil, u.Parts[0])
		rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
			ID: rowset.ID{byte(version)}, TabletID: 1, PartitionID: 1, TxnID: version, Columns: storagetest.UniqueColumns(false),
			Rows: int64(u.Parts[0].Rows()), Bytes: int64(len(data)), Checksum: rowset.Checksum(data),
		}}
		must(t, e.WritePending(t.Context(), version, 1, []storage.PendingRowset{rs}))
		_, err := e.Publish(t.Context(), storage.Publish{PartitionID: 1, Version: version, TxnID: version, Tablets: []storage.PublishTablet{{TabletID: 1, RowsetID: rs.ID}}})
		must(t, err)
	}
	return e, version
}

// streams are the two ways out of a tablet. Both give what Restore takes.
var streams = map[string]func(t *testing.T, e *storage.Engine, version int64, w io.Writer) ([]clone.Rowset, error){
	"clone": func(t *testing.T, e *storage.Engine, version int64, w io.Writer) ([]clone.Rowset, error) {
		s, err := clone.Open(t.Context(), e, 1, 1, []int64{1}, version)
		must(t, err)
		defer s.Close()
		for i := range s.Rowsets {
			r, err := s.Read(t.Context(), i)
			must(t, err)
			_, err = io.Copy(w, r)
			if err := errors.Join(err, r.Close()); err != nil {
				return nil, err
			}
		}
		return s.Rowsets, nil
	},
	"backup": func(t *testing.T, e *storage.Engine, version int64, w io.Writer) ([]clone.Rowset, error) {
		p, err := clone.Pin(t.Context(), e, 1, 1, version)
		must(t, err)
		defer p.Close()
		rowsets, pieces, err := p.Export()
		for _, piece := range pieces {
			err = cmp.Or(err, piece.Write(t.Context(), w))
		}
		return rowsets, err
	},
}

func TestACopyHasTheSameRows(t *testing.T) {
	for name, stream := range streams {
		t.Run(name, func(t *testing.T) {
			from, version := filled(t, vfs.NewMem())
			var data bytes.Buffer
			rowsets, err := stream(t, from, version, &data)
			must(t, err)
			to := open(t, vfs.NewMem())
			must(t, clone.Restore(t.Context(), to, 5, storage.TabletReplica{TabletID: 6}, version, rowsets, &data))
			want, errFrom := from.Checksum(t.Context(), 1, 1, 0, version)
			got, errTo := to.Checksum(t.Context(), 5, 6, 0, version)
			if err := errors.Join(errFrom, errTo); err != nil || got != want || got.Rows == 0 {
				t.Errorf("got %+v, want %+v: %v", got, want, err)
			}
		})
	}
}

func TestADamagedFileIsNotCopied(t *testing.T) {
	for name, stream := range streams {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			from, version := filled(t, fs)
			names, err := fs.List("/r/data/1")
			must(t, err)
			data, err := fsutil.ReadFile(fs, "/r/data/1/"+names[0])
			must(t, err)
			data[len(data)/2] ^= 1
			must(t, fsutil.WriteFile(fs, "/r/data/1/"+names[0], data))
			if _, err := stream(t, from, version, io.Discard); !rowio.IsDamage(err) || from.Replicas()[0].Hole == 0 {
				t.Errorf("got %v, and the replica %+v", err, from.Replicas()[0])
			}
		})
	}
}
