//go:build !linux

package duck

import "unsafe"

func measure(unsafe.Pointer) (end func() int64) { return func() int64 { return 0 } }

func (*conn) openMeter() (read func() (cpuNanos, peakBytes int64)) {
	return func() (int64, int64) { return 0, 0 }
}
