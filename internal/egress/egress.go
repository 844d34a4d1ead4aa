// Package egress dials the addresses that users name: object stores and Kafka's brokers.
package egress

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// Dialer refuses what Check refuses.
func Dialer(timeout time.Duration) *net.Dialer { return DialerWith(timeout, Check) }

// DialerWith refuses what check refuses.
func DialerWith(timeout time.Duration, check func(netip.Addr) error) *net.Dialer {
	return &net.Dialer{Timeout: timeout, Control: func(_, address string, _ syscall.RawConn) error {
		a, err := netip.ParseAddrPort(address) // a name is resolved by now
		if err != nil {
			return err
		}
		return check(a.Addr())
	}}
}

// metadataServices are those that have no link-local address.
var metadataServices = []netip.Addr{
	netip.MustParseAddr("fd00:ec2::254"),   // AWS
	netip.MustParseAddr("fd00:ec2::23"),    // AWS, for pods
	netip.MustParseAddr("fd20:ce::254"),    // Google
	netip.MustParseAddr("100.100.100.200"), // Alibaba
	netip.MustParseAddr("168.63.129.16"),   // Azure
}

// Check keeps requests away from the metadata services of clouds, which hand out the
// machine's credentials.
func Check(a netip.Addr) error {
	if a = a.WithZone("").Unmap(); a.IsLinkLocalUnicast() || slices.Contains(metadataServices, a) {
		return fmt.Errorf("%s is not allowed: it is link-local or a cloud's metadata service", a)
	}
	return nil
}
