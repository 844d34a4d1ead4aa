//go:build race

package sim

import "runtime"

// The timers of a synctest bubble share one context of the race detector, which crashes if two
// threads fire timers at once (go.dev/issue/78156). It finds races on one processor too.
func init() { runtime.GOMAXPROCS(1) }
