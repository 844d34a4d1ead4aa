package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/internal/launch"
	"dorisgo/meta/priv"
)

const (
	// passwordlessRefusal names the command that lets a user in.
	passwordlessRefusal = "SET PASSWORD FOR"
	// markedValue must not be seen by whoever was not granted it.
	markedValue = "MARKEDVALUE"
)

// loginsAt are the ways to log in at a frontend as a user without a password.
func loginsAt(host, user string) [][]string {
	at, curl := "http://"+host+":8030", []string{"curl", "-sS", "-m", "30", "-u", user + ":"}
	return [][]string{
		{"curl", "-sS", "-m", "30", "-d", `{"user": "` + user + `"}`, at + "/ui/sign-in"},
		append(curl, at+"/api/backends"),
		append(curl, "-k", "https://"+host+":8030/api/backends"),
		append(curl, "-X", "PUT", "-d", "1", at+"/api/db/t/_stream_load"),
		append(curl, "-d", "t v=1", at+"/write?db=db"),
		append(curl, "-H", "Content-Type: application/json", "-d", "{}", at+"/api/db/t/_stream_load"),
		append(curl, at+"/iceberg/v1/namespaces"),
	}
}

// TestEachStartIsClosed: with nothing set, neither another machine nor another user gets in.
func TestEachStartIsClosed(t *testing.T) {
	t.Parallel()
	packaged, err := filepath.Abs("../../packaging/conf/fe.conf")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		// listens says that other machines reach the ports.
		listens bool
	}{
		"standalone":     {[]string{"standalone"}, false},
		"image":          {[]string{"standalone", "--data-dir", "data", "--set", "advertise_host=0.0.0.0"}, true},
		"frontend":       {[]string{"fe", "start"}, true},
		"package":        {[]string{"fe", "start", "--conf", packaged, "--set", "meta_dir=meta"}, false},
		"three machines": {[]string{"fe", "start", "--set", "advertise_host=" + nearAddress, "--set", "cluster_token=a-token-of-the-tests"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			near, far := twoMachines(t)
			near.node("node", c.args...).start()
			refusal := map[bool]string{true: passwordlessRefusal, false: "onnect"}[c.listens]
			far.want(refusal, binary, "sql", "-H", nearAddress, "-e", "SELECT 1")
			for _, user := range []string{"root", "admin"} {
				for _, login := range loginsAt(nearAddress, user)[:map[string]int{"root": 7, "admin": 2}[user]] {
					far.want(refusal, login...)
				}
			}
			if out := near.runAs(nobody, loginsAt("127.0.0.1", "root")[1]...); !strings.Contains(out, passwordlessRefusal) {
				t.Errorf("another user of the machine gets %s", out)
			}
			near.must(binary, "sql", "-e", "CREATE DATABASE "+markedValue+"; SET PASSWORD FOR root = PASSWORD('pw')")
			near.want("is closed", binary, "sql", "-u", "admin", "-e", "SHOW DATABASES")
			near.want(markedValue, "grep", "-rhoa", markedValue, ".")
			if out := near.runAs(nobody, "grep", "-rlas", "-e", markedValue, "-e", "^[A-Z2-7]\\{26\\}$", "."); !strings.HasPrefix(out, failedMark) {
				t.Errorf("another user reads the metadata or the token in %s", out)
			}
			if c.listens {
				far.want(markedValue, binary, "sql", "-H", nearAddress, "-p", "pw", "-e", "SHOW DATABASES")
			}
		})
	}
}

// TestContainersHost: Compose's setting lets in the gateway, and nobody else.
func TestContainersHost(t *testing.T) {
	t.Parallel()
	container, host := twoMachines(t)
	container.must("ip", "route", "add", "default", "via", farAddress)
	container.node("fe", "fe", "start", "--set", "passwordless_from=gateway").start()
	host.must(binary, "sql", "-H", nearAddress, "-e", "SHOW DATABASES")
	host.want(passwordlessRefusal, binary, "sql", "-H", nearPublic, "-e", "SHOW DATABASES")
}

// TestInitialPasswordOfAnOldCluster: the key counts at any start while root has no password, and the log says when it does not.
func TestInitialPasswordOfAnOldCluster(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	for _, password := range []string{"first", "second"} {
		a.stop()
		a.env = []string{"DORISGO_INITIAL_ROOT_PASSWORD=" + password}
		a.start()
		root := a.address("")
		root.Password = "first"
		connect(t, root)
		if ignored := strings.Contains(launch.Tail(a.log, 1000), "initial_root_password is ignored"); ignored != (password == "second") {
			t.Errorf("with the password %s, the log is:\n%s", password, launch.Tail(a.log, 1000))
		}
	}
}

// TestClusterIsEncrypted runs a frontend and a backend on two machines, whose users share only the generated token.
func TestClusterIsEncrypted(t *testing.T) {
	t.Parallel()
	near, far := twoMachines(t)
	fe := near.node("fe", "fe", "start", "--set", "advertise_host="+nearAddress, "--set", "default_replication_num=1")
	fe.start()
	far.must("cp", "-a", filepath.Join(near.home, ".config"), ".")
	be := far.node("be", "be", "start", "--set", "advertise_host="+farAddress, "--set", "frontends="+nearAddress+":9020")
	sql := func(statements string) []string { return []string{binary, "sql", "-H", nearAddress, "-e", statements} }
	load := func(row string, args ...string) []string {
		return append([]string{"curl", "-sS", "--location-trusted", "-X", "PUT", "-d", row}, args...)
	}
	const path = ":8030/api/db/t/_stream_load"

	between := near.capture(func() {
		be.start()
		near.must(sql("CREATE DATABASE db; CREATE TABLE db.t (s VARCHAR(20)); INSERT INTO db.t VALUES ('" + markedValue + "'); CREATE USER app IDENTIFIED BY 'pw'; GRANT ALL ON db.* TO app")...)
		near.want("Success", load(markedValue, "-u", "root:", "-H", "redirect-policy: proxy", "http://localhost"+path)...)
		near.must("curl", "-fsS", "-u", "root:", "-H", "Content-Type: application/json", "-d", `{"s": "`+markedValue+`"}`, "http://localhost"+path)
		near.must("curl", "-fsS", "-u", "root:", "-d", "m,tag="+markedValue+" v=1", "http://localhost:8030/write?db=db")
		near.want(markedValue, sql("SELECT * FROM db.t")...)
	})
	if hash, _ := priv.Hashes("pw"); strings.Contains(between, markedValue) || strings.Contains(between, string(hash)) {
		t.Error("a row or a password's hash is readable between the nodes")
	}

	// Without a password, only the frontend's ticket opens the backend.
	near.want("Success", load("redirected", "-u", "root:", "http://localhost"+path)...)
	near.want(passwordlessRefusal, load("direct", "-u", "root:", "http://"+farAddress+":8040/api/db/t/_stream_load")...)
	far.want(passwordlessRefusal, load("relayed", "-u", "root:", "-H", "redirect-policy: proxy", "http://"+nearAddress+path)...)
	ticket := strings.Split(near.must(loginsAt("localhost", "root")[0]...), `"`)[3]
	far.want(passwordlessRefusal, "curl", "-sS", "-H", "Authorization: Bearer "+ticket, "http://"+nearAddress+":8030/ui/columns")

	near.must("curl", "-fsS", "-o", filepath.Join(far.home, "ca.pem"), "http://127.0.0.1:8030/api/ca.pem")
	if err := os.WriteFile(filepath.Join(far.home, "rows.csv"), []byte(markedValue+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ofClients := near.capture(func() {
		app := []string{"-u", "app", "-p", "pw"}
		far.want(markedValue, append(sql("SELECT * FROM db.t"), app...)...)
		far.want(markedValue, append(append(sql("SELECT * FROM db.t"), app...), "--ssl-ca", "ca.pem")...)
		far.want("Success", load(markedValue, "-u", "app:pw", "--cacert", "ca.pem", "https://"+nearPublic+path)...)
		for _, to := range [][]string{{"--url", nearPublic + ":8030"}, {"--host", nearAddress, "--ssl-ca", "ca.pem"}} {
			far.must(append([]string{binary, "load", "--user", "app", "--password", "pw", "--db", "db", "--table", "t", "rows.csv"}, to...)...)
		}
	})
	if strings.Contains(ofClients, markedValue) || strings.Contains(ofClients, "Authorization") {
		t.Error("a row or a login of a client is readable")
	}
	far.want("Success", load("private", "-u", "app:pw", "http://"+nearAddress+path)...)
	far.want("plain_http_from", load("public", "-u", "app:pw", "http://"+nearPublic+path)...)

	for _, c := range []struct {
		from      *machine
		url, name string
	}{{far, nearAddress + ":8030/metrics", `db="db"`}, {near, farAddress + ":8040/metrics", far.home}} {
		near.must(sql("CREATE USER IF NOT EXISTS ops IDENTIFIED BY 'pw'; GRANT NODE_PRIV ON *.* TO ops")...)
		for login, sees := range map[string]bool{"": false, "app:pw@": false, "ops:pw@": true} {
			if text := c.from.must("curl", "-fsS", "http://"+login+c.url); strings.Contains(text, c.name) != sees {
				t.Errorf("%s%s shows %s: %t", login, c.url, c.name, !sees)
			}
		}
	}
}
