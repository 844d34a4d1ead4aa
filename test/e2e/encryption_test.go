package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"dorisgo/client"
	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
)

// ownCertificates returns a directory with ca.pem, cert.pem and key.pem.
func ownCertificates(t *testing.T) string {
	dir := t.TempDir()
	trusttest.NewAuthority(t).Write(t, dir)
	return dir
}

// TestEncryptedClients: the operator's certificates serve MySQL and HTTP clients, from
// the frontend to the backend.
func TestEncryptedClients(t *testing.T) {
	t.Parallel()
	dir := ownCertificates(t)
	ca, https := filepath.Join(dir, "ca.pem"), freePort(t)
	a := startAlone(t, noFaults, "enable_ssl=true", "require_secure_transport=true", "enable_https=true", fmt.Sprintf("https_port=%d", https),
		"ssl_certificate_path="+filepath.Join(dir, "cert.pem"), "ssl_private_key_path="+filepath.Join(dir, "key.pem"))
	plain, err := client.Open(a.address(""))
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if err := plain.PingContext(t.Context()); err == nil || !strings.Contains(err.Error(), "insecure transport") {
		t.Errorf("a client without TLS: %v", err)
	}
	at := a.address("")
	if at.TLS, err = trust.Client(ca); err != nil {
		t.Fatal(err)
	}
	at.TLS.ServerName = "localhost"
	s := connect(t, at)
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	file := filepath.Join(dir, "rows.csv")
	if err := os.WriteFile(file, []byte("1\n2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][]string{
		{"curl", "-sS", "--cacert", ca, "--location-trusted", "-u", "root:", "-T", file, fmt.Sprintf("https://localhost:%d/api/db/t/_stream_load", https)},
		{"curl", "-sS", "--cacert", ca, "--location-trusted", "-u", "root:", "-T", file, fmt.Sprintf("http://localhost:%d/api/db/t/_stream_load", a.feHTTP)},
		{"curl", "-sS", "--cacert", ca, "-H", "redirect-policy: proxy", "-u", "root:", "-T", file, fmt.Sprintf("https://localhost:%d/api/db/t/_stream_load", https)},
		{binary, "load", "--ssl_ca", ca, "--url", fmt.Sprintf("https://localhost:%d", https), "--db", "db", "--table", "t", file},
	} {
		out, err := exec.CommandContext(t.Context(), c[0], c[1:]...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Success") {
			t.Errorf("%s: %v, %s", c, err, out)
		}
	}
	// A direct write without TLS is only sent on to the other port.
	for url, want := range map[string]string{
		fmt.Sprint("https://localhost:", https): "204", fmt.Sprint("https://localhost:", a.beHTTP): "204", fmt.Sprint("http://localhost:", a.feHTTP): "307",
	} {
		out, err := exec.CommandContext(t.Context(), "curl", "-sS", "--cacert", ca, "-u", "root:", "-H", "group_commit: off_mode", "-d", "t id=3i",
			"-o", os.DevNull, "-w", "%{http_code}", url+"/write?db=db").CombinedOutput()
		if err != nil || string(out) != want {
			t.Errorf("a direct write to %s: %v, %s", url, err, out)
		}
	}
	out, err := exec.CommandContext(t.Context(), binary, "sql", "-P", fmt.Sprint(a.mysql), "--ssl-ca", ca, "-o", "csv", "-e", "SELECT count(*) AS n FROM db.t").CombinedOutput()
	if err != nil || string(out) != "n\n10\n" {
		t.Errorf("%v, %s", err, out)
	}
}

// TestEncryptedNodes: with the operator's certificates, tokens in a file and a key that 0.8.0 needed, a cluster
// works, and unauthenticated peers get no reply on any port but those for clients.
func TestEncryptedNodes(t *testing.T) {
	t.Parallel()
	dir := ownCertificates(t)
	lines := []string{"listen_host = 127.0.0.1", "advertise_host = 127.0.0.1", "peer_tls = require"}
	for key, file := range map[string]string{"peer_tls_cert": "cert.pem", "peer_tls_key": "key.pem", "peer_tls_ca": "ca.pem", "cluster_token_file": "tokens"} {
		lines = append(lines, key+" = "+filepath.Join(dir, file))
	}
	if err := os.WriteFile(filepath.Join(dir, "tokens"), []byte("a-token-of-the-tests\nanother-token-of-the-tests\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	mysql, http, rpc, web := freePort(t), freePort(t), freePort(t), freePort(t)
	fe := newProcess(t, "fe", dir, "fe", "start", "--conf", writeConf(t, dir, "fe.conf", append(lines, "meta_dir = "+filepath.Join(dir, "meta"), "default_replication_num = 1", noFaults,
		fmt.Sprintf("query_port = %d", mysql), fmt.Sprintf("http_port = %d", http), fmt.Sprintf("rpc_port = %d", rpc), "edit_log_port = 0", "fe_gossip_port = 0")...))
	fe.start()
	be := newProcess(t, "be", dir, "be", "start", "--conf", writeConf(t, dir, "be.conf", append(lines, "storage_root_path = "+filepath.Join(dir, "storage"),
		fmt.Sprintf("frontends = 127.0.0.1:%d", rpc), fmt.Sprintf("webserver_port = %d", web), "be_port = 0", "be_gossip_port = 0")...))
	be.start()
	s := connect(t, client.Address{Host: "127.0.0.1", Port: mysql, User: "root"})
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t (id INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.run("SET group_commit = off_mode")
	s.run("INSERT INTO db.t VALUES (1)")
	if n := s.value("SELECT count(*) FROM db.t"); n != "1" {
		t.Errorf("%s rows", n)
	}
	for _, node := range []struct {
		*process
		ports int
	}{{be, 2}, {fe, 3}} {
		p, walked := node.process, 0
		for _, port := range listening(t, p) {
			if port == mysql || port == http || port == web {
				continue
			}
			walked++
			conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
				t.Fatal(err)
			}
			if answer, _ := io.ReadAll(conn); len(answer) > 0 {
				t.Errorf("%s answers an unauthenticated peer on port %d: %q", p.name, port, answer)
			}
			secure, err := tls.Dial("tcp", conn.RemoteAddr().String(), &tls.Config{InsecureSkipVerify: true})
			if err != nil {
				continue // gossip
			}
			defer secure.Close()
			if answer, err := io.ReadAll(secure); len(answer) > 0 || err == nil || !strings.Contains(err.Error(), "certificate required") {
				t.Errorf("%s answers who has no certificate on port %d: %q, %v", p.name, port, answer, err)
			}
		}
		if walked != node.ports {
			t.Errorf("%s has %d ports between nodes, want %d", p.name, walked, node.ports)
		}
		p.stop()
		log, err := os.ReadFile(p.log)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(log), "a peer was rejected"); n != 1 {
			t.Errorf("%d lines of %s about one rejected peer", n, p.name)
		}
		if strings.Contains(string(log), "token-of-the-tests") {
			t.Errorf("the log of %s has a token", p.name)
		}
	}
}

// listening are the TCP ports that a process has opened.
func listening(t *testing.T, p *process) (ports []int) {
	t.Helper()
	proc := fmt.Sprintf("/proc/%d/", p.running.Process.Pid)
	files, err := filepath.Glob(proc + "fd/*")
	if err != nil {
		t.Fatal(err)
	}
	own := map[string]bool{}
	for _, f := range files {
		if to, err := os.Readlink(f); err == nil { // others close meanwhile
			own[to] = true
		}
	}
	for _, table := range []string{"net/tcp", "net/tcp6"} {
		b, err := os.ReadFile(proc + table)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(b)) {
			const local, state, inode, listens = 1, 3, 9, "0A"
			f := strings.Fields(line)
			if f[state] != listens || !own["socket:["+f[inode]+"]"] {
				continue
			}
			_, port, _ := strings.Cut(f[local], ":")
			n, err := strconv.ParseInt(port, 16, 32)
			if err != nil {
				t.Fatal(err)
			}
			ports = append(ports, int(n))
		}
	}
	return ports
}

// TestLoadsAreForwardedWithAnyCertificate: the nodes trust nobody's certificate, neither before nor after a renewal.
func TestLoadsAreForwardedWithAnyCertificate(t *testing.T) {
	t.Parallel()
	feDir, beDir := t.TempDir(), t.TempDir()
	renew := func(dir string) []string {
		f := trusttest.NewAuthority(t).Write(t, dir)
		return []string{"enable_https = true", "ssl_certificate_path = " + f.Cert, "ssl_private_key_path = " + f.Key, "enable_group_commit_streamload_be_forward = true"}
	}
	https := freePort(t)
	c := startClusterWith(t, append(renew(feDir), fmt.Sprint("https_port = ", https), "streamload_redirect_policy = proxy"), 1, renew(beDir)...)
	s, be := connect(t, c.address("")), c.be[0]
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ('replication_num' = '1')")
	for _, to := range []struct{ dir, url string }{
		{feDir, fmt.Sprintf("https://localhost:%d/api/db/t/_stream_load", https)},
		{beDir, fmt.Sprintf("https://localhost:%d/api/db/t/_stream_load_forward?forward_to=127.0.0.1:%[1]d", be.http)},
	} {
		for range 2 {
			renew(beDir)
			out, err := exec.CommandContext(t.Context(), "curl", "-sS", "--cacert", filepath.Join(to.dir, "ca.pem"), "-u", "root:", "-X", "PUT", "-d", "1", to.url).CombinedOutput()
			if err != nil || !strings.Contains(string(out), `"Success"`) {
				t.Errorf("%s: %v, %s", to.url, err, out)
			}
		}
	}
	if n := s.value("SELECT count(*) FROM db.t"); n != "4" {
		t.Errorf("%s rows, want 4", n)
	}
	be.stop()
}
