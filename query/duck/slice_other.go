//go:build !linux

package duck

func useLongSlices() (done func()) { return func() {} }
