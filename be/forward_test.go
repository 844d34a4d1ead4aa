package be

import (
	"testing"
	"time"

	"dorisgo/internal/probe"
	"dorisgo/rpc/bepb"
)

func TestABackendIsFarUntilTwoPingsAreQuick(t *testing.T) {
	const id = 7
	var f forwarder
	for i, ping := range []struct {
		took time.Duration
		far  bool
	}{
		{time.Millisecond, false},
		{farPing, true},
		{time.Millisecond, true},
		{farPing, true},
		{time.Millisecond, true},
		{time.Millisecond, false},
	} {
		f.noteLinks(map[int64]probe.Reading[*bepb.Vitals]{id: {Took: ping.took}})
		if got := f.far.Get()[id]; got != ping.far {
			t.Errorf("after ping %d of %v, far is %t, want %t", i, ping.took, got, ping.far)
		}
	}
}
