package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	sqlshell "dorisgo/cmd/dorisgo/shell"
)

func TestNobodyIsLockedOutForGood(t *testing.T) {
	t.Parallel()
	log, rows := filepath.Join(t.TempDir(), "audit"), filepath.Join(t.TempDir(), "t.csv")
	a := startAlone(t, noFaults, "initial_root_password=lost", "skip_localhost_auth_check=true", "audit_log_file="+log)
	run := func(refusal string, args ...string) {
		t.Helper()
		if code, out, told := tool(t, "", args...); (code == 0) != (refusal == "") || !strings.Contains(out+told, refusal) {
			t.Fatalf("%q: exit code %d, %s%s, want the refusal %q", args, code, out, told, refusal)
		}
	}
	sql := func(user, password, statements, refusal string) {
		t.Helper()
		run(refusal, "sql", "-P", fmt.Sprint(a.mysql), "-u", user, "--password="+password, "-e", statements)
	}
	load := func(user, password, refusal string) {
		t.Helper()
		run(refusal, "load", "--url", fmt.Sprint("127.0.0.1:", a.feHTTP), "--db", "db", "-u", user, "-p", password, "--max_byte_per_task", "2", rows)
	}
	writeFile(t, rows, []byte("1\n2\n3\n"))
	sql("root", "", `CREATE DATABASE db; CREATE TABLE db.t (id INT); CREATE USER old PASSWORD_EXPIRE INTERVAL 1 SECOND;
		CREATE USER 'etl@example.com' IDENTIFIED BY 'right' FAILED_LOGIN_ATTEMPTS 2 PASSWORD_LOCK_TIME 1 DAY;
		GRANT LOAD_PRIV ON db.* TO 'etl@example.com'; ALTER USER root ACCOUNT_LOCK`, "")
	expired := time.After(1100 * time.Millisecond)

	load("etl@example.com", "mistyped", "Access denied")
	load("etl@example.com", "right", "")

	// Those who reconnect try an outdated password only once.
	at := []client.Address{{Host: "127.0.0.1", Port: a.mysql, User: "etl@example.com", Password: "right"}}
	conn, err := client.Connect(t.Context(), at)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	sql("etl@example.com", "right", "SET PASSWORD = PASSWORD('changed')", "")
	session := sqlshell.NewSession(at, "")
	for _, again := range []func(context.Context) error{conn.Again, func(ctx context.Context) error {
		_, err := session.Connect(ctx)
		return err
	}} {
		for range 3 {
			if err := again(t.Context()); !client.WrongLogin(err) {
				t.Fatalf("with the old password: %v", err)
			}
		}
		sql("etl@example.com", "changed", "SELECT 1", "")
	}

	sql("admin", "", "SELECT 1", "is closed")
	sql("admin", "lost", "SELECT 1", "Access denied")
	sql("root", "any", "ADMIN SET FRONTEND CONFIG ('skip_localhost_auth_check' = 'true')", "skip_localhost_auth_check")
	sql("root", "any", "SET PASSWORD = PASSWORD('new'); ALTER USER root ACCOUNT_UNLOCK", "")
	load("root", "lost", "Access denied")
	load("root", "new", "")

	<-expired
	sql("old", "", "SELECT 1", "You must reset your password")
	sql("old", "", "SET PASSWORD = PASSWORD('next')", "")
	sql("old", "", "SET PASSWORD = PASSWORD('other')", "Access denied")

	a.stop()
	if text, err := os.ReadFile(log); err != nil || strings.Count(string(text), "user=root state=OK via=skip_localhost_auth_check") != 3 {
		t.Errorf("want three unchecked logins: %v, %s", err, text)
	}
}
