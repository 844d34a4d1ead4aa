package origin

import (
	"net"
	"testing"
)

// TestOwnSocket: the kernel calls a socket root's once its process has closed it, which must not let anybody in.
func TestOwnSocket(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "127.0.1.1"} {
		l, err := net.Listen("tcp", host+":0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer accepted.Close()
		want := func(what string, remote net.Addr, trusted bool) {
			if got := Of(remote, accepted.LocalAddr()).Trusted(); got != trusted {
				t.Errorf("%s, %s: trusted = %t", host, what, got)
			}
		}
		want("an open socket", accepted.RemoteAddr(), true)
		want("a listener", l.Addr(), false)
		client.Close()
		want("a closed socket", accepted.RemoteAddr(), false)
	}
}

func BenchmarkTrusted(b *testing.B) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	for b.Loop() {
		if !Of(client.LocalAddr(), client.RemoteAddr()).Trusted() {
			b.Fatal("the process does not trust itself")
		}
	}
}
