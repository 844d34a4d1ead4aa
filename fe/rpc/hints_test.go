package rpc

import (
	"context"
	"slices"
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// firstHints is a stream that ends after one message.
type firstHints struct {
	fepb.Frontend_WatchHintsServer
	got *fepb.Hints
}

func (s *firstHints) Send(h *fepb.Hints) error {
	s.got = h
	return context.Canceled
}

func TestALeaderForgetsAStopThatEndedInAnotherTerm(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h"}).ID
	if _, err := s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be, BootEpoch: 1, Stopping: true}); err != nil {
		t.Fatal(err)
	}
	want := func(stopping ...int64) {
		t.Helper()
		var stream firstHints
		if err := s.WatchHints(nil, &stream); !slices.Equal(stream.got.GetStopping(), stopping) {
			t.Errorf("the stopping backends are %v, want %v: %v", stream.got.GetStopping(), stopping, err)
		}
	}
	want(be)
	n.do(&meta.RegisterBackend{RequestID: [16]byte{1}, UUID: "u", Host: "h", LastBootEpoch: 1}) // proposed by another leader
	want()
}
