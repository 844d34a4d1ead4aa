package testcluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/parquet/file"

	"dorisgo/be"
	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/internal/s3serve"
	"dorisgo/meta"
	"dorisgo/storage/replica"
	"dorisgo/test/effort"
)

// pinFiles pins table d.t through a frontend.
func (c *Cluster) pinFiles(t testing.TB, frontend int) *dispatch.TableFiles {
	t.Helper()
	files, err := c.FEs[frontend].Node.Exec.Dispatch.PinFiles(t.Context(), "root", c.table(t, "d", "t").ID)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func (c *Cluster) openPinned(t testing.TB, tableID, backendID int64, name string) (s3serve.Object, error) {
	i := slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node != nil && b.Node.ID == backendID })
	if i < 0 {
		t.Fatalf("backend %d is down", backendID)
	}
	return c.BEs[i].Node.Pins.Open(t.Context(), s3serve.Path{Node: s3serve.BackendNode(backendID), Table: tableID, Name: name})
}

// positionField is the field id of the positions in Iceberg's delete files.
const positionField = 2147483545

// pinnedValues reads the second column, a BIGINT, with Apache's reader. It sorts the rows that are not deleted.
func (c *Cluster) pinnedValues(t testing.TB, files *dispatch.TableFiles) (live []int64) {
	t.Helper()
	read := func(backendID int64, name string, field int32) (values []int64) {
		o, err := c.openPinned(t, files.Table.ID, backendID, name)
		if err != nil {
			t.Fatal(err)
		}
		defer o.Close()
		r, err := file.NewParquetReader(io.NewSectionReader(o, 0, o.Size()))
		if err != nil {
			t.Fatal(err)
		}
		at := 0
		for r.MetaData().Schema.Column(at).SchemaNode().FieldID() != field {
			at++
		}
		for g := range r.NumRowGroups() {
			chunk, err := r.RowGroup(g).Column(at)
			rows := r.RowGroup(g).NumRows()
			got := make([]int64, rows)
			if err == nil {
				_, _, err = chunk.(*file.Int64ColumnChunkReader).ReadBatch(rows, got, make([]int16, rows), nil)
			}
			if values = append(values, got...); err != nil {
				t.Fatal(err)
			}
		}
		return values
	}
	for _, f := range files.Files {
		var dead []int64
		if f.Deletes != nil {
			dead = read(f.BackendID, f.Deletes.Name, positionField)
		}
		for i, v := range read(f.BackendID, f.Name, files.Table.Columns[1].UniqueID) {
			if !slices.Contains(dead, int64(i)) {
				live = append(live, v)
			}
		}
	}
	slices.Sort(live)
	return live
}

// Each transaction writes its number into all tablets of two partitions, so a mix of moments shows.
func TestPinnedFilesAreOneMoment(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	const keys, rounds = 12, 30
	c := startWith(t, Options{Frontends: 1, Backends: 3, Faults: true, TuneBackend: func(cfg *be.Config) {
		cfg.Storage.FlushRowsets, cfg.Storage.CompactMinFiles = 2, 2
	}})
	s := connect(t, c, 0)
	created(s, "d", "id INT, n BIGINT", `UNIQUE KEY(id) PARTITION BY RANGE(id) (PARTITION a VALUES LESS THAN (6), PARTITION b VALUES LESS THAN (12)) `+fmt.Sprintf(props, 3, 3, 5))
	write := func(n int) error {
		var rows []string
		for id := range keys {
			rows = append(rows, fmt.Sprintf("(%d, %d)", id, n))
		}
		return s.try("INSERT INTO t VALUES " + strings.Join(rows, ","))
	}
	moment := func(files *dispatch.TableFiles) int64 {
		t.Helper()
		got := c.pinnedValues(t, files)
		if want := files.Versions[0] - 1; !slices.Equal(got, slices.Repeat([]int64{want}, keys)) || files.Versions[1] != files.Versions[0] {
			t.Fatalf("versions %v have the rows %v", files.Versions, got)
		}
		return got[0]
	}
	if err := write(1); err != nil {
		t.Fatal(err)
	}
	c.awaitHealthy(t, "t", 3) // a backend whose write was late would serve none of the first files
	pinned := []*dispatch.TableFiles{c.pinFiles(t, 0)}
	written := make(chan int64, 1)
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		defer close(written)
		for n := 2; n <= rounds; n++ {
			if err := write(n); err != nil {
				t.Error(err)
				return
			}
			select {
			case written <- int64(n):
			default:
			}
		}
	})
	for n := range written {
		if pinned = append(pinned, c.pinFiles(t, 0)); moment(pinned[len(pinned)-1]) < n {
			t.Errorf("transaction %d is missing", n)
		}
	}
	if !poll(t, time.Minute, func() bool { return c.BEs[0].Node.Engine.Stats().Compactions > 0 }) {
		t.Error("nothing was compacted")
	}

	// The frontend does not know yet that it is dead.
	dead := c.BEs[1].Node.ID
	for _, files := range pinned {
		moment(files)
	}
	lost := pinned[0].Files[slices.IndexFunc(pinned[0].Files, func(f dispatch.File) bool { return f.BackendID == dead })]
	c.KillBackend(1)
	last := c.pinFiles(t, 0)
	if n := moment(last); n != rounds {
		t.Errorf("without a backend the table is at transaction %d", n)
	}
	if until, err := c.FEs[0].Node.Exec.Dispatch.RenewFiles(t.Context(), "root", last.Table.ID, last.Moment); err != nil || !until.After(last.Until) {
		t.Errorf("renewed from %v to %v: %v", last.Until, until, err)
	}
	s.exec("DROP TABLE t FORCE")
	moment(last)
	if err := c.StartBackend(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if _, err := c.openPinned(t, last.Table.ID, dead, lost.Name); !doriserr.Is(err, doriserr.VersionGone) {
		t.Errorf("after a restart: %v", err)
	}
}

func TestPinnedFilesLeaveOutWhatIsNotVisible(t *testing.T) {
	t.Parallel()
	r := startRewriting(t, Options{Frontends: 1, Backends: 1})
	c, s := r.c, r.session
	created(s, "d", "id INT, n BIGINT", `DUPLICATE KEY(id) PARTITION BY RANGE(id) (PARTITION a VALUES LESS THAN (10)) `+fmt.Sprintf(props, 2, 1, 5))
	want := func(buckets int, values ...int64) {
		t.Helper()
		files := c.pinFiles(t, 0)
		if got := c.pinnedValues(t, files); !slices.Equal(got, values) || len(files.Table.Partitions[0].Tablets) != buckets {
			t.Errorf("%v in %d buckets, want %v in %d", got, len(files.Table.Partitions[0].Tablets), values, buckets)
		}
	}
	want(2)
	s.exec("INSERT INTO t VALUES (1, 1), (2, 2)")
	s.exec("ALTER TABLE t ADD TEMPORARY PARTITION x VALUES LESS THAN (10)")
	s.exec("INSERT INTO t TEMPORARY PARTITION (x) VALUES (3, 3)")
	want(2, 1, 2)
	s.exec("ALTER TABLE t REPLACE PARTITION (a) WITH TEMPORARY PARTITION (x)")
	want(2, 3)
	r.runTo(meta.SwitchShadows, "ALTER TABLE t DISTRIBUTED BY HASH(id) BUCKETS 3")
	s.exec("INSERT INTO t VALUES (4, 4)")
	want(2, 3, 4)
	r.runTo(jobEnd)
	want(3, 3, 4)
}

func TestPinnedFilesAvoidADamagedReplica(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 3, TuneBackend: func(cfg *be.Config) { cfg.Storage.InlineLimitBytes = 1 << 10 }})
	s := connect(t, c, 0)
	created(s, "d", "id INT, n BIGINT", "DUPLICATE KEY(id) "+fmt.Sprintf(props, 1, 3, 5))
	s.exec(`INSERT INTO t SELECT number, number FROM numbers("number" = "500")`)
	files := c.pinFiles(t, 0)
	want, f := c.pinnedValues(t, files), files.Files[0]
	harmed := c.BEs[slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node.ID == f.BackendID })]
	paths, err := filepath.Glob(filepath.Join(harmed.Roots[0], "data", fmt.Sprint(f.TabletId), "*.parquet"))
	must(t, err)
	must(t, os.WriteFile(paths[0], make([]byte, f.Bytes), 0o600))

	o, err := c.openPinned(t, files.Table.ID, f.BackendID, f.Name)
	must(t, err)
	defer o.Close()
	if _, err := o.ReadAt(make([]byte, 4), 0); !errors.As(err, new(*replica.BehindError)) {
		t.Errorf("reading the damaged file: %v", err)
	}
	if got := c.pinnedValues(t, c.pinFiles(t, 0)); len(got) != 500 || !slices.Equal(got, want) {
		t.Errorf("the next load has %d rows, or other ones", len(got))
	}
}
