package raftfsm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"dorisgo/meta"
)

// files is the content of a directory, by relative path.
type files map[string][]byte

// filesOf reads the directory of a running node that is idle, which is what a kill would leave.
func filesOf(t *testing.T, n *Node) files {
	t.Helper()
	n.dir.mu.Lock() // no temporary file goes during the copy
	defer n.dir.mu.Unlock()
	out, dir := files{}, os.DirFS(n.cfg.Dir)
	must(t, fs.WalkDir(dir, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			out[path], err = fs.ReadFile(dir, path)
		}
		return err
	}))
	return out
}

// write makes a directory of the files that are not nil.
func (f files) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for path, data := range f {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700))
		if data != nil {
			must(t, os.WriteFile(filepath.Join(dir, path), data, 0o600))
		}
	}
	return dir
}

func (f files) with(path string, data []byte) files {
	out := maps.Clone(f)
	out[path] = data
	return out
}

func withTail(c *Config) { c.startSilence = time.Nanosecond }

// killedNode returns the files of a node that has a snapshot, entries in raft.db and entries in its tail, a copy of them
// from a moment earlier, and the databases that the node has acknowledged.
func killedNode(t *testing.T) (now, earlier files, databases map[string]int64) {
	t.Helper()
	n, databases := mustOpen(t, t.TempDir(), withTail), map[string]int64{}
	defer mustClose(t, n)
	leads(t, n)
	create := func(names ...string) {
		for _, name := range names {
			databases[name] = propose(t, n, &meta.CreateDatabase{Name: name}).ID
		}
	}
	propose(t, n, &meta.RegisterFrontend{Frontend: meta.Frontend{ID: n.ID(), RaftAddr: "a:1", FeatureLevel: meta.FeatureLevel}})
	create("in_snapshot")
	must(t, n.snapshot(t.Context()))
	create("in_bolt")
	disk, _ := n.disk.(*diskStore)
	disk.writeMu.Lock()
	must(t, disk.checkpoint())
	disk.writeMu.Unlock()
	create("first_frame")
	earlier = filesOf(t, n)
	create("middle_frame", "last_frame")
	return filesOf(t, n), earlier, databases
}

func flipped(data []byte, at int) []byte {
	out := slices.Clone(data)
	out[at] ^= 1
	return out
}

// startOn returns the node that leads on a directory, after the recovery that a refused start has named.
func startOn(t *testing.T, dir string) (n *Node, refusal error) {
	t.Helper()
	n, refusal = openDisk(t, dir, withTail)
	if refusal != nil {
		if !strings.HasSuffix(refusal.Error(), "dorisgo fe recover --accept-loss --set meta_dir="+dir) {
			t.Fatalf("the refusal names no command: %v", refusal)
		}
		o, err := OpenOffline(dir, "", quiet())
		must(t, err)
		_, err = o.Recover(0)
		must(t, err)
		must(t, o.Close())
		n = mustOpen(t, dir, withTail)
	}
	t.Cleanup(func() { mustClose(t, n) })
	leads(t, n)
	return n, refusal
}

// TestEveryFileMayBeDamaged: a node that starts has all that it acknowledged. One that refuses starts after
// the recovery that it names, keeps what came before the damage, and gives no id out again.
func TestEveryFileMayBeDamaged(t *testing.T) {
	now, earlier, databases := killedNode(t)
	for path, data := range now {
		harms := map[string][]byte{"zeroed": make([]byte, len(data)), "emptied": {}, "cut": data[:len(data)/2], "removed": nil, "flipped": flipped(data, len(data)/2)}
		if !bytes.Equal(earlier[path], data) {
			harms["older"] = earlier[path]
		}
		for name := range databases {
			if at := bytes.LastIndex(data, []byte(name)); at >= 0 {
				harms["flipped "+name] = flipped(data, at)
			}
		}
		for harm, damaged := range harms {
			t.Run(filepath.Base(path)+" "+harm, func(t *testing.T) {
				n, refusal := startOn(t, now.with(path, damaged).write(t))
				fresh := propose(t, n, &meta.CreateDatabase{Name: "fresh"}).ID
				n.View(func(s *meta.State) {
					for name, id := range databases {
						mayBeLost := refusal != nil && (path == tailFile && strings.HasSuffix(name, "frame") || path == logFile && name != "in_snapshot")
						if s.DatabaseByName(name) == nil && !mayBeLost || fresh == id {
							t.Errorf("%s is lost, or its id is given out again; the start said %v", name, refusal)
						}
					}
					if len(s.Databases()) > len(databases)+1 || s.ClusterID() != "c" {
						t.Errorf("cluster %q has the databases %v", s.ClusterID(), s.Databases())
					}
				})
			})
		}
	}
}

// What a start does about damage that the sweep above may treat either way.
func TestWhatHealsAndWhatIsRefused(t *testing.T) {
	now, _, _ := killedNode(t)
	flip := func(path, text string) files {
		return now.with(path, bytes.ReplaceAll(now[path], []byte(text), flipped([]byte(text), 0))) // free pages have copies
	}
	torn := slices.Clone(now[tailFile])
	last := bytes.Index(torn, []byte("last_frame")) / pageBytes * pageBytes
	copy(torn[last+pageBytes:], torn[last:last+frameHeader+4])
	state := slices.Sorted(maps.Keys(now))[len(now)-1]
	for name, tc := range map[string]struct {
		dir files
		// refusal is a part of the error, empty if the node starts. has is the newest database that is left.
		refusal, has string
	}{
		"an entry that the snapshot covers": {flip(logFile, "in_snapshot"), "", "last_frame"},
		"a snapshot that the log covers":    {flip(state, "in_snapshot"), "", "last_frame"},
		"a write that a crash tore":         {now.with(tailFile, torn), "", "last_frame"},
		"an acknowledged last frame":        {flip(tailFile, "last_frame"), "but it had reached entry", "middle_frame"},
		"a frame in the middle":             {flip(tailFile, "middle_frame"), "raft.tail: the frame at offset 4096 is damaged", "first_frame"},
		"the key of the tail's generation":  {flip(logFile, tailGeneration), "term and vote are damaged", "last_frame"},
		"zeros in the tail of 0.5.0":        {now.with(markFile, nil).with(tailFile, make([]byte, tailBytes)), "nothing but zeros", "in_bolt"},
		"the log and its only snapshot":     {now.with(logFile, nil).with(state, nil), "raft.db: it is missing", ""},
	} {
		t.Run(name, func(t *testing.T) {
			n, refusal := startOn(t, tc.dir.write(t))
			if (refusal == nil) != (tc.refusal == "") || !strings.Contains(fmt.Sprint(refusal), tc.refusal) {
				t.Errorf("the start says %v, want %q", refusal, tc.refusal)
			}
			n.View(func(s *meta.State) {
				newest := &meta.Database{}
				for _, d := range s.Databases() {
					if d.ID > newest.ID {
						newest = d
					}
				}
				if newest.Name != tc.has || (s.MetaEpoch() == 2) != (refusal != nil) {
					t.Errorf("the newest database is %q in epoch %d, want %q", newest.Name, s.MetaEpoch(), tc.has)
				}
			})
		})
	}
}

// A recovery whose own snapshot is damaged must not fall back to the history that it gave up, nor begin its epoch again.
func TestDamageAfterARecovery(t *testing.T) {
	now, _, _ := killedNode(t)
	n, _ := startOn(t, now.with(tailFile, nil).write(t))
	given := propose(t, n, &meta.CreateDatabase{Name: "after"}).ID
	recovered := filesOf(t, n)
	names, err := (&snapshots{dir: filepath.Join(n.cfg.Dir, snapshotDir)}).names()
	must(t, err)
	n, refusal := startOn(t, recovered.with(filepath.Join(snapshotDir, names[0].id, "state.bin"), nil).write(t))
	if next := propose(t, n, &meta.CreateDatabase{Name: "next"}).ID; refusal == nil || next <= given {
		t.Errorf("the id %d follows %d; the start said %v", next, given, refusal)
	}
}

// A feature level that comes from a snapshot or a recovery keeps older releases out, too.
func TestTheFormatFollowsARestoredLevel(t *testing.T) {
	newer := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, newer)
	older := mustOpen(t, t.TempDir(), builtFor(meta.MinLevel-1))
	defer mustClose(t, older)
	leads(t, newer)
	leads(t, older)
	must(t, older.fsm.Restore(io.NopCloser(strings.NewReader(snapshotOf(t, newer)))))
	if format := older.dir.identity().Format; format != 3 {
		t.Errorf("the format is %d after a snapshot", format)
	}

	dir := filesOf(t, newer).with(identityFile, nil).write(t)
	o, err := OpenOffline(dir, "", quiet())
	must(t, err)
	_, err = o.Recover(0)
	must(t, err)
	must(t, o.Close())
	if id, err := readIdentity(dir); id.Format != 3 {
		t.Errorf("the format is %d after a recovery: %v", id.Format, err)
	}
}

// A follower gives up entries that the leader lacks. That is no loss.
func TestTheMarkFollowsATruncation(t *testing.T) {
	dir := t.TempDir()
	log, err := openLog(dir)
	must(t, err)
	must(t, log.SetUint64([]byte(currentTerm), 2))
	must(t, log.StoreLogs([]*raft.Log{{Index: 1, Term: 2}, {Index: 2, Term: 2}, {Index: 3, Term: 2}}))
	must(t, log.DeleteRange(2, 3))
	must(t, log.Close())
	snaps, err := openSnapshots(dir, &logWriter{logger: quiet()})
	must(t, err)
	s, err := takeSurvey(dir, snaps)
	if err != nil || s.reached != 1 || s.loss() != "" {
		t.Errorf("%+v, %v", s, err)
	}
}

// A node whose term is below that of its log has forgotten a vote, and could give it again.
func TestATermBelowTheLogIsRefused(t *testing.T) {
	dir := t.TempDir()
	log, err := openLog(dir)
	must(t, err)
	must(t, log.SetUint64([]byte(currentTerm), 2))
	must(t, log.StoreLog(&raft.Log{Index: 1, Term: 3}))
	must(t, log.Close())
	snaps, err := openSnapshots(dir, &logWriter{logger: quiet()})
	must(t, err)
	s, err := takeSurvey(dir, snaps)
	must(t, err)
	if loss := s.loss(); !strings.Contains(loss, "older than the log") {
		t.Errorf("the loss is %q", loss)
	}
}

// A stop leaves the catalog in a snapshot, so that the loss of the log costs no table.
func TestAStopSavesTheCatalog(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, withTail)
	leads(t, n)
	propose(t, n, &meta.CreateDatabase{Name: "d"})
	mustClose(t, n)
	must(t, os.Remove(filepath.Join(dir, logFile)))
	n, _ = startOn(t, dir)
	n.View(func(s *meta.State) {
		if s.DatabaseByName("d") == nil {
			t.Error("the database is lost")
		}
	})
}

// boltSample returns a raft.db with branch, leaf, overflow and inline pages, and its entries.
func boltSample(tb testing.TB) ([]byte, []*raft.Log) {
	tb.Helper()
	var entries []*raft.Log
	for i := range 12 {
		entries = append(entries, &raft.Log{Index: uint64(i + 1), Term: 2, AppendedAt: time.Unix(9, 7).UTC(), Data: bytes.Repeat([]byte{byte(i + 1)}, 1+i*i*i*4)})
	}
	path := filepath.Join(tb.TempDir(), logFile)
	db, err := openBolt(path)
	if err != nil || db.StoreLogs(entries) != nil || db.SetUint64([]byte(currentTerm), 2) != nil || db.Close() != nil {
		tb.Fatalf("cannot write %s: %v", path, err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return data, entries
}

func boltEntries(data []byte) (entries []*raft.Log, damaged bool) {
	err := readBolt(bytes.NewReader(data), int64(len(data)), map[string]boltVisitor{
		votesBucket: func(_, _ []byte) {},
		entriesBucket: func(key, value []byte) {
			e, err := decodeBoltEntry(key, value)
			if err != nil {
				damaged = true
				return
			}
			e.AppendedAt = e.AppendedAt.UTC()
			entries = append(entries, e)
		},
	})
	return entries, damaged || err != nil
}

// No flipped bit in the head of a page changes an entry, and bbolt opens each file in which no damage is found.
func TestFlippedBitsInBoltPages(t *testing.T) {
	data, want := boltSample(t)
	if got, damaged := boltEntries(data); damaged || !reflect.DeepEqual(got, want) {
		t.Fatalf("the intact file has %d of %d entries, and damage: %v", len(got), len(want), damaged)
	}
	path := filepath.Join(t.TempDir(), logFile)
	for page := 2 * os.Getpagesize(); page < len(data); page += os.Getpagesize() {
		if binary.LittleEndian.Uint64(data[page:]) != uint64(page/os.Getpagesize()) {
			continue // the page is unused, or continues another one
		}
		for at := page; at < page+160; at++ {
			harmed := flipped(data, at)
			got, damaged := boltEntries(harmed)
			if slices.ContainsFunc(got, func(e *raft.Log) bool { return !reflect.DeepEqual(e, want[e.Index-1]) }) {
				t.Fatalf("a flip after %q changes an entry", data[at-16:at])
			}
			if damaged || at >= page+48 {
				continue
			}
			must(t, os.WriteFile(path, harmed, 0o600))
			db, err := raftboltReadOnly(path)
			must(t, err)
			for _, e := range got {
				must(t, db.GetLog(e.Index, new(raft.Log)))
			}
			must(t, db.Close())
		}
	}
}

// raftboltReadOnly makes bbolt check all pages, as openBolt does, but without an fsync.
func raftboltReadOnly(path string) (boltStore, error) {
	s, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, PreLoadFreelist: true}})
	return boltStore{s}, err
}

func FuzzBoltFile(f *testing.F) {
	data, want := boltSample(f)
	f.Add(uint16(2*4096+10), []byte{0xff})
	f.Fuzz(func(t *testing.T, at uint16, patch []byte) {
		harmed := slices.Clone(data)
		copy(harmed[int(at)%len(harmed):], patch)
		if got, _ := boltEntries(harmed); len(got) > len(want)+len(patch) {
			t.Errorf("%d entries", len(got))
		}
	})
}

// A release up to 0.6.0 that stops at an unknown entry can still take a snapshot, which raft labels with a later index.
func TestASnapshotThatSkipsCommands(t *testing.T) {
	for name, tc := range map[string]struct{ barrier, trimmed bool }{
		"labeled with a command":   {},
		"labeled with a barrier":   {barrier: true},
		"the log has been trimmed": {trimmed: true},
	} {
		t.Run(name, func(t *testing.T) {
			old := mustOpen(t, t.TempDir(), withTail)
			defer mustClose(t, old)
			leads(t, old)
			applied := propose(t, old, &meta.CreateDatabase{Name: "applied"}).Index
			var halted bytes.Buffer
			old.View(func(s *meta.State) { must(t, s.Snapshot().Write(&halted)) })
			propose(t, old, &meta.CreateDatabase{Name: "skipped"})
			if tc.barrier {
				must(t, old.raft.Barrier(time.Minute).Error())
			}
			if tc.trimmed {
				disk, _ := old.disk.(*diskStore)
				must(t, disk.DeleteRange(1, applied))
			}
			dir := filesOf(t, old).write(t)
			o, err := OpenOffline(dir, "", quiet())
			must(t, err)
			o.State, err = meta.Restore(&halted)
			must(t, err)
			must(t, o.writeSnapshot(o.found.term, o.found.reached))
			must(t, o.Close())

			n, refusal := startOn(t, dir)
			if (refusal != nil) != tc.trimmed {
				t.Errorf("the start says %v", refusal)
			}
			n.View(func(s *meta.State) {
				if s.DatabaseByName("applied") == nil || s.DatabaseByName("skipped") == nil {
					t.Errorf("the databases are %v", s.Databases())
				}
			})
		})
	}
}

// A torn frame and an unfinished snapshot are what a power cut leaves.
func TestAPowerCutIsNoDamage(t *testing.T) {
	now, _, _ := killedNode(t)
	torn := slices.Clone(now[tailFile])
	last := bytes.Index(torn, []byte("last_frame")) / pageBytes * pageBytes
	copy(torn[last+pageBytes:], torn[last:last+frameHeader+4])
	unfinished := filepath.Join(snapshotDir, "2-99-1.tmp")
	dir := now.with(tailFile, torn).with(filepath.Join(unfinished, "state.bin"), []byte("half")).write(t)
	o, err := OpenOffline(dir, "", quiet())
	must(t, err)
	must(t, o.Close())
	_, refusal := startOn(t, dir)
	if _, err := os.Stat(filepath.Join(dir, unfinished)); err == nil || refusal != nil || len(o.Damage) > 0 {
		t.Errorf("damage %q, refusal %v, and the unfinished snapshot: %v", o.Damage, refusal, err)
	}
}

type badPage struct {
	io.ReaderAt
	page int64
}

func (f badPage) ReadAt(p []byte, off int64) (int, error) {
	if off/int64(os.Getpagesize()) == f.page {
		return 0, syscall.EIO
	}
	return f.ReaderAt.ReadAt(p, off)
}

// The header that cannot be read may be the newer one, so the other must not pass for the truth.
func TestAnUnreadableBoltHeaderIsAnIOError(t *testing.T) {
	data, _ := boltSample(t)
	for page := range int64(2) {
		ignore := func(_, _ []byte) {}
		err := readBolt(badPage{bytes.NewReader(data), page}, int64(len(data)), map[string]boltVisitor{votesBucket: ignore, entriesBucket: ignore})
		s := survey{marked: true}
		if s.noteBolt(err); !errors.Is(s.ioError, syscall.EIO) || s.loss() == "" {
			t.Errorf("page %d: %v, and the survey finds %q", page, err, s.loss())
		}
	}
}
