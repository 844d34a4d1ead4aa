package groupcommit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/errors/oserror"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// crashWith runs an incarnation that acknowledges async rows 0..9 of table 1 in one
// group and dies before it commits; it returns the disk and the file's path.
func crashWith(t *testing.T, f *fsm, setup func(*meta.Table)) (*vfs.MemFS, string) {
	t.Helper()
	fs := vfs.NewCrashableMem()
	n := start(t, fs, f, nil)
	tb := testTable(1)
	if setup != nil {
		setup(tb)
	}
	for i := range int64(10) {
		n.mustAdd(newLoad(tb, true, i, 1))
	}
	files, err := n.wals.Scan(t.Context())
	if err != nil || len(files) != 1 {
		t.Fatalf("%v %v", files, err)
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	n.die()
	return crashed, files[0].Path
}

// edit changes a file without its padding. Unless cut says that its length is part
// of the change, it ends with a whole block again, as after a crash.
func edit(t *testing.T, fs vfs.FS, path string, cut bool, change func([]byte) []byte) {
	t.Helper()
	f, err := fs.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	info, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, info.Size())
	_, err = f.ReadAt(b, 0)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	out, err := fs.Create(path, "test")
	if err != nil {
		t.Fatal(err)
	}
	if b = change(bytes.TrimRight(b, "\x00")); !cut && len(b)%4096 > 0 {
		b = append(b, make([]byte, 4096-len(b)%4096)...)
	}
	_, err = out.Write(b)
	if err := errors.Join(err, out.Sync(), out.Close()); err != nil {
		t.Fatal(err)
	}
}

// committed commits transaction 1 of table 1; its rows are somebody else's.
func committed(f *fsm) {
	p := f.table(1).Partitions[0]
	f.do(&meta.CommitTxn{TxnID: 1, Owner: txn.Owner{BackendID: f.backend, BootEpoch: f.boot, OwnerEpoch: 1}, Partitions: []txn.PartitionCommit{{
		PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: 10, Backends: []int64{f.backend}}},
	}}})
}

func visible(f *fsm) {
	committed(f)
	f.do(&meta.PublishDone{TxnID: 1, BackendIDs: []int64{f.backend}})
}

// forgotten is a group whose WAL was reported gone: its label may be cleaned.
func forgotten(f *fsm) {
	visible(f)
	f.do(&meta.ReleaseGroups{BackendID: f.backend, BootEpoch: f.boot, TxnIDs: []int64{1}})
	f.do(&meta.CleanLabel{DBID: f.table(1).DBID})
}

// TestRecoverStates: what a start does with a WAL, by what the FSM says of its
// group and by what is in the file. Nothing is deleted that may be needed. A file that was
// cut off before its group began raises no alarm, since nothing was acknowledged from it.
// The group of an erased table is released, or its backend could never be emptied.
func TestRecoverStates(t *testing.T) {
	all := ints(0, 10)
	tests := []struct {
		name        string
		group       func(*fsm) // what became of the group meanwhile
		change      func([]byte) []byte
		cut         bool // change shortens the file
		gone        bool // the file is
		rows        []int64
		quarantined wal.Reason
		kept        bool // in place
		record      bool // the group record stays
		reportd     bool
		lost        string // which rows are
	}{
		{name: "prepare", rows: all, reportd: true},
		{name: "committed", group: committed, reportd: true},
		{name: "visible", group: visible, reportd: true},
		{name: "aborted", group: func(f *fsm) { f.do(&meta.AbortTxn{TxnID: 1, Force: true}) }, quarantined: wal.Aborted, record: true, reportd: true},
		{name: "erased", group: func(f *fsm) { f.do(&meta.DropTable{DB: "d", Name: "t1", Force: true}) }, quarantined: wal.Erased, reportd: true},
		{name: "recycled", group: func(f *fsm) { f.do(&meta.DropTable{DB: "d", Name: "t1"}) }, kept: true, record: true, reportd: true},
		{name: "unknown", group: forgotten, quarantined: wal.Unknown, reportd: true},
		{name: "torn", change: func(b []byte) []byte { return b[:len(b)-3] }, rows: ints(0, 9), quarantined: wal.Torn, reportd: true},
		{name: "damaged", change: func(b []byte) []byte { b[len(b)-100] ^= 1; return b }, quarantined: wal.Damaged, record: true, reportd: true},
		{name: "damaged and visible", group: visible, change: func(b []byte) []byte { b[len(b)-100] ^= 1; return b }, reportd: true},
		{name: "damaged byte in the header", change: func(b []byte) []byte { b[30] ^= 1; return b }, rows: all, reportd: true},
		{name: "damaged header", change: func(b []byte) []byte { b[30], b[40] = b[30]^1, b[40]^1; return b }, quarantined: wal.Damaged, record: true, reportd: true},
		{name: "gone", gone: true, record: true, lost: "all"},
		{name: "gone and visible", group: visible, gone: true},
		{name: "empty", change: func([]byte) []byte { return nil }, quarantined: wal.Empty, record: true, lost: "all"},
		{name: "zeros", change: func(b []byte) []byte { return make([]byte, len(b)) }, quarantined: wal.Empty, record: true, lost: "all"},
		{name: "cut in the header", change: func(b []byte) []byte { return b[:30] }, cut: true, quarantined: wal.Empty, record: true, lost: "all"},
		{name: "cut in the first frame", change: func(b []byte) []byte { return b[:150] }, cut: true, quarantined: wal.Empty, record: true, lost: "all"},
		{name: "cut in the last frame", change: func(b []byte) []byte { return b[:len(b)-3] }, cut: true, rows: ints(0, 9), quarantined: wal.Torn, record: true, reportd: true, lost: "the WAL was cut off behind byte "},
		{name: "cut behind a frame", change: func(b []byte) []byte { return b }, cut: true, rows: all, quarantined: wal.Torn, record: true, reportd: true, lost: "the WAL was cut off behind byte "},
		{name: "cut and visible", group: visible, change: func(b []byte) []byte { return b[:150] }, cut: true},
		{name: "never begun", group: forgotten, change: func(b []byte) []byte { return b[:30] }},
		{name: "foreign", change: func(b []byte) []byte { return []byte("some other program's file, longer than a header's prefix") }, quarantined: wal.Damaged, record: true, reportd: true},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				f := newFSM(t)
				fs, path := crashWith(t, f, nil)
				if tc.group != nil {
					tc.group(f)
				}
				if tc.change != nil {
					edit(t, fs, path, tc.cut, tc.change)
				}
				if tc.gone {
					if err := fs.Remove(path); err != nil {
						t.Fatal(err)
					}
				}
				var lines func(string) []map[string]any
				n := start(t, fs, f, func(_ *node, o *Options) { lines = logLines(o) })
				defer n.end()
				// The table takes async loads at once.
				if ack := n.mustAdd(newLoad(testTable(1), true, 100, 1)); !ack.Async {
					t.Errorf("%+v", ack)
				}
				time.Sleep(10 * time.Second)
				synctest.Wait()
				wantRows(t, f, 1, append(slices.Clone(tc.rows), 100)...)
				if in := reasonInTmp(t, fs); in != tc.quarantined {
					t.Errorf("quarantined as %q, want %q", in, tc.quarantined)
				}
				told := lines(quarantineText(tc.quarantined))
				alarms := tc.quarantined != "" && (tc.quarantined != wal.Torn || tc.lost != "")
				if n := n.Counters().Quarantined.Load(); (len(told) == 1) != (tc.quarantined != "") || (n == 1) != alarms || len(told) == 1 && (told[0]["level"] == "ERROR") != alarms {
					t.Errorf("told %v, want %q; %d are counted", told, tc.quarantined, n)
				}
				for _, line := range told {
					to := line["path"].(string)
					if _, err := fs.Stat(to); err != nil || !strings.HasPrefix(to, "/wal/tmp/1_1_3_10001_") || line["err"] == nil || line["reason"] != string(tc.quarantined) {
						t.Errorf("told %v: %v", line, err)
					}
				}
				if _, err := fs.Stat(path); (err == nil) != tc.kept {
					t.Errorf("file in place: %v", err)
				}
				if groups, _ := f.groups(); (groups == 1) != tc.record {
					t.Errorf("%d group records, want one: %v", groups, tc.record)
				}
				if len(f.reported) == 1 != tc.reportd {
					t.Errorf("reported %v", f.reported)
				}
				if s := n.Stats()[1]; s.Waiting != 0 {
					t.Errorf("%+v", s)
				}
				if x := f.state.Txn(1); x != nil && (x.Status() == "LOST") != (tc.lost != "") {
					t.Errorf("the group is %s: %+v", x.Status(), x.Group)
				} else if tc.lost != "" && !strings.HasPrefix(cmp.Or(x.Group.LostRows, "all"), tc.lost) {
					t.Errorf("lost is %q, want %q", x.Group.LostRows, tc.lost)
				}
			})
		})
	}
}

// reasonInTmp reads why the only file in tmp was quarantined; "" if none was.
func reasonInTmp(t *testing.T, fs vfs.FS) wal.Reason {
	t.Helper()
	names, err := fs.List("/wal/tmp")
	if err != nil && !oserror.IsNotExist(err) || len(names) > 1 {
		t.Fatalf("tmp: %v %v", names, err)
	}
	if len(names) == 0 {
		return ""
	}
	return wal.Reason(names[0][strings.LastIndexByte(names[0], '.')+1:])
}

// TestFaultDuringRecovery: begins, take-overs and everything else fail for a
// while after a restart; loads wait until the table's WALs are taken over, then
// all continues by itself.
func TestFaultDuringRecovery(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, _ := crashWith(t, f, nil)
		var down atomic.Bool
		down.Store(true)
		n := start(t, fs, f, func(n *node, _ *Options) {
			n.sink.before = func(context.Context, string, Txn) error {
				if down.Load() {
					return errBroken
				}
				return nil
			}
		})
		defer n.end()
		_, err := n.add(newLoad(testTable(1), true, 100, 1))
		if !doriserr.Is(err, doriserr.NotAdmitted) || !strings.Contains(err.Error(), "take-over") || !strings.Contains(err.Error(), "connection reset") {
			t.Fatal(err)
		}
		if tables, known := n.Recovering(); tables != 1 || !known {
			t.Errorf("%d tables recover, known: %v", tables, known)
		}
		down.Store(false)
		n.mustAdd(newLoad(testTable(1), true, 101, 1))
		time.Sleep(20 * time.Second)
		if tables, known := n.Recovering(); tables != 0 || !known {
			t.Errorf("%d tables still recover, known: %v", tables, known)
		}
		wantRows(t, f, 1, append(ints(0, 10), 101)...)
	})
}

// TestWALLimit: commits of one table fail for two minutes. Its async
// loads are refused once enough WALs wait, another table is not touched, retries
// back off, and all drains by itself.
func TestWALLimit(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		var full atomic.Bool
		full.Store(true)
		attempts := 0
		n := start(t, vfs.NewMem(), f, func(n *node, o *Options) {
			o.MaxWALsPerTable = 4
			n.sink.before = func(_ context.Context, op string, x Txn) error {
				if op != "Commit" {
					return nil
				}
				f.mu.Lock()
				defer f.mu.Unlock()
				if full.Load() && f.state.Txn(x.ID).TableID == f.find(1).ID {
					attempts++
					return doriserr.New(doriserr.ExceededLimit, "too many versions")
				}
				return nil
			}
		})
		defer n.end()
		var stored, refused []int64
		for i := range int64(120) {
			_, err := n.add(newLoad(testTable(1), true, i, 1))
			switch {
			case err == nil:
				stored = append(stored, i)
			case doriserr.Is(err, doriserr.ExceededLimit) && err.Error() == "Too many group commit async WALs for table t1":
				refused = append(refused, i)
			default:
				t.Fatal(err)
			}
			n.mustAdd(newLoad(testTable(2), true, i, 1))
			time.Sleep(time.Second)
		}
		if s := n.Stats()[1]; s.Waiting < 4 || s.Waiting > 5 || n.Counters().ReplayFailures.Load() == 0 || s.LastError == nil || len(refused) < 100 {
			t.Fatalf("%+v, %d refused", s, len(refused))
		}
		if attempts > 40 {
			t.Fatalf("%d attempts in two minutes", attempts)
		}
		if used, _ := n.Memory(); used > 1000 {
			t.Fatalf("%d bytes held", used)
		}
		full.Store(false)
		time.Sleep(10 * time.Minute)
		wantRows(t, f, 1, stored...)
		wantRows(t, f, 2, ints(0, 120)...)
		if s := n.Stats()[1]; s.Waiting != 0 {
			t.Fatalf("%+v", s)
		}
		n.mustAdd(newLoad(testTable(1), true, 500, 1))
	})
}

// TestReplayConverts: rows are decoded by the file's own columns and handed to
// the converter with them; an error of the converter keeps the WAL.
func TestReplayConverts(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, _ := crashWith(t, f, func(tb *meta.Table) {
			tb.Columns = append(slices.Clone(testColumns), meta.Column{UniqueID: 3, Name: "d", Type: value.Type{Kind: value.Date}, Nullable: true})
			tb.SchemaVersion = 7
		})
		failures := 2
		n := start(t, fs, f, func(n *node, o *Options) {
			n.sink.convert = func(h *wal.Header, b *block.Block) (*meta.Table, *block.Block, error) {
				if failures > 0 {
					failures--
					return nil, nil, doriserr.New(doriserr.DataQuality, "column n of row 3")
				}
				if h.SchemaVersion != 7 || len(h.Columns) != 4 || b.NumCols() != 4 {
					t.Errorf("%+v", h)
				}
				now := testTable(1)
				now.Columns = testColumns[:1]
				out := block.New(now.Types())
				out.Col(0).AppendColumn(b.Col(0))
				for range b.Rows() {
					out.EndRow()
				}
				return now, out, nil
			}
		})
		defer n.end()
		time.Sleep(time.Second)
		synctest.Wait()
		if s := n.Stats()[1]; s.Waiting != 1 || !strings.Contains(fmt.Sprint(s.LastError), "column n of row 3") {
			t.Fatalf("%+v", s)
		}
		time.Sleep(time.Minute)
		wantRows(t, f, 1, ints(0, 10)...)
	})
}

// TestSeveralWALsOfTwoTables: five files with columns of their own and a pool of
// replays: each is read with its own columns.
func TestSeveralWALsOfTwoTables(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs := vfs.NewCrashableMem()
		n := start(t, fs, f, func(n *node, _ *Options) {
			failN(n.sink, "Write", 1000, false, errBroken)
		})
		for i := range int64(6) {
			tb := testTable(1 + i%2)
			tb.SchemaVersion = int32(i + 1)
			tb.Columns = testColumns[:1+i%3]
			n.mustAdd(newLoad(tb, true, i*10, 10))
		}
		crashed := fs.CrashClone(vfs.CrashCloneCfg{})
		n.die()
		n = start(t, crashed, f, nil)
		defer n.end()
		time.Sleep(time.Minute)
		wantRows(t, f, 1, append(append(ints(0, 10), ints(20, 30)...), ints(40, 50)...)...)
		wantRows(t, f, 2, append(append(ints(10, 20), ints(30, 40)...), ints(50, 60)...)...)
		if all, _ := f.groups(); all != 0 {
			t.Fatalf("%d groups left", all)
		}
	})
}

// TestForeignFiles are named and left alone.
func TestForeignFiles(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, path := crashWith(t, f, nil)
		for _, p := range []string{"/wal/notes", "/wal/1/1/core.17", fs.PathDir(path) + "/1_x_y_z"} {
			out, err := fs.Create(p, "test")
			if err := errors.Join(err, out.Close()); err != nil {
				t.Fatal(err)
			}
		}
		var lines func(string) []map[string]any
		n := start(t, fs, f, func(_ *node, o *Options) { lines = logLines(o) })
		defer n.end()
		var foreign []any
		for _, line := range lines("unknown file in a WAL directory") {
			foreign = append(foreign, line["path"])
		}
		if got := fmt.Sprint(foreign); got != "[/wal/1/1/1_x_y_z /wal/1/1/core.17 /wal/notes]" {
			t.Fatal(got)
		}
		time.Sleep(5 * time.Second)
		wantRows(t, f, 1, ints(0, 10)...)
	})
}

func TestRetryDelay(t *testing.T) {
	m := &Manager{}
	m.opts.setDefaults()
	var got []string
	for i := range 6 {
		got = append(got, m.retryDelay(i).String())
	}
	if s := strings.Join(got, " "); s != "5s 10s 20s 40s 1m0s 1m0s" {
		t.Fatal(s)
	}
}

// TestUnsureBeginKeepsItsWAL: no answer to a begin comes until the process stops. The
// group may be known to the cluster, which would call its rows lost without a WAL.
func TestUnsureBeginKeepsItsWAL(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, fs := newFSM(t), vfs.NewMem()
		n := start(t, fs, f, func(n *node, _ *Options) {
			n.sink.after = func(_ context.Context, op string, _ Txn) error {
				if op == "Begin" {
					return errBroken
				}
				return nil
			}
		})
		if _, err := n.add(newLoad(testTable(1), true, 0, 1)); !doriserr.Is(err, doriserr.NotAdmitted) {
			t.Error(err)
		}
		n.end()
		n = start(t, fs, f, nil)
		defer n.end()
		time.Sleep(time.Minute)
		f.mu.Lock()
		defer f.mu.Unlock()
		if x := f.state.Txn(1); x.Status() != "ABORTED" || x.HasWAL() {
			t.Errorf("the group is %s: %+v", x.Status(), x.Group)
		}
	})
}

// TestReleaseFollowsTheUnlink: a group is needed for as long as its WAL is there.
func TestReleaseFollowsTheUnlink(t *testing.T) {
	bubble(t, func(t *testing.T) {
		var stuck atomic.Bool
		stuck.Store(true)
		f := newFSM(t)
		n := start(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpRemove && stuck.Load() {
				return errorfs.ErrInjected
			}
			return nil
		})), f, nil)
		defer n.end()
		n.mustAdd(newLoad(testTable(1), true, 0, 1))
		time.Sleep(time.Minute)
		wantRows(t, f, 1, 0)
		if all, _ := f.groups(); all != 1 {
			t.Errorf("%d groups are needed while a WAL cannot be removed", all)
		}
		stuck.Store(false)
		time.Sleep(time.Minute)
		if all, _ := f.groups(); all != 0 {
			t.Errorf("%d groups are left", all)
		}
	})
}
