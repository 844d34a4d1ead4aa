package kafka

import (
	"context"
	"errors"
	"net"
	"testing"

	"dorisgo/meta/routine"
)

func TestEachDialIsChecked(t *testing.T) {
	reached := errors.New("reached")
	dial := guardDial(&routine.Source{}, "seed.example:9092", func(context.Context, string, string) (net.Conn, error) { return nil, reached })
	for address, want := range map[string]bool{"seed.example:9092": true, "advertised.example:9092": false, "seed.example:22": false} {
		if _, err := dial(t.Context(), "tcp", address); errors.Is(err, reached) != want {
			t.Errorf("%s: %v", address, err)
		}
	}
}
