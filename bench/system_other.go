//go:build !linux

package bench

import "os"

const maxRSSUnit = 1

func syncData(f *os.File) error { return f.Sync() }
