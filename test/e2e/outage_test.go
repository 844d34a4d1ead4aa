package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestAFrontendThatRestartsAloneListsTheNodes for operators, and opens nothing else. TestOutage in test/browser
// waits until one that has kept running refuses logins.
func TestAFrontendThatRestartsAloneListsTheNodes(t *testing.T) {
	t.Parallel()
	fes, be := startFrontends(t, 3)
	f := fes[0]
	s := connect(t, f.address())
	for _, statement := range []string{
		"CREATE USER ops IDENTIFIED BY 'earlier'", "GRANT ADMIN_PRIV ON *.* TO ops", "SET PASSWORD FOR ops = PASSWORD('right')", "CREATE USER reader",
		"CREATE USER locked", "GRANT ADMIN_PRIV ON *.* TO locked", "ALTER USER locked ACCOUNT_LOCK",
	} {
		s.run(statement)
	}
	for _, each := range fes {
		each.kill()
	}
	f.launch()
	ask := func(user, password string, command ...string) string {
		code, out, told := tool(t, "", append(command, "-P", fmt.Sprint(f.mysql), "-u", user, "--password="+password)...)
		return fmt.Sprintf("exit code %d\n%s%s", code, out, told)
	}
	await := func(pattern string, command ...string) {
		t.Helper()
		eventually(t, time.Minute, pattern, func() (bool, string) {
			out := ask("ops", "right", command...)
			return regexp.MustCompile(`(?s)^exit code 5\n.*` + pattern).MatchString(out), out
		})
	}
	await(fmt.Sprintf(`only 1 of 3.*FRONTENDS.*:%d +up .*:%d +DOWN .*:%d +DOWN .*BACKENDS.*:%d +up `, f.raft, fes[1].raft, fes[2].raft, be.beat), "cluster", "status")
	be.kill()
	await(fmt.Sprintf(`frontend \S+:%d does not answer.*backend \S+:%d does not answer`, fes[2].raft, be.beat), "cluster", "health")
	await(`"unreachable_frontends".*"frontends".*"backends"`, "cluster", "status", "-o", "json")
	await(`has not joined`, "sql", "-e", "SHOW DATABASES")

	page := visit(t, f.http, "root")
	for user, password := range map[string]string{"ops": "earlier", "reader": "", "locked": "", "nobody": ""} {
		if out := ask(user, password, "cluster", "status"); !strings.HasPrefix(out, "exit code 5") || !strings.Contains(out, "only 1 of 3") || strings.Contains(out, fmt.Sprint(":", be.beat)) || strings.Contains(out, "denied") {
			t.Errorf("%s gets %s", user, out)
		}
		if out := page.post("sign-in", strings.NewReader(fmt.Sprintf(`{"user":%q,"password":%q}`, user, password))); !strings.HasPrefix(out, "503 this frontend has not joined") {
			t.Errorf("the page answers %s with %s", user, out)
		}
	}
	for _, path := range []string{"sql", "preview", "import"} {
		if out := page.post(path, strings.NewReader(`{"sql":"SHOW DATABASES"}`)); !strings.HasPrefix(out, "503 this frontend has not joined") {
			t.Errorf("%s: %s", path, out)
		}
	}
}
