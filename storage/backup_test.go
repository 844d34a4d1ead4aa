package storage_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage"
	"dorisgo/storage/clone"
)

// TestBackupIsOfItsVersion exports a tablet that has moved on. The copy survives a crash, and
// decides later versions as the original did, for which it needs the deletes.
func TestBackupIsOfItsVersion(t *testing.T) {
	const moment, last = 14, 30
	for seed := uint64(firstPartial - 4); seed < firstPartial+2; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			from, now := newUnique(t, vfs.NewMem(), seed, last), newClock()
			from.o.Now, from.o.StaleSweep = now.Now, time.Minute
			from.runs = seed%4 > 0
			defer from.start().stop()
			advance := func(first, last int64) {
				from.load(first, last)
				flush(t, from.Engine, uniqueTablet)
				from.mergeKeys()
				for from.compact() {
				}
				noError(t, from.Sweep(t.Context()))
			}
			advance(2, moment-5)
			advance(moment-4, moment+5)
			pinned, err := clone.Pin(t.Context(), from.Engine, part, uniqueTablet, moment)
			noError(t, err)
			defer pinned.Close()
			now.advance(time.Hour)
			advance(moment+6, last)
			rowsets, pieces, err := pinned.Export()
			noError(t, err)
			var data bytes.Buffer
			for _, p := range pieces {
				noError(t, p.Write(t.Context(), &data))
			}

			fs := vfs.NewCrashableMem()
			to := newUnique(t, fs, seed, last)
			to.o.Rand, to.runs = newRand(9), seed%3 != 1
			to.start()
			restore := func(data []byte) error {
				return clone.Restore(t.Context(), to.Engine, part, storage.TabletReplica{TabletID: uniqueTablet}, moment, rowsets, bytes.NewReader(data))
			}
			var end int64
			for i, p := range pieces {
				end += p.Bytes
				damaged := bytes.Clone(data.Bytes())
				if damaged[end-1] ^= 1; restore(damaged) == nil {
					t.Errorf("piece %d passes with a wrong bit", i)
				}
			}
			noError(t, restore(data.Bytes()))
			noError(t, restore(data.Bytes())) // the first answer may be lost
			fs = fs.CrashClone(vfs.CrashCloneCfg{})
			to.stop()
			to.o.FS = fs
			defer to.start().stop()
			to.check(moment, moment)
			if inRun := storage.KeyRuns(to.Engine, uniqueTablet).Complete(); inRun != to.runs {
				t.Errorf("the key index is a run: %t", inRun)
			}
			if marks, err := storage.Marks(to.Engine, uniqueTablet, moment+1, last); err != nil || len(marks) > 0 {
				t.Errorf("marks of later versions: %v, %v", marks, err)
			}
			for v := int64(moment + 1); v <= last; v++ {
				to.load(v, v)
				to.check(v, v)
			}
			to.state(last, last)
		})
	}
}
