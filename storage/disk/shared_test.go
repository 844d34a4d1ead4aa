package disk

import (
	"bytes"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/record"
)

// The writes fill several logs, so that some are padded and some reused.
func TestSharedWritesSurvive(t *testing.T) {
	const writers, writes = 8, 50
	fs := vfs.NewCrashableMem()
	o := testOptions(fs)
	o.MemTableBytes = 2 * padBytes
	r, err := Open(t.Context(), "/r", o)
	must(t, err)
	defer r.Close()
	valueOf := func(i byte) []byte { return bytes.Repeat([]byte{i + 1}, 2500) }
	var crashed [writers]vfs.FS
	var wg sync.WaitGroup
	for w := range byte(writers) {
		wg.Go(func() {
			for i := range byte(writes) {
				if err := r.WriteShared(func(b *record.Batch) { b.Put([]byte{'a', w, i}, valueOf(i)) }); err != nil {
					t.Error(err)
				}
			}
			crashed[w] = fs.CrashClone(vfs.CrashCloneCfg{})
		})
	}
	wg.Wait()
	for w, fs := range crashed {
		after, err := Open(t.Context(), "/r", testOptions(fs))
		must(t, err)
		for i := range byte(writes) {
			if got, err := after.Get([]byte{'a', byte(w), i}); !bytes.Equal(got, valueOf(i)) {
				t.Errorf("write %d of writer %d has %d bytes: %v", i, w, len(got), err)
			}
		}
		must(t, after.Close())
	}
}
