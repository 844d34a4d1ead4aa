package flight

import (
	"context"
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql/schema_ref"
	pb "github.com/apache/arrow-go/v18/arrow/flight/gen/flight"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"dorisgo/value"
)

// sqlInfo is what GetSqlInfo reports besides the version.
var sqlInfo = map[flightsql.SqlInfo]any{
	flightsql.SqlInfoFlightSqlServerName:          "dorisgo",
	flightsql.SqlInfoFlightSqlServerArrowVersion:  arrow.PkgVersion,
	flightsql.SqlInfoFlightSqlServerReadOnly:      false,
	flightsql.SqlInfoFlightSqlServerSql:           true,
	flightsql.SqlInfoFlightSqlServerSubstrait:     false,
	flightsql.SqlInfoFlightSqlServerCancel:        true,
	flightsql.SqlInfoFlightSqlServerBulkIngestion: false,
	// BeginTransaction works, but is not announced. Python's DB-API would begin one unasked, and
	// programs written for Doris, which never commit, would lose their rows.
	flightsql.SqlInfoFlightSqlServerTransaction: int32(flightsql.SqlTransactionNone),

	flightsql.SqlInfoDDLCatalog:                            false,
	flightsql.SqlInfoDDLSchema:                             true,
	flightsql.SqlInfoDDLTable:                              true,
	flightsql.SqlInfoIdentifierQuoteChar:                   "`",
	flightsql.SqlInfoIdentifierCase:                        int32(flightsql.SqlCaseSensitivityCaseInsensitive),
	flightsql.SqlInfoQuotedIdentifierCase:                  int32(flightsql.SqlCaseSensitivityCaseInsensitive),
	flightsql.SqlInfoAllTablesAreASelectable:               false,
	flightsql.SqlInfoNullOrdering:                          int32(flightsql.SqlNullOrderingSortLow),
	flightsql.SqlInfoSearchStringEscape:                    `\`,
	flightsql.SqlInfoExtraNameChars:                        "$",
	flightsql.SqlInfoSchemaTerm:                            "database",
	flightsql.SqlInfoCatalogTerm:                           "catalog",
	flightsql.SqlInfoProcedureTerm:                         "procedure",
	flightsql.SqlInfoCatalogAtStart:                        true,
	flightsql.SqlInfoSupportsColumnAliasing:                true,
	flightsql.SqlInfoNullPlusNullIsNull:                    true,
	flightsql.SqlInfoSupportsTableCorrelationNames:         true,
	flightsql.SqlInfoSupportsExpressionsInOrderBy:          true,
	flightsql.SqlInfoSupportsOrderByUnrelated:              true,
	flightsql.SqlInfoSupportsLikeEscapeClause:              true,
	flightsql.SqlInfoSupportsNonNullableColumns:            true,
	flightsql.SqlInfoSupportsIntegrityEnhancementFacility:  false,
	flightsql.SqlInfoCorrelatedSubqueriesSupported:         true,
	flightsql.SqlInfoStoredProceduresSupported:             false,
	flightsql.SqlInfoTransactionsSupported:                 false,
	flightsql.SqlInfoDataDefinitionCausesTransactionCommit: true,
	flightsql.SqlInfoBatchUpdatesSupported:                 true,
	flightsql.SqlInfoNamedParametersSupported:              false,
}

func newCommands(s *Server) *commands {
	c := &commands{srv: s, BaseServer: flightsql.BaseServer{Alloc: memory.DefaultAllocator}}
	info := maps.Clone(sqlInfo)
	info[flightsql.SqlInfoFlightSqlServerVersion] = s.opt.Version
	for _, id := range slices.Sorted(maps.Keys(info)) {
		if err := c.RegisterSqlInfo(id, info[id]); err != nil {
			panic("BUG: " + err.Error())
		}
		c.info = append(c.info, uint32(id))
	}
	return c
}

// DoGetSqlInfo implements flightsql.Server. It leaves out what is not known, where BaseServer fails.
func (c *commands) DoGetSqlInfo(ctx context.Context, r flightsql.GetSqlInfo) (*arrow.Schema, chunks, error) {
	wanted := slices.DeleteFunc(slices.Clone(c.info), func(id uint32) bool { return len(r.GetInfo()) > 0 && !slices.Contains(r.GetInfo(), id) })
	if len(wanted) == 0 {
		return list(schema_ref.SqlInfo, nil)
	}
	return c.BaseServer.DoGetSqlInfo(ctx, &pb.CommandGetSqlInfo{Info: wanted})
}

// xdbcType is a column type as JDBC and ODBC describe it.
type xdbcType struct {
	name string
	code pb.XdbcDataType
	// size is the most digits or bytes, maxScale the most digits after the point.
	size, maxScale int
	params         []string
}

// xdbcTypes are ordered by code and name. Those that are missing have no code.
var xdbcTypes = []xdbcType{
	{name: "BOOLEAN", code: pb.XdbcDataType_XDBC_BIT, size: 1},
	{name: "TINYINT", code: pb.XdbcDataType_XDBC_TINYINT, size: 3},
	{name: "BIGINT", code: pb.XdbcDataType_XDBC_BIGINT, size: 19},
	{name: "JSON", code: pb.XdbcDataType_XDBC_LONGVARCHAR, size: 1<<31 - 1},
	{name: "STRING", code: pb.XdbcDataType_XDBC_LONGVARCHAR, size: 1<<31 - 1},
	{name: "VARIANT", code: pb.XdbcDataType_XDBC_LONGVARCHAR, size: 1<<31 - 1},
	{name: "CHAR", code: pb.XdbcDataType_XDBC_CHAR, size: value.MaxCharLength, params: []string{"length"}},
	{name: "LARGEINT", code: pb.XdbcDataType_XDBC_NUMERIC, size: 39},
	{name: "DECIMAL", code: pb.XdbcDataType_XDBC_DECIMAL, size: value.MaxDecimalPrecision, maxScale: value.MaxDecimalPrecision, params: []string{"precision", "scale"}},
	{name: "INT", code: pb.XdbcDataType_XDBC_INTEGER, size: 10},
	{name: "SMALLINT", code: pb.XdbcDataType_XDBC_SMALLINT, size: 5},
	{name: "FLOAT", code: pb.XdbcDataType_XDBC_REAL, size: 7},
	{name: "DOUBLE", code: pb.XdbcDataType_XDBC_DOUBLE, size: 15},
	{name: "VARCHAR", code: pb.XdbcDataType_XDBC_VARCHAR, size: value.MaxVarCharLength, params: []string{"length"}},
	{name: "DATE", code: pb.XdbcDataType_XDBC_DATE, size: 10},
	{name: "DATETIME", code: pb.XdbcDataType_XDBC_TIMESTAMP, size: 26, maxScale: value.MaxDateTimeScale, params: []string{"scale"}},
}

func (t xdbcType) row() []any {
	var quote, params, unsigned, subcode, radix any
	general, text := t.code, false
	switch t.code {
	case pb.XdbcDataType_XDBC_CHAR, pb.XdbcDataType_XDBC_VARCHAR, pb.XdbcDataType_XDBC_LONGVARCHAR:
		quote, text = "'", true
	case pb.XdbcDataType_XDBC_DATE, pb.XdbcDataType_XDBC_TIMESTAMP:
		// Their codes are ten times the general one plus the subcode.
		quote, general, subcode = "'", pb.XdbcDataType_XDBC_DATETIME, int(t.code)%10
	case pb.XdbcDataType_XDBC_BIT:
	default:
		unsigned, radix = false, 10
	}
	if t.params != nil {
		params = t.params
	}
	return []any{
		t.name, int(t.code), t.size, quote, quote, params, int(pb.Nullable_NULLABILITY_NULLABLE), text, int(pb.Searchable_SEARCHABLE_FULL),
		unsigned, false, t.code == pb.XdbcDataType_XDBC_BIGINT, t.name, 0, t.maxScale, int(general), subcode, radix, nil,
	}
}

// DoGetXdbcTypeInfo implements flightsql.Server.
func (*commands) DoGetXdbcTypeInfo(_ context.Context, r flightsql.GetXdbcTypeInfo) (*arrow.Schema, chunks, error) {
	var rows [][]any
	for _, t := range xdbcTypes {
		if code := r.GetDataType(); code == nil || *code == int32(t.code) {
			rows = append(rows, t.row())
		}
	}
	return list(schema_ref.XdbcTypeInfo, rows)
}
