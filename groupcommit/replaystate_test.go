package groupcommit

import "testing"

// All other tests of replays hold the code against the table, since an event that it lacks is a panic.
func TestReplayTransitions(t *testing.T) {
	// after is the state that events lead to, empty if one of them cannot happen.
	after := func(s replayState, events ...replayEvent) replayState {
		for _, e := range events {
			s = replayTransitions[s][e]
		}
		return s
	}
	for _, tc := range []struct {
		name   string
		events []replayEvent
		want   replayState
	}{
		{"a replay", []replayEvent{decided, granted, spent, walGone}, ended},
		{"a group that needs none", []replayEvent{decided, walGone}, ended},
		{"an empty WAL", []replayEvent{decided, granted, walGone}, ended},
		{"a failed write needs a new owner", []replayEvent{decided, granted, spent}, unclaimed},
		{"a commit without repeated rows", []replayEvent{decided, granted, spent, spent, walGone}, ended},
		{"no answer, then a refusal", []replayEvent{failed, deferred, deferred, failed}, unclaimed},
		{"the other holder gives way", []replayEvent{deferred, decided, granted}, owned},
		{"a dropped table stays dropped", []replayEvent{decided, tableDropped, failed}, recycled},
		{"until it is recovered", []replayEvent{decided, tableDropped, decided, granted}, owned},
		{"or the other holder has the group", []replayEvent{decided, tableDropped, deferred}, asking},
		{"a foreign WAL while asking", []replayEvent{deferred, walGone}, ended},
		{"a foreign WAL of a dropped table", []replayEvent{decided, tableDropped, walGone}, ended},
		{"nothing is written while asking", []replayEvent{deferred, spent}, ""},
		{"an owner does not ask again", []replayEvent{decided, granted, decided}, ""},
		{"nothing follows the end", []replayEvent{walGone, decided}, ""},
	} {
		if got := after(unclaimed, tc.events...); got != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}
