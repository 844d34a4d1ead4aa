package peer

import (
	"net"
	"testing"
)

// TestRelayToAnOlderBackend: a backend without relayService is reached at its port for clients.
func TestRelayToAnOlderBackend(t *testing.T) {
	public, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer public.Close()
	pool := NewPool(with(Keys{Certs: selfMade(t)}), nil)
	defer pool.Close()
	conn, err := pool.DialRelay(t.Context(), Node{Addr: serveTCP(t, with(Keys{Certs: selfMade(t)}))}, public.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := conn.RemoteAddr().String(); got != public.Addr().String() {
		t.Errorf("the connection leads to %s, want %s", got, public.Addr())
	}
}
