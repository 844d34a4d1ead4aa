package wal

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// longFile has frames within the padding, beyond it, and beyond a batch.
func longFile(t *testing.T) (m *Manager, label string, sent [][]byte) {
	t.Helper()
	m, r, h := openTest(t, vfs.NewMem()), &recorder{}, testHeader(1)
	w, err := m.CreateMirrored(t.Context(), h, r, nil)
	for i, n := range []int{5, 5, padMin, batchBytes, 5} {
		if err == nil {
			err = w.Append(t.Context(), reqID(i), 1, bytes.Repeat([]byte{'x'}, n))
		}
	}
	if err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return m, h.Label, r.sent
}

func TestAShortCopyIsExtended(t *testing.T) {
	long, label, sent := longFile(t)
	for n := 1; n <= len(sent); n++ {
		fs := vfs.NewCrashableMem()
		short := openTest(t, fs)
		c, err := replicate(t, short, sent[:n]...)
		if err != nil {
			t.Fatal(err)
		}
		path := c.Info().Path
		if _, err := long.Extend(long.pathOf(label), func(p Position) ([]byte, error) { return short.FramesAfter(label, p) }); err != nil {
			t.Errorf("%d frames: the longer copy: %v", n-1, err)
		}
		added, err := short.Extend(path, func(p Position) ([]byte, error) { return long.FramesAfter(label, p) })
		if err != nil || added != int64(len(slices.Concat(sent[n:]...))) {
			t.Errorf("%d frames: %d bytes are added: %v", n-1, added, err)
		}
		file := readFile(t, fs.CrashClone(vfs.CrashCloneCfg{}), path)
		if !bytes.Equal(bytes.TrimRight(file, "\x00"), slices.Concat(sent...)) || len(file)%padMin != 0 || short.Space()[0].Used != int64(len(file)) {
			t.Errorf("%d frames: the file has %d other bytes, and counts as %v", n-1, len(file), short.Space())
		}
	}
}

func TestExtendChecksWhatItFetches(t *testing.T) {
	_, sent := mirrored(t)
	flipped := slices.Clone(sent[2])
	flipped[len(flipped)-1] ^= 1
	for name, frames := range map[string][]byte{
		"a frame again": sent[1], "a gap": sent[3], "a flipped bit": flipped,
		"a part of a frame": sent[2][:len(sent[2])-1], "a byte too many": slices.Concat(sent[2], []byte{0}),
	} {
		m := openTest(t, vfs.NewMem())
		c, err := replicate(t, m, sent[:2]...)
		if err != nil {
			t.Fatal(err)
		}
		if added, err := m.Extend(c.Info().Path, func(Position) ([]byte, error) { return frames, nil }); added != 0 || err == nil {
			t.Errorf("%s: %d bytes are added: %v", name, added, err)
		}
	}
}
