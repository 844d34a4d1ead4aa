package ddl

import "strings"

// ShowKind says what a Show shows. Its text is the words of the statement, by which package priv knows it.
type ShowKind string

// The kinds of SHOW. They are tried in this order: what starts like another one stands first.
var (
	ShowDatabases       = form(onCatalog, "DATABASES", "SCHEMAS")
	ShowCatalogs        = form(onNothing, "CATALOGS")
	ShowTables          = form(onDatabase, "TABLES")
	ShowOpenTables      = form(onDatabase, "OPEN TABLES")
	ShowViews           = form(onDatabase, "VIEWS")
	ShowView            = form(onTable, "VIEW")
	ShowCreateView      = form(namedTable, "CREATE VIEW", "CREATE MATERIALIZED VIEW")
	ShowTableStatus     = form(onDatabase, "TABLE STATUS")
	ShowColumns         = form(onTable, "COLUMNS", "FIELDS")
	ShowIndex           = form(onTable, "INDEX", "INDEXES", "KEY", "KEYS")
	ShowCreateTable     = form(namedTable, "CREATE TABLE")
	ShowCreateDatabase  = form(namedDatabase, "CREATE DATABASE", "CREATE SCHEMA")
	ShowCreateUser      = form(forUser, "CREATE USER")
	ShowVariables       = form(onNothing, "VARIABLES")
	ShowStatus          = form(onNothing, "STATUS")
	ShowWarnings        = form(onNothing, "WARNINGS")
	ShowWarningCount    = form(onNothing, "COUNT(*) WARNINGS")
	ShowErrors          = form(onNothing, "ERRORS")
	ShowErrorCount      = form(onNothing, "COUNT(*) ERRORS")
	ShowEngines         = form(onNothing, "ENGINES", "STORAGE ENGINES")
	ShowCollation       = form(onNothing, "COLLATION")
	ShowCharset         = form(onNothing, "CHARSET", "CHARACTER SET", "CHAR SET")
	ShowProcesslist     = form(onNothing, "PROCESSLIST")
	ShowBackends        = form(onNothing, "BACKENDS")
	ShowBackendConfig   = form(onNothing, "BACKEND CONFIG")
	ShowFrontendsDisks  = form(onNothing, "FRONTENDS DISKS")
	ShowFrontends       = form(onNothing, "FRONTENDS")
	ShowFrontendConfig  = form(onNothing, "FRONTEND CONFIG", "FRONTEND CONFIGS")
	ShowPartitions      = form(onTable, "PARTITIONS", "TEMPORARY PARTITIONS")
	ShowDynamicTables   = form(onDatabase, "DYNAMIC PARTITION TABLES")
	ShowRecycleBin      = form(onNothing, "CATALOG RECYCLE BIN")
	ShowTrash           = form(onBackends, "TRASH")
	ShowTablets         = form(onPartitions, "TABLETS")
	ShowTablet          = form(namedID, "TABLET")
	ShowReplicaStatus   = form(onPartitions, "REPLICA STATUS")
	ShowReplicaSpread   = form(onPartitions, "REPLICA DISTRIBUTION")
	ShowTransaction     = form(onDatabase, "TRANSACTION")
	ShowLastInsert      = form(onNothing, "LAST INSERT")
	ShowAllGrants       = form(onNothing, "ALL GRANTS")
	ShowGrants          = form(forUser, "GRANTS")
	ShowProperty        = form(forUser, "PROPERTY")
	ShowAllProperties   = form(onNothing, "ALL PROPERTIES")
	ShowRoles           = form(onNothing, "ROLES")
	ShowPrivileges      = form(onNothing, "PRIVILEGES")
	ShowBackup          = form(onDatabase, "BACKUP")
	ShowRestore         = form(onDatabase, "RESTORE")
	ShowRepositories    = form(onNothing, "REPOSITORIES")
	ShowCreateRepo      = form(namedRepo, "CREATE REPOSITORY FOR")
	ShowSnapshot        = form(namedRepo, "SNAPSHOT ON")
	ShowResources       = form(onNothing, "RESOURCES")
	ShowPolicyUsing     = form(forPolicy, "STORAGE POLICY USING")
	ShowStoragePolicy   = form(onNothing, "STORAGE POLICY", "STORAGE POLICIES")
	ShowPlugins         = form(onNothing, "PLUGINS")
	ShowTriggers        = form(onDatabase, "TRIGGERS")
	ShowEvents          = form(onDatabase, "EVENTS")
	ShowProcedureStatus = form(onNothing, "PROCEDURE STATUS")
	ShowFunctionStatus  = form(onNothing, "FUNCTION STATUS")
	ShowDataSkew        = form(onPartitions, "DATA SKEW")
	ShowData            = form(onMaybeTable, "DATA")
	ShowProc            = form(namedPath, "PROC")
	ShowQueryProfile    = form(maybePath, "QUERY PROFILE")
	ShowLoadWarnings    = form(namedPath, "LOAD WARNINGS ON")
	ShowLoad            = form(onDatabase, "LOAD")
	ShowStreamLoad      = form(onDatabase, "STREAM LOAD")
	ShowRoutineTasks    = form(onDatabase, "ROUTINE LOAD TASK")
	ShowRoutineLoad     = form(forJob, "ROUTINE LOAD", "ALL ROUTINE LOAD")
	ShowCreateRoutine   = form(forJob, "CREATE ROUTINE LOAD", "ALL CREATE ROUTINE LOAD")
	ShowBackgroundJobs  = form(onNothing, "BACKGROUND JOBS")
	ShowBuildIndex      = form(onDatabase, "BUILD INDEX")
	ShowAlterColumn     = form(onDatabase, "ALTER TABLE COLUMN")
	ShowAlterRollup     = form(onDatabase, "ALTER TABLE ROLLUP", "ALTER TABLE MATERIALIZED VIEW")
)

// showObject says what may follow the words of a form.
type showObject uint8

const (
	onNothing     showObject = iota
	onCatalog                // [FROM|IN catalog]
	onDatabase               // [FROM|IN db]
	onTable                  // FROM|IN table [FROM|IN db]
	onMaybeTable             // [FROM|IN table [FROM|IN db]]
	onPartitions             // FROM|IN table [[TEMPORARY] PARTITION[S] (p, ...)]
	onBackends               // [ON "host:port" | ON ("host:port", ...)]
	namedTable               // table
	namedDatabase            // db
	namedRepo                // repository
	namedID                  // number or 'host:port'
	namedPath                // 'path'
	maybePath                // ['path']
	forUser                  // [FOR user]
	forPolicy                // [FOR policy]
	forJob                   // [FOR [db.]job | FROM|IN db]
)

// showForm is one spelling of a kind of SHOW; LIKE, WHERE, ORDER BY and LIMIT may follow any.
type showForm struct {
	words  []string
	kind   ShowKind
	object showObject
}

var showForms []showForm

// form adds the spellings of a kind to showForms. The first one names the kind, without a FOR or ON at its end.
func form(object showObject, spellings ...string) ShowKind {
	kind := ShowKind(strings.TrimSuffix(strings.TrimSuffix(spellings[0], " FOR"), " ON"))
	for _, text := range spellings {
		showForms = append(showForms, showForm{strings.Fields(strings.ReplaceAll(text, "(*)", " ( * )")), kind, object})
	}
	return kind
}
