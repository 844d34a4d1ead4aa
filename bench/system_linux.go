package bench

import (
	"os"
	"syscall"
)

// maxRSSUnit is the number of bytes that Rusage.Maxrss counts as one.
const maxRSSUnit = 1024

func syncData(f *os.File) error { return syscall.Fdatasync(int(f.Fd())) }
