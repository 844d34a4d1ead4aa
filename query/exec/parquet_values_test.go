package exec

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/load"
	"dorisgo/load/loadtest"
	"dorisgo/load/parquet"
	"dorisgo/query/duck"
	"dorisgo/query/duck/ducktest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// asTexts is a file that gives no values.
type asTexts struct{ parquet.File }

func (f asTexts) Read(columns []int, wanted []value.Type) (parquet.Rows, error) {
	return f.File.Read(columns, make([]value.Type, len(wanted)))
}

// TestParquetValuesEqualTexts loads random pairs of a file's and a table's types in both ways.
func TestParquetValuesEqualTexts(t *testing.T) {
	dir := t.TempDir()
	e := NewExpressions(func() (*duck.DB, error) { return duck.Open(duck.Options{Dirs: []string{dir}, Threads: 1}) })
	defer e.Close()
	writer, err := ducktest.OpenStock()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	families := []struct{ values, from, to string }{
		{
			"0|1|-0.0|-128|128|2.5|0.1|99.995|1e-7|2147483648|9223372036854775807|18446744073709551615|3.4e38|1e300|nan|-inf|20240229|20240229123456",
			"BOOLEAN|TINYINT|INTEGER|BIGINT|UTINYINT|UINTEGER|UBIGINT|FLOAT|DOUBLE|DECIMAL(4,2)|DECIMAL(9,2)|DECIMAL(38,10)",
			"BOOLEAN|TINYINT|INT|BIGINT|LARGEINT|FLOAT|DOUBLE|DECIMAL(3,2)|DECIMAL(18,2)|DECIMAL(38,10)|DATE|DATETIME|STRING",
		},
		{
			"2024-02-29|1969-12-31 23:59:59.5|2025-10-26 00:30:00.123456|2025-03-30 02:30:00|0001-01-01|9999-12-31 23:59:59.999999|10000-01-01|0002-01-01 (BC)",
			"DATE|TIMESTAMP|TIMESTAMP_MS|TIMESTAMP_NS|TIMESTAMPTZ",
			"DATE|DATETIME|DATETIME(3)|DATETIME(6)|TIMESTAMPTZ(6)|TIMESTAMPTZ(0)|BIGINT",
		},
		{"[]|[1, NULL, -7]|[0.1, 1e-7, 1e20]|[nan, inf, -0.0]|[3000000000]", "INTEGER[]|BIGINT[]|FLOAT[]|DOUBLE[]", "ARRAY<INT>|ARRAY<BIGINT>|ARRAY<FLOAT>|ARRAY<DOUBLE>"},
	}
	for seed := range uint64(effort.Pick(60, 300, 3000)) {
		r := rand.New(rand.NewPCG(seed, 0))
		one := func(list string) string {
			items := strings.Split(list, "|")
			return items[r.IntN(len(items))]
		}
		family := families[seed%3]
		from, table := one(family.from), "id INT, v "+one(family.to)+one("| NOT NULL")
		path := filepath.Join(dir, fmt.Sprint(seed))
		if err := writer.Exec(fmt.Sprintf("COPY (SELECT id, TRY_CAST(string_split('%s', '|')[id] AS %s) AS v FROM range(20) r(id)) TO '%s' (FORMAT parquet)", family.values, from, path)); err != nil {
			t.Fatal(err)
		}
		o := load.MappingOptions{Now: loadtest.Now, Location: zone, Strict: r.IntN(2) == 0, Where: one("|||id <> 3")}
		o.Compile = func(s *load.ProgramSpec) (*load.Program, error) { return e.Compile(t.Context(), s) }
		m, err := load.NewMapping(loadtest.Table(t, table), o)
		if err != nil {
			t.Fatal(err)
		}
		var results [2]*loadtest.Result
		for i := range results {
			d := parquet.NewDecoder(m, func() (parquet.File, error) {
				f, err := e.OpenParquet(t.Context(), path)
				if i == 1 && err == nil {
					f = asTexts{f}
				}
				return f, err
			})
			results[i] = loadtest.Run(t, m, d, 1<<20, false)
			d.Close()
		}
		if got, want := results[0], results[1]; got.Err != nil || got.Counts != want.Counts || !slices.Equal(got.Rows, want.Rows) {
			t.Errorf("seed %d: %s into %s:\n got %+v\nwant %+v", seed, from, table, got, want)
		}
	}
}
