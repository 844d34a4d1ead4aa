//go:build !linux

package origin

import "net/netip"

func ownsSocket(_, _ netip.AddrPort) bool { return true }
