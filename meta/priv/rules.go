package priv

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// Rule is what somebody needs who sends a statement, or a request to an HTTP route.
type Rule struct {
	// Name is the kind of a statement, or FE or BE and the pattern of a route.
	Name string
	on   level
	// any are the privileges of which one is enough.
	any []Privilege
}

// level is what a privilege has to be on.
type level uint8

const (
	// open: everybody, without a login.
	open level = iota
	// login: every user. What a statement shows or touches may have rules of its own.
	login
	// cluster: everything.
	cluster
	// database: the database as a whole.
	database
	// within: the database, or a table in it.
	within
	// table: the table.
	table
)

// rules is who may do what. A test walks the statements and the routes: each has a row.
var rules = []Rule{
	{"SELECT", table, []Privilege{Select}}, // of each table and view that it names
	{"INSERT", table, []Privilege{Load}},
	{"UPDATE", table, []Privilege{Load}}, // and SELECT, as for DELETE and ON DUPLICATE KEY UPDATE
	{"DELETE", table, []Privilege{Load}},
	{"CREATE DATABASE", database, []Privilege{Create}},
	{"ALTER DATABASE", database, []Privilege{Alter}},
	{"SET QUOTA", cluster, []Privilege{Admin}},
	{"SHOW QUOTA", database, []Privilege{Select, Load, Alter, Create, Drop}},
	{"DROP DATABASE", database, []Privilege{Drop}},
	{"DROP DATABASE WITH QUOTA", cluster, []Privilege{Admin}},
	{"CREATE TABLE", table, []Privilege{Create}},
	{"DROP TABLE", table, []Privilege{Drop}},
	{"RECOVER DATABASE", database, []Privilege{Alter, Create}}, // and CREATE on a new name
	{"RECOVER TABLE", table, []Privilege{Alter, Create}},       // likewise; also for its partitions
	{"DROP CATALOG RECYCLE BIN", cluster, []Privilege{Admin}},
	{"TRUNCATE TABLE", table, []Privilege{Load}},
	{"ALTER TABLE", table, []Privilege{Alter}},
	{"CREATE VIEW", table, []Privilege{Create}}, // and SELECT on what it reads
	{"ALTER VIEW", table, []Privilege{Alter}},   // likewise; also to replace one
	{"DROP VIEW", table, []Privilege{Drop}},
	{"CLEAN LABEL", database, []Privilege{Load}},
	{"CANCEL LOAD", within, []Privilege{Load}}, // into a table that the user may load
	{"CLEAN LABEL OF LOST ROWS", cluster, []Privilege{Admin}},
	{"USE", within, objects},
	{"DESCRIBE", table, objects},
	{"DESCRIBE FUNCTION", login, nil}, // and what the function needs
	{"READ LOCAL FILES", cluster, []Privilege{Admin}},
	{"ANY S3 ENDPOINT", cluster, []Privilege{Admin}}, // while s3_load_endpoint_white_list is empty
	{"S3 POD IDENTITY", cluster, []Privilege{Admin}},
	{"EXPLAIN", login, nil},
	{"SET", login, nil},
	{"SET GLOBAL", cluster, []Privilege{Admin}},
	{"BEGIN", login, nil},
	{"COMMIT", login, nil},
	{"ROLLBACK", login, nil},
	{"SAVEPOINT", login, nil},
	{"LOCK TABLES", login, nil},
	{"SYNC", login, nil},
	{"KILL", login, nil}, // connections of one's own
	{"KILL OTHERS", cluster, []Privilege{Admin}},

	// Nobody gives, or acts for somebody who has, more than he has himself.
	{"CREATE USER", cluster, []Privilege{Grant}},
	{"DROP USER", cluster, []Privilege{Grant}},
	{"ALTER USER", cluster, []Privilege{Grant}},
	{"SET PASSWORD", login, nil},                  // one's own
	{"SET PROPERTY", cluster, []Privilege{Admin}}, // also one's own
	{"CREATE ROLE", cluster, []Privilege{Grant}},
	{"DROP ROLE", cluster, []Privilege{Grant}},
	{"GRANT ROLE", cluster, []Privilege{Grant}},
	{"GRANT ON CLUSTER", cluster, []Privilege{Grant}},
	{"GRANT ON DATABASE", database, []Privilege{Grant}},
	{"GRANT ON TABLE", table, []Privilege{Grant}},

	{"CREATE REPOSITORY", cluster, []Privilege{Admin}},
	{"DROP REPOSITORY", cluster, []Privilege{Admin}},
	{"SHOW REPOSITORIES", cluster, []Privilege{Admin}},
	{"SHOW CREATE REPOSITORY", cluster, []Privilege{Admin}},
	{"SHOW SNAPSHOT", cluster, []Privilege{Admin}},
	{"DROP SNAPSHOT", cluster, []Privilege{Admin}},
	{"CREATE RESOURCE", cluster, []Privilege{Admin}},
	{"ALTER RESOURCE", cluster, []Privilege{Admin}},
	{"DROP RESOURCE", cluster, []Privilege{Admin}},
	{"ADMIN CLAIM RESOURCE", cluster, []Privilege{Admin}},
	{"SHOW RESOURCES", cluster, []Privilege{Admin}},
	{"CREATE STORAGE POLICY", cluster, []Privilege{Admin}},
	{"ALTER STORAGE POLICY", cluster, []Privilege{Admin}},
	{"DROP STORAGE POLICY", cluster, []Privilege{Admin}},
	{"SHOW STORAGE POLICY", cluster, []Privilege{Admin}},
	{"SHOW STORAGE POLICY USING", cluster, []Privilege{Admin}},
	{"BACKUP", database, []Privilege{Load}}, // also to cancel one
	{"SHOW BACKUP", database, []Privilege{Load}},
	{"RESTORE", cluster, []Privilege{Admin}},       // it reads the snapshots of any database
	{"BACKUP GLOBAL", cluster, []Privilege{Admin}}, // and all of root's, while root has no password to encrypt it
	{"RESTORE GLOBAL", cluster, []Privilege{Node}}, // and the user must be root
	{"SHOW RESTORE", database, []Privilege{Load}},

	{"CREATE ROUTINE LOAD", table, []Privilege{Load}},  // also to alter, pause, resume or stop a job, and for each of its batches
	{"CHANGE ROUTINE LOAD", within, []Privilege{Load}}, // of the tables that the user may load
	{"SHOW ROUTINE LOAD", login, nil},                  // likewise
	{"SHOW CREATE ROUTINE LOAD", login, nil},
	{"SHOW ROUTINE LOAD TASK", login, nil},
	{"ANY KAFKA BROKER", cluster, []Privilege{Admin}}, // while kafka_broker_white_list is empty
	{"ALTER ROUTINE LOAD OF OTHERS", cluster, []Privilege{Admin}},

	{"ALTER SYSTEM", cluster, []Privilege{Node}},
	{"ADMIN SET CONFIG", cluster, []Privilege{Admin}},
	{"ADMIN CLEAN TRASH", cluster, []Privilege{Admin}},
	{"ADMIN COMPACT TABLE", cluster, []Privilege{Admin}},
	{"ADMIN CONFIRM CLOCK", cluster, []Privilege{Admin}},
	{"ADMIN CHECK TABLET", cluster, []Privilege{Admin}},
	{"ADMIN REPAIR TABLE", cluster, []Privilege{Admin}}, // also to cancel it
	{"ADMIN SALVAGE TABLET", cluster, []Privilege{Admin}},

	{"SHOW DATABASES", login, nil}, // those that the user sees
	{"SHOW CATALOGS", login, nil},
	{"SHOW TABLES", within, objects},
	{"SHOW OPEN TABLES", login, nil},
	{"SHOW VIEWS", within, objects},
	{"SHOW VIEW", table, objects},
	{"SHOW CREATE VIEW", table, []Privilege{ShowView}},
	{"SHOW TABLE STATUS", within, objects},
	{"SHOW COLUMNS", table, objects},
	{"SHOW INDEX", table, objects},
	{"SHOW CREATE TABLE", table, objects},
	{"SHOW CREATE DATABASE", database, []Privilege{Alter, Create, Drop}},
	{"SHOW CREATE USER", cluster, []Privilege{Grant}},
	{"SHOW VARIABLES", login, nil},
	{"SHOW STATUS", login, nil},
	{"SHOW WARNINGS", login, nil},
	{"SHOW COUNT(*) WARNINGS", login, nil},
	{"SHOW ERRORS", login, nil},
	{"SHOW COUNT(*) ERRORS", login, nil},
	{"SHOW ENGINES", login, nil},
	{"SHOW COLLATION", login, nil},
	{"SHOW CHARSET", login, nil},
	{"SHOW QUERY PROFILE", login, nil}, // of those whose connections the user sees
	{"SHOW PROCESSLIST", login, nil},   // connections of one's own
	{"SHOW PROCESSLIST OF OTHERS", cluster, []Privilege{Admin}},
	{"SHOW TRASH", cluster, []Privilege{Admin, Node}},
	{"SHOW BACKENDS", cluster, []Privilege{Admin, Node}},
	{"SHOW FRONTENDS", cluster, []Privilege{Admin, Node}},
	{"SHOW FRONTENDS DISKS", cluster, []Privilege{Admin, Node}},
	{"SHOW FRONTEND CONFIG", cluster, []Privilege{Admin}},
	{"SHOW BACKEND CONFIG", cluster, []Privilege{Admin}},
	{"SHOW PARTITIONS", table, objects},
	{"SHOW DYNAMIC PARTITION TABLES", within, objects},
	{"SHOW CATALOG RECYCLE BIN", cluster, []Privilege{Admin}},
	{"SHOW TABLETS", cluster, []Privilege{Admin}},
	{"SHOW TABLET", cluster, []Privilege{Admin}},
	{"SHOW REPLICA STATUS", cluster, []Privilege{Admin}},
	{"SHOW REPLICA DISTRIBUTION", cluster, []Privilege{Admin}},
	{"SHOW TRANSACTION", within, []Privilege{Load}}, // of the tables that the user may load
	{"SHOW STREAM LOAD", within, []Privilege{Load}}, // likewise
	{"SHOW LOAD WARNINGS", login, nil},              // likewise
	{"SHOW LAST INSERT", login, nil},
	{"SHOW GRANTS", login, nil}, // one's own
	{"SHOW GRANTS FOR", cluster, []Privilege{Grant}},
	{"SHOW ALL GRANTS", cluster, []Privilege{Grant}},
	{"SHOW PROPERTY", login, nil}, // one's own
	{"SHOW PROPERTY FOR", cluster, []Privilege{Grant}},
	{"SHOW ALL PROPERTIES", cluster, []Privilege{Grant}},
	{"SHOW ROLES", cluster, []Privilege{Grant}},
	{"SHOW PRIVILEGES", login, nil},
	{"SHOW PLUGINS", login, nil},
	{"SHOW TRIGGERS", login, nil},
	{"SHOW EVENTS", login, nil},
	{"SHOW PROCEDURE STATUS", login, nil},
	{"SHOW FUNCTION STATUS", login, nil},
	{"SHOW DATA", within, objects}, // of the tables that the user sees
	{"SHOW DATA FROM", table, objects},
	{"SHOW DATA SKEW", table, objects},
	{"SHOW PROC", cluster, []Privilege{Admin, Node}},
	{"SHOW LOAD", login, nil}, // of the tables that the user may load
	{"SHOW ALTER TABLE COLUMN", login, nil},
	{"SHOW ALTER TABLE ROLLUP", login, nil},
	{"SHOW BUILD INDEX", login, nil},
	{"SHOW BACKGROUND JOBS", login, nil}, // on the objects that the user sees

	{"FE PUT /api/{db}/{table}/_stream_load", table, []Privilege{Load}},
	{"FE POST /api/{db}/{table}/_stream_load", table, []Privilege{Load}},
	{"FE PUT /api/{db}/_stream_load_2pc", within, []Privilege{Load}},
	{"FE PUT /api/{db}/{table}/_stream_load_2pc", within, []Privilege{Load}},
	{"FE PUT /api/_http_stream", table, []Privilege{Load}},
	{"FE PUT /api/{db}/{table}/_load", open, nil}, // refused to everybody
	{"FE GET /api/{db}/get_load_state", within, []Privilege{Load}},
	{"FE GET /api/{db}/{table}/_load_label", table, []Privilege{Load}},
	{"FE GET /api/{db}/{table}/_loaded_chunks", table, []Privilege{Load}},
	{"FE POST /api/{db}/{table}/_query_plan", table, []Privilege{Select}},
	{"FE GET /api/{db}/{table}/_schema", table, []Privilege{Select, Load}},
	{"FE GET /api/internal/{db}/{table}/_schema", table, []Privilege{Select, Load}},
	{"FE GET /api/{db}/{table}/_count", table, []Privilege{Select}},
	{"FE GET /api/enable_light_schema_change/{db}/{table}", table, []Privilege{Select, Load, Alter}},
	{"FE POST /api/query/{catalog}/{db}", login, nil}, // and what the statement needs
	{"FE GET /rest/v2/manager/node/frontends", cluster, []Privilege{Admin, Node}},
	{"FE GET /rest/v2/manager/node/backends", cluster, []Privilege{Admin, Node}},
	{"FE GET /api/health", open, nil},
	{"FE GET /api/bootstrap", open, nil}, // it says more to who has the cluster token
	{"FE GET /api/backends", login, nil},
	{"FE GET /api/get_wal_size", cluster, []Privilege{Admin, Node}},
	{"FE GET /api/check_decommission", cluster, []Privilege{Admin, Node}},
	{"FE GET /api/_set_config", cluster, []Privilege{Admin}},
	{"FE GET /api/show_proc", cluster, []Privilege{Admin, Node}},
	{"FE /prometheus/{db}/api/v1/{path...}", login, nil}, // and SELECT on the tables that it reads
	{"FE /iceberg/", login, nil},                         // and SELECT on the tables that it lists and loads
	{"FE GET /metrics", open, nil},                       // and what SHOW PROC needs, to see names
	{"FE GET /api/ca.pem", open, nil},
	{"FE /dorisgo/", table, []Privilege{Select}}, // of the user whose key has signed
	{"FE /dorisgo", table, []Privilege{Select}},
	{"FE GET /debug/pprof/", cluster, []Privilege{Admin}},
	{"FE GET /monitoring/{file}", open, nil},
	{"FE GET /{$}", open, nil},
	{"FE GET /ui/{file}", open, nil},
	{"FE POST /ui/sign-in", open, nil},
	{"FE POST /ui/sign-out", login, nil},
	{"FE GET /ui/events", login, nil}, // and what the statements need that show the same
	{"FE POST /ui/sql", login, nil},
	{"FE GET /ui/columns", login, nil}, // and what SHOW COLUMNS needs
	{"FE POST /ui/preview", table, []Privilege{Load}},
	{"FE POST /ui/import", table, []Privilege{Load}}, // and what CREATE needs, for a new table
	{"FE /", open, nil},

	{"BE PUT /api/{db}/{table}/_stream_load", table, []Privilege{Load}},
	{"BE POST /api/{db}/{table}/_stream_load", table, []Privilege{Load}},
	{"BE PUT /api/_http_stream", table, []Privilege{Load}},
	{"BE PUT /api/{db}/_stream_load_2pc", within, []Privilege{Load}},
	{"BE PUT /api/{db}/{table}/_stream_load_2pc", within, []Privilege{Load}},
	{"BE PUT /api/{db}/{table}/_stream_load_forward", cluster, []Privilege{Load}},
	{"BE GET /api/_load_error_log", open, nil}, // names cannot be guessed
	{"BE GET /api/health", open, nil},
	{"BE GET /metrics", open, nil},
	{"BE GET /api/show_config", cluster, []Privilege{Admin}},
	{"BE POST /api/update_config", cluster, []Privilege{Admin}},
	{"BE GET /api/orphans", cluster, []Privilege{Admin}},
	{"BE GET /api/orphans/{partition}/{tablet}", cluster, []Privilege{Admin}},
	{"BE DELETE /api/orphans/{partition}", cluster, []Privilege{Admin}},
	{"BE /dorisgo/", table, []Privilege{Select}}, // of the user whose key has signed
	{"BE /dorisgo", table, []Privilege{Select}},
	{"BE GET /debug/pprof/", cluster, []Privilege{Admin}},
	{"BE /", open, nil},

	// Direct writes also need what the statements need that make their tables and columns.
	{"FE BE POST /api/v2/write", table, []Privilege{Load}},
	{"FE BE POST /write", table, []Privilege{Load}},
	{"FE BE GET /ping", open, nil},
	{"FE BE GET /health", open, nil},
	{"FE BE /query", login, nil},
	{"FE BE POST /v1/{signal}", table, []Privilege{Load}},
	{"FE BE POST /otlp/{db}/v1/{signal}", table, []Privilege{Load}},
	{"FE BE POST /prometheus/{db}/api/v1/write", table, []Privilege{Load}},
	{"FE BE /elasticsearch/{db}/_bulk", table, []Privilege{Load}},
	{"FE BE /elasticsearch/{db}/{index}/_bulk", table, []Privilege{Load}},
	{"FE BE /elasticsearch/{db}/_bulk/{$}", table, []Privilege{Load}},
	{"FE BE /elasticsearch/{db}/{index}/_bulk/{$}", table, []Privilege{Load}},
	{"FE BE /elasticsearch/{db}", login, nil},
	{"FE BE /elasticsearch/{db}/{path...}", login, nil},
}

var byName = map[string]*Rule{}

func init() {
	for i := range rules {
		byName[rules[i].Name] = &rules[i]
	}
}

// For is the rule of a kind of statement or of a route, nil if it has no row.
func For(name string) *Rule { return byName[name] }

// Open reports whether the rule asks for no login.
func (r *Rule) Open() bool { return r.on == open }

// AnyTable is the rule for a request whose tables are not known yet.
func (r *Rule) AnyTable() *Rule { return &Rule{r.Name, within, r.any} }

// Needs is the rule in words, for docs/http.md.
func (r *Rule) Needs() string {
	names := make([]string, len(r.any))
	for i, p := range r.any {
		names[i] = string(p) + "_PRIV"
	}
	return strings.Join(names, " or ") + [...]string{
		open: "no login", login: "a login", cluster: " on `*.*`",
		database: " on the database", within: " on the database or a table in it", table: " on the table",
	}[r.on]
}

// Who is a user, as errors name it.
type Who struct{ User, Host string }

// Check refuses who lacks the privilege, on the database and table that the request
// names. A request without a rule is refused, and so is any change to a table of bad rows
// but TRUNCATE.
func (r *Rule) Check(a Accounts, who Who, on meta.Scope) error {
	if r == nil {
		return doriserr.New(doriserr.Internal, "the request has no row in the table of privileges")
	}
	if r.on > cluster && on.DB == "" {
		return doriserr.New(doriserr.NoDatabase, "No database selected")
	}
	var room [8]meta.Grant // every write is checked, and most users' rights fit here
	rights := appendRights(room[:0], a, who.User)
	switch r.on {
	case cluster:
		if !rights.allowAny(r.any, meta.Scope{}) {
			return doriserr.New(doriserr.NoGlobalPrivilege, "Access denied; you need (at least one of) the (%s) privilege(s) for this operation", r.privileges())
		}
	case database, within:
		on.Table = ""
		if !rights.allowAny(r.any, on) && (r.on == database || !rights.within(r.any, on.DB)) {
			return doriserr.New(doriserr.NoDatabasePrivilege, "Access denied for user '%s' to database '%s'", who.User, on.DB)
		}
	case table:
		if !rights.allowAny(r.any, on) {
			command := r.Name
			if len(r.any) == 1 {
				command = r.privileges()
			}
			return doriserr.New(doriserr.NoPrivilege, "%s command denied to user '%s'@'%s' for table '%s.%s'", command, who.User, who.Host, on.DB, on.Table)
		}
		if !slices.Contains(r.any, Select) && r.Name != "TRUNCATE TABLE" {
			return meta.CheckNotRejected(on.Table)
		}
	}
	return nil
}

// AllowsHistory reports whether the rule's requests may name the history table of a materialized view.
func (r *Rule) AllowsHistory() bool {
	return r.on != table || slices.Contains(r.any, Select) || slices.Contains([]string{"DELETE", "TRUNCATE TABLE", "RECOVER TABLE"}, r.Name)
}

func (r *Rule) privileges() string {
	names := make([]string, len(r.any))
	for i, p := range r.any {
		names[i] = string(p)
	}
	return strings.Join(names, ", ")
}
