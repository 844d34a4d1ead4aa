package rpc

import (
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/rpc/fepb"
)

func TestALateRegistrationDoesNotEndItsSuccessor(t *testing.T) {
	for name, tc := range map[string]struct {
		startedMs int64
		after     time.Duration
		refused   bool
	}{
		"a process that has died": {startedMs: 1, refused: true},
		"the same process":        {startedMs: 2},
		"a restart":               {startedMs: 3},
		"an older release":        {},
		"a clock set back":        {startedMs: 1, after: longestFlight},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(newNode(t))
			register := func(startedMs int64) error {
				_, err := s.Register(t.Context(), &fepb.RegisterRequest{Uuid: "u", Host: "h", HeartbeatPort: 1, StartedMs: startedMs})
				return doriserr.FromStatus(err)
			}
			if err := register(2); err != nil {
				t.Fatal(err)
			}
			time.Sleep(tc.after)
			if err := register(tc.startedMs); (err != nil) != tc.refused || tc.refused && !doriserr.Is(err, doriserr.Blocked) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
