package flight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql/schema_ref"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"dorisgo/fe/result"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/sql/eval"
)

// catalogName is that of the only catalog. Its schemas are the databases.
const catalogName = "internal"

// chunks is how Arrow's library takes the batches of a catalog call.
type chunks = <-chan flight.StreamChunk

// listing answers GetFlightInfo for a catalog call, whose ticket is its command. Arrow's library knows the schemas.
func (v *service) listing(ctx context.Context, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	result, err := v.GetSchema(ctx, desc)
	if err != nil {
		return nil, err
	}
	return &flight.FlightInfo{
		Schema: result.Schema, FlightDescriptor: desc, TotalRecords: -1, TotalBytes: -1,
		Endpoint: []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: desc.GetCmd()}}},
	}, nil
}

// list answers DoGet for a catalog call.
func list(schema *arrow.Schema, rows [][]any) (*arrow.Schema, chunks, error) {
	const batchBytes = 1 << 20
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	var batches []arrow.RecordBatch
	size := 0
	for n, row := range rows {
		for i, v := range row {
			size += 8 + appendCell(b.Field(i), v)
		}
		if size >= batchBytes || n == len(rows)-1 {
			batches, size = append(batches, b.NewRecordBatch()), 0
		}
	}
	out := make(chan flight.StreamChunk, len(batches))
	for _, batch := range batches {
		out <- flight.StreamChunk{Data: batch}
	}
	close(out)
	return schema, out, nil
}

// appendCell returns the length of a text.
func appendCell(b array.Builder, v any) int {
	switch v := v.(type) {
	case nil:
		b.AppendNull()
	case bool:
		b.(*array.BooleanBuilder).Append(v)
	case int:
		b.(*array.Int32Builder).Append(int32(v))
	case string:
		b.(*array.StringBuilder).Append(validText(v))
		return len(v)
	case []byte:
		b.(*array.BinaryBuilder).Append(v)
		return len(v)
	case []string:
		items := b.(*array.ListBuilder)
		items.Append(true)
		items.ValueBuilder().(*array.StringBuilder).AppendValues(v, nil)
	default:
		panic(fmt.Sprintf("BUG: a cell of type %T", v))
	}
	return 0
}

// visible is what the caller sees of a catalog, as information_schema has it. It takes no turn in
// a session, so that tools can browse while a result is read.
func (c *commands) visible(ctx context.Context, catalog *string) (sc show.Schema, databases []database, _ error) {
	user := c.srv.opt.Show.Catalog.NewUser(callerOf(ctx).user, "")
	if err := user.CatchUp(ctx); err != nil || catalog != nil && *catalog != "" && *catalog != catalogName {
		return sc, nil, err
	}
	sc = c.srv.opt.Show.Schema(user)
	for name, tables := range sc.Databases() {
		byName := slices.SortedFunc(slices.Values(tables), func(a, b *meta.Table) int { return strings.Compare(a.Name, b.Name) })
		databases = append(databases, database{name, byName})
	}
	slices.SortFunc(databases, func(a, b database) int { return cmp.Compare(a.name, b.name) })
	return sc, databases, nil
}

type database struct {
	name   string
	tables []*meta.Table
}

// matches applies a pattern of LIKE, if there is one. Case matters, as it does in names.
func matches(pattern *string, name string) bool {
	return pattern == nil || eval.LikeExactly(*pattern, name)
}

// DoGetCatalogs implements flightsql.Server.
func (*commands) DoGetCatalogs(context.Context) (*arrow.Schema, chunks, error) {
	return list(schema_ref.Catalogs, [][]any{{catalogName}})
}

// DoGetDBSchemas implements flightsql.Server.
func (c *commands) DoGetDBSchemas(ctx context.Context, r flightsql.GetDBSchemas) (*arrow.Schema, chunks, error) {
	_, databases, err := c.visible(ctx, r.GetCatalog())
	if err != nil {
		return nil, nil, err
	}
	var rows [][]any
	for _, d := range databases {
		if matches(r.GetDBSchemaFilterPattern(), d.name) {
			rows = append(rows, []any{catalogName, d.name})
		}
	}
	return list(schema_ref.DBSchemas, rows)
}

// DoGetTables implements flightsql.Server.
func (c *commands) DoGetTables(ctx context.Context, r flightsql.GetTables) (*arrow.Schema, chunks, error) {
	sc, databases, err := c.visible(ctx, r.GetCatalog())
	if err != nil {
		return nil, nil, err
	}
	var rows [][]any
	for _, d := range databases {
		if !matches(r.GetDBSchemaFilterPattern(), d.name) {
			continue
		}
		for _, t := range d.tables {
			kind := show.TableType(d.name, t)
			if !matches(r.GetTableNameFilterPattern(), t.Name) || !wantsType(r.GetTableTypes(), kind) {
				continue
			}
			row := []any{catalogName, d.name, t.Name, kind}
			if r.GetIncludeSchema() {
				var cols []result.Column
				for _, c := range sc.Columns(d.name, t) {
					cols = append(cols, result.Column{Name: c.Name, Type: c.Type, NotNull: !c.Nullable, Schema: d.name, Table: t.Name})
				}
				row = append(row, schemaOf(cols))
			}
			rows = append(rows, row)
		}
	}
	if r.GetIncludeSchema() {
		return list(schema_ref.TablesWithIncludedSchema, rows)
	}
	return list(schema_ref.Tables, rows)
}

// wantsType also takes TABLE, which JDBC's tools ask for, for BASE TABLE.
func wantsType(wanted []string, kind string) bool {
	return len(wanted) == 0 || slices.ContainsFunc(wanted, func(w string) bool { return strings.EqualFold(w, kind) || strings.EqualFold("BASE "+w, kind) })
}

// DoGetTableTypes implements flightsql.Server.
func (*commands) DoGetTableTypes(context.Context) (*arrow.Schema, chunks, error) {
	return list(schema_ref.TableTypes, [][]any{{"BASE TABLE"}, {"SYSTEM VIEW"}, {"VIEW"}})
}

// DoGetPrimaryKeys implements flightsql.Server. The keys of UNIQUE and AGGREGATE tables identify their rows.
func (c *commands) DoGetPrimaryKeys(ctx context.Context, r flightsql.TableRef) (*arrow.Schema, chunks, error) {
	sc, databases, err := c.visible(ctx, r.Catalog)
	if err != nil {
		return nil, nil, err
	}
	var rows [][]any
	for _, d := range databases {
		i := slices.IndexFunc(d.tables, func(t *meta.Table) bool { return t.Name == r.Table })
		if i < 0 || r.DBSchema != nil && *r.DBSchema != d.name {
			continue
		}
		for n, name := range primaryKey(d.tables[i], sc.Columns(d.name, d.tables[i])) {
			rows = append(rows, []any{catalogName, d.name, r.Table, name, n + 1, "PRIMARY"})
		}
	}
	return list(schema_ref.PrimaryKeys, rows)
}

func primaryKey(t *meta.Table, columns []meta.Column) (names []string) {
	if i := slices.IndexFunc(t.Indexes, func(x meta.Index) bool { return x.Kind == meta.PrimaryKey }); i >= 0 {
		return t.Indexes[i].Columns
	}
	for _, c := range columns {
		if c.Key && (t.Keys == meta.UniqueKeys || t.Keys == meta.AggregateKeys) {
			names = append(names, c.Name)
		}
	}
	return names
}

// DoGetExportedKeys implements flightsql.Server. No foreign key is enforced, so none is listed.
func (*commands) DoGetExportedKeys(context.Context, flightsql.TableRef) (*arrow.Schema, chunks, error) {
	return list(schema_ref.ExportedKeys, nil)
}

// DoGetImportedKeys implements flightsql.Server.
func (*commands) DoGetImportedKeys(context.Context, flightsql.TableRef) (*arrow.Schema, chunks, error) {
	return list(schema_ref.ImportedKeys, nil)
}

// DoGetCrossReference implements flightsql.Server.
func (*commands) DoGetCrossReference(context.Context, flightsql.CrossTableRef) (*arrow.Schema, chunks, error) {
	return list(schema_ref.CrossReference, nil)
}
