package ddl

// ShowKind says what a Show shows.
type ShowKind string

// The kinds of SHOW. Their texts are the words of the statement, for logs.
const (
	ShowDatabases       ShowKind = "DATABASES"
	ShowCatalogs        ShowKind = "CATALOGS"
	ShowTables          ShowKind = "TABLES"
	ShowOpenTables      ShowKind = "OPEN TABLES"
	ShowViews           ShowKind = "VIEWS"
	ShowView            ShowKind = "VIEW"
	ShowCreateView      ShowKind = "CREATE VIEW"
	ShowTableStatus     ShowKind = "TABLE STATUS"
	ShowColumns         ShowKind = "COLUMNS"
	ShowIndex           ShowKind = "INDEX"
	ShowCreateTable     ShowKind = "CREATE TABLE"
	ShowCreateDatabase  ShowKind = "CREATE DATABASE"
	ShowCreateUser      ShowKind = "CREATE USER"
	ShowVariables       ShowKind = "VARIABLES"
	ShowStatus          ShowKind = "STATUS"
	ShowWarnings        ShowKind = "WARNINGS"
	ShowWarningCount    ShowKind = "COUNT(*) WARNINGS"
	ShowErrors          ShowKind = "ERRORS"
	ShowErrorCount      ShowKind = "COUNT(*) ERRORS"
	ShowEngines         ShowKind = "ENGINES"
	ShowCollation       ShowKind = "COLLATION"
	ShowCharset         ShowKind = "CHARSET"
	ShowProcesslist     ShowKind = "PROCESSLIST"
	ShowBackends        ShowKind = "BACKENDS"
	ShowFrontends       ShowKind = "FRONTENDS"
	ShowFrontendsDisks  ShowKind = "FRONTENDS DISKS"
	ShowFrontendConfig  ShowKind = "FRONTEND CONFIG"
	ShowBackendConfig   ShowKind = "BACKEND CONFIG"
	ShowPartitions      ShowKind = "PARTITIONS"
	ShowDynamicTables   ShowKind = "DYNAMIC PARTITION TABLES"
	ShowRecycleBin      ShowKind = "CATALOG RECYCLE BIN"
	ShowTrash           ShowKind = "TRASH"
	ShowTablets         ShowKind = "TABLETS"
	ShowTablet          ShowKind = "TABLET"
	ShowReplicaStatus   ShowKind = "REPLICA STATUS"
	ShowReplicaSpread   ShowKind = "REPLICA DISTRIBUTION"
	ShowTransaction     ShowKind = "TRANSACTION"
	ShowLastInsert      ShowKind = "LAST INSERT"
	ShowGrants          ShowKind = "GRANTS"
	ShowProperty        ShowKind = "PROPERTY"
	ShowAllProperties   ShowKind = "ALL PROPERTIES"
	ShowAllGrants       ShowKind = "ALL GRANTS"
	ShowRoles           ShowKind = "ROLES"
	ShowPrivileges      ShowKind = "PRIVILEGES"
	ShowBackup          ShowKind = "BACKUP"
	ShowRestore         ShowKind = "RESTORE"
	ShowRepositories    ShowKind = "REPOSITORIES"
	ShowCreateRepo      ShowKind = "CREATE REPOSITORY"
	ShowSnapshot        ShowKind = "SNAPSHOT"
	ShowResources       ShowKind = "RESOURCES"
	ShowStoragePolicy   ShowKind = "STORAGE POLICY"
	ShowPolicyUsing     ShowKind = "STORAGE POLICY USING"
	ShowPlugins         ShowKind = "PLUGINS"
	ShowTriggers        ShowKind = "TRIGGERS"
	ShowEvents          ShowKind = "EVENTS"
	ShowProcedureStatus ShowKind = "PROCEDURE STATUS"
	ShowFunctionStatus  ShowKind = "FUNCTION STATUS"
	ShowData            ShowKind = "DATA"
	ShowDataSkew        ShowKind = "DATA SKEW"
	ShowProc            ShowKind = "PROC"
	ShowQueryProfile    ShowKind = "QUERY PROFILE"
	ShowLoad            ShowKind = "LOAD"
	ShowLoadWarnings    ShowKind = "LOAD WARNINGS"
	ShowStreamLoad      ShowKind = "STREAM LOAD"
	ShowRoutineLoad     ShowKind = "ROUTINE LOAD"
	ShowRoutineTasks    ShowKind = "ROUTINE LOAD TASK"
	ShowCreateRoutine   ShowKind = "CREATE ROUTINE LOAD"
	ShowBackgroundJobs  ShowKind = "BACKGROUND JOBS"
	ShowBuildIndex      ShowKind = "BUILD INDEX"
	ShowAlterColumn     ShowKind = "ALTER TABLE COLUMN"
	ShowAlterRollup     ShowKind = "ALTER TABLE ROLLUP"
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
	namedRepo                // repository or storage policy
	namedID                  // number or 'host:port'
	namedPath                // 'path'
	maybePath                // ['path']
	forUser                  // [FOR user]
	forJob                   // [FOR [db.]job | FROM|IN db]
)

// showForm is one form of SHOW; LIKE, WHERE, ORDER BY and LIMIT may follow any.
type showForm struct {
	words  []string
	kind   ShowKind
	object showObject
	// full allows FULL, scope GLOBAL and SESSION before the words.
	full, scope bool
}

func form(kind ShowKind, object showObject, words ...string) showForm {
	return showForm{words: words, kind: kind, object: object}
}

func fullForm(kind ShowKind, object showObject, words ...string) showForm {
	return showForm{words: words, kind: kind, object: object, full: true}
}

func scopedForm(kind ShowKind, words ...string) showForm {
	return showForm{words: words, kind: kind, scope: true}
}

// showForms are tried in order: what starts like another one stands first.
var showForms = []showForm{
	form(ShowDatabases, onCatalog, "DATABASES"),
	form(ShowDatabases, onCatalog, "SCHEMAS"),
	form(ShowCatalogs, onNothing, "CATALOGS"),
	fullForm(ShowTables, onDatabase, "TABLES"),
	form(ShowOpenTables, onDatabase, "OPEN", "TABLES"),
	fullForm(ShowViews, onDatabase, "VIEWS"),
	form(ShowView, onTable, "VIEW"),
	form(ShowCreateView, namedTable, "CREATE", "VIEW"),
	form(ShowCreateView, namedTable, "CREATE", "MATERIALIZED", "VIEW"),
	form(ShowTableStatus, onDatabase, "TABLE", "STATUS"),
	fullForm(ShowColumns, onTable, "COLUMNS"),
	fullForm(ShowColumns, onTable, "FIELDS"),
	form(ShowIndex, onTable, "INDEX"),
	form(ShowIndex, onTable, "INDEXES"),
	form(ShowIndex, onTable, "KEY"),
	form(ShowIndex, onTable, "KEYS"),
	form(ShowCreateTable, namedTable, "CREATE", "TABLE"),
	form(ShowCreateDatabase, namedDatabase, "CREATE", "DATABASE"),
	form(ShowCreateDatabase, namedDatabase, "CREATE", "SCHEMA"),
	form(ShowCreateUser, forUser, "CREATE", "USER"),
	scopedForm(ShowVariables, "VARIABLES"),
	scopedForm(ShowStatus, "STATUS"),
	form(ShowWarnings, onNothing, "WARNINGS"),
	form(ShowWarningCount, onNothing, "COUNT"),
	form(ShowErrors, onNothing, "ERRORS"),
	form(ShowErrorCount, onNothing, "COUNT"),
	form(ShowEngines, onNothing, "STORAGE", "ENGINES"),
	form(ShowEngines, onNothing, "ENGINES"),
	form(ShowCollation, onNothing, "COLLATION"),
	form(ShowCharset, onNothing, "CHARSET"),
	form(ShowCharset, onNothing, "CHARACTER", "SET"),
	form(ShowCharset, onNothing, "CHAR", "SET"),
	fullForm(ShowProcesslist, onNothing, "PROCESSLIST"),
	form(ShowBackends, onNothing, "BACKENDS"),
	form(ShowBackendConfig, onNothing, "BACKEND", "CONFIG"),
	form(ShowFrontendsDisks, onNothing, "FRONTENDS", "DISKS"),
	form(ShowFrontends, onNothing, "FRONTENDS"),
	form(ShowFrontendConfig, onNothing, "FRONTEND", "CONFIG"),
	form(ShowFrontendConfig, onNothing, "FRONTEND", "CONFIGS"),
	form(ShowPartitions, onTable, "PARTITIONS"),
	form(ShowPartitions, onTable, "TEMPORARY", "PARTITIONS"),
	form(ShowDynamicTables, onDatabase, "DYNAMIC", "PARTITION", "TABLES"),
	form(ShowRecycleBin, onNothing, "CATALOG", "RECYCLE", "BIN"),
	form(ShowTrash, onBackends, "TRASH"),
	form(ShowTablets, onPartitions, "TABLETS"),
	form(ShowTablet, namedID, "TABLET"),
	form(ShowReplicaStatus, onPartitions, "REPLICA", "STATUS"),
	form(ShowReplicaSpread, onPartitions, "REPLICA", "DISTRIBUTION"),
	form(ShowTransaction, onDatabase, "TRANSACTION"),
	form(ShowLastInsert, onNothing, "LAST", "INSERT"),
	form(ShowAllGrants, onNothing, "ALL", "GRANTS"),
	form(ShowGrants, forUser, "GRANTS"),
	form(ShowProperty, forUser, "PROPERTY"),
	form(ShowAllProperties, onNothing, "ALL", "PROPERTIES"),
	form(ShowRoles, onNothing, "ROLES"),
	form(ShowPrivileges, onNothing, "PRIVILEGES"),
	form(ShowBackup, onDatabase, "BACKUP"),
	form(ShowRestore, onDatabase, "RESTORE"),
	form(ShowRepositories, onNothing, "REPOSITORIES"),
	form(ShowCreateRepo, namedRepo, "CREATE", "REPOSITORY", "FOR"),
	form(ShowSnapshot, namedRepo, "SNAPSHOT", "ON"),
	form(ShowResources, onNothing, "RESOURCES"),
	form(ShowPolicyUsing, namedRepo, "STORAGE", "POLICY", "USING", "FOR"),
	form(ShowPolicyUsing, onNothing, "STORAGE", "POLICY", "USING"),
	form(ShowStoragePolicy, onNothing, "STORAGE", "POLICY"),
	form(ShowStoragePolicy, onNothing, "STORAGE", "POLICIES"),
	form(ShowPlugins, onNothing, "PLUGINS"),
	fullForm(ShowTriggers, onDatabase, "TRIGGERS"),
	form(ShowEvents, onDatabase, "EVENTS"),
	form(ShowProcedureStatus, onNothing, "PROCEDURE", "STATUS"),
	form(ShowFunctionStatus, onNothing, "FUNCTION", "STATUS"),
	form(ShowDataSkew, onPartitions, "DATA", "SKEW"),
	form(ShowData, onMaybeTable, "DATA"),
	form(ShowProc, namedPath, "PROC"),
	form(ShowQueryProfile, maybePath, "QUERY", "PROFILE"),
	form(ShowLoadWarnings, namedPath, "LOAD", "WARNINGS", "ON"),
	form(ShowLoad, onDatabase, "LOAD"),
	form(ShowStreamLoad, onDatabase, "STREAM", "LOAD"),
	form(ShowRoutineTasks, onDatabase, "ROUTINE", "LOAD", "TASK"),
	form(ShowRoutineLoad, forJob, "ROUTINE", "LOAD"),
	form(ShowRoutineLoad, forJob, "ALL", "ROUTINE", "LOAD"),
	form(ShowCreateRoutine, forJob, "CREATE", "ROUTINE", "LOAD"),
	form(ShowCreateRoutine, forJob, "ALL", "CREATE", "ROUTINE", "LOAD"),
	form(ShowBackgroundJobs, onNothing, "BACKGROUND", "JOBS"),
	form(ShowBuildIndex, onDatabase, "BUILD", "INDEX"),
	form(ShowAlterColumn, onDatabase, "ALTER", "TABLE", "COLUMN"),
	form(ShowAlterRollup, onDatabase, "ALTER", "TABLE", "ROLLUP"),
	form(ShowAlterRollup, onDatabase, "ALTER", "TABLE", "MATERIALIZED", "VIEW"),
}
