package origin

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/prometheus/procfs"
)

// Rules say what a client may do by where it comes from. The zero value has the defaults.
type Rules struct{ passwordless, clearText []netip.Prefix }

// NewRules reads the keys passwordless_from and plain_http_from.
func NewRules(passwordless, clearText []string) (r Rules, err error) {
	if r.passwordless, err = parseNetworks(passwordless); err != nil {
		return r, fmt.Errorf("passwordless_from: %w", err)
	}
	if r.clearText, err = parseNetworks(clearText); err != nil {
		return r, fmt.Errorf("plain_http_from: %w", err)
	}
	return r, nil
}

// AllowPasswordless reports whether c may use an account that has no password.
func (r Rules) AllowPasswordless(c *Client) bool {
	return contains(r.passwordless, c.Addr) || c.Trusted()
}

// unrouted are not on the internet, although package netip does not call them private. Kubernetes and VPNs use them.
var unrouted = []netip.Prefix{netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("240.0.0.0/4")}

// AllowTransport reports whether c may send a password in the way that it does.
func (r Rules) AllowTransport(c *Client) bool {
	public := c.Addr.IsGlobalUnicast() && !c.Addr.IsPrivate() && !contains(unrouted, c.Addr)
	return !c.ClearText || !public || contains(r.clearText, c.Addr) || c.Trusted()
}

func contains(networks []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(a) })
}

func parseNetworks(list []string) (networks []netip.Prefix, _ error) {
	for _, text := range list {
		address, err := netip.ParseAddr(text)
		if text == "gateway" {
			if address, err = gateway(); err != nil {
				return nil, fmt.Errorf("cannot find the gateway: %w", err)
			}
		}
		network := netip.PrefixFrom(address, address.BitLen())
		if err != nil {
			if network, err = netip.ParsePrefix(text); err != nil {
				return nil, fmt.Errorf("%q is not an address, a network such as 10.0.0.0/8, or the word gateway", text)
			}
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// gateway is that of the default route. A container sees the clients of ports that are published on 127.0.0.1 there.
func gateway() (netip.Addr, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return netip.Addr{}, err
	}
	routes, err := proc.NetRoute()
	for _, r := range routes {
		if r.Mask == 0 {
			return netip.AddrFrom4([4]byte(binary.NativeEndian.AppendUint32(nil, r.Gateway))), nil
		}
	}
	return netip.Addr{}, errors.Join(err, errors.New("there is no default route"))
}
