package lakehouse

import (
	"context"
	"database/sql"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/catalog/rest"
	_ "github.com/apache/iceberg-go/io/gocloud/s3"
	"github.com/apache/iceberg-go/table"
)

var plannings = []table.ScanPlanningMode{table.ScanPlanningLocal, table.ScanPlanningRemote}

// catalog logs in to a frontend's Iceberg catalog with "user:password".
func (n node) catalog(t testing.TB, credential string) *rest.Catalog {
	t.Helper()
	// These keep the AWS SDK on this machine even if the catalog fails to name an endpoint or a key.
	fallback := iceberg.Properties{"s3.endpoint": n.URL, "s3.region": "us-east-1", "s3.access-key-id": "none", "s3.secret-access-key": "none"}
	cat, err := rest.NewCatalog(t.Context(), "dorisgo", n.URL+"/iceberg", rest.WithCredential(credential), rest.WithAdditionalProps(fallback))
	check(t, err)
	return cat
}

// result is the names of columns, and rows in the order of their texts.
type result struct{ columns, rows []string }

func (r result) sorted() result {
	slices.Sort(r.rows)
	return r
}

// differs describes the first difference from what is wanted, if there is one.
func (r result) differs(want result) error {
	if !slices.Equal(r.columns, want.columns) {
		return fmt.Errorf("the columns are %q, want %q", r.columns, want.columns)
	}
	for i := range max(len(r.rows), len(want.rows)) {
		got, wanted := r.rows[i:min(i+1, len(r.rows))], want.rows[i:min(i+1, len(want.rows))]
		if !slices.Equal(got, wanted) {
			return fmt.Errorf("%d rows, want %d; row %d is\n%.2000s, want\n%.2000s", len(r.rows), len(want.rows), i, got, wanted)
		}
	}
	return nil
}

// agree fails unless both ways of planning give the rows of SELECT. It returns their number.
func agree(t testing.TB, db *sql.DB, cat *rest.Catalog, database, name string) int {
	t.Helper()
	want := selected(t, db, fmt.Sprintf("SELECT * FROM `%s`.`%s`", database, name))
	for _, mode := range plannings {
		got, err := loadAndScan(t.Context(), cat, database, name, table.WithScanPlanningMode(mode))
		if err == nil {
			err = got.differs(want)
		}
		if err != nil {
			t.Fatalf("%s.%s with %s planning: %v", database, name, mode, err)
		}
	}
	return len(want.rows)
}

func loadAndScan(ctx context.Context, cat *rest.Catalog, database, name string, opts ...table.ScanOption) (result, error) {
	tbl, err := cat.LoadTable(ctx, table.Identifier{database, name})
	if err != nil {
		return result{}, err
	}
	return scan(ctx, tbl, opts...)
}

func scan(ctx context.Context, tbl *table.Table, opts ...table.ScanOption) (r result, err error) {
	schema, batches, err := tbl.Scan(opts...).ToArrowRecords(ctx)
	if err != nil {
		return r, err
	}
	for _, f := range schema.Fields() {
		r.columns = append(r.columns, f.Name)
	}
	for batch, err := range batches {
		if err != nil {
			return r, err
		}
		row := make([]string, batch.NumCols())
		for i := range int(batch.NumRows()) {
			for j, column := range batch.Columns() {
				row[j] = icebergText(column, i)
			}
			r.rows = append(r.rows, strings.Join(row, " "))
		}
		batch.Release()
	}
	return r.sorted(), nil
}

const timestampLayout = "2006-01-02 15:04:05.999999"

// icebergText and selectText give the same text for the same value.
func icebergText(column arrow.Array, i int) string {
	if column.IsNull(i) {
		return "NULL"
	}
	text := column.ValueStr(i)
	switch c := column.(type) {
	case *array.Boolean:
		text = map[bool]string{false: "0", true: "1"}[c.Value(i)]
	case *array.Float32:
		text = strconv.FormatFloat(float64(c.Value(i)), 'g', -1, 32)
	case *array.Float64:
		text = strconv.FormatFloat(c.Value(i), 'g', -1, 64)
	case *array.Decimal128:
		scale := int64(c.DataType().(*arrow.Decimal128Type).Scale)
		text = new(big.Rat).SetFrac(c.Value(i).BigInt(), new(big.Int).Exp(big.NewInt(10), big.NewInt(scale), nil)).FloatString(int(scale))
	case *array.Date32:
		text = time.Unix(int64(c.Value(i))*24*60*60, 0).UTC().Format(time.DateOnly)
	case *array.Timestamp:
		text = time.UnixMicro(int64(c.Value(i))).UTC().Format(timestampLayout) + c.DataType().(*arrow.TimestampType).TimeZone
	}
	return strconv.Quote(text)
}

func selectText(t testing.TB, v sql.NullString, mysqlType string) string {
	if !v.Valid {
		return "NULL"
	}
	switch mysqlType {
	case "DATETIME":
		at, err := time.Parse(timestampLayout, v.String)
		check(t, err)
		v.String = at.Format(timestampLayout)
	case "CHAR":
		if at, err := time.Parse(timestampLayout+"-07:00", v.String); err == nil { // a TIMESTAMPTZ
			v.String = at.UTC().Format(timestampLayout + "MST")
		}
	case "TIME":
		d, err := time.ParseDuration(strings.Replace(strings.Replace(v.String, ":", "h", 1), ":", "m", 1) + "s")
		check(t, err)
		v.String = fmt.Sprint(d.Microseconds())
	}
	return strconv.Quote(v.String)
}

func selected(t testing.TB, db *sql.DB, query string) (r result) {
	t.Helper()
	rows, err := db.Query(query)
	check(t, err)
	defer rows.Close()
	types, err := rows.ColumnTypes()
	check(t, err)
	values, into, row := make([]sql.NullString, len(types)), make([]any, len(types)), make([]string, len(types))
	for i, c := range types {
		r.columns, into[i] = append(r.columns, c.Name()), &values[i]
	}
	for rows.Next() {
		check(t, rows.Scan(into...))
		for i, v := range values {
			row[i] = selectText(t, v, types[i].DatabaseTypeName())
		}
		r.rows = append(r.rows, strings.Join(row, " "))
	}
	check(t, rows.Err())
	return r.sorted()
}
