package mend

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// Worse damage has the checksum of a flipped bit by chance, the more often the larger the block is.
// Each block here is one bit off its checksum, and is mended only where that is the likely cause.
func TestMendOnlyWhatIsProven(t *testing.T) {
	for _, c := range []struct {
		name   string
		size   int
		sector []byte
		mended bool
	}{
		{"usual", 4 << 10, nil, true},
		{"largest", 32 << 10, nil, true},
		{"large", 32<<10 + 1, nil, false},
		{"a sector of zeros", 4 << 10, make([]byte, 512), false},
		{"an erased sector", 4 << 10, bytes.Repeat([]byte{0xff}, 512), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			sound := make([]byte, c.size)
			_, _ = rand.NewChaCha8([32]byte{}).Read(sound) // never fails
			copy(sound[1024:], c.sector)
			sound = binary.LittleEndian.AppendUint32(sound, Checksum(sound))
			found := bytes.Clone(sound)
			found[100] ^= 4

			fs := vfs.NewMem()
			f, err := fs.Create("table", vfs.WriteCategoryUnspecified)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			if _, err := f.Write(bytes.Clone(found)); err != nil {
				t.Fatal(err)
			}
			mended, err := (&tableFile{f: f}).mend(fs, "table", 0, len(found), c.size)
			if err != nil || mended != c.mended {
				t.Fatalf("mended: %v, %v", mended, err)
			}
			want, got := found, make([]byte, len(found))
			if c.mended {
				want = sound
			}
			if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
				t.Errorf("the file has other bytes, %v", err)
			}
		})
	}
}

// A bad block that is large costs its keys alone, and never reaches Pebble's slow search for a bit.
func TestLargeBlock(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	o := &pebble.Options{FS: vfs.NewMem(), FormatMajorVersion: pebble.FormatTableFormatV6}
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 100<<10)
	data, err := build(o, 520<<10, func(w sstable.RawWriter) (err error) {
		for _, k := range []byte("abcde") {
			_, _ = random.Read(value) // never fails
			err = errors.Join(err, w.Add(pebble.MakeInternalKey([]byte{k}, 10, pebble.InternalKeyKindSet), value, false))
		}
		return err
	})
	must(err)
	f, err := o.FS.Create("table", vfs.WriteCategoryUnspecified)
	must(err)
	_, err = f.Write(bytes.Clone(data))
	must(errors.Join(err, f.Close()))
	_, err = Check(o, "table")
	must(err)

	must(fsutil.Overwrite(o.FS, "table", 250<<10, []byte{data[250<<10] ^ 4}))
	if _, err := Check(o, "table"); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "does not match its checksum") {
		t.Fatal(err)
	}
	left, lost, err := Salvage(o, Table{"table", int64(len(data)), Everything})
	must(err)
	if !lost.Touch([]byte("c")) || lost.Touch([]byte("a")) || lost.Touch([]byte("e")) {
		t.Errorf("lost: %q", lost)
	}
	if !bytes.Contains(left, data[350<<10:351<<10]) {
		t.Error("the value behind the bad block is gone")
	}
}
