package buffer

import (
	"bytes"
	"testing"
)

func TestABufferIsEmptyAndOfTheSizeAskedFor(t *testing.T) {
	sizes := []int{0, 1, 511, 512, 513, 700, 1024, 70_000, 1 << mostBits, 1<<mostBits + 1}
	for range 3 {
		for _, n := range sizes {
			b := Get(n)
			if len(b.B) != 0 || cap(b.B) < n || cap(b.B) > max(4*n, 1024) {
				t.Fatalf("asked for %d bytes: length %d, capacity %d", n, len(b.B), cap(b.B))
			}
			b.B = append(b.B, make([]byte, n+n/2)...) // it may outgrow its class
			b.Release()
		}
	}
}

func TestGrowKeepsTheBytesAndSharesNone(t *testing.T) {
	b := Get(0)
	var want []byte
	for i := range 200 {
		piece := bytes.Repeat([]byte{byte(i)}, 10*i)
		if b.Grow(len(piece)); cap(b.B)-len(b.B) < len(piece) {
			t.Fatalf("room for %d of %d bytes", cap(b.B)-len(b.B), len(piece))
		}
		b.B, want = append(b.B, piece...), append(want, piece...)
		other := Get(len(b.B) / 2)
		clear(other.B[:cap(other.B)])
		other.Release()
	}
	if !bytes.Equal(b.B, want) {
		t.Error("the bytes changed")
	}
}
