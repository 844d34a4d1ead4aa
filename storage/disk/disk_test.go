package disk

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// sizedDisk has as much free space as it is told, less the ballast.
type sizedDisk struct {
	vfs.FS
	free uint64
}

func (d *sizedDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: d.free, TotalBytes: 1 << 40}, nil
}

const testFloor = 1 << 20

func testOptions(fs vfs.FS) Options {
	return Options{
		FS: fs, Logger: slog.New(slog.DiscardHandler), Rand: rand.Reader, Now: time.Now, MemTableBytes: 128 << 10,
		MinFreeBytes: testFloor, BallastBytes: 4096, FullPercent: 100,
		Failed: func(string) {}, Damaged: func() {}, Trashed: func() {},
		Started: func() bool { return true }, Stopping: func() bool { return false },
		Repair: func(context.Context, *Root) error { return nil },
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlySyncedWritesSurvive(t *testing.T) {
	fs := vfs.NewCrashableMem()
	r, err := Open(t.Context(), "/r", testOptions(fs))
	must(t, err)
	defer r.Close()
	must(t, r.SetBootEpoch(7))
	must(t, r.Write(func(b *record.Batch) { b.Put([]byte("a"), []byte("1")) }))
	durable := false
	r.AfterDurable(func() { durable = true })
	for _, want := range []string{"", "1"} {
		after, err := Open(t.Context(), "/r", testOptions(fs.CrashClone(vfs.CrashCloneCfg{})))
		must(t, err)
		got, err := after.Get([]byte("a"))
		if string(got) != want || durable != (want != "") || after.UUID != r.UUID || after.BootEpoch() != 7 {
			t.Errorf("got %q, want %q; durable: %t; root %s at boot epoch %d", got, want, durable, after.UUID, after.BootEpoch())
		}
		must(t, errors.Join(err, after.Close(), r.Sync()))
	}
}

// The trash goes first. Only acknowledged rows may go below the floor, and take the ballast.
func TestCheckSpace(t *testing.T) {
	for _, tc := range []struct {
		name                      string
		free                      uint64
		reserve                   bool
		refused, trash, ballasted bool
	}{
		{"above the floor", 2 * testFloor, false, false, true, true},
		{"below the floor", testFloor / 2, false, true, false, true},
		{"the reserve", testFloor / 2, true, false, true, true},
		{"below the reserve", testFloor / 8, true, true, false, false},
	} {
		fs := &sizedDisk{vfs.NewMem(), 1 << 30}
		r, err := Open(t.Context(), "/r", testOptions(fs))
		must(t, err)
		must(t, fsutil.WriteFile(fs, "/r/data/old", []byte("rows")))
		must(t, r.ToTrash(r.DataDir(), "old", "tablet"))
		fs.free = tc.free
		err = r.CheckSpace(100, tc.reserve)
		if info := r.Info(); errors.Is(err, ErrRefused) != tc.refused || info.Trash > 0 != tc.trash || info.Ballast > 0 != tc.ballasted {
			t.Errorf("%s: %v, %+v", tc.name, err, info)
		}
		must(t, r.Close())
	}
}

// Replicas that move away go to the trash first, which would be emptied for the next load.
func TestNewTrashEndsAShortage(t *testing.T) {
	fs := &sizedDisk{vfs.NewMem(), 3 * testFloor}
	r, err := Open(t.Context(), "/r", testOptions(fs))
	must(t, err)
	defer r.Close()
	if err := r.CheckSpace(2*testFloor+3, false); !errors.Is(err, ErrRefused) || r.Info().Shortage != RefusesLoads {
		t.Errorf("a large load: %v, %+v", err, r.Info())
	}
	must(t, fsutil.WriteFile(fs, "/r/data/old", []byte("rows")))
	must(t, r.ToTrash(r.DataDir(), "old", "replica"))
	if info := r.Info(); info.Shortage != NoShortage {
		t.Errorf("with enough trash: %+v", info)
	}
}

// A disk that hangs stalls Pebble too, and must not pass for a busy one.
func TestAnEndlessStallDoesNotCount(t *testing.T) {
	now := time.Now()
	o := testOptions(vfs.NewMem())
	o.Now = func() time.Time { return now }
	r := &Root{Log: o.Logger, opts: o}
	events := pebbleEvents(r)
	for range 2 {
		events.WriteStallBegin(pebble.WriteStallBeginInfo{})
		if !r.Stalled() {
			t.Error("a new stall does not count")
		}
		now = now.Add(time.Hour)
		if r.Stalled() {
			t.Error("a stall of an hour counts")
		}
		events.WriteStallEnd()
	}
}

func TestColumnsCountAsStoredOnlyAfterTheirCommit(t *testing.T) {
	r, err := Open(t.Context(), "/r", testOptions(vfs.NewMem()))
	must(t, err)
	defer r.Close()
	encoded := rowset.AppendColumns(nil, []value.Column{{UniqueID: 1, Name: "k", Type: value.Type{Kind: value.BigInt}}})
	id := rowset.HashColumns(encoded)
	for _, failure := range []error{errors.New("refused"), nil} {
		fresh := NewColumns{}
		_, err := fresh.Need(r, id, encoded)
		must(t, err)
		err = r.WriteSync(func(b *record.Batch) {
			fresh.Put(r, b)
			b.Check(failure)
		})
		data, _ := r.Get(record.ColumnsKey(id))
		if _, known := r.Columns(id); err != failure || known != (failure == nil) || known != (data != nil) {
			t.Errorf("after %v: known %t, stored %x", err, known, data)
		}
	}
}

func TestChangesInMemoryStopAtAnError(t *testing.T) {
	r, err := Open(t.Context(), "/r", testOptions(vfs.NewMem()))
	must(t, err)
	defer r.Close()
	failure := errors.New("the rowset does not fit")
	err = r.Write(func(b *record.Batch) {
		b.Then(func() { b.Check(failure) })
		b.Then(func() { t.Error("a later change was made") })
	})
	if err != failure {
		t.Errorf("got %v", err)
	}
}

func TestOnlyAReadErrorThatKeepsComingLasts(t *testing.T) {
	now := time.Now()
	r := &Root{Log: slog.New(slog.DiscardHandler), opts: Options{Now: func() time.Time { return now }}}
	for i, step := range []struct {
		after   time.Duration
		lasting bool
	}{{0, false}, {30 * time.Minute, false}, {25 * time.Second, false}, {25 * time.Second, false}, {25 * time.Second, true}, {time.Minute, false}} {
		now = now.Add(step.after)
		if r.NoteReadError("1.keys") != step.lasting {
			t.Errorf("error %d lasts: %t", i, !step.lasting)
		}
	}
}
