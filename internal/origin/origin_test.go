package origin

import (
	"net"
	"net/netip"
	"testing"
)

func TestRules(t *testing.T) {
	rules, err := NewRules([]string{"172.18.0.1", "10.1.0.0/16"}, []string{"203.0.113.0/24"})
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]struct{ passwordless, clearText bool }{
		"172.18.0.1":   {true, true},
		"172.18.0.2":   {false, true},
		"10.1.2.3":     {true, true},
		"127.0.0.6":    {false, true},
		"192.168.1.9":  {false, true},
		"100.100.1.1":  {false, true},
		"169.254.1.1":  {false, true},
		"fd00::1":      {false, true},
		"203.0.113.9":  {false, true},
		"198.51.100.1": {false, false},
		"2001:db8::1":  {false, false},
	} {
		// A port that listens on all addresses sees those of IPv4 in the form of IPv6.
		remote := &net.TCPAddr{IP: net.ParseIP(address).To16(), Port: 5000}
		c := Of(remote, net.TCPAddrFromAddrPort(netip.MustParseAddrPort("10.9.9.9:8030")))
		if !rules.AllowTransport(c) {
			t.Errorf("%s may not use TLS", address)
		}
		c.ClearText = true
		if rules.AllowPasswordless(c) != want.passwordless || rules.AllowTransport(c) != want.clearText {
			t.Errorf("%s: without a password %t, in clear text %t; want %+v", address, rules.AllowPasswordless(c), rules.AllowTransport(c), want)
		}
	}
	if _, err := NewRules([]string{"db1"}, nil); err == nil {
		t.Error("a host name passes for an address")
	}
	if From(t.Context()).Trusted() {
		t.Error("a client of unknown origin is trusted")
	}
}
