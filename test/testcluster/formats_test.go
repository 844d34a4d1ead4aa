package testcluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
	"github.com/go-sql-driver/mysql"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/test/effort"
)

// sampledType has values of a type as a client reads them. The first is the type's zero or empty value.
type sampledType struct {
	name string
	// quoted says that JSON has the values as strings. influx is the format of a field, or "" if no field holds all values.
	quoted bool
	influx string
	values []string
}

var sampledTexts = []string{"", " ", "a", "0", "null", "NULL", `\N`, `\`, `""`, "'", " a,b\t", "a\nb\r", "ß€😀", "\x00", "[]"}

const influxText = `"%s"`

var sampledTypes = []sampledType{
	{"BOOLEAN", false, "", []string{"0", "1"}},
	{"TINYINT", false, "%si", []string{"0", "-128", "127"}},
	{"SMALLINT", false, "%si", []string{"0", "-32768", "32767"}},
	{"INT", false, "%si", []string{"0", "-2147483648", "2147483647"}},
	{"BIGINT", false, "%si", []string{"0", "-9223372036854775808", "9223372036854775807"}},
	{"LARGEINT", false, "", []string{"0", "-170141183460469231731687303715884105727", "170141183460469231731687303715884105727"}},
	{"FLOAT", false, "%s", []string{"0", "0.1", "-1.5", "3.4028235e+38", "1e-45"}},
	{"DOUBLE", false, "%s", []string{"0", "-0", "0.30000000000000004", "1.7976931348623157e+308", "5e-324"}},
	{"DECIMAL(4,2)", false, "%s", []string{"0.00", "-0.01", "99.99"}},
	{"DECIMAL(18,18)", false, "%s", []string{"0.000000000000000000", "-0.999999999999999999"}},
	{"DECIMAL(38,0)", false, "", []string{"0", "-1", strings.Repeat("9", 38)}},
	{"DATE", true, influxText, []string{"1970-01-01", "0000-01-01", "0001-01-01", "9999-12-31"}},
	{"DATETIME", true, influxText, []string{"1970-01-01 00:00:00", "0000-01-01 00:00:00", "9999-12-31 23:59:59"}},
	{"DATETIME(6)", true, influxText, []string{"1970-01-01 00:00:00.000000", "1969-12-31 23:59:59.999999", "9999-12-31 23:59:59.999999"}},
	{"DATETIME(3) WITH LOCAL TIME ZONE", true, influxText, []string{"1970-01-01 02:00:00.000", "2025-10-26 02:30:00.001"}},
	{"TIMESTAMPTZ(6)", true, influxText, []string{"1970-01-01 02:00:00.000000+02:00", "1900-01-01 00:00:00.000001+02:00"}},
	{"TIME(6)", true, influxText, []string{"00:00:00.000000", "-00:00:00.000001", "838:59:59.000000"}},
	{"CHAR(12)", true, influxText, sampledTexts},
	{"VARCHAR(12)", true, influxText, sampledTexts},
	{"STRING", true, influxText, sampledTexts},
	{"JSON", false, influxText, []string{"{}", "[]", `""`, "0", "false", `{"":"","a":null}`}},
	{"VARIANT", false, influxText, []string{"{}", "[]", "0", `{"a":"","b":[],"c":{}}`}},
	{"VARIANT", true, influxText, []string{"", "a b"}},
	{"ARRAY<INT>", false, influxText, []string{"[]", "[null]", "[0, 0]"}},
	{"ARRAY<STRING>", false, influxText, []string{`[""]`, "[]", `["", null, "null", "\\N", " "]`}},
	{"ARRAY<ARRAY<DATE>>", false, influxText, []string{"[[]]", `[null, [], ["1970-01-01", "0000-01-01", null]]`}},
	{"ARRAY<DECIMAL(38,2)>", false, influxText, []string{"[0.00]", "[-0.01, " + strings.Repeat("9", 36) + ".99]"}},
	{"ARRAY<DECIMAL(18,18)>", false, influxText, []string{"[0.000000000000000000]", "[-0.999999999999999999]"}},
	{"ARRAY<DECIMAL(38,38)>", false, influxText, []string{"[]", "[-0." + strings.Repeat("9", 38) + "]"}},
	{"MAP<DATE,DATETIME(6)>", false, influxText, []string{"{}", `{"0000-01-01":"0000-01-01 00:00:00.000001", "9999-12-31":null}`}},
	{"STRUCT<f:FLOAT,d:DOUBLE,b:BOOLEAN,l:LARGEINT>", false, influxText, []string{
		`{"f":0, "d":0, "b":0, "l":0}`, `{"f":0.1, "d":5e-324, "b":1, "l":170141183460469231731687303715884105727}`,
	}},
	{"MAP<STRING,STRING>", false, influxText, []string{"{}", `{"":""}`, `{"a":null}`}},
	{"STRUCT<a:INT,b:STRING>", false, influxText, []string{`{"a":0, "b":""}`, `{"a":null, "b":null}`}},
}

// sampledColumns lists id, and then a format of the index of each type.
func sampledColumns(format string) string {
	list := "id"
	for i := range sampledTypes {
		list += fmt.Sprintf(format, i)
	}
	return list
}

// sampledRow has a value for each of the sampledTypes, nil for NULL. Its id is its index among the rows.
type sampledRow []*string

// The contents of a column within one batch.
const (
	allZero = iota
	allNull
	allEqual
	zeroOrNull
	anyValues
	batchContents
)

func sampleBatch(r *rand.Rand, size int, content func() int) []sampledRow {
	rows := make([]sampledRow, size)
	for _, typ := range sampledTypes {
		choices := []*string{nil}
		for i := range typ.values {
			choices = append(choices, &typ.values[i])
		}
		equal := 2 + r.IntN(len(choices)-2)
		choices = [][]*string{allZero: choices[1:2], allNull: choices[:1], allEqual: choices[equal : equal+1], zeroOrNull: choices[:2], anyValues: choices}[content()]
		for i := range rows {
			rows[i] = append(rows[i], choices[r.IntN(len(choices))])
		}
	}
	return rows
}

// formatTrial loads the same rows into a table for each format. Exports read the table inserted.
type formatTrial struct {
	*session
	backend sender
	flight  *flightClient
	dir     string
	rows    []sampledRow
	exports int
	catchUp func()
}

// print puts each row's id and cells into a format.
func (f *formatTrial) print(format string, cell func(column int, v *string) string) string {
	var all strings.Builder
	for id, row := range f.rows {
		var cells strings.Builder
		for column, v := range row {
			cells.WriteString(cell(column, v))
		}
		fmt.Fprintf(&all, format, id, cells.String())
	}
	return all.String()
}

var quoteEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func quotedCell(null string) func(int, *string) string {
	return func(_ int, v *string) string {
		if v == nil {
			return "," + null
		}
		return `,"` + quoteEscapes.Replace(*v) + `"`
	}
}

func (f *formatTrial) csv() string { return f.print("%d%s\n", quotedCell(`\N`)) }

func (f *formatTrial) objects(before, after string) string {
	return f.print(before+`{"id":%d%s}`+after, func(column int, v *string) string {
		token, _ := json.Marshal(v)
		if v != nil && !sampledTypes[column].quoted {
			token = []byte(*v)
		}
		return fmt.Sprintf(`,"c%d":%s`, column, token)
	})
}

func influxCell(column int, v *string) string {
	if v == nil || sampledTypes[column].influx == "" {
		return ""
	}
	return fmt.Sprintf(",c%d="+sampledTypes[column].influx, column, quoteEscapes.Replace(*v))
}

const exportedRows = "SELECT * FROM d.inserted ORDER BY id"

func (f *formatTrial) export(format string) (name, body string) {
	f.exports++
	prefix := fmt.Sprintf("%s/%d_", f.dir, f.exports)
	f.exec(exportedRows + " INTO OUTFILE 'file://" + prefix + "' FORMAT AS " + format)
	names, _ := filepath.Glob(prefix + "*")
	data, err := os.ReadFile(names[0])
	must(f.t, err)
	return filepath.Base(names[0]), string(data)
}

// fetch reads the rows by Arrow Flight, and has Apache's library write them in both of its formats.
func (f *formatTrial) fetch(query string) (stream, parquet string) {
	info, err := f.flight.Execute(f.flight.ctx, query)
	must(f.t, err)
	batches, err := f.flight.DoGet(f.flight.ctx, info.Endpoint[0].Ticket)
	must(f.t, err)
	defer batches.Release()
	var streamed, file bytes.Buffer
	toStream := ipc.NewWriter(&streamed, ipc.WithSchema(batches.Schema()), ipc.WithZstd())
	toFile, err := pqarrow.NewFileWriter(batches.Schema(), &file, nil, pqarrow.DefaultWriterProps())
	must(f.t, err)
	for batches.Next() {
		must(f.t, toStream.Write(batches.RecordBatch()))
		must(f.t, toFile.Write(batches.RecordBatch()))
	}
	must(f.t, batches.Err())
	must(f.t, toStream.Close())
	must(f.t, toFile.Close())
	return streamed.String(), file.String()
}

// verify has load fill a new table, and compares what a client reads from it.
func (f *formatTrial) verify(table string, load func()) {
	names, columns := sampledColumns(", c%d, c%[1]d IS NULL"), "id INT"
	for i, typ := range sampledTypes {
		columns += fmt.Sprintf(", c%d %s", i, typ.name)
	}
	f.exec("DROP TABLE IF EXISTS " + table + " FORCE")
	f.exec("CREATE TABLE " + table + " (" + columns + ") UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	f.catchUp()
	load()
	const separator = "\x1f"
	got, err := f.joinedRows("SELECT "+names+" FROM "+table+" ORDER BY id", separator, time.Minute)
	if err != nil || len(got) != len(f.rows) {
		f.t.Errorf("%s: %d of %d rows, %v", table, len(got), len(f.rows), err)
		return
	}
	reported := map[int]bool{}
	for id, row := range f.rows {
		cells := strings.Split(got[id], separator)[1:]
		for i, v := range row {
			want := [2]string{"NULL", "1"}
			if v != nil && (table != "influx" || sampledTypes[i].influx != "") {
				want = [2]string{*v, "0"}
			}
			if cell := [2]string(cells[2*i:]); cell != want && !reported[i] {
				reported[i] = true
				f.t.Errorf("%s: row %d of %d has %q for a %s, want %q", table, id, len(f.rows), cell, sampledTypes[i].name, want)
			}
		}
	}
}

func (f *formatTrial) run() {
	statement := func(table, sql string) { f.verify(table, func() { f.exec(sql) }) }
	streamLoad := func(table, body string, headers ...string) {
		f.verify(table, func() { f.backend.streamLoad(table, body, append(headers, "strict_mode", "true")...) })
	}
	local := func(table, file, properties string) {
		statement(table, "INSERT INTO "+table+" SELECT * FROM local('file_path' = '"+file+"', "+properties+")")
	}
	statement("inserted", "INSERT INTO inserted VALUES "+f.print(",(%d%s)", quotedCell("NULL"))[1:])

	streamLoad("csv", f.csv(), "column_separator", ",", "enclose", `"`, "escape", `\`)
	mysql.RegisterReaderHandler(f.dir, func() io.Reader { return strings.NewReader(f.csv()) })
	defer mysql.DeregisterReaderHandler(f.dir)
	statement("load_data", "LOAD DATA LOCAL INFILE 'Reader::"+f.dir+`' INTO TABLE load_data FIELDS TERMINATED BY ',' ENCLOSED BY '"'`)
	file, body := f.export(`csv_with_names PROPERTIES ('enclose' = '"')`)
	streamLoad("exported_csv", body, "format", "csv_with_names", "enclose", `"`)
	local("local_csv", file, `'format' = 'csv_with_names', 'enclose' = '"'`)

	streamLoad("json_lines", f.objects("", "\n"), "format", "json")
	streamLoad("json_list", "["+f.objects(",", "")[1:]+"]", "format", "json", "strip_outer_array", "true")
	streamLoad("debezium", f.objects(`{"op":"c","after":`, "}\n"), "format", "debezium_json")
	streamLoad("canal", f.objects(`{"type":"INSERT","data":[`, "]}\n"), "format", "canal_json", "source_table", "*.*")
	streamLoad("maxwell", f.objects(`{"type":"bootstrap-insert","data":`, "}\n"), "format", "maxwell_json", "source_table", "*.*")

	file, body = f.export("parquet")
	streamLoad("exported_parquet", body, "format", "parquet")
	local("local_parquet", file, "'format' = 'parquet'")
	stream, _ := f.fetch(exportedRows)
	streamLoad("arrow", stream, "format", "arrow")
	// Flight SQL sends a TIME as a number, and only Arrow's metadata tells it from others.
	timeAt := slices.IndexFunc(sampledTypes, func(t sampledType) bool { return t.name == "TIME(6)" })
	_, parquet := f.fetch(fmt.Sprintf("SELECT * EXCEPT (c%d), CAST(c%[1]d AS STRING) AS c%[1]d FROM d.inserted ORDER BY id", timeAt))
	streamLoad("apache_parquet", parquet, "format", "parquet")
	must(f.t, os.WriteFile(f.dir+"/apache", []byte(parquet), 0o600))
	statement("local_apache", "INSERT INTO local_apache SELECT "+sampledColumns(", c%[1]d")+" FROM local('file_path' = 'apache', 'format' = 'parquet')")

	f.verify("influx", func() { f.backend.want("/write?db=d", f.print("influx id=%di%s\n", influxCell), 204, "") })
	f.verify("bulk", func() {
		f.backend.want("/elasticsearch/d/bulk/_bulk", f.objects(`{"index":{}}`+"\n", "\n"), 200, `"errors":false`)
	})
}

func TestEveryTypeThroughEveryFormat(t *testing.T) {
	t.Parallel()
	listener, err := listen(t.Context())
	must(t, err)
	o, dir := directOptions(1, 1), t.TempDir()
	o.DefaultLimits.OutfileToLocal, o.DefaultLimits.Auto.MaxColumns = true, 100
	o.TuneFrontend = func(c *fe.Config) { c.Flight = listener }
	o.TuneBackend = func(c *be.Config) {
		c.UserFiles, c.ResultFiles = dir, func() int64 { return 1 << 30 }
		c.SpoolLimit = c.ResultFiles
	}
	c := startWith(t, o)
	f := formatTrial{session: connect(t, c, 0), backend: toBackend(t, c, 0), dir: dir}
	f.catchUp = func() { must(t, c.BEs[0].Node.Resolver.CatchUp(t.Context())) }
	for _, sql := range []string{"SET GLOBAL time_zone = '+02:00'", "SET time_zone = '+02:00'", "SET group_commit = off_mode", "CREATE DATABASE d", "USE d"} {
		f.exec(sql)
	}
	f.flight = flightLogin(t, listener.Addr().String(), "root")
	seed, _, _ := randomRun(t)
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	for content := range batchContents {
		f.rows = sampleBatch(r, 1+content*20, func() int { return content })
		f.run()
	}
	if !effort.Below(effort.Broad) {
		const engineBatch = 2048
		anyContent := func() int { return r.IntN(batchContents) }
		f.rows = append(sampleBatch(r, engineBatch, anyContent), sampleBatch(r, 100, anyContent)...)
		f.run()
	}

	// An empty text neither doubles a key nor makes a bad row.
	f.exec("DROP TABLE inserted")
	f.exec("CREATE TABLE inserted (id INT, k VARCHAR(9), s STRING NOT NULL) UNIQUE KEY(id, k) DISTRIBUTED BY HASH(id) BUCKETS 1")
	f.exec("INSERT INTO inserted VALUES (0, '', '')")
	f.catchUp()
	_, body := f.export("parquet")
	f.backend.streamLoad("inserted", body, "format", "parquet")
	f.want(exportedRows, "0,,")
}
