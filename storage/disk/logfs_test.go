package disk

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

func TestOnlySmallWritesArePadded(t *testing.T) {
	fs := paddedLogs{vfs.NewMem(), new(atomic.Int32)}
	f, err := fs.Create("1.log", vfs.WriteCategoryUnspecified)
	must(t, err)
	defer f.Close()
	var written []byte
	for i, step := range []struct{ write, zeros int }{{10, 0}, {padBytes, 0}, {10, padBytes}, {10, padBytes - 10}, {padBytes, 0}} {
		p := bytes.Repeat([]byte{byte(i + 1)}, step.write)
		written = append(written, p...)
		_, err := f.Write(p)
		must(t, err)
		must(t, f.SyncData())
		got, err := fsutil.ReadFile(fs, "1.log")
		if !bytes.Equal(got, append(written, make([]byte, step.zeros)...)) {
			t.Errorf("step %d: %d bytes, want the %d written and %d zeros: %v", i, len(got), len(written), step.zeros, err)
		}
	}
}
