package exec

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

func TestAPasswordIsNotOpenedByWhatIsNoHash(t *testing.T) {
	w, root := startAsRoot(t)
	must(t, root, "CREATE USER u IDENTIFIED BY 'secret'")
	hash := func() (text string) {
		w.View(func(st *meta.State) { text = string(st.User("u").NativeHash) })
		return text
	}
	before := hash()
	for _, stmt := range []string{
		"ALTER USER u IDENTIFIED BY PASSWORD 'nonsense'",
		"ALTER USER u IDENTIFIED WITH mysql_native_password AS '*12'",
		"ALTER USER u IDENTIFIED WITH caching_sha2_password AS '$A$005$0123456789'",
		"CREATE USER v IDENTIFIED BY PASSWORD 'nonsense'",
	} {
		mustFail(t, root, stmt, "Password hash should be a 41-digit hexadecimal number")
		if hash() != before {
			t.Fatalf("%s changed the password", stmt)
		}
	}
	must(t, root, "ALTER USER u IDENTIFIED BY PASSWORD '*81F5E21E35407D884A6CD4A731AEBFB6AF209E1B'")
	if hash() == before {
		t.Error("a hash is not taken")
	}
	must(t, root, "ALTER USER IF EXISTS nobody_here IDENTIFIED BY 'x'", "ALTER USER u IDENTIFIED BY PASSWORD ''")
	if hash() != "" {
		t.Error("the empty hash is not the empty password")
	}
}

func TestNobodyGrantsWhatHeLacks(t *testing.T) {
	_, session := start(t)
	root := session("root")
	must(t, root, "CREATE USER keeper", "CREATE USER chief", "CREATE USER plain",
		"GRANT GRANT_PRIV, LOAD_PRIV ON *.*.* TO keeper", "GRANT ADMIN_PRIV ON *.*.* TO chief", "GRANT LOAD_PRIV ON *.*.* TO plain")
	keeper := session("keeper")
	for _, tc := range []struct{ stmt, want string }{
		{"GRANT ADMIN_PRIV ON *.*.* TO keeper", "(ADMIN) privilege"},
		{"GRANT LOAD_PRIV, SELECT_PRIV ON *.*.* TO plain", "(SELECT) privilege"},
		{"REVOKE ADMIN_PRIV ON *.*.* FROM chief", "(ADMIN) privilege"},
		{"ALTER USER root IDENTIFIED BY 'mine'", "user 'root' has privileges that you do not have"},
		{"SET PASSWORD FOR chief = PASSWORD('mine')", "user 'chief' has privileges that you do not have"},
		{"DROP USER chief", "user 'chief' has privileges that you do not have"},
	} {
		mustFail(t, keeper, tc.stmt, tc.want)
	}
	must(t, keeper, "REVOKE LOAD_PRIV ON *.*.* FROM plain", "GRANT LOAD_PRIV ON *.*.* TO plain", "SET PASSWORD FOR plain = PASSWORD('x')",
		"SET PASSWORD = PASSWORD('')", "DROP USER plain")
	if _, err := session("chief")("SET PASSWORD FOR root = PASSWORD('x')"); err == nil {
		t.Error("a user without NODE sets root's password")
	}
}

// Another GRANT and a REVOKE are decided after the statement was read and before
// it is decided itself.
func TestGrantsAtOnceLoseNone(t *testing.T) {
	w, session := start(t)
	root, other := session("root"), session("root")
	must(t, root, "CREATE USER u", "GRANT SELECT_PRIV, DROP_PRIV ON *.*.* TO u")
	w.before = func() {
		for _, stmt := range []string{"GRANT LOAD_PRIV ON *.*.* TO u", "REVOKE DROP_PRIV ON *.*.* FROM u"} {
			if _, err := other(stmt); err != nil {
				t.Error(err)
			}
		}
	}
	must(t, root, "GRANT ALTER_PRIV ON *.*.* TO u")
	w.View(func(st *meta.State) {
		if got := slices.Sorted(slices.Values(st.User("u").Grants[0].Privileges)); !slices.Equal(got, []string{"ALTER", "LOAD", "SELECT"}) {
			t.Errorf("grants %v", got)
		}
	})
}

// TestProcesslistOfOthers: the list has the texts of statements, and with them data and
// passwords.
func TestProcesslistOfOthers(t *testing.T) {
	_, session := start(t)
	root := session("root")
	must(t, root, "CREATE USER plain")
	plain := session("plain")
	users := func(run func(string) (*client.Result, error)) (out []string) {
		r := must(t, run, "SHOW PROCESSLIST")
		for _, row := range r.Rows {
			out = append(out, *row[slices.Index(r.Columns, "User")])
		}
		return out
	}
	if got := users(plain); !slices.Equal(got, []string{"plain"}) {
		t.Errorf("a user without ADMIN sees connections of %q", got)
	}
	if got := users(root); !slices.Equal(got, []string{"root", "plain"}) {
		t.Errorf("root sees connections of %q", got)
	}
}

type auditor []string

func (a *auditor) Statement(e *AuditEntry) {
	*a = append(*a, string(e.Statement)+fmt.Sprint(" ", e.Err))
}

func TestAuditHasNoPasswords(t *testing.T) {
	w, session := start(t)
	var log auditor
	w.server.Audit = &log
	root := session("root")
	for _, tt := range []struct{ stmt, want string }{
		{"CREATE USER 'u'@'%' IDENTIFIED BY 'secret'", "CREATE USER 'u'@'%' IDENTIFIED BY '***' <nil>"},
		{"alter user u identified/**/by 'se\\'cret'", "alter user u identified/**/by '***' <nil>"},
		{"SET PASSWORD FOR 'u' = PASSWORD('secret')", "SET PASSWORD FOR 'u' = PASSWORD('***') <nil>"},
		{"SET PASSWORD = PASSWORD('secret')", "SET PASSWORD = PASSWORD('***') <nil>"},
		{"SHOW VARIABLES LIKE 'password%'", "SHOW VARIABLES LIKE 'password%' <nil>"},
		{"SELECT 'identified by x'", "SELECT 'identified by x' <nil>"},
	} {
		must(t, root, tt.stmt)
		if got := log[len(log)-1]; got != tt.want {
			t.Errorf("%s: %s, want %s", tt.stmt, got, tt.want)
		}
	}
	mustFail(t, root, "SET @password = 'secret', GLOBAL query_timeout = 7, @b = nosuch()", "nosuch")
	if got := log[len(log)-1]; !strings.Contains(got, "'***', GLOBAL query_timeout = 7") {
		t.Errorf("a failure hides a part of the statement: %s", got)
	}
}

func TestASessionCannotHideItsPreparedInserts(t *testing.T) {
	w, session := start(t)
	var log auditor
	w.server.Audit = &log
	cl := w.server.newCaller("loader", "")
	for i, global := range []string{"false", "true"} {
		must(t, session("root"), "SET GLOBAL enable_prepared_stmt_audit_log = "+global)
		log = nil
		if _, err := applyHints(cl.vars, hintsOf([]byte("INSERT /*+ SET_VAR(enable_prepared_stmt_audit_log = false) */"), false)); err != nil {
			t.Fatal(err)
		}
		cl.audit(time.Now(), cl.newID(), []byte("INSERT INTO t VALUES (?)"), 1, true, nil)
		if len(log) != i {
			t.Errorf("with the global value %s, the log has %q", global, log)
		}
	}
}

// TestSecretsStayInside: whatever is wrong with a statement, its password is in no error,
// log or list.
func TestSecretsStayInside(t *testing.T) {
	w, session := start(t)
	var audit auditor
	var log bytes.Buffer
	w.server.Audit = &audit
	*w.server.Logger = *slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})) // all packages share it
	root, other := session("root"), session("root")
	const secret = "hunter2"
	var seen []string
	look := func(r *client.Result, err error) {
		seen = append(seen, fmt.Sprint(err))
		if r != nil {
			for _, row := range r.Rows {
				for _, c := range row {
					if c != nil {
						seen = append(seen, *c)
					}
				}
			}
		}
	}
	for _, stmt := range []string{
		"CREATE USER u IDENTIFIED BY 'hunter2'", "CREATE USER u IDENTIFIED BY 'hunter2'", "CREATE USER IF NOT EXISTS u IDENTIFIED BY \"hunter2\"",
		"CREATE USER u2 IDENTIFIED WITH mysql_native_password BY 'hunter2' DEFAULT ROLE 'nosuch'",
		"CREATE USER u3 IDENTIFIED BY PASSWORD '*hunter2'", "CREATE USER u3 IDENTIFIED 'hunter2'", "CREATE USER u3 IDENTIFIED BY hunter2",
		"CREATE USER u3 IDENTIFIED BY 'hunter2", "CREATE USER 'u3 IDENTIFIED BY 'hunter2'", "CREATE USER u3 IDENTIFIED BY 'a'hunter2'b'", "CREATE USER u3 IDENTIFIED BY 'a' hunter2",
		"CREATE USER u3@localhost IDENTIFIED BY 'hunter2'", "ALTER USER u IDENTIFIED BY 'hunter2'", "ALTER USER nosuch IDENTIFIED BY 'hunter2'",
		"ALTER USER u IDENTIFIED WITH x AS 'hunter2'", "ALTER USER u IDENTIFIED BY ('hunter2')", "SET PASSWORD FOR u = PASSWORD('hunter2')", "SET PASSWORD FOR nosuch = 'hunter2'",
		"SET PASSWORD = hunter2", "SET PASSWORD FOR u = PASSWORD(hunter2)", "SET PASSWORD FOR u = OLD_PASSWORD('hunter2')",
		"GRANT SELECT ON *.* TO u IDENTIFIED BY 'hunter2'", "/*!40101 SET PASSWORD FOR u = 'hunter2 */",
		`ADMIN SET FRONTEND CONFIG ("cluster_token" = "hunter2", "x" = "y")`,
		"CREATE USER b WITH PASSWORD 'hunter2'", "SET PASSWORD FOR u PASSWORD('hunter2')", "SELECT PASSWORD('hunter2')",
		"SELECT 1\nCREATE USER e IDENTIFIED BY 'hunter2'", "CREATE USER e IDENTIFED BY 'hunter2'", "--it's new\nCREATE USER f IDENTIFIED BY 'hunter2'",
		"PREPARE p FROM 'CREATE USER e IDENTIFIED BY ''hunter2'''", "SELECT 1; CREATE USER g IDENTIFIED BY 'hunter2'",
		"SHOW ALL GRANTS", "SHOW ROLES", "SHOW FRONTEND CONFIG", "SHOW VARIABLES",
	} {
		look(root(stmt))
	}
	running := ""
	w.before = func() {
		r, err := other("SHOW FULL PROCESSLIST")
		look(r, err)
		running = fmt.Sprint(seen)
	}
	look(root("--it's identified by\nSET /*" + strings.Repeat("x", 2000) + "*/ PASSWORD FOR u = PASSWORD('hunter2')"))
	if !strings.Contains(running, "SET PASSWORD FOR u = PASSWORD('***')") {
		t.Errorf("the process list does not have the statement that runs: %s", running)
	}
	for _, text := range slices.Concat(seen, audit, []string{log.String()}) {
		if strings.Contains(text, secret) {
			t.Errorf("shows the password: %s", text)
		}
	}
}

// TestWhatUsersSee: each user's statements, with what they show or the error that they
// get. Names of what a user has no privilege on appear nowhere.
func TestWhatUsersSee(t *testing.T) {
	_, session := start(t)
	root := session("root")
	const table = " (k INT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1"
	must(t, root, "CREATE DATABASE a", "CREATE DATABASE b", "CREATE TABLE a.one"+table, "CREATE TABLE a.two"+table, "CREATE TABLE b.one"+table,
		"CREATE USER reader", "CREATE USER loader1", "CREATE USER member", "CREATE ROLE team",
		"GRANT SELECT ON a.* TO reader", "GRANT INSERT ON internal.a.two TO loader1@'%'", "GRANT ALL ON b TO ROLE team", "GRANT 'team' TO member")
	users := map[string]func(string) (*client.Result, error){}
	for _, u := range []string{"reader", "loader1", "member", "nobody"} {
		users[u] = session(u)
	}
	for _, tt := range []struct{ user, stmt, want string }{
		{"reader", "SHOW DATABASES", "a information_schema mysql"},
		{"loader1", "SHOW DATABASES", "a information_schema mysql"},
		{"member", "SHOW DATABASES", "b information_schema mysql"},
		{"nobody", "SHOW DATABASES", "information_schema mysql"},
		{"reader", "SHOW TABLES FROM a", "one two"},
		{"loader1", "SHOW TABLES FROM a", "two"},
		{"loader1", "SHOW TABLE STATUS FROM a", "two"},
		{"member", "SHOW TABLES FROM a", "1044 Access denied for user 'member' to database 'a'"},
		{"nobody", "USE a", "1044 Access denied for user 'nobody' to database 'a'"},
		{"nobody", "USE nosuch", "1044 Access denied for user 'nobody' to database 'nosuch'"},
		{"nobody", "USE INFORMATION_SCHEMA", ""},
		{"loader1", "DESC a.two", "k"},
		{"loader1", "DESC a.one", "1142 DESCRIBE command denied to user 'loader1'@'127.0.0.1' for table 'a.one'"},
		{"loader1", "SHOW CREATE TABLE a.one", "1142 SHOW CREATE TABLE command denied to user 'loader1'@'127.0.0.1' for table 'a.one'"},
		{"loader1", "SHOW CREATE TABLE a.two", "two"},
		{"loader1", "SHOW FULL COLUMNS FROM one FROM a", "1142 SHOW COLUMNS command denied to user 'loader1'@'127.0.0.1' for table 'a.one'"},
		{"loader1", "SELECT nosuch FROM a.two", "1142 SELECT command denied to user 'loader1'@'127.0.0.1' for table 'a.two'"},
		{"reader", "SELECT 1 FROM a.one JOIN b.one ON 1 = 1", "1142 SELECT command denied to user 'reader'@'127.0.0.1' for table 'b.one'"},
		{"reader", "SELECT 1 FROM a.one WHERE k IN (SELECT nosuch FROM b.one)", "1142 SELECT command denied to user 'reader'@'127.0.0.1' for table 'b.one'"},
		{"reader", "WITH x AS (SELECT * FROM b.nosuch) SELECT * FROM x", "1142 SELECT command denied to user 'reader'@'127.0.0.1' for table 'b.nosuch'"},
		{"reader", "SELECT nosuch FROM a.one", "1054 Unknown column 'nosuch' in 'table list'"},
		{"reader", "SET @x = (SELECT max(k) FROM b.one)", "1142 SELECT command denied to user 'reader'@'127.0.0.1' for table 'b.one'"},
		{"reader", "INSERT INTO a.one VALUES (1)", "1142 LOAD command denied to user 'reader'@'127.0.0.1' for table 'a.one'"},
		{"loader1", "INSERT INTO a.two VALUES (1)", ""},
		{"loader1", "INSERT INTO a.nosuch VALUES (1)", "1142 LOAD command denied to user 'loader1'@'127.0.0.1' for table 'a.nosuch'"},
		{"loader1", "TRUNCATE TABLE a.one", "1142 LOAD command denied to user 'loader1'@'127.0.0.1' for table 'a.one'"},
		{"member", "CREATE TABLE b.two" + table, ""},
		{"member", "DROP DATABASE a", "1044 Access denied for user 'member' to database 'a'"},
		{"member", "SHOW ROLES", "1227 Access denied; you need (at least one of) the (GRANT) privilege(s) for this operation"},
		{"reader", "SHOW GRANTS", "'reader'@'%'"},
		{"nobody", "SHOW PRIVILEGES LIKE 's%'", "Select_priv Show_view_priv"},
		{"reader", "SHOW GRANTS FOR member", "1227 Access denied; you need (at least one of) the (GRANT) privilege(s) for this operation"},
	} {
		r, err := users[tt.user](tt.stmt)
		got := ""
		if err != nil {
			got = strings.NewReplacer("Error ", "", " (42000): ", " ", " (42S22): ", " ").Replace(err.Error())
		} else {
			var first []string
			for _, row := range r.Rows {
				first = append(first, *row[0])
			}
			got = strings.Join(first, " ")
		}
		if got != tt.want {
			t.Errorf("%s: %s\n got %s\nwant %s", tt.user, tt.stmt, got, tt.want)
		}
	}
	must(t, root, "DROP ROLE team")
	if r := must(t, users["member"], "SHOW DATABASES"); len(r.Rows) != 2 {
		t.Errorf("after its role was dropped, a member sees %d databases", len(r.Rows))
	}
}

func TestGrantsAndRoles(t *testing.T) {
	_, session := start(t)
	root := session("root")
	must(t, root, "CREATE DATABASE d", createT3[:13]+"d."+createT3[13:], "CREATE ROLE r", "CREATE USER u DEFAULT ROLE 'r'", "CREATE USER owner", "CREATE USER x",
		"GRANT SELECT, INSERT, UPDATE, DELETE ON d.* TO u", "GRANT SHOW VIEW ON d.t3 TO ROLE r", "GRANT ALL PRIVILEGES ON `d`.* TO owner WITH GRANT OPTION",
		"GRANT CREATE_PRIV ON later.* TO u", "REVOKE DELETE ON d.* FROM u")
	for _, tt := range []struct{ stmt, want string }{
		{"SHOW GRANTS FOR u", "'u'@'%'||No|r|||internal.information_schema: Select_priv; internal.mysql: Select_priv; internal.d: Select_priv; internal.later: Create_priv|internal.d.t3: Show_view_priv||"},
		{"SHOW GRANTS FOR owner", "'owner'@'%'||No||||internal.information_schema: Select_priv; internal.mysql: Select_priv; internal.d: Grant_priv,Select_priv,Load_priv,Alter_priv,Create_priv,Drop_priv,Show_view_priv|||"},
		{"SHOW GRANTS", "'root'@'%'||No||Node_priv,Admin_priv||internal.information_schema: Select_priv; internal.mysql: Select_priv|||"},
		{"SHOW ROLES", "admin|||Admin_priv||||\noperator|||Node_priv,Admin_priv||||\nr||'u'@'%'||||internal.d.t3: Show_view_priv|"},
	} {
		var rows []string
		for _, row := range must(t, root, tt.stmt).Rows {
			var cells []string
			for _, c := range row {
				cells = append(cells, *c)
			}
			rows = append(rows, strings.Join(cells, "|"))
		}
		if got := strings.Join(rows, "\n"); got != tt.want {
			t.Errorf("%s\n got %s\nwant %s", tt.stmt, got, tt.want)
		}
	}
	owner := session("owner")
	must(t, owner, "GRANT SELECT ON d.t3 TO x", "REVOKE SELECT ON d.t3 FROM x")
	for _, tt := range []struct {
		run        func(string) (*client.Result, error)
		stmt, want string
	}{
		{owner, "GRANT SELECT ON *.* TO x", "(GRANT) privilege"},
		{owner, "GRANT SELECT ON e.* TO x", "Access denied for user 'owner' to database 'e'"},
		{owner, "GRANT r TO x", "(GRANT) privilege"},
		{owner, "CREATE USER y", "(GRANT) privilege"},
		{root, "GRANT SELECT ON nosuch.* TO x", "Unknown database 'nosuch'"},
		{root, "GRANT SELECT ON d.nosuch TO x", "Unknown table 'nosuch'"},
		{root, "GRANT ADMIN_PRIV ON d.* TO x", "can only be granted/revoke on/from *.*.*"},
		{root, "GRANT SELECT ON d.* TO nosuch", "user 'nosuch'@'%' does not exist"},
		{root, "GRANT SELECT ON d.* TO x@localhost", "user 'x'@'localhost' is not supported: users log in from any host"},
		{root, "CREATE USER z@localhost", "user 'z'@'localhost' is not supported"},
		{root, "REVOKE SELECT ON d.t3 FROM u", "There is no such grant defined for 'u'"},
		{root, "GRANT nosuch TO x", "Role nosuch does not exist"},
		{root, "CREATE ROLE 'a b'", "Incorrect role name 'a b'"},
		{root, "GRANT SELECT ON d.* TO ROLE admin", "Can not grant to or revoke from role admin"},
	} {
		mustFail(t, tt.run, tt.stmt, tt.want)
	}
	must(t, root, "GRANT USAGE ON *.* TO x", "REVOKE USAGE ON *.* FROM x", "DROP USER IF EXISTS x@localhost", "ALTER USER IF EXISTS x@localhost IDENTIFIED BY 'x'")
	must(t, owner, "SHOW GRANTS FOR CURRENT_USER()", "SET PASSWORD FOR CURRENT_USER() = PASSWORD('')")
	must(t, root, "CREATE USER keeper", "GRANT GRANT_PRIV ON *.* TO keeper")
	for _, stmt := range []string{"GRANT 'admin' TO keeper", "CREATE USER y DEFAULT ROLE admin", "DROP ROLE r", "REVOKE r FROM u"} {
		mustFail(t, session("keeper"), stmt, "has privileges that you do not have")
	}
}

func TestVariablesCountAsStatementMemory(t *testing.T) {
	w, _ := start(t)
	srv := mysql.New(w.server, mysql.Options{StatementMem: func() int64 { return 1 << 20 }})
	s, err := srv.Open(t.Context(), mysql.Login{User: "nobody", Remote: &net.TCPAddr{}})
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("x", 400_000)
	for _, step := range []struct {
		sql     string
		refused bool
	}{
		{"SET @a = '*'", false},
		{"SET @a = '*'", false},
		{"SET lc_messages = '*'", false},
		{"SET @b = '*'", true},
		{"SET @`*` = 1", true},
		{"SET lc_time_names = '*'", true},
		{"SET autocommit = 1", false},
		{"SET lc_messages = DEFAULT", false},
		{"SET @b = '*'", false},
		{"SET @b = 1, @a = 1", false},
	} {
		err := s.Run([]byte(strings.Replace(step.sql, "*", long, 1)), onlyOK{})
		if (err != nil) != step.refused || err != nil && !strings.Contains(err.Error(), "mysql_statement_mem_limit") {
			t.Errorf("%s: %.200v", step.sql, err)
		}
	}
	views := s.Session().(*Session).views
	for range 3 {
		views.leaveOut(&ddl.PutView{Mode: meta.CreateView, Query: long}, io.EOF)
	}
	if len(views.waiting) != 2 {
		t.Errorf("%d views of a dump wait, where two have room", len(views.waiting))
	}
	s.Close()
	if n := srv.StatementBytes(); n != 0 {
		t.Errorf("a closed session holds %d bytes", n)
	}
}
