package filesum

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
)

type memory struct{ *bytes.Reader }

func (memory) Close() error { return nil }

// A read fails if, and only if, it touches a damaged block.
func TestReads(t *testing.T) {
	rng, errDamaged := rand.New(rand.NewPCG(1, 0)), errors.New("damaged")
	for _, size := range []int{1, BlockBytes - 1, BlockBytes, BlockBytes + 1, 20*BlockBytes + 7} {
		data := make([]byte, size)
		for i := range data {
			data[i] = byte(rng.Uint32())
		}
		var sums Sums
		_, _ = sums.Write(data[:size/3])
		_, _ = sums.Write(data[size/3:])
		sourceOf := func(disk []byte) *Source {
			return &Source{
				Open:    func(string) (File, error) { return memory{bytes.NewReader(disk)}, nil },
				Sums:    func(context.Context) (Sums, error) { return sums, nil },
				Damaged: func(string) error { return errDamaged },
			}
		}
		bad, disk := rng.IntN(size), bytes.Clone(data)
		disk[bad] ^= 1
		f, err := Open(t.Context(), "", sourceOf(disk))
		if err != nil || !sums.Complete() {
			t.Fatal(err, sums.Complete())
		}
		for range 200 {
			at := rng.IntN(size)
			p := make([]byte, 1+rng.IntN(4*BlockBytes))
			end := min(at+len(p), size)
			n, err := f.ReadAt(p, int64(at))
			touched := at/BlockBytes <= bad/BlockBytes && bad/BlockBytes <= (end-1)/BlockBytes
			if errors.Is(err, errDamaged) != touched || !bytes.Equal(p[:n], data[at:at+n]) || !touched && (at+n != end || errors.Is(err, io.EOF) != (n < len(p))) {
				t.Fatalf("%d bytes, damaged at %d: %d at %d give %d, %v", size, bad, len(p), at, n, err)
			}
		}
		for name, disk := range map[string][]byte{"sound": data, "flipped": disk, "shorter": data[:size-1], "longer": append(bytes.Clone(data), 0)} {
			if err := Verify(t.Context(), "", sourceOf(disk)); (err == nil) != (name == "sound") {
				t.Errorf("%d bytes, %s: %v", size, name, err)
			}
		}
	}
}
