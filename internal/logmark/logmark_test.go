package logmark

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

func TestOnlyAnIntactMarkIsRead(t *testing.T) {
	const golden = "DGM\x01\x02\x00\x00\x00\x00\x00\x00\x00\x01\x01\x00\x00\x00\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00\x00\xf9\x4c\x32\xa6"
	fs, want := vfs.NewMem(), Mark{MetaEpoch: 2, Index: 257, WrittenNs: 7}
	f := File{FS: fs, Path: "mark"}
	if err := f.Write(want); err != nil {
		t.Fatal(err)
	}
	whole, err := fsutil.ReadFile(fs, f.Path)
	if got, ok := Read(fs, f.Path); err != nil || !ok || got != want || string(whole) != golden {
		t.Fatalf("the file %q has the mark %+v, %v: %v", whole, got, ok, err)
	}
	for i := range whole {
		flipped := slices.Clone(whole)
		flipped[i] ^= 4
		for _, damaged := range [][]byte{flipped, slices.Clone(whole[:i])} {
			if err := fsutil.WriteFile(fs, "damaged", damaged); err != nil {
				t.Fatal(err)
			}
			if got, ok := Read(fs, "damaged"); ok {
				t.Errorf("damage at byte %d gives the mark %+v", i, got)
			}
		}
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}
