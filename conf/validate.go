package conf

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"dorisgo/internal/origin"
)

// Validate checks what spans several keys, or a key and its form. All problems
// are in the error.
func (c *FE) Validate() error {
	v := checker{role: "FE"}
	ports := []string{"query_port", "http_port", "rpc_port", "edit_log_port", "fe_gossip_port", "arrow_flight_sql_port"}
	if c.HTTPS.Get() {
		ports = append(ports, "https_port")
	}
	v.ports(&c.Keys, ports...)
	v.shared(&c.Hosts, &c.Frontends, &c.Member)
	v.notEmpty("meta_dir", &c.MetaDir)
	if c.ForceCert.Get() && c.MySQLCert.Get() == "" {
		v.notEmpty("ssl_force_client_auth is true, but ssl_certificate_path", &c.Cert)
	}
	if c.ForceCert.Get() {
		v.notEmpty("ssl_force_client_auth is true, but mysql_ssl_default_ca_certificate", &c.MySQLCA)
	}
	if c.RequireTLS.Get() && c.SSL.Get() == "false" {
		v.add("require_secure_transport is true, but enable_ssl is false: nobody could log in")
	}
	return v.err()
}

// Validate checks what spans several keys, or a key and its form. All problems
// are in the error.
func (c *BE) Validate() error {
	v := checker{role: "BE"}
	v.ports(&c.Keys, "webserver_port", "be_port", "be_gossip_port", "arrow_flight_sql_port")
	v.shared(&c.Hosts, &c.Frontends, &c.Member)
	v.distinct("storage_root_path", c.Roots.List(";"), true)
	v.distinct("group_commit_wal_path", c.WALPath.List(";"), false)
	for _, dir := range c.WALPath.List(";") {
		if !filepath.IsAbs(dir) {
			v.add("group_commit_wal_path has to be an absolute path, not %q", dir)
		}
	}
	if dir := c.UserFiles.Get(); dir != "" && !filepath.IsAbs(dir) {
		v.add("user_files_secure_path has to be an absolute path, not %q", dir)
	}
	if first, longest := c.ReplayPause.Get(), c.ReplayPauseMax.Get(); first > longest {
		v.add("group_commit_replay_wal_retry_interval_seconds (%d) is larger than group_commit_replay_wal_retry_interval_max_seconds (%d)", first, longest)
	}
	return v.err()
}

// checker gathers problems.
type checker struct {
	role string
	errs []error
}

func (v *checker) add(format string, args ...any) {
	v.errs = append(v.errs, fmt.Errorf(v.role+": "+format, args...))
}

func (v *checker) err() error { return errors.Join(v.errs...) }

// ports checks that no two are the same; 0 lets the system choose.
func (v *checker) ports(k *Keys, keys ...string) {
	owner := make(map[string]string)
	for _, key := range keys {
		port := k.byKey[key].at.String()
		if other := owner[port]; other != "" && port != "0" {
			v.add("%s and %s are both %s", other, key, port)
		}
		owner[port] = key
	}
}

// shared checks the keys that both roles have.
func (v *checker) shared(h *Hosts, frontends *Text, c *Member) {
	for _, n := range h.Priority.List(";") {
		if _, err := netip.ParsePrefix(n); err != nil {
			v.add("priority_networks: %q is not a network in CIDR notation", n)
		}
	}
	for _, a := range frontends.List(",") {
		if host, port, err := net.SplitHostPort(a); err != nil || host == "" || port == "" {
			v.add("frontends: %q is not of the form host:rpc_port", a)
		}
	}
	v.name("zone", &c.Zone)
	v.name("machine", &c.Machine)
	if c.PeerCA.Get() != "" {
		v.notEmpty("peer_tls_ca is set, but peer_tls_cert", &c.PeerCert)
	}
	if _, err := origin.NewRules(c.Passwordless.List(","), c.PlainHTTP.List(",")); err != nil {
		v.add("%s", err)
	}
}

// maxName is the longest name of a zone or a machine, as of a Kubernetes node.
const maxName = 253

func (v *checker) name(key string, t *Text) {
	if s := t.Get(); len(s) > maxName || !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl) {
		v.add("%s has to be printable text of at most %d bytes, not %q", key, maxName, s)
	}
}

func (v *checker) notEmpty(key string, t *Text) {
	if t.Get() == "" {
		v.add("%s is empty", key)
	}
}

// distinct checks a list of directories.
func (v *checker) distinct(key string, dirs []string, needed bool) {
	if needed && len(dirs) == 0 {
		v.add("%s is empty", key)
	}
	seen := make(map[string]bool)
	for _, d := range dirs {
		if d = filepath.Clean(d); seen[d] {
			v.add("%s has %q twice", key, d)
		}
		seen[d] = true
	}
}
