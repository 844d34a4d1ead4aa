package testcluster

import (
	"flag"
	"runtime"
	"strconv"
	"testing"
)

// TestMain lets more tests run at once than there are processors. Some compute while others wait
// for timers and disks. Those that count on a pace, or load at full speed, run alone before them.
// Under the race detector all of them compute, so make race gives -parallel.
func TestMain(m *testing.M) {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", strconv.Itoa(3*runtime.GOMAXPROCS(0))) // a flag of package testing
	}
	m.Run()
}
