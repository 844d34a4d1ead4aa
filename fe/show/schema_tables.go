package show

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// schemaTable is a table of information_schema.
type schemaTable struct {
	*meta.Table
	// rows adds those that the user may see. nil is for what dorisgo does not have: routines, triggers.
	rows func(r *schemaReader) error
	// timeless tables do not read the catalog and work without a leader.
	timeless bool
}

// schemaTables are the tables by name: Doris' with Doris' columns, the others as MySQL
// has them; slow_queries is our own. A column is a name and its type: a number is the length of a VARCHAR, and
// nothing is VARCHAR(64).
var schemaTables = map[string]*schemaTable{}

func init() {
	for _, def := range []struct {
		name, columns string
		rows          func(r *schemaReader) error
	}{
		{"character_sets", "CHARACTER_SET_NAME:512 DEFAULT_COLLATE_NAME DESCRIPTION MAXLEN:bigint", fromShow(ddl.ShowCharset, 0, 2, 1, 3)},
		{"check_constraints", "CONSTRAINT_CATALOG CONSTRAINT_SCHEMA CONSTRAINT_NAME CHECK_CLAUSE:text", perTable((*schemaReader).checkConstraints)},
		{"collation_character_set_applicability", "COLLATION_NAME CHARACTER_SET_NAME", fromShow(ddl.ShowCollation, 0, 1)},
		{"collations", "COLLATION_NAME:512 CHARACTER_SET_NAME ID:bigint IS_DEFAULT IS_COMPILED SORTLEN:bigint", fromShow(ddl.ShowCollation, 0, 1, 2, 3, 4, 5)},
		{"column_privileges", "GRANTEE:128 TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME COLUMN_NAME PRIVILEGE_TYPE IS_GRANTABLE:3", nil},
		{"column_statistics", "SCHEMA_NAME TABLE_NAME COLUMN_NAME HISTOGRAM:json", nil},
		{"columns", `TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME COLUMN_NAME ORDINAL_POSITION:bigint COLUMN_DEFAULT:1024 IS_NULLABLE:3 DATA_TYPE
			CHARACTER_MAXIMUM_LENGTH:bigint CHARACTER_OCTET_LENGTH:bigint NUMERIC_PRECISION:bigint NUMERIC_SCALE:bigint DATETIME_PRECISION:bigint
			CHARACTER_SET_NAME:32 COLLATION_NAME:32 COLUMN_TYPE:32 COLUMN_KEY:3 EXTRA:27 PRIVILEGES:80 COLUMN_COMMENT:255 COLUMN_SIZE:bigint
			DECIMAL_DIGITS:bigint GENERATION_EXPRESSION SRS_ID:bigint`, perTable((*schemaReader).columns)},
		{"engines", "ENGINE SUPPORT:8 COMMENT:80 TRANSACTIONS:3 XA:3 SAVEPOINTS:3", fromShow(ddl.ShowEngines, 0, 1, 2, 3, 4, 5)},
		{"events", `EVENT_CATALOG EVENT_SCHEMA EVENT_NAME DEFINER:77 TIME_ZONE EVENT_BODY:8 EVENT_DEFINITION:512 EVENT_TYPE:9 EXECUTE_AT:datetime
			INTERVAL_VALUE:256 INTERVAL_FIELD:18 SQL_MODE:8192 STARTS:datetime ENDS:datetime STATUS:18 ON_COMPLETION:12 CREATED:datetime
			LAST_ALTERED:datetime LAST_EXECUTED:datetime EVENT_COMMENT ORIGINATOR:int CHARACTER_SET_CLIENT:32 COLLATION_CONNECTION:32
			DATABASE_COLLATION:32`, nil},
		{"files", `FILE_ID:bigint FILE_NAME:text FILE_TYPE:256 TABLESPACE_NAME:256 TABLE_CATALOG:16 TABLE_SCHEMA:text TABLE_NAME:text
			LOGFILE_GROUP_NAME:256 LOGFILE_GROUP_NUMBER:bigint ENGINE FULLTEXT_KEYS:text DELETED_ROWS:text UPDATE_COUNT:text FREE_EXTENTS:bigint
			TOTAL_EXTENTS:bigint EXTENT_SIZE:bigint INITIAL_SIZE:bigint MAXIMUM_SIZE:bigint AUTOEXTEND_SIZE:bigint CREATION_TIME:text
			LAST_UPDATE_TIME:text LAST_ACCESS_TIME:text RECOVER_TIME:text TRANSACTION_COUNTER:text VERSION:bigint ROW_FORMAT:256 TABLE_ROWS:text
			AVG_ROW_LENGTH:text DATA_LENGTH:text MAX_DATA_LENGTH:text INDEX_LENGTH:text DATA_FREE:bigint CREATE_TIME:text UPDATE_TIME:text
			CHECK_TIME:text CHECKSUM:text STATUS:256 EXTRA:256`, nil},
		{"global_status", "VARIABLE_NAME VARIABLE_VALUE:1024", fromShow(ddl.ShowStatus, 0, 1)},
		{"global_variables", "VARIABLE_NAME VARIABLE_VALUE:1024 DEFAULT_VALUE:1024 CHANGED:4", fromShowOf(&ddl.Show{Kind: ddl.ShowVariables, Scope: ddl.GlobalScope}, 0, 1, 2, 3)},
		{"key_column_usage", `CONSTRAINT_CATALOG CONSTRAINT_SCHEMA CONSTRAINT_NAME TABLE_CATALOG TABLE_SCHEMA TABLE_NAME COLUMN_NAME
			ORDINAL_POSITION:bigint POSITION_IN_UNIQUE_CONSTRAINT:bigint REFERENCED_TABLE_SCHEMA REFERENCED_TABLE_NAME REFERENCED_COLUMN_NAME`, perTable((*schemaReader).keyColumnUsage)},
		{"parameters", `SPECIFIC_CATALOG SPECIFIC_SCHEMA SPECIFIC_NAME ORDINAL_POSITION:77 PARAMETER_MODE:77 PARAMETER_NAME:77 DATA_TYPE
			CHARACTER_OCTET_LENGTH NUMERIC_PRECISION:512 NUMERIC_SCALE DATETIME_PRECISION CHARACTER_SET_NAME:256 COLLATION_NAME DTD_IDENTIFIER
			ROUTINE_TYPE DATA_TYPEDTD_IDENDS CHARACTER_MAXIMUM_LENGTH:bigint`, nil},
		{"partitions", `TABLE_CATALOG TABLE_SCHEMA TABLE_NAME PARTITION_NAME SUBPARTITION_NAME PARTITION_ORDINAL_POSITION:int
			SUBPARTITION_ORDINAL_POSITION:int PARTITION_METHOD:13 SUBPARTITION_METHOD:13 PARTITION_EXPRESSION:2048 SUBPARTITION_EXPRESSION:2048
			PARTITION_DESCRIPTION:text TABLE_ROWS:bigint AVG_ROW_LENGTH:bigint DATA_LENGTH:bigint MAX_DATA_LENGTH:bigint INDEX_LENGTH:bigint
			DATA_FREE:bigint CREATE_TIME:bigint UPDATE_TIME:datetime CHECK_TIME:datetime CHECKSUM:bigint PARTITION_COMMENT:text NODEGROUP:256
			TABLESPACE_NAME:268`, (*schemaReader).partitions},
		{"plugins", `PLUGIN_NAME PLUGIN_VERSION:20 PLUGIN_STATUS:10 PLUGIN_TYPE:80 PLUGIN_TYPE_VERSION:20 PLUGIN_LIBRARY PLUGIN_LIBRARY_VERSION:20
			PLUGIN_AUTHOR PLUGIN_DESCRIPTION:text PLUGIN_LICENSE:80 LOAD_OPTION`, nil},
		{"processlist", `CURRENT_CONNECTED:16 ID:bigint USER:32 HOST:261 LOGIN_TIME:datetime CATALOG DB COMMAND:16 TIME:int STATE QUERY_ID:256 INFO:65533
			FE CLOUD_CLUSTER`, fromShow(ddl.ShowProcesslist, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13)},
		{"profiling", `QUERY_ID:int SEQ:int STATE:30 DURATION:double CPU_USER:double CPU_SYSTEM:double CONTEXT_VOLUNTARY:int CONTEXT_INVOLUNTARY:int
			BLOCK_OPS_IN:int BLOCK_OPS_OUT:int MESSAGES_SENT:int MESSAGES_RECEIVED:int PAGE_FAULTS_MAJOR:int PAGE_FAULTS_MINOR:int SWAPS:int
			SOURCE_FUNCTION:30 SOURCE_FILE:20 SOURCE_LINE:int`, nil},
		{"referential_constraints", `CONSTRAINT_CATALOG CONSTRAINT_SCHEMA CONSTRAINT_NAME UNIQUE_CONSTRAINT_CATALOG UNIQUE_CONSTRAINT_SCHEMA
			UNIQUE_CONSTRAINT_NAME MATCH_OPTION UPDATE_RULE DELETE_RULE TABLE_NAME REFERENCED_TABLE_NAME`, perTable((*schemaReader).referentialConstraints)},
		{"routines", `SPECIFIC_NAME ROUTINE_CATALOG ROUTINE_SCHEMA ROUTINE_NAME ROUTINE_TYPE DTD_IDENTIFIER ROUTINE_BODY ROUTINE_DEFINITION EXTERNAL_NAME
			EXTERNAL_LANGUAGE PARAMETER_STYLE IS_DETERMINISTIC SQL_DATA_ACCESS SQL_PATH SECURITY_TYPE CREATED:datetime LAST_ALTERED:datetime SQL_MODE
			ROUTINE_COMMENT DEFINER CHARACTER_SET_CLIENT COLLATION_CONNECTION DATABASE_COLLATION`, nil},
		{"schema_privileges", "GRANTEE:81 TABLE_CATALOG:512 TABLE_SCHEMA PRIVILEGE_TYPE IS_GRANTABLE:3", grantedOn(1)},
		{"schemata", "CATALOG_NAME:512 SCHEMA_NAME:32 DEFAULT_CHARACTER_SET_NAME:32 DEFAULT_COLLATION_NAME:32 SQL_PATH:512 DEFAULT_ENCRYPTION:3", (*schemaReader).schemata},
		{"session_status", "VARIABLE_NAME VARIABLE_VALUE:1024", fromShow(ddl.ShowStatus, 0, 1)},
		{"session_variables", "VARIABLE_NAME VARIABLE_VALUE:1024 DEFAULT_VALUE:1024 CHANGED:4", fromShow(ddl.ShowVariables, 0, 1, 2, 3)},
		{"slow_queries", "START_TIME:datetime QUERY_TIME_MS:bigint USER HOST:261 DB RETURN_ROWS:bigint ERROR:text STMT:text QUERY_ID:256 FE:261 " +
			"SCAN_ROWS:bigint SCAN_BYTES:bigint CPU_TIME_MS:bigint PEAK_MEMORY_BYTES:bigint QUEUE_TIME_MS:bigint", (*schemaReader).slowQueries},
		{"statistics", `TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME NON_UNIQUE:bigint INDEX_SCHEMA INDEX_NAME SEQ_IN_INDEX:bigint COLUMN_NAME COLLATION:1
			CARDINALITY:bigint SUB_PART:bigint PACKED:10 NULLABLE:3 INDEX_TYPE:16 COMMENT:16 INDEX_COMMENT:1024`, perTable((*schemaReader).statistics)},
		{"table_constraints", "CONSTRAINT_CATALOG:512 CONSTRAINT_SCHEMA CONSTRAINT_NAME TABLE_SCHEMA TABLE_NAME CONSTRAINT_TYPE", perTable((*schemaReader).tableConstraints)},
		{"table_options", `TABLE_CATALOG TABLE_SCHEMA TABLE_NAME TABLE_MODEL:text TABLE_MODEL_KEY:text DISTRIBUTE_KEY:text DISTRIBUTE_TYPE:text
			BUCKETS_NUM:int PARTITION_NUM:int`, perTable((*schemaReader).tableOptions)},
		{"table_privileges", "GRANTEE:81 TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME PRIVILEGE_TYPE IS_GRANTABLE:3", grantedOn(2)},
		{"table_properties", "TABLE_CATALOG TABLE_SCHEMA TABLE_NAME PROPERTY_NAME:text PROPERTY_VALUE:text", perTable((*schemaReader).tableProperties)},
		{"tables", `TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME TABLE_TYPE ENGINE VERSION:bigint ROW_FORMAT:10 TABLE_ROWS:bigint AVG_ROW_LENGTH:bigint
			DATA_LENGTH:bigint MAX_DATA_LENGTH:bigint INDEX_LENGTH:bigint DATA_FREE:bigint AUTO_INCREMENT:bigint CREATE_TIME:datetime UPDATE_TIME:datetime
			CHECK_TIME:datetime TABLE_COLLATION:32 CHECKSUM:bigint CREATE_OPTIONS:255 TABLE_COMMENT:2048`, (*schemaReader).tables},
		{"triggers", `TRIGGER_CATALOG:512 TRIGGER_SCHEMA TRIGGER_NAME EVENT_MANIPULATION:6 EVENT_OBJECT_CATALOG:512 EVENT_OBJECT_SCHEMA EVENT_OBJECT_TABLE
			ACTION_ORDER:4 ACTION_CONDITION:512 ACTION_STATEMENT:512 ACTION_ORIENTATION:9 ACTION_TIMING:6 ACTION_REFERENCE_OLD_TABLE
			ACTION_REFERENCE_NEW_TABLE ACTION_REFERENCE_OLD_ROW:3 ACTION_REFERENCE_NEW_ROW:3 CREATED:datetime SQL_MODE:8192 DEFINER:77
			CHARACTER_SET_CLIENT:32 COLLATION_CONNECTION:32 DATABASE_COLLATION:32`, nil},
		{"user_privileges", "GRANTEE:81 TABLE_CATALOG:512 PRIVILEGE_TYPE IS_GRANTABLE:3", grantedOn(0)},
		{"views", `TABLE_CATALOG:512 TABLE_SCHEMA TABLE_NAME VIEW_DEFINITION:8096 CHECK_OPTION:8 IS_UPDATABLE:3 DEFINER:77 SECURITY_TYPE:7
			CHARACTER_SET_CLIENT:32 COLLATION_CONNECTION:32`, perTable((*schemaReader).views)},
	} {
		t := &meta.Table{Name: def.name, Keys: meta.DuplicateKeys}
		for i, spec := range strings.Fields(def.columns) {
			name, kind, _ := strings.Cut(spec, ":")
			typ, err := schemaType(kind)
			if err != nil {
				panic(fmt.Sprintf("BUG: column %s of %s: %s", name, def.name, err))
			}
			t.Columns = append(t.Columns, meta.Column{UniqueID: int32(i), Name: name, Type: typ, Nullable: true})
		}
		schemaTables[def.name] = &schemaTable{Table: t, rows: def.rows}
	}
	for _, name := range []string{"character_sets", "collation_character_set_applicability", "collations", "engines", "global_status", "global_variables", "processlist",
		"session_status", "session_variables", "slow_queries"} {
		schemaTables[name].timeless = true
	}
}

func schemaType(kind string) (value.Type, error) {
	if n, err := strconv.Atoi(cmp.Or(kind, "64")); err == nil {
		return value.ParseType("varchar", n)
	}
	return value.ParseType(kind)
}

// schemaList is the tables in order of name.
func schemaList() []*meta.Table {
	list := make([]*meta.Table, 0, len(schemaTables))
	for _, t := range schemaTables {
		list = append(list, t.Table)
	}
	slices.SortFunc(list, func(a, b *meta.Table) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// schemaTableOf is a table of information_schema, whose names clients write in any case;
// nil if it is of another database, or there is none.
func schemaTableOf(db, name string) *schemaTable {
	if !strings.EqualFold(db, meta.InformationSchema) {
		return nil
	}
	return schemaTables[strings.ToLower(name)]
}

// SchemaTable is the definition of a table of information_schema, or nil.
func SchemaTable(db, name string) *meta.Table {
	if t := schemaTableOf(db, name); t != nil {
		return t.Table
	}
	return nil
}

// NeedsCatalog reports whether reading a table needs a current catalog, and a privilege.
func NeedsCatalog(db, name string) bool {
	t := schemaTableOf(db, name)
	return t == nil || !t.timeless
}
