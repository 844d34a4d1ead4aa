package egress

import (
	"net/netip"
	"testing"
)

func TestCheck(t *testing.T) {
	for address, allowed := range map[string]bool{
		"169.254.169.254": false, "::ffff:169.254.169.254": false, "fe80::1%eth0": false, "fd00:ec2::254": false, "fd00:ec2::254%eth0": false,
		"100.100.100.200": false, "::ffff:100.100.100.200": false, "fd20:ce::254": false, "168.63.129.16": false,
		"127.0.0.1": true, "10.0.0.1": true, "100.100.100.201": true, "fd00::1": true,
	} {
		if err := Check(netip.MustParseAddr(address)); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}
