package tcp

import (
	"errors"
	"net"
	"strings"
	"testing"
)

func TestTheFirstPortThatFailsIsNamed(t *testing.T) {
	var s Listeners
	defer s.Close()
	first := s.Open(t.Context(), "first", "127.0.0.1", 0)
	if s.Err != nil || Port(first) == 0 {
		t.Fatalf("port %d, %v", Port(first), s.Err)
	}
	taken := s.Open(t.Context(), "second", "127.0.0.1", Port(first))
	later := s.Open(t.Context(), "third", "127.0.0.1", 0)
	if taken != nil || later != nil || Port(later) != 0 || s.Err == nil || !strings.Contains(s.Err.Error(), "the second port") {
		t.Fatalf("%v, %v, %v", taken, later, s.Err)
	}
	s.Close()
	if _, err := first.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the first port was not closed: %v", err)
	}
}
