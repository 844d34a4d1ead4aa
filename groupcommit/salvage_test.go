package groupcommit

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// TestOneDamagedByte damages each byte of a WAL in turn. Either every acknowledged
// row is replayed, or the file is quarantined and salvaging it brings each load of the
// frames that are sound, once; what is missing is named as lost, and the table goes
// on. Only the last frame's payload cannot be told from a torn tail.
func TestOneDamagedByte(t *testing.T) {
	all := ints(0, 10)
	var disk *vfs.MemFS
	var path string
	var then *fsm
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		disk, path = crashWith(t, f, func(tb *meta.Table) { tb.Keys = meta.UniqueKeys })
		then = f.copy(t)
	})
	var frames []wal.Span // each has a load of a row
	_, frames, err := wal.Survey(disk, path, func([]byte) error { return nil })
	if err != nil || len(frames) != len(all) {
		t.Fatalf("%d frames, %v", len(frames), err)
	}
	last := frames[len(frames)-1]
	salvaged := 0
	step := effort.Pick(25, 5, 1)
	for at := int64(0); at < last.End; at += int64(step) {
		bubble(t, func(t *testing.T) {
			f := then.copy(t)
			fs := disk.CrashClone(vfs.CrashCloneCfg{})
			edit(t, fs, path, false, func(b []byte) []byte { b[at] ^= byte(at%255) + 1; return b })
			n := start(t, fs, f, nil)
			defer n.end()
			time.Sleep(time.Second)
			synctest.Wait()
			want := slices.Clone(all)
			if got := f.visible(1); !slices.Equal(got, all) && at < last.Start {
				names, err := fs.List("/wal/tmp")
				if err != nil || len(names) != 1 || !strings.HasSuffix(names[0], ".damaged") || len(got) != 0 {
					t.Fatalf("byte %d: rows %v, quarantined %v, %v", at, got, names, err)
				}
				if _, err := wal.Salvage(fs, "/wal/tmp/"+names[0]); err != nil {
					t.Fatalf("byte %d: %v", at, err)
				}
				if err := n.Adopt(t.Context()); err != nil {
					t.Fatal(err)
				}
				salvaged++
			}
			n.mustAdd(newLoad(testTable(1), true, 100, 1))
			time.Sleep(10 * time.Second)
			for i, s := range frames {
				if at >= s.Start && at < s.End && !slices.Contains(f.visible(1), int64(i)) {
					want = slices.Delete(want, i, i+1)
				}
			}
			wantRows(t, f, 1, append(want, 100)...)
			lost := f.state.Txn(1) != nil && f.state.Txn(1).Status() == "LOST"
			if lost != (len(want) < len(all) && at < last.Start) {
				t.Errorf("byte %d: %d rows are left and lost is %v", at, len(want), lost)
			}
		})
		if t.Failed() {
			t.Fatalf("with byte %d damaged", at)
		}
	}
	if salvaged < 100/step {
		t.Errorf("only %d damaged files were salvaged", salvaged)
	}
}
