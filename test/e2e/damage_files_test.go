package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// image is a data directory in memory, by relative path. The content of a directory is nil.
type image map[string][]byte

func readImage(tb testing.TB, dir string) image {
	tb.Helper()
	img := image{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		var content []byte
		if !d.IsDir() {
			content, err = os.ReadFile(filepath.Join(dir, path))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a paused process finishes its system calls
		}
		img[path] = content
		return err
	})
	if err != nil {
		tb.Fatal(err)
	}
	return img
}

// copyRunning is what a snapshot of the node's disk would have.
func (a *alone) copyRunning(tb testing.TB) image {
	tb.Helper()
	a.signal(syscall.SIGSTOP)
	defer a.signal(syscall.SIGCONT)
	return readImage(tb, a.dir)
}

func (img image) paths() []string { return slices.Sorted(maps.Keys(img)) }

func (img image) writeTo(tb testing.TB, dir string) {
	tb.Helper()
	for _, path := range img.paths() {
		var err error
		if to := filepath.Join(dir, path); img[path] == nil {
			err = os.MkdirAll(to, 0o755)
		} else {
			err = errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, img[path], 0o644))
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
}

func below(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// part has a file, or a directory with all that is in it.
func (img image) part(path string) image {
	part := maps.Clone(img)
	maps.DeleteFunc(part, func(p string, _ []byte) bool { return !below(p, path) })
	return part
}

// with returns a copy in which part has taken the place of a path.
func (img image) with(path string, part image) image {
	out := maps.Clone(img)
	maps.DeleteFunc(out, func(p string, _ []byte) bool { return below(p, path) })
	maps.Copy(out, part)
	return out
}

// rowBatch is the rows of one INSERT. No two batches share an id.
type rowBatch struct {
	table        string
	first, count int
	// old says that the rows were stored before the node's last start.
	old bool
}

// inWAL reports whether the batch is of the one group that was open when the node was killed.
func (b rowBatch) inWAL() bool { return b.table == "async" && !b.old }

func (b rowBatch) insert() string {
	values := make([]string, b.count)
	for i := range values {
		values[i] = fmt.Sprintf("(%d, %d)", b.first+i, i%4)
	}
	return "INSERT INTO db." + b.table + " VALUES " + strings.Join(values, ",")
}

// filledNode is what the sweep damages.
type filledNode struct {
	killed, stopped image
	// earlierRun is from before the node's last start, and sameRun from just before its last loads.
	earlierRun, sameRun image
	// lastLoad lacks only the last load in the WAL.
	lastLoad image
	batches  []rowBatch
	// lastVisible may have been published without an fsync, so that only the frontend knew of its commit.
	lastVisible rowBatch
	// tables names the table of each tablet's directory.
	tables map[string]string
}

// sweepSettings make files of a few thousand rows, and keep a copy of the directory small.
var sweepSettings = []string{noFaults, "inline_rowset_max_bytes=4096", "storage_ballast_bytes=4096"}

func createSweptTable(name, model string) string {
	return fmt.Sprintf(`CREATE TABLE db.%s (id INT NOT NULL, g INT) %s KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1
		PROPERTIES ("group_commit_interval_ms" = "600000")`, name, model)
}

// fillNode gives a standalone every kind of file, and kills it while a WAL has acknowledged rows.
func fillNode(t *testing.T) *filledNode {
	t.Helper()
	f, a := &filledNode{tables: map[string]string{}}, startAlone(t, sweepSettings...)
	s := connect(t, a.address(""))
	insert := func(table string, counts ...int) {
		for _, count := range counts {
			b := rowBatch{table, 10000 * (1 + len(f.batches)), count, f.earlierRun == nil}
			s.run(b.insert())
			f.batches = append(f.batches, b)
		}
	}
	s.run("CREATE DATABASE db")
	s.run(createSweptTable("dup", "DUPLICATE"))
	s.run(createSweptTable("uniq", "UNIQUE"))
	s.run(createSweptTable("async", "DUPLICATE"))
	s.run("CREATE MATERIALIZED VIEW db.counts AS SELECT g, count(*) n FROM db.dup GROUP BY g")
	insert("dup", 2500, 3)
	insert("uniq", 2500, 3)
	insert("async", 3)
	a.stop()
	f.earlierRun = readImage(t, a.dir)

	a.start()
	s = connect(t, a.address(""))
	insert("dup", 3)
	insert("uniq", 3)
	eventually(t, convergeTime, "the view has a summary", func() (bool, string) {
		summaries := parquets(t, filepath.Join(a.dir, "be", "storage", "summaries"))
		return len(summaries) > 0, "none"
	})
	f.sameRun = a.copyRunning(t)

	s.run(createSweptTable("later", "DUPLICATE"))
	insert("later", 3, 3)
	insert("dup", 1000, 3)
	insert("uniq", 3)
	f.lastVisible = f.batches[len(f.batches)-1]
	for _, table := range []string{"dup", "uniq", "async", "later"} {
		f.tables["be/storage/data/"+s.column("SHOW TABLETS FROM db."+table, "TabletId")] = table
	}
	s.run("SET group_commit = async_mode")
	insert("async", 3, 1000)
	f.lastLoad = a.copyRunning(t)
	insert("async", 3)
	a.kill()
	f.killed = readImage(t, a.dir)
	for _, kind := range []string{"/data/*/*.parquet", "/data/*/*.keys", "/meta/*.sst", "/summaries/*.parquet", "/wal/*/*/*"} {
		if found, _ := filepath.Glob(a.dir + "/be/storage" + kind); len(found) == 0 {
			t.Fatalf("the storage root has no %s: %v", kind, f.killed.paths())
		}
	}

	a.start()
	s = connect(t, a.address(""))
	eventually(t, convergeTime, "the WAL is replayed", func() (bool, string) {
		n := s.value("SELECT count(*) FROM db.async")
		return n == "1009", n
	})
	a.stop()
	f.stopped = readImage(t, a.dir)
	return f
}

// fileDamages change the content of a file. Positions count up to its last byte that is not zero,
// since some files are mostly padding.
var fileDamages = []struct {
	name  string
	apply func(b []byte, used int) []byte
}{
	{"zeroed", func(b []byte, _ int) []byte { clear(b); return b }},
	{"zeroed from the middle", func(b []byte, used int) []byte { clear(b[used/2:]); return b }},
	{"zeroed in the middle", func(b []byte, used int) []byte { clear(b[used/2 : min(used, used/2+64)]); return b }},
	{"emptied", func(b []byte, _ int) []byte { return b[:0] }},
	{"cut", func(b []byte, used int) []byte { return b[:used/2] }},
	{"cut at a block", func(b []byte, used int) []byte { return b[:max(0, used-1)/4096*4096] }},
	{"flipped first", func(b []byte, _ int) []byte { b[0] ^= 1; return b }},
	{"flipped in the middle", func(b []byte, used int) []byte { b[used/2] ^= 1; return b }},
	{"flipped last", func(b []byte, used int) []byte { b[max(0, used-4)] ^= 1; return b }},
}

// damage puts something else, or nothing, in the place of a file or a directory.
type damage struct {
	path, kind string
	instead    image
}

// damages lists what can happen to each file and directory of an image. No two have the same result.
func (f *filledNode) damages(img image) (all []damage) {
	for _, path := range img.paths() {
		seen := []image{img.part(path)}
		add := func(kind string, instead image) {
			if !slices.ContainsFunc(seen, func(s image) bool { return maps.EqualFunc(s, instead, bytes.Equal) }) {
				seen, all = append(seen, instead), append(all, damage{path, kind, instead})
			}
		}
		add("removed", image{})
		addOlder := func(kind string, older image) {
			if part := older.part(path); len(part) > 0 {
				add(kind, part)
			}
		}
		addOlder("from an earlier run", f.earlierRun)
		addOlder("from the same run", f.sameRun)
		// Only its WAL directory knows how many loads an open group has. If all of that goes back, nothing can tell.
		if !below("be/storage/wal", path) {
			addOlder("from before the last load", f.lastLoad)
		}
		content := img[path]
		if len(content) == 0 {
			continue
		}
		for _, d := range fileDamages {
			add(d.name, image{path: d.apply(bytes.Clone(content), len(bytes.TrimRight(content, "\x00")))})
		}
	}
	return all
}
