package machine

import "golang.org/x/sys/unix"

// origin returns a file's inode and its time of creation in nanoseconds, or 0 for what is unknown.
func origin(path string) (inode uint64, created int64) {
	var full unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &full) == nil && full.Mask&unix.STATX_BTIME != 0 {
		return full.Ino, full.Btime.Sec*1e9 + int64(full.Btime.Nsec)
	}
	var plain unix.Stat_t
	_ = unix.Stat(path, &plain) // a failure leaves zeros
	return plain.Ino, 0
}
