package exec

import (
	"cmp"
	"fmt"
	"net"
	"strings"
	"testing"

	"dorisgo/client"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/internal/origin"
	"dorisgo/meta"
)

func cellsOf(r *client.Result) string {
	rows := make([][]string, len(r.Rows))
	for i, row := range r.Rows {
		for _, cell := range row {
			rows[i] = append(rows[i], *cmp.Or(cell, new("NULL")))
		}
	}
	return fmt.Sprint(rows)
}

// onlyOK takes the outcome of a statement without rows.
type onlyOK struct{ result.Writer }

func (onlyOK) OK(result.OK) error { return nil }

func TestAccountStatements(t *testing.T) {
	_, session := start(t)
	root := session("root")
	must(t, root, "CREATE USER u COMMENT 'team billing'", "CREATE USER keeper", "GRANT GRANT_PRIV ON *.* TO keeper")
	as := map[string]runner{"root": root, "u": session("u"), "keeper": session("keeper")}
	for line := range strings.Lines(accountScript) {
		step := strings.Split(strings.TrimSpace(line), " | ")
		r, err := as[step[0]](step[1])
		got := fmt.Sprint(err)
		if err == nil {
			got = "ok " + cellsOf(r)
		}
		if !strings.Contains(got, step[2]) {
			t.Errorf("%s: %s", strings.TrimSpace(line), got)
		}
	}
}

// accountScript has a user, a statement, and a part of its rows or its error on each line.
const accountScript = `u | SHOW GRANTS | team billing
root | ALTER USER u COMMENT 'other' | ok
root | SHOW GRANTS FOR u | other
u | SHOW PROPERTY LIKE 'max%' | [[max_user_connections -1]]
u | SHOW PROPERTY FOR root | 1227
u | SHOW ALL PROPERTIES | 1227
u | SET PROPERTY 'query_timeout' = '9' | 1227
u | ALTER USER u PASSWORD_EXPIRE NEVER | 1227
u | ALTER USER CURRENT_USER IDENTIFIED BY 'x' PASSWORD_HISTORY 0 | 1227
keeper | SET PROPERTY FOR u 'query_timeout' = '9' | 1227
keeper | ALTER USER root ACCOUNT_LOCK | has privileges that you do not have
root | SET PROPERTY FOR nobody_here 'query_timeout' = '9' | does not exist
root | SET PROPERTY FOR u 'colour' = '9' | Unknown user property(colour)
root | SET PROPERTY FOR u 'resource_tags.location' = 'a' | 1235
root | SET PROPERTY FOR u 'max_query_instances' = '100' | 1235
root | SET PROPERTY FOR u 'max_query_instances' = '-1', 'sql_block_rules' = '', 'default_workload_group' = 'normal' | ok
root | SET PROPERTY FOR u 'query_timeout' = 'soon' | query_timeout is not number
root | SET PROPERTY FOR u 'query_timeout' = '9', 'max_user_connections' = '0' | max_user_connections is not valid
u | SHOW VARIABLES LIKE 'query_timeout' | query_timeout 900 900
root | SET PROPERTY FOR 'u' 'Query_Timeout' = '2000', 'insert_timeout' = '7' | ok
keeper | SHOW ALL PROPERTIES LIKE '%timeout' | [u {"insert_timeout":"7","query_timeout":"2000"}]
u | SHOW VARIABLES LIKE 'query_timeout' | query_timeout 2000 900
u | SET insert_timeout = 8 | ok
u | SHOW WARNINGS | insert_timeout stays at 7
u | SHOW VARIABLES LIKE 'insert_timeout' | insert_timeout 7 14400
u | SET query_timeout = 3 | ok
u | SHOW VARIABLES LIKE 'query_timeout' | query_timeout 3 900
root | SET PROPERTY FOR u 'insert_timeout' = '-1' | ok
u | SHOW VARIABLES LIKE 'insert_timeout' | insert_timeout 8 14400
root | ALTER USER u FAILED_LOGIN_ATTEMPTS 3 | ok
root | SHOW WARNINGS | only if both
root | ALTER USER u PASSWORD_LOCK_TIME 2 HOUR PASSWORD_EXPIRE INTERVAL 1 DAY ACCOUNT_LOCK | ok
u | SHOW PROPERTY LIKE '%seconds' | [[password_policy.expiration_seconds 86400] [password_policy.password_lock_seconds 7200]]
u | SHOW PROPERTY LIKE '%locked' | Yes
root | ALTER USER u PASSWORD_HISTORY 101 | between 0 and 100
root | ALTER USER u IDENTIFIED BY 'a' PASSWORD_HISTORY 2 | ok
u | SET PASSWORD = PASSWORD('a') | 3638 (HY000): Cannot use these credentials for 'u'@'%' because they contradict the password history policy
u | SET PASSWORD = PASSWORD('b') | ok
root | ALTER USER u IDENTIFIED BY PASSWORD '*667F407DE7C6AD07358FA38DAED7828A72014B4E' | 3638
u | SET PASSWORD = PASSWORD('c') | ok
u | SET PASSWORD = PASSWORD('a') | ok
root | SET GLOBAL password_history = 1 | ok
keeper | SET PASSWORD = PASSWORD('') | 3638
root | ALTER USER keeper IDENTIFIED BY '' PASSWORD_HISTORY 0 | ok
u | SET GLOBAL validate_password_policy = STRONG | 1227
root | SET GLOBAL validate_password_policy = MEDIUM | 1231
root | SET GLOBAL validate_password_policy = 2 | ok
root | CREATE USER weak | Violate password validation policy: STRONG. The password must be at least 8 characters
root | CREATE USER weak IDENTIFIED BY 'abcdefg1' | at least 3 types
u | SET PASSWORD = 'Ää1!' | at least 8 characters
u | SET PASSWORD = '*81F5E21E35407D884A6CD4A731AEBFB6AF209E1B' | A hash cannot be checked
u | ALTER USER u IDENTIFIED BY 'abcdef-1' | ok
root | SET GLOBAL validate_password_policy = NONE | ok
root | CREATE USER weak | ok`

func TestAnExpiredPasswordCanOnlyBeReplaced(t *testing.T) {
	w, _ := start(t)
	w.do(t, &meta.AlterUser{WallMs: 1, Name: "loader", Options: []meta.UserOption{{Kind: meta.SetLifetime, Value: 1}}})
	c, _, err := w.server.Credential(t.Context(), "loader", nil)
	if err != nil {
		t.Fatal(err)
	}
	local := origin.With(t.Context(), origin.Relayed(""))
	if code, _, _ := mysql.ErrorText(c.Decide(local, true, false)); code != 1862 || c.Decide(local, true, true) != nil {
		t.Errorf("code %d, or a client that handles expired passwords is refused", code)
	}
	s, err := mysql.New(w.server, mysql.Options{}).Open(t.Context(), mysql.Login{User: "loader", Remote: &net.TCPAddr{}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Session().Prepare(t.Context(), []byte("SELECT 1")); err == nil {
		t.Error("a statement is prepared")
	}
	for _, step := range []struct {
		sql     string
		refused bool
	}{
		{"SET NAMES utf8mb4", false},
		{"SET autocommit = 1", false},
		{"BEGIN", true},
		{"SELECT 1", true},
		{"SET @a = (SELECT 1)", true},
		{"SET PASSWORD FOR nobody = PASSWORD('new')", true},
		{"ALTER USER USER() IDENTIFIED BY 'new'", false},
		{"BEGIN", false},
	} {
		err := s.Run([]byte(step.sql), onlyOK{})
		if (err != nil) != step.refused || err != nil && !strings.Contains(err.Error(), "You must reset your password") {
			t.Errorf("%s: %v", step.sql, err)
		}
	}
}

func TestRootHasAWayBack(t *testing.T) {
	w, _ := start(t)
	for _, user := range []string{"root", "admin"} {
		w.do(t, &meta.AlterUser{Name: user, Options: []meta.UserOption{{Kind: meta.SetLocked, Value: 1}}})
		c, _, _ := w.server.Credential(t.Context(), user, nil)
		for _, w.limits.SkipRootLock = range []bool{false, true} {
			if err := c.Decide(origin.With(t.Context(), origin.Relayed("")), true, false); (err == nil) != (user == "root" && w.limits.SkipRootLock) {
				t.Errorf("%s with skip_root_lock_check = %t: %v", user, w.limits.SkipRootLock, err)
			}
		}
	}
}

func TestOnlyLocalRootSkipsTheCheck(t *testing.T) {
	w, _ := start(t)
	for _, c := range []struct {
		user           string
		trusted, skips bool
	}{
		{"root", true, true}, {"root", false, false}, {"admin", true, false},
	} {
		for _, w.limits.SkipLocalAuth = range []bool{false, true} {
			got, _, err := w.server.Credential(origin.With(t.Context(), &origin.Client{Trusted: func() bool { return c.trusted }}), c.user, &net.TCPAddr{})
			if err != nil || got.Unchecked != (c.skips && w.limits.SkipLocalAuth) {
				t.Errorf("%+v with the key %t: unchecked is %t, %v", c, w.limits.SkipLocalAuth, got.Unchecked, err)
			}
		}
	}
}
