package disk

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func noiseOf(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // it never fails
	return b
}

func TestBufferedTableIsWrittenOut(t *testing.T) {
	for name, end := range map[string]func(vfs.File) error{
		"Sync": vfs.File.Sync, "SyncData": vfs.File.SyncData, "Close": vfs.File.Close,
		"SyncTo": func(f vfs.File) error { _, err := f.SyncTo(1); return err },
	} {
		disk, want := vfs.NewMem(), noiseOf(tableBufferBytes+5000)
		f, err := bufferedTables{disk}.Create("1.sst", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		for rest := bytes.Clone(want); len(rest) > 0 && err == nil; rest = rest[min(len(rest), 4000):] {
			_, err = f.Write(rest[:min(len(rest), 4000)])
		}
		if err := errors.Join(err, end(f)); err != nil {
			t.Fatal(err)
		}
		if f, err = disk.Open("1.sst"); err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(f); err != nil || !bytes.Equal(got, want) {
			t.Errorf("after %s the file has %d bytes (%v), want the %d that were written", name, len(got), err, len(want))
		}
	}
}

// sectorFile fails every read that includes the byte bad.
type sectorFile struct {
	vfs.File
	data  []byte
	bad   int64
	reads int
}

func (f *sectorFile) ReadAt(p []byte, off int64) (int, error) {
	if f.reads++; off <= f.bad && f.bad < off+int64(len(p)) {
		return 0, syscall.EIO
	}
	return bytes.NewReader(f.data).ReadAt(p, off)
}

func TestReadingAheadChangesNoAnswer(t *testing.T) {
	data, rng := noiseOf(3*tableBufferBytes), rand.New(rand.NewPCG(1, 2))
	for _, bad := range []int64{-1, tableBufferBytes} {
		plain := &sectorFile{data: data, bad: bad}
		r := &tableReader{File: plain}
		for range 500 {
			n, off := 1+rng.IntN(2<<rng.IntN(18)), rng.Int64N(int64(len(data))+100)
			got, want := make([]byte, n), make([]byte, n)
			gotN, gotErr := r.ReadAt(got, off)
			if wantN, wantErr := plain.ReadAt(want, off); gotN != wantN || !errors.Is(gotErr, wantErr) || !bytes.Equal(got, want) {
				t.Fatalf("%d bytes at %d: got %d (%v), want %d (%v), or other bytes", n, off, gotN, gotErr, wantN, wantErr)
			}
		}
	}
}

func TestReadingAheadSavesReads(t *testing.T) {
	f := &sectorFile{data: noiseOf(3 * tableBufferBytes), bad: -1}
	r, p := &tableReader{File: f}, make([]byte, 4096)
	for off := 0; off < len(f.data); off += len(p) {
		if _, err := r.ReadAt(p, int64(off)); err != nil {
			t.Fatal(err)
		}
	}
	if f.reads != 3 {
		t.Errorf("the table took %d reads, want 3", f.reads)
	}
}
