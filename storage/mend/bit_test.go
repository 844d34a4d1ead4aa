package mend

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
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
			sound = binary.LittleEndian.AppendUint32(sound, checksum(sound))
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
