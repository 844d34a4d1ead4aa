package duck

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// longSlice is about ten times the kernel's default time slice.
const longSlice = 30 * time.Millisecond

// useLongSlices asks for long time slices for the goroutine's thread, until the goroutine calls done. From Linux 6.12 on,
// a thread that wakes up then interrupts this one at once. Unlike a lower priority, that keeps the
// thread's share of the processors, and needs no privilege to undo. Older kernels ignore the request.
func useLongSlices() (done func()) {
	runtime.LockOSThread()
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL {
		return runtime.UnlockOSThread
	}
	attr.Runtime = uint64(longSlice)
	_ = unix.SchedSetAttr(0, attr, 0) // only a hint
	return func() {
		attr.Runtime = 0 // the default
		_ = unix.SchedSetAttr(0, attr, 0)
		runtime.UnlockOSThread()
	}
}
