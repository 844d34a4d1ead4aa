//go:build !linux

package machine

import "golang.org/x/sys/unix"

// origin returns a file's inode and its time of creation in nanoseconds, or 0 for what is unknown.
func origin(path string) (inode uint64, created int64) {
	var info unix.Stat_t
	_ = unix.Stat(path, &info) // a failure leaves zeros
	return info.Ino, info.Btim.Nano()
}
