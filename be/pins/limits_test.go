package pins

import (
	"fmt"
	"testing"
	"time"
)

// Ten minutes of this table are far above either limit, and half a minute is below.
func TestAReaderOfABusyTableIsNeverRefused(t *testing.T) {
	for _, l := range []quota{{50, 1 << 30}, {1 << 30, 50 * fileSize}} {
		inWorld(t, func(w *world) {
			w.setLimits(l.files, l.retiredBytes)
			for i := range 2 * 3600 {
				w.set(1, "old", fmt.Sprint(i))
				w.pin("ann", 1)
				w.pass(time.Second)
				if w.want("old", fmt.Sprint(i)); w.held > 60 {
					w.t.Fatalf("%d handles after %d s", w.held, i)
				}
			}
			w.want("7175", "-7100")
			if s := w.Stats(); s.EndedForLimit == 0 || s.Refused != 0 {
				w.t.Errorf("%+v", s)
			}
		})
	}
}

func TestTheLimitOnFiles(t *testing.T) {
	inWorld(t, func(w *world) {
		w.setLimits(3, 1<<30)
		w.set(1, "a", "b", "c")
		w.set(2, "d", "e")
		w.pin("ann", 1)
		w.pin("ann", 1)
		w.refused("ann", 2, "pinned_files_per_user")
		w.want("a", "-d")
		w.pin("bob", 2)
		w.pass(idleAfter)
		w.pin("ann", 2)
		if got, want := w.Stats(), (Stats{Pins: 5, Bytes: 5 * fileSize, Refused: 1, EndedForLimit: 2}); got != want {
			w.t.Errorf("%+v, want %+v", got, want)
		}
	})
}

func TestTheLimitOnRetiredBytes(t *testing.T) {
	inWorld(t, func(w *world) {
		w.setLimits(1000, 2*fileSize)
		w.set(1, "a", "b", "c")
		w.set(2, "live1", "live2", "live3")
		w.set(3, "bobs")
		w.pin("ann", 1)
		w.pin("ann", 2)
		w.pin("bob", 2, 3)
		w.set(1, "merged")
		w.set(3)
		for range 5 {
			w.pass(idleAfter - time.Second)
			w.want("a")
			w.refused("ann", 1, "pinned_bytes_per_user")
		}
		w.pin("bob", 1)
		w.pass(idleAfter + sweepEvery)
		if got, want := w.Stats(), (Stats{Pins: 9, Bytes: 6 * fileSize, RetiredBytes: 2 * fileSize, Refused: 5, EndedForLimit: 2}); got != want {
			w.t.Errorf("%+v, want %+v", got, want)
		}
		w.pin("ann", 1)
		w.want("bobs")
	})
}

func TestRetiredFilesGiveWayToAFullDisk(t *testing.T) {
	inWorld(t, func(w *world) {
		w.set(1, "live", "replaced")
		w.pin("ann", 1)
		w.set(1, "live")
		unlock := w.lock()
		w.short = true
		unlock()
		w.pass(idleAfter - time.Second)
		w.want("replaced")
		w.pass(2 * sweepEvery)
		w.want("-replaced", "live")
		w.pin("ann", 1)
		if s := w.Stats(); s.EndedForDisk != 1 {
			w.t.Errorf("%+v", s)
		}
	})
}
