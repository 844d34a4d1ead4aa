package migrate_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/migrate"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// backend has one storage root, and a disk that a test can fill or stop.
type backend struct {
	*testing.T
	*storage.Engine
	root    string
	convert rowio.Converter
	// steps is how many renames and saves of conversions still succeed. After them, no rowset file changes any more.
	steps atomic.Int64
	full  atomic.Bool
}

var errKilled = errors.New("killed")

func newBackend(t *testing.T) *backend {
	b := &backend{T: t, root: t.TempDir()}
	db, err := duck.Open(duck.Options{Dirs: []string{b.root}, Threads: 1})
	b.must(err)
	b.convert = migrate.Files{Duck: db}.Convert
	t.Cleanup(func() { b.must(errors.Join(b.Engine.Close(), db.Close())) })
	return b
}

func (b *backend) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// disk is the backend as a file system.
type disk struct {
	vfs.FS
	b *backend
}

func (d disk) Rename(from, to string) error {
	if strings.Contains(to, ".parquet") && d.b.steps.Add(-1) < 0 {
		return errKilled
	}
	return d.FS.Rename(from, to)
}

func (d disk) Remove(path string) error {
	if strings.Contains(path, ".parquet") && d.b.steps.Load() < 0 {
		return nil
	}
	return d.FS.Remove(path)
}

func (d disk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	usage := vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 40}
	if d.b.full.Load() {
		usage.AvailBytes = 0
	}
	return usage, nil
}

func (b *backend) restart() {
	b.Helper()
	if b.Engine != nil {
		b.must(b.Engine.Close())
	}
	b.steps.Store(1 << 30)
	convert := func(ctx context.Context, s *rowio.Store, rs *tablet.Rowset, save func(*rowset.Record, []byte) error) error {
		return b.convert(ctx, s, rs, func(rec *rowset.Record, sums []byte) error {
			if b.steps.Add(-1) < 0 {
				return errKilled
			}
			return save(rec, sums)
		})
	}
	var err error
	b.Engine, err = storage.Open(b.Context(), storage.Options{
		Roots: []storage.Root{{Path: b.root}}, FS: disk{vfs.Default, b}, Convert: convert, BallastBytes: -1, InlineLimitBytes: 1, CompactMinFiles: 2,
	})
	b.must(err)
}

// oldFiles are the paths of the rowset files that another program has written.
func (b *backend) oldFiles() (paths []string) {
	b.must(filepath.WalkDir(filepath.Join(b.root, "data"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		if !bytes.Contains(data, []byte("dorisgo version")) {
			paths = append(paths, path)
		}
		return err
	}))
	return paths
}

// contents describes the live rows of each tablet.
func (b *backend) contents() (string, error) {
	var out []string
	for _, r := range b.Replicas() {
		s, err := b.Snapshot(b.Context(), r.PartitionID, r.TabletID, r.Through)
		if err != nil {
			return "", err
		}
		sum, err := s.Checksum(b.Context())
		if err := errors.Join(err, s.Close()); err != nil {
			return "", err
		}
		out = append(out, fmt.Sprint(r.TabletID, r.Hole, r.Through, sum))
	}
	slices.Sort(out)
	return strings.Join(out, "\n"), nil
}

func (b *backend) wantConverted(contents string) {
	b.Helper()
	if got, err := b.contents(); got != contents || len(b.oldFiles()) > 0 {
		b.Fatalf("old files %v, error %v, contents\n%s\nwant\n%s", b.oldFiles(), err, got, contents)
	}
}

// disown is a Converter that makes a file one of another program.
func disown(_ context.Context, s *rowio.Store, rs *tablet.Rowset, save func(*rowset.Record, []byte) error) error {
	data, err := os.ReadFile(s.Path(rs.ID))
	if err != nil {
		return err
	}
	data = bytes.Replace(data, []byte("dorisgo version"), []byte("another version"), 1)
	rec := rs.Record
	rec.FileChecksum = rowset.Checksum(data)
	return errors.Join(os.WriteFile(s.Path(rs.ID), data, 0o600), save(&rec, nil))
}

// tables are the columns of a tablet of each model. Its id, and that of its partition, is its number from 1.
func tables() [][]value.Column {
	unique := storagetest.UniqueColumns(false)
	aggregate := slices.Clone(unique[:3])
	aggregate[0].Aggregation, aggregate[1].Aggregation, aggregate[2].Aggregation = value.Replace, value.Group, value.ReplaceIfNotNull
	return [][]value.Column{unique, unique[:3], aggregate}
}

const lastVersion = 5

// write stores the pending rowsets of a version, whose rows depend on nothing else.
func (b *backend) write(version int64) {
	for i, cols := range tables() {
		id, rng, rows := int64(i+1), rand.New(rand.NewPCG(uint64(version), 0)), block.New(value.Types(cols))
		for range 40 {
			for c, v := range []int64{rng.Int64(), rng.Int64N(storagetest.Keys), rng.Int64N(3), 0}[:len(cols)] {
				if cols[c].Nullable && v == 0 {
					rows.Col(c).AppendNull()
				} else {
					rows.Col(c).AppendInt64(v)
				}
			}
			rows.EndRow()
		}
		data := block.AppendEncoded(nil, rows.Gather(rows.SortPermutation([]int{1})))
		b.must(b.WritePending(b.Context(), 10*version+id, 1, []storage.PendingRowset{{Data: data, Meta: rowset.Meta{
			ID: rowset.ID{1: byte(version), 2: byte(id)}, TabletID: id, PartitionID: id, TxnID: 10*version + id, Columns: cols,
			Rows: int64(rows.Rows()), Bytes: int64(len(data)), Checksum: rowset.Checksum(data),
		}}}))
	}
}

// publish lets the last version count as the first, so that only the ranks in a merged file keep it from replacing values.
func (b *backend) publish(version int64) {
	for id := int64(1); id <= 3; id++ {
		p := storage.Publish{
			PartitionID: id, Version: version, TxnID: 10*version + id, Visible: version,
			Tablets: []storage.PublishTablet{{TabletID: id, RowsetID: rowset.ID{1: byte(version), 2: byte(id)}}},
		}
		if version == lastVersion {
			p.CountsAs = 2
		}
		_, err := b.Publish(b.Context(), p)
		b.must(err)
	}
}

// filled gives each tablet a merged file, a load's file, and a pending one of the last version.
func filled(t *testing.T) *backend {
	b := newBackend(t)
	b.restart()
	for version := int64(2); version < lastVersion; version++ {
		b.write(version)
		b.publish(version)
		for id := int64(1); id <= 3 && version == 3; id++ {
			if did, err := b.Compact(t.Context(), id); !did {
				t.Fatalf("tablet %d was not compacted: %v", id, err)
			}
		}
	}
	b.write(lastVersion)
	b.restart()
	return b
}

// old is filled, with files of another program.
func old(t *testing.T) *backend {
	b := filled(t)
	convert := b.convert
	b.convert = disown
	b.must(b.ConvertFiles(t.Context()))
	b.convert = convert
	b.restart()
	if n := len(b.oldFiles()); n != 9 {
		t.Fatalf("%d files are old", n)
	}
	return b
}

// wanted are the contents of tablets that never had old files, before and after the last version.
func wanted(t *testing.T) (before, after string) {
	b := filled(t)
	before, err := b.contents()
	b.must(err)
	b.publish(lastVersion)
	after, err = b.contents()
	b.must(err)
	return before, after
}

func TestKillAtAnyStep(t *testing.T) {
	before, after := wanted(t)
	for steps := range int64(5) {
		b := old(t)
		convert, one := b.convert, make(chan struct{}, 1)
		b.convert = func(ctx context.Context, s *rowio.Store, rs *tablet.Rowset, save func(*rowset.Record, []byte) error) error {
			one <- struct{}{}
			defer func() { <-one }()
			return convert(ctx, s, rs, save)
		}
		// A file takes four steps. The first start dies in the first file, and the others in each further one.
		for b.steps.Store(steps); b.ConvertFiles(t.Context()) != nil; b.steps.Store(4 + steps) {
			if b.steps.Load() >= 0 {
				t.Fatalf("after %d steps: %v", steps, b.ConvertFiles(t.Context()))
			}
			b.restart()
		}
		b.restart()
		b.wantConverted(before)
		b.publish(lastVersion)
		b.wantConverted(after)
	}
}

func TestAFullDiskLosesNothing(t *testing.T) {
	before, _ := wanted(t)
	b := old(t)
	b.full.Store(true)
	if err := b.ConvertFiles(t.Context()); err == nil || len(b.oldFiles()) != 9 {
		t.Fatalf("%d files are old: %v", len(b.oldFiles()), err)
	}
	if _, err := b.contents(); !errors.Is(err, parquet.ErrForeign) {
		t.Errorf("a read: %v", err)
	}
	if f := b.Failures(); len(f) == 0 || f[0].Work != storage.Converting {
		t.Errorf("the failures are %v", f)
	}
	b.full.Store(false)
	b.restart()
	b.must(b.ConvertFiles(t.Context()))
	b.wantConverted(before)
	if f := b.Failures(); len(f) > 0 {
		t.Errorf("the failures are still %v", f)
	}
}

func TestADamagedFileStays(t *testing.T) {
	b := old(t)
	path := b.oldFiles()[0]
	data, err := os.ReadFile(path)
	b.must(err)
	data[len(data)/4] ^= 1
	b.must(os.WriteFile(path, data, 0o600))
	if err := b.ConvertFiles(t.Context()); !rowio.IsDamage(err) {
		t.Errorf("got %v", err)
	}
	if now, _ := os.ReadFile(path); !bytes.Equal(now, data) || len(b.oldFiles()) != 1 {
		t.Errorf("it has changed, or other files are old: %v", b.oldFiles())
	}
}

// A start publishes the rowsets that came late, for which a UNIQUE tablet reads their files.
func TestALateRowsetIsPublishedOnceItIsConverted(t *testing.T) {
	_, after := wanted(t)
	b := old(t)
	pending := filepath.Join(b.root, "data", "1", "00050100-0000-0000-0000-000000000000.parquet")
	b.must(os.Rename(pending, filepath.Join(b.root, "away")))
	b.restart()
	b.publish(lastVersion)
	b.must(os.Rename(filepath.Join(b.root, "away"), pending))
	b.restart()
	b.must(b.ConvertFiles(t.Context()))
	b.wantConverted(after)
}

// RESTORE fills its tablets as a clone does.
func TestOldFilesInBackups(t *testing.T) {
	before, _ := wanted(t)
	from, to := old(t), newBackend(t)
	to.restart()
	for id := int64(1); id <= 3; id++ {
		pinned, err := clone.Pin(t.Context(), from.Engine, id, id, lastVersion-1)
		from.must(err)
		rowsets, pieces, err := pinned.Export()
		var data bytes.Buffer
		for _, p := range pieces {
			err = errors.Join(err, p.Write(t.Context(), &data))
		}
		from.must(errors.Join(err, pinned.Close()))
		to.must(clone.Restore(t.Context(), to.Engine, id, storage.TabletReplica{TabletID: id}, lastVersion-1, rowsets, &data))
	}
	to.wantConverted(before)
	to.restart()
	to.wantConverted(before)
}

// test/e2e.TestReleasedData compares their rows with what the releases answered.
func TestFilesOfReleases(t *testing.T) {
	for _, release := range []string{"0.1.0", "0.2.0"} {
		b := newBackend(t)
		archive := "../../test/e2e/testdata/releases/" + release + "/data.tar.gz"
		b.must(exec.Command("tar", "--no-same-owner", "--strip-components=3", "-xzf", archive, "-C", b.root, "data/be/storage").Run())
		b.restart()
		if len(b.oldFiles()) == 0 {
			t.Fatalf("%s has no old file", release)
		}
		b.must(b.ConvertFiles(t.Context()))
		contents, err := b.contents()
		b.must(err)
		b.restart()
		b.wantConverted(contents)
	}
}
