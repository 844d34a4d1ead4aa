package raftfsm

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/hashicorp/raft"

	"dorisgo/internal/fsutil"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// steppedBase calls step after each change, which is atomic and durable, as those of bbolt are.
type steppedBase struct {
	*raft.InmemStore
	step func()
}

func (b steppedBase) StoreLogs(entries []*raft.Log) error {
	defer b.step()
	return b.InmemStore.StoreLogs(entries)
}

func (b steppedBase) DeleteRange(lo, hi uint64) error {
	defer b.step()
	return b.InmemStore.DeleteRange(lo, hi)
}

func (b steppedBase) SetUint64(key []byte, v uint64) error {
	defer b.step()
	return b.InmemStore.SetUint64(key, v)
}

func (steppedBase) Close() error { return nil }

func storeOn(base baseStore, fs vfs.FS) *diskStore {
	return &diskStore{baseStore: base, fs: fs, path: "/tail", mark: logmark.File{FS: fs, Path: "/mark"}, allowTail: func() (bool, error) { return true, nil }}
}

func holds(s raft.LogStore, want []*raft.Log) bool {
	first, _ := s.FirstIndex()
	last, _ := s.LastIndex()
	if len(want) == 0 {
		return first == 0 && last == 0
	}
	return first == want[0].Index && last == want[len(want)-1].Index && !slices.ContainsFunc(want, func(w *raft.Log) bool {
		var e raft.Log
		return s.GetLog(w.Index, &e) != nil || e.Term != w.Term || e.Type != w.Type || !e.AppendedAt.Equal(w.AppendedAt) ||
			!bytes.Equal(e.Data, w.Data) || !bytes.Equal(e.Extensions, w.Extensions)
	})
}

// A power cut within a call leaves the log as it was before or after it. One between calls loses nothing.
func TestTheLogSurvivesPowerCuts(t *testing.T) {
	const seed = 1
	r, fs := rand.New(rand.NewPCG(seed, 0)), vfs.NewCrashableMem()
	var before, after []*raft.Log
	base := &steppedBase{InmemStore: raft.NewInmemStore()}
	base.step = func() {
		s := storeOn(base, fs.CrashClone(vfs.CrashCloneCfg{}))
		must(t, s.load())
		mark, _ := logmark.Read(s.fs, "/mark")
		if last, _ := s.LastIndex(); last > 0 && mark.Index > last {
			t.Fatalf("seed %d: a power cut leaves the mark %d beyond the last entry %d", seed, mark.Index, last)
		}
		if !holds(s, before) && !holds(s, after) {
			t.Fatalf("seed %d: a power cut between %d and %d entries changes the log", seed, len(before), len(after))
		}
	}
	s, next := storeOn(base, fs), uint64(1)
	for term := range uint64(120) {
		switch op, at := r.IntN(12), r.IntN(max(1, len(before))); {
		case op > 4 || len(before) == 0:
			for range 1 + r.IntN(3) {
				size := []int{0, 10, 100, pageBytes, 3 * pageBytes, tailBytes / 4, tailBytes / 2}[r.IntN(7)]
				after = append(slices.Clip(after), &raft.Log{
					Index: next, Term: term, Type: raft.LogType(op % 3), AppendedAt: time.Unix(int64(term), 7),
					Data: bytes.Repeat([]byte{byte(term)}, size), Extensions: make([]byte, op%2),
				})
				next++
			}
			must(t, s.StoreLogs(after[len(before):]))
		case op == 0:
			after = before[at+1:]
			must(t, s.DeleteRange(before[0].Index, before[at].Index))
		case op == 1:
			after = before[:at]
			must(t, s.DeleteRange(before[at].Index, next-1))
			next = before[at].Index
		case op == 2:
			after = slices.Clone(before)
			after[at] = &raft.Log{Index: before[at].Index, Term: term}
			must(t, s.StoreLog(after[at]))
		default:
			if op == 3 {
				must(t, s.Close())
			}
			fs = fs.CrashClone(vfs.CrashCloneCfg{})
			s = storeOn(base, fs)
			must(t, s.load())
		}
		before = after
		base.step()
		if !holds(s, after) {
			t.Fatalf("seed %d: the log is wrong after step %d", seed, term)
		}
	}
	must(t, s.Close())
	if !holds(base, after) {
		t.Error("Close leaves entries in the tail")
	}
}

func TestADamagedTail(t *testing.T) {
	entries := []*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}}
	overwrite := func(frame int64) func(vfs.FS) error {
		return func(fs vfs.FS) error { return fsutil.Overwrite(fs, "/tail", frame*pageBytes+frameHeader, []byte{9}) }
	}
	for name, tc := range map[string]struct {
		harm func(vfs.FS) error
		want string
	}{
		"a torn write":     {harm: overwrite(2)},
		"an earlier frame": {overwrite(1), "offset 4096 is damaged"},
		"a short file":     {func(fs vfs.FS) error { return fsutil.WriteFile(fs, "/tail", nil) }, "it has 0 bytes"},
		"no file":          {func(fs vfs.FS) error { return fs.Remove("/tail") }, "cannot read the newest entries"},
	} {
		s := storeOn(steppedBase{raft.NewInmemStore(), func() {}}, vfs.NewMem())
		for _, e := range entries {
			must(t, s.StoreLog(e))
		}
		must(t, tc.harm(s.fs))
		s = storeOn(s.baseStore, s.fs)
		err := s.load()
		if (err == nil) != (tc.want == "") || err == nil && !holds(s, entries[:2]) || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %d entries and %v, want the error %q", name, len(s.entries), err, tc.want)
		}
	}
}

// An earlier release can open the directory of a killed node until the cluster is at the floor.
func TestTheTailWaitsForItsLevel(t *testing.T) {
	for level, format := range map[uint32]int{meta.MinLevel - 1: firstFormat, meta.MinLevel: formatVersion} {
		n := mustOpen(t, t.TempDir(), builtFor(level))
		leads(t, n)
		index := propose(t, n, &meta.CompareState{}).Index
		killed := filesOf(t, n).write(t)
		mustClose(t, n)
		o, err := OpenOffline(killed, "", quiet())
		must(t, err)
		commands, err := o.Commands(index)
		inUse := o.found.number(tailGeneration) != 0
		if len(commands) != 1 || o.id.Format != format || inUse != (level >= meta.MinLevel) {
			t.Errorf("level %d: format %d, the tail is in use: %v, the last entry is %v, %v", level, o.id.Format, inUse, commands, err)
		}
		must(t, o.Close())
	}
}

func FuzzTailEntries(f *testing.F) {
	f.Add(encodeFrame(nil, 1, []*raft.Log{{Index: 1, Data: []byte("ab")}})[frameHeader:][:entryHeaderBytes+2])
	f.Fuzz(func(t *testing.T, b []byte) {
		entries, err := decodeEntries(nil, b)
		if err == nil && frameBytes(entries) != wholePages(frameHeader+len(b)) {
			t.Errorf("%d bytes give entries of %d", len(b), frameBytes(entries))
		}
	})
}

func TestAFrameKeepsNothingOfTheLastOne(t *testing.T) {
	large := encodeFrame(nil, 1, []*raft.Log{{Index: 1, Data: slices.Repeat([]byte{0xff}, 2*pageBytes)}})
	small := []*raft.Log{{Index: 2, Data: []byte("ab")}}
	if got := encodeFrame(large, 1, small); len(got) != pageBytes || !slices.Equal(got, encodeFrame(nil, 1, small)) {
		t.Errorf("a frame of %d bytes in used memory differs from one in new memory", len(got))
	}
}

// A frame whose fsync has failed is only in the page cache, where a restart finds it. Later frames must not depend on it.
func TestAFailedFsyncIsNotBelievedAfterARestart(t *testing.T) {
	mem, fails, onlyCached := vfs.NewCrashableMem(), false, false
	fs := errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Path == "/tail" && op.Kind == errorfs.OpFileWriteAt && op.Offset == pageBytes {
			onlyCached = fails
		}
		if op.Path == "/tail" && op.Kind == errorfs.OpFileSyncData && fails {
			return syscall.EIO
		}
		return nil
	}))
	base := steppedBase{raft.NewInmemStore(), func() {}}
	entries := []*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}}
	s := storeOn(base, fs)
	must(t, s.StoreLog(entries[0]))
	fails = true
	if s.StoreLog(entries[1]) == nil {
		t.Fatal("the fsync has not failed")
	}
	fails, s = false, storeOn(base, fs)
	must(t, s.load())
	must(t, s.StoreLog(entries[2]))
	s = storeOn(base, mem.CrashClone(vfs.CrashCloneCfg{}))
	if onlyCached {
		must(t, fsutil.Overwrite(s.fs, "/tail", pageBytes, make([]byte, pageBytes)))
	}
	if must(t, s.load()); !holds(s, entries) {
		t.Error("a power cut has changed the log")
	}
}

// Without a mark, a start refuses a tail of zeros, which is what a power cut before the first frame leaves.
func TestTheMarkIsDurableBeforeTheTailCounts(t *testing.T) {
	fs, marked := vfs.NewCrashableMem(), false
	base := steppedBase{raft.NewInmemStore(), func() { _, marked = logmark.Read(fs.CrashClone(vfs.CrashCloneCfg{}), "/mark") }}
	if must(t, storeOn(base, fs).startTail()); !marked {
		t.Error("a power cut leaves no mark")
	}
}
