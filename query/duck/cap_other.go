//go:build !linux

package duck

// CapProcess does nothing: only on Linux the linker lets us see DuckDB's allocations.
func CapProcess(int64) {}

// ReleaseMemory does nothing.
func ReleaseMemory() {}

func passCap() (done func()) { return func() {} }

func raiseCap() (done func()) { return func() {} }

func (*conn) capAllocators() error { return nil }
