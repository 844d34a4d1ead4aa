package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/internal/trust/trusttest"
)

// TestConfigCheck: what a start would refuse is said without one, and no secret.
func TestConfigCheck(t *testing.T) {
	dir := t.TempDir()
	const secret = "hunter2-hunter2-hunter2"
	own := trusttest.NewAuthority(t).Write(t, dir)
	withCert := fmt.Sprintf("ssl_certificate_path = %s\nssl_private_key_path = %s\ncluster_token = %s\n", own.Cert, own.Key, secret)
	for _, tt := range []struct{ name, text, out, err string }{
		{"be-spare.conf", withCert + "advertise_host = db4", "add db4 to its names", ""},
		{"fe.conf", "advertise_host = db1\ncluster_token = " + secret, "is fine", ""},
		{"be-1.conf", "JAVA_OPTS = x", `"JAVA_OPTS" is ignored`, ""},
		{"be.conf", "be_prot = 1\nwebserver_port = x\ncluster_token: " + secret, "", "be_port"},
		{"fe-cert.conf", "enable_https = true\nssl_certificate_path = " + dir + "/none.pem", "", "none.pem"},
		{"other.conf", "", "", "fe or be"},
	} {
		path := filepath.Join(dir, tt.name)
		if err := os.WriteFile(path, []byte(tt.text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c := root()
		var out strings.Builder
		c.SetOut(&out)
		c.SetArgs([]string{"config", "check", path})
		err := c.Execute()
		if (err == nil) != (tt.err == "") || err != nil && (exitCode(err) != 2 || !strings.Contains(err.Error(), tt.err)) {
			t.Errorf("%s: %v", tt.name, err)
		}
		if all := out.String() + fmt.Sprint(err); strings.Contains(all, secret) || !strings.Contains(all, tt.out) {
			t.Errorf("%s: %s", tt.name, all)
		}
	}
}
