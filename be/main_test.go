package be

import (
	"runtime/debug"
	"testing"

	"dorisgo/test/effort"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // the heap is small, and most of it is garbage
	effort.OneProcessorIfRaced()
	m.Run()
}
