//go:build !linux

package machine

import "golang.org/x/sys/unix"

func physicalMemory() (int64, error) {
	n, err := unix.SysctlUint64("hw.memsize")
	return int64(n), err
}
