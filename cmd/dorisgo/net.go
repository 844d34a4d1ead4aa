package main

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"strings"

	"golang.org/x/sys/unix"

	"dorisgo/conf"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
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
	token, tokenFile            string
	tls, cert, key, ca          *conf.Text
	listen, advertise, networks *conf.Text
}

func peersOfFE(c *conf.FE) peerConf {
	return peerConf{c.ClusterToken.Get(), c.FileOf("cluster_token"), &c.PeerTLS, &c.PeerCert, &c.PeerKey, &c.PeerCA, &c.ListenHost, &c.AdvertiseHost, &c.Priority}
}

func peersOfBE(c *conf.BE) peerConf {
	return peerConf{c.ClusterToken.Get(), c.FileOf("cluster_token"), &c.PeerTLS, &c.PeerCert, &c.PeerKey, &c.PeerCA, &c.ListenHost, &c.AdvertiseHost, &c.Priority}
}

// open reads the files.
func (c peerConf) open(log *slog.Logger) (k peer.Keys, err error) {
	k.RejectedPeers = trust.NewRejectedPeers(log)
	k.Encrypt, k.Require = c.tls.Get() != "off", c.tls.Get() == "require"
	if k.Tokens, err = trust.OpenTokens(c.token, c.tokenFile, log); err != nil {
		return k, fmt.Errorf("cluster_token_file: %w", err)
	}
	if c.cert.Get() == "" {
		k.Certs, err = trust.SelfMade()
	} else if k.Certs, err = trust.Open(trust.Files{Cert: c.cert.Get(), Key: c.key.Get(), CA: c.ca.Get()}, log); err != nil {
		err = fmt.Errorf("peer_tls_cert: %w", err)
	}
	return k, err
}

// tokenLength is how many characters a token should have.
const tokenLength = 20

// nodeHosts are the host that the ports between nodes are opened on, and the one by
// which others reach this node. Without a token whoever reaches those ports is
// obeyed: then only this machine may.
func nodeHosts(listen, advertise, networks, token string, log *slog.Logger) (peers, host string, err error) {
	if token != "" {
		if len(token) < tokenLength {
			log.Warn("cluster_token is short: whoever records a handshake can try guesses", "characters", len(token), "recommended", tokenLength)
		}
		host, err = advertiseHost(advertise, networks)
		return listen, host, err
	}
	peers = listen
	if !tcp.IsLoopback(listen) {
		peers = "127.0.0.1"
		log.Warn("the ports between nodes are open to this machine only: set cluster_token, alike on every node, to open them to others", "host", peers)
	}
	return peers, cmp.Or(advertise, peers), nil
}

// advertiseHost is the name by which others reach this node: the configured
// one, else the first address in priority_networks, else the first address that
// is not loopback, else 127.0.0.1.
func advertiseHost(name, networks string) (string, error) {
	if name != "" {
		return name, nil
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
		return "", fmt.Errorf("priority_networks %s: this machine has no address in them", networks)
	}
	return cmp.Or(first, "127.0.0.1"), nil
}
