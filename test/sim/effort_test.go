package sim

import (
	"hash/crc32"
	"runtime"
	"testing"

	"dorisgo/test/effort"
)

// isNamedCase is false for a run of random faults.
func (s settings) isNamedCase() bool { return s.seed == 0 }

// economize fits a simulation to the level of effort. Of the named cases, make test-all has half.
// The level Least has none, which keeps CI's step race short.
func economize(t *testing.T, s settings) {
	t.Helper()
	if s.isNamedCase() {
		effort.Needs(t, effort.Usual)
		if crc32.ChecksumIEEE([]byte(t.Name()))%2 != 0 {
			effort.Needs(t, effort.Broad)
		}
	}
	if effort.Below(effort.Full) {
		runtime.GOMAXPROCS(1) // waking other processors takes a quarter of the CPU time
	}
}

// endsEarly reports whether the run ends once the cluster has recovered. The heartbeats in the rest
// of the calm minute are half of the cost of a named case.
func (s settings) endsEarly() bool { return s.brief || effort.Pick(true, s.isNamedCase(), false) }
