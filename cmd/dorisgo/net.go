package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

// limited leaves three quarters of the files that the process may open to others than the
// clients of an HTTP port: who is not logged in could take all of them, and storage cannot
// continue without.
func limited(l net.Listener) net.Listener {
	if l == nil {
		return nil
	}
	var files unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
		return l
	}
	return tcp.Limit(l, int(min(files.Cur, maxFiles)/4))
}

// maxFiles is what counts as the limit where there is none.
const maxFiles = 1 << 20

// peerConf is where either role's configuration opens the ports between nodes, and how it protects them.
type peerConf struct {
	*conf.Hosts
	*conf.Member
	tokenFile string
	// others lists nodes as host:port.
	others []string
	// hasData says that the node has run before.
	hasData bool
}

func peersOfFE(c *conf.FE) peerConf {
	return peerConf{&c.Hosts, &c.Member, c.FileOf("cluster_token"), append(c.Frontends.List(","), c.GossipSeeds.List(",")...), raftfsm.Exists(c.MetaDir.Get())}
}

func peersOfBE(c *conf.BE) peerConf {
	cluster, _ := be.ClusterOf(c.Roots.List(";"))
	return peerConf{&c.Hosts, &c.Member, c.FileOf("cluster_token"), append(c.Frontends.List(","), c.GossipSeeds.List(",")...), cluster != ""}
}

// open reads the files. Without a token in the configuration, it takes that of userTokenFile, or none while that file is missing.
func (c peerConf) open(log *slog.Logger) (k peer.Keys, err error) {
	k.RejectedPeers = trust.NewRejectedPeers(log)
	if c.ClusterToken.Get() == "" {
		k.Tokens = trust.AwaitTokens(userTokenFile(), log)
	} else if k.Tokens, err = trust.OpenTokens(c.ClusterToken.Get(), c.tokenFile, log); err != nil {
		return k, fmt.Errorf("cluster_token_file: %w", err)
	}
	if c.PeerCert.Get() == "" {
		k.Certs, err = trust.SelfMade()
	} else if k.Certs, err = trust.Open(trust.Files{Cert: c.PeerCert.Get(), Key: c.PeerKey.Get(), CA: c.PeerCA.Get()}, log); err != nil {
		err = fmt.Errorf("peer_tls_cert: %w", err)
	}
	return k, err
}

// hosts are the host that the ports between nodes are opened on, and the one by which others reach this node. A node
// that nothing tells of other machines stays on loopback, where a laptop's changing addresses do not matter. So does one without a token.
func (c peerConf) hosts(tokens *trust.Tokens, log *slog.Logger) (listen, advertised string, err error) {
	listen = c.ListenHost.Get()
	if c.ClusterToken.Get() == "" && c.AdvertiseHost.Get() == "" && c.Priority.Get() == "" || tokens.All()[0] == "" {
		if !tcp.IsLoopback(listen) {
			listen = "127.0.0.1"
			log.Info("only nodes on this machine can join: for others, give every node an advertise_host and the same cluster token")
		}
		return listen, cmp.Or(c.AdvertiseHost.Get(), listen), nil
	}
	if !tcp.IsLoopback(listen) {
		if err := tokens.CheckSecret(); err != nil {
			return "", "", err
		}
	}
	advertised, err = advertiseHost(c.AdvertiseHost.Get(), c.Priority.Get(), c.others)
	return listen, advertised, err
}

// errNoAddress may pass, as when DHCP answers late.
var errNoAddress = errors.New("this machine has no address")

// routeTo is the address from which this machine reaches one of some nodes on other machines, or "" if it knows of none.
func routeTo(nodes []string) (own string, err error) {
	for _, node := range nodes {
		conn, errDial := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(context.Background(), "udp", node) // sends nothing
		if errDial == nil {
			from := conn.LocalAddr().(*net.UDPAddr).IP
			_ = conn.Close()
			if from.IsGlobalUnicast() {
				return from.String(), nil
			}
		} else if lookup, ok := errors.AsType[*net.DNSError](errDial); !ok || !lookup.IsNotFound {
			err = fmt.Errorf("%w that reaches %s (%w): start again once the network is up, or set advertise_host", errNoAddress, node, errDial)
		}
	}
	return "", err
}

// advertiseHost is the name by which others reach this node: the configured one, else the first address in
// priority_networks, else the one that leads to other nodes, else the first that is not loopback, else 127.0.0.1.
func advertiseHost(name, networks string, others []string) (string, error) {
	if name != "" {
		return name, nil
	}
	if networks == "" {
		if own, err := routeTo(others); own != "" || err != nil {
			return own, err
		}
	}
	var wanted []*net.IPNet
	for _, n := range strings.Split(networks, ";") {
		if n = strings.TrimSpace(n); n == "" {
			continue
		}
		_, ipnet, err := net.ParseCIDR(n)
		if err != nil {
			return "", fmt.Errorf("priority_networks: %w", err)
		}
		wanted = append(wanted, ipnet)
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("cannot list this machine's addresses: %w", err)
	}
	first := ""
	for _, a := range addrs {
		ipnet, ok := a.(*net.IPNet)
		if !ok || ipnet.IP.IsLinkLocalUnicast() {
			continue
		}
		for _, w := range wanted {
			if w.Contains(ipnet.IP) {
				return ipnet.IP.String(), nil
			}
		}
		if first == "" && !ipnet.IP.IsLoopback() && ipnet.IP.To4() != nil {
			first = ipnet.IP.String()
		}
	}
	if len(wanted) > 0 {
		return "", fmt.Errorf("priority_networks %s: %w in them", networks, errNoAddress)
	}
	return cmp.Or(first, "127.0.0.1"), nil
}
