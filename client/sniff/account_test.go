package sniff

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/client/bulkload"
	"dorisgo/client/streamload"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/load/loadtest"
)

// stored is what the server's decoders make of a file.
type stored struct {
	columns []streamload.Column
	// rows have " | " between their values.
	rows     []string
	filtered int
	// told are the warnings of the client and of the server, or else the refusal.
	told    string
	refused bool
}

func (s stored) String() string {
	return fmt.Sprintf("%v %q %d filtered: %s", typed(s.columns), s.rows, s.filtered, s.told)
}

// store loads a text as a stream with a file's name. Without columns, they are made from it.
func store(t *testing.T, name, text string, o Options, columns []streamload.Column) stored {
	t.Helper()
	f, err := Open(t.Context(), &bulkload.Source{Name: name, Stream: strings.NewReader(text)}, o)
	if err == nil && columns == nil {
		columns, err = draftColumns(t.Context(), []*File{f})
	}
	var p *Plan
	if err == nil {
		p, err = f.Into(t.Context(), columns)
	}
	body := bytes.NewBufferString(text)
	if err == nil && p.Convert != nil {
		body = &bytes.Buffer{}
		err = p.Convert(body, strings.NewReader(text), true)
	}
	if err != nil {
		return stored{told: err.Error(), refused: true}
	}
	if p.Audit != nil {
		p.Warnings = append(p.Warnings, p.Audit(strings.NewReader(text))...)
	}
	r := decode(t, body, p.Headers, columns)
	return stored{columns, r.Rows, len(r.Errors), strings.Join(append(p.Warnings, r.Warnings...), "\n"), false}
}

func decode(t *testing.T, body io.Reader, h map[string]string, columns []streamload.Column) *loadtest.Result {
	t.Helper()
	var types []string
	for _, c := range columns {
		types = append(types, "c "+c.Type)
	}
	table, o := loadtest.Table(t, strings.Join(types, ", ")), load.MappingOptions{JSONStrings: h["format"] == "json"}
	for i, c := range columns {
		table.Columns[i].Name = c.Name
	}
	if h["columns"] != "" {
		o.Columns, _, _ = load.ParseColumns(h["columns"])
	}
	m, err := load.NewMapping(table, o)
	if err != nil {
		t.Fatalf("%v with %v: %v", columns, h, err)
	}
	in := load.NewInput(body, -1, 0)
	defer in.Close()
	if h["format"] == "json" {
		strip := h["strip_outer_array"] != ""
		return loadtest.Run(t, m, json.NewDecoder(in, m, json.Options{ByLine: !strip && h["read_json_by_line"] != "false", StripOuterArray: strip}), 1<<20, false)
	}
	separator, _ := csv.Separator(cmp.Or(h["column_separator"], `\t`))
	return loadtest.Run(t, m, csv.NewDecoder(in, m.Fields(), csv.Options{Separator: separator, Enclose: (h["enclose"] + "\x00")[0], SkipLines: atoi(h["skip_lines"])}), 1<<20, false)
}

func pickOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// export is a header, perhaps, and rows with a number and a mark that no other line has.
func export(r *rand.Rand, separator string, headed bool, marks *[]string) (lines []string) {
	names := []string{"id", "name", "city", "born", "price"}[:2+r.IntN(4)]
	if headed {
		lines = append(lines, strings.Join(names, separator))
	}
	for range 1 + r.IntN(5) {
		*marks = append(*marks, fmt.Sprintf("Ann%cq", 'a'+len(*marks)))
		row := []string{fmt.Sprint(len(*marks)), (*marks)[len(*marks)-1], pickOf(r, "Rome", "New York", ""), "1990-05-17", pickOf(r, "1.5", "20")}
		lines = append(lines, strings.Join(row[:len(names)], separator))
		if headed && r.IntN(8) == 0 {
			lines = append(lines, pickOf(r, lines[0], strings.Repeat(separator, len(names)-1)))
		}
	}
	return lines
}

var leftOutLines = regexp.MustCompile(`left out \((\d+) in all\)|as a title: (\d+) line`)

// TestEveryLineIsAccountedFor: unless a file is refused, its rows are stored or filtered, and the
// warnings count all its other lines.
func TestEveryLineIsAccountedFor(t *testing.T) {
	t.Parallel()
	wide := slices.Insert(slices.Clone(people), 2, streamload.Column{Name: "city", Type: "string"})
	loaded := 0
	const files = 150
	for seed := range uint64(files) {
		r := rand.New(rand.NewPCG(seed, 0))
		var lines, marks []string
		for range r.IntN(3) {
			lines = append(lines, pickOf(r, "Staff list", "Sales, first quarter", "# made by hand", "Account:,12345"))
		}
		separator := pickOf(r, ",", ";", "\t")
		if r.IntN(2) == 0 {
			lines = append(lines, export(r, pickOf(r, separator, separator, "|"), r.IntN(2) == 0, &marks)...)
		}
		lines = append(lines, export(r, separator, true, &marks)...)
		text := strings.Join(lines, pickOf(r, "\n", "\r\n")) + pickOf(r, "", "\n")
		got := store(t, pickOf(r, "-", "a.csv", "a.log"), text, Options{}, pickOf(r, nil, wide))
		if got.refused {
			continue
		}
		loaded++
		accounted := len(got.rows) + got.filtered
		for _, m := range leftOutLines.FindAllStringSubmatch(got.told, -1) {
			accounted += atoi(m[1] + m[2])
		}
		if len(got.columns) != 1 || got.columns[0] != logColumn { // the header
			accounted++
		}
		lost := 0
		for _, mark := range marks {
			if !strings.Contains(strings.Join(got.rows, "\n"), mark) {
				lost++
			}
		}
		if lost > got.filtered || accounted != len(lines) && got.filtered == 0 {
			t.Errorf("seed %d: %d rows are lost, and %d lines of %d accounted for:\n%s\n%v", seed, lost, accounted, len(lines), text, got)
		}
	}
	if loaded < files/2 {
		t.Errorf("only %d of %d files were loaded", loaded, files)
	}
}

// TestWhatDiffersStaysApart: a new table has a column for each name, and stores different values
// differently, unless a warning names their column.
func TestWhatDiffersStaysApart(t *testing.T) {
	t.Parallel()
	pools := [][]string{
		{"1.1", "1.10", "1.100", "2", "2.0", "0", "-0", "1e0", "1"}, {"7", "07", "+7", " 8", "$7", "7."}, {"true", "TRUE", "false", "NA", "none"},
		{"1.5e400", "2.5e400", "1e-400", "0.0", "1.00000000000000000001e5", "1.00000000000000000002e5"},
		{"9007199254740993", "9007199254740992", "0.1234567890123", "0.12345678901230000001"},
		{"2024-01-31", "2024-01-31 00:00:00", "2024-01-31T01:00:00+01:00", "31.01.2024", "2024-01-31 00:00:00.0000001", "2024-01-31 00:00:00.0000002"},
	}
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 1))
		names := []string{"e", "E", "e_2", "E_2", "E_3", "a b", "a  b", "a`b", "é", "É", strings.Repeat("x", 300) + "1", strings.Repeat("x", 300) + "2"}
		r.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
		names = append([]string{"id"}, names[:1+r.IntN(6)]...)
		values := [][]string{{"1", "2", "3"}}
		for range names[1:] {
			pool := pickOf(r, pools...)
			values = append(values, []string{pickOf(r, pool...), pickOf(r, pool...), pickOf(r, pool...)})
		}
		lines, isJSON := []string{strings.Join(names, ",")}, r.IntN(2) == 0
		for row := range 3 {
			var cells []string
			for i, name := range names {
				if v := &values[i][row]; isJSON && (r.IntN(4) == 0 || !regexp.MustCompile(`^(true|false|-?(0|[1-9]\d*)(\.\d+)?(e-?\d+)?)$`).MatchString(*v)) {
					*v = `"` + *v + `"`
				}
				if cells = append(cells, values[i][row]); isJSON {
					cells[i] = fmt.Sprintf("%q:%s", name, cells[i])
				}
			}
			if lines = append(lines, strings.Join(cells, ",")); isJSON {
				lines[row+1] = "{" + lines[row+1] + "}"
			}
		}
		if isJSON {
			lines = lines[1:]
		}
		text := strings.Join(lines, "\n")
		got := store(t, "-", text, Options{}, nil)
		if len(got.columns) != len(names) || len(got.rows) != 3 || strings.Contains(got.told, "left out") || strings.Contains(got.told, "lacks") {
			t.Fatalf("seed %d:\n%s\n%v", seed, text, got)
		}
		for i, c := range got.columns {
			var cells []string
			for _, row := range got.rows {
				cells = append(cells, strings.Split(row, " | ")[i])
			}
			named := strings.Contains(got.told, "olumn "+c.Name+" ") || strings.Contains(got.told, "olumn "+c.Name+":")
			for k := range 3 {
				next := (k + 1) % 3
				if cells[k] == cells[next] && values[i][k] != values[i][next] && !named || c.Type == "STRING" && cells[k] != strings.Trim(values[i][k], `"`) {
					t.Errorf("seed %d: column %s has %q for %q:\n%s\n%v", seed, c.Name, cells, values[i], text, got)
				}
			}
		}
	}
}

func TestStored(t *testing.T) {
	t.Parallel()
	const (
		joined = "id,name\n1,Ann\n2,Bo\nid,name,city\n3,Cy,Rome\n4,Di,Oslo\n5,Ed,Bonn\n"
		trade  = `{"e":"trade","E":1700000000000,"t":17,"T":1700000000001}`
		nginx  = `192.0.2.1 - - [09/Mar/2024:10:00:00 +0000] "GET /a HTTP/1.1" 200 612 "-" `
		log    = "[{message STRING}] "
	)
	table := func(text string) (columns []streamload.Column) {
		for def := range strings.SplitSeq(text, ",") {
			name, typ, _ := strings.Cut(def, " ")
			columns = append(columns, streamload.Column{Name: name, Type: typ})
		}
		return columns
	}
	var keys []string
	for i := range maxKeys + 1 {
		keys = append(keys, fmt.Sprintf(`{"k%d":1}`, i))
	}
	long := strings.Repeat("1,"+strings.Repeat("x", 1000)+",\n", 110)
	for _, tt := range []struct{ name, text, table, want string }{
		{"", joined, "", "line 4 has the names of the columns, but line 2 above it looks like a row"},
		{"", joined, "id INT,name STRING,city STRING", "line 2 above it looks like a row"},
		{"", "name,city\nAnn,Rome\n\nname,city,zip\nCy,Oslo,1\nDi,Bonn,2\n", "", "line 2 above it looks like a row"},
		{"", "Ann,Rome\nBo,Oslo\nname,city,zip\nCy,Oslo,1\nDi,Bonn,2\nEd,Bonn,3\n", "", "line 1 above it looks like a row"},
		{"", "sku,qty\nA-1,5\n\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n3,Ed,Bonn\n", "", "line 2 above it looks like a row"},
		{"", "id\n1\nid,name\n2,Bo\n3,Cy\n4,Di\n", "", "line 2 above it looks like a row"},
		{"", "Ann,Rome\nname,city,zip\nCy,Oslo,1\nDi,Bonn,2\n", "", "line 1 above it looks like a row: load the parts as files of their own. -H 'skip_lines: 2'"},
		{"", "Ann,Rome\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "id INT,name STRING,city STRING", "line 1 above it looks like a row"},
		{"", "Details,,Place,\nid,name,city,zip\n1,Cy,Oslo,1\n2,Di,Bonn,2\n", "", "as a title: 1 line"},
		{"", "Person\t\tPlace\nid\tname\tcity\n1\tCy\tOslo\n2\tDi\tBonn\n", "id INT,name STRING,city STRING", "as a title: 1 line"},
		{"", "Person,Place,Place\nid,city,land\n1,Oslo,NO\n2,Bonn,DE\n", "id INT,city STRING,land STRING", "as a title: 1 line"},
		{"", "Acme Inc,Q1 2024\n\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "id INT,name STRING,city STRING", "as a title: 2 lines"},
		{"", "Kontoauszug;Januar 2024\n\nid;name;city\n1;Cy;Oslo\n2;Di;Bonn\n", "", "as a title: 2 lines"},
		{"", "Report\nAnn,New York,\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "", "line 2 above it looks like a row"},
		{"", "Author,Bo\nAnn,Rome\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "", "above it looks like a row"},
		{"", "Ann,Rome\nBo,Oslo\n\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n3,Ed,Bonn\n", "", "line 1 above it looks like a row"},
		{"", "Ann,Lee,Rome,x\nid,name\n1,Cy\n2,Di\n", "", "line 1 above it looks like a row"},
		{"", "\"Lee, Ann\",Rome\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "", "line 1 above it looks like a row"},
		{"", "Ann;Rome\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "", "line 1 above it looks like a row"},
		{"", "Ann,Rome\n{\"id\":2}\n", "", "line 1 looks like a row of another kind"},
		{"", "Exported by,Ann\nid,name,city\n1,Cy,Oslo\n2,Di,Bonn\n", "", "as a title: 1 line"},
		{"", "1,Ann\n{\"id\":2}\n", "", "line 1 looks like a row of another kind"},
		{"", "Report,Sales\nFrom,2024-01-01\nTo,2024-02-01\n\nid,qty,name\n1,2,a\n2,3,b\n3,4,c\n", "", `as a title: 4 lines, from "Report,Sales" on line 1`},
		{"", "id,name,\n" + long + "2,b,late\n", "", "{c3 STRING}]"},
		{"", "id,name,note\n" + long + "2,b,late\n", "id INT,name STRING", "no column note: left out (1 value, from line 112)"},
		{"", "id,name\n" + long + "2,b,late\n", "id INT,name STRING", "no column for field 3: left out (1 value, from line 112)"},
		{"", "qty\n1\n\n2\n\n", "", "line 3 is empty: such lines are left out (1 in all)"},
		{"", "E,e\n1,2\n", "e INT", `["2"] 0 filtered`},

		{"", trade, "", `[{e STRING} {E_2 BIGINT} {t BIGINT} {T_2 BIGINT}] ["trade | 1700000000000 | 17 | 1700000000001"] 0 filtered: some keys differ only in case`},
		{"", `{"E":5}`, "e STRING,E_2 INT", `["NULL | 5"]`},
		{"", trade, "e STRING,t INT", `["trade | 17"] 0 filtered: line 1 has the keys "e" and "E" for column e: only one value is loaded, and the others are left out (2 in all)`},
		{"", "{\"id\":1}\n{\"ID\":2}", "id INT,n INT", `["1 | NULL" "2 | NULL"]`},
		{"", `{"a":1,"a":2}`, "", `the keys "a" and "a" for column a`},
		{"", `{"":1,"b":2}`, "", `[{"" BIGINT} {b BIGINT}] ["1 | 2"]`},
		{"", `{"id":1} {"id":2,"b":3}`, "id INT,n INT", "no column b: left out (1 value, from line 1)"},
		{"", "// a\n[{\"id\":1}\n// b\n]", "", "a code fence are left out (2 lines, from line 1)"},
		{"", strings.Join(keys, "\n"), "", "more than 4096 different keys, and a table has no more columns: make one with a VARIANT column"},
		{"", strings.Join(keys, "\n") + "\n{\"id\":1,\"z\":1}", "id INT,n INT", "k9 and over 4086 more: left out (4098 values, from line 1)"},
		{"", `{"id":1,"v":` + strings.Repeat("[", 101) + strings.Repeat("]", 101) + "}", "id INT,v VARIANT", "nests deeper than 100 levels"},
		{"", `{"ts":1,"level":"x"}`, "ts INT,fields VARIANT", `-H 'jsonpaths: ["$.ts", "$"]'`},
		{"", "app,version\nalpha,1.1\nbeta,1.10\ngamma,2.0\n", "", `["alpha | 1.1" "beta | 1.10" "gamma | 2.0"] 0 filtered: column version is made a STRING`},
		{"", "id,n\n1,\"1,000\"\n2,1\n3,\"2,000.5\"\n", "", `"2 | 1.0000" "3 | 2000.5000"] 0 filtered: .`},
		{"", "item,price\ntea,1.5\nrice,1.25\noil,4.00\nsalt,4\n", "", `{price DECIMAL(18,4)}]`},

		{"", "starting server\nlistening on port 80\nGET /a 200\n\nGET /b 404\n", "", log + `["starting server" "listening on port 80" "GET /a 200" "GET /b 404"] 0 filtered: line 4 is empty`},
		{"", nginx + "\"curl\"\n" + strings.Repeat(nginx+"\"Mozilla (X11; Linux) (KHTML, like Gecko)\"\n", 3), "", log + `["192.0.2.1 - - [09`},
		{"", "2024-03-09 10:00:00,123 INFO up\n2024-03-09 10:00:01,456 ERROR down\n\tat a.b(C.java)\n", "", `ERROR down" "\tat a.b(C.java)"] 0`},
		{"", "Mar  9 10:00:00 h sshd[1]: a;b\nMar  9 10:00:01 h cron[2]: c;d\n", "", log + `["Mar  9`},
		{"", "level=info msg=a,b\nlevel=warn msg=c,d\n", "", log + `["level=info`},
		{"", "2024-03-09T10:00:00Z\tINFO\tup\n2024-03-09T10:00:00Z\tINFO\tdown\t{}\n", "", log},
		{"", "connected to db, took some time\nlost the db, will try again\n", "", log},
		{"", "error: disk is full\nwarning: disk is slow\n", "", log},
		{"", "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n    x()\nValueError: no\n", "", log},
		{"", "Exception in thread \"main\" java.lang.Error\n\tat a.B.c(B.java:1)\n\tat a.B.d(B.java:2)\n", "", log},
		{"", "Customers:\nemail\na@example.org\n", "", `[{email STRING}] ["a@example.org"]`},
		{"", "\x1b[32mINFO\x1b[0m started\n\x1b[1;31mERROR\x1b[0m failed, again\n\x1b[32mINFO\x1b[0m ok\n", "", log + `["\x1b[32mINFO`},
		{"app.log", "up\n\\N\r\nNULL\n\\N", "", log + `["up" "\\N" "NULL" "\\N"]`},
		{"a.txt", "starting\nlistening on port 80\nGET /a 200\nGET /b 404\n", "", log + `["starting" `},
		{"a.txt", "Starting...\nLoading the config\nDone\nServing on port 80\n", "", log + `["Starting..." `},
		{"a.txt", "server started\nclient connected\nclient left\nserver stopped\n", "", log},
		{"a.txt", "[main] started\n[db] connected\n[db] lost\n", "", log},
		{"a.txt", "Epoch 1, loss 0.52, accuracy 0.81\nEpoch 2, loss 0.41, accuracy 0.85\nEpoch 3, loss 0.33, accuracy 0.9\n", "", log},
		{"a.txt", "job 1 is done, 200\njob 2 is done, 200\njob 3 has failed, 500\n", "", log},
		{"a.txt", "Starting, please wait\nconnected to db, took 5 ms\nlost the db, will try again\n", "", log},
		{"a.txt", "INFO|main|server is up\nWARN|db|slow query\nERROR|db|lost the db\n", "", log},
		{"a.txt", "INFO\tserver is up\nWARN\tslow query\nINFO\tserver is down\n", "", log},
		{"a.txt", "main INFO up, at last\ndb WARN slow, again\ndb ERROR down, again\n", "", log},
		{"a.txt", "I/Activity( 12): start\nW/Net( 13): slow\nE/Net( 13): down\n", "", log},
		{"a.txt", "web_1  | listening on port 80\ndb_1   | ready for connections\nweb_1  | GET /a 200\n", "", log},
		{"a.txt", "[info] up\n[warn] slow;again\n[error] down\n", "", log},
		{"a.txt", "==========\nBuild started\n==========\ncompiling a.c\nlinking the program\n", "", log},
		{"a.txt", "Loading user\nsaved 3 of the rows\nclosed the file\n", "", log},
		{"a.txt", "GET /a?x=1,2 200\nGET /b?x=3,4 404\nGET /c?x=5,6 200\n", "", log},
		{"a.txt", "level|message\nINFO|server is up\nWARN|slow query\n", "", "[{level STRING} {message STRING}]"},
		{"a.txt", "sev,what happened\nERROR,disk is very full\nWARN,disk is nearly full\nINFO,disk has room again\n", "", "STRING} {"},
		{"a.txt", "done\ntrue\nfalse\n", "", "[{done BOOLEAN}]"},
		{"a.txt", "Closing price\n1.5\n2.5\n", "", "[{Closing price DECIMAL(18,4)}]"},
		{"a.txt", "status\nfailed\ndone\ndone\n", "", "[{status STRING}]"},
		{"a.txt", "Building 1, 200\nBuilding 2, 300\n", "", "[{c1 STRING} {c2 BIGINT}]"},
		{"a.csv", "[a] x,1\n[b] y,2\n", "", "[{c1 STRING} {c2 BIGINT}]"},
		{"", "[Draft] Staff\nid,name\n1,Ann\n2,Bo\n", "", "as a title: 1 line"},
		{"a.txt", "First Name\nAnn Marie\nBo\nCy Jo\n", "", "[{First Name STRING}]"},
		{"a.txt", "Ann Lee, 34, New York\nBo Ray, 51, Oslo\n", "", "[{c1 STRING} {c2 BIGINT} {c3 STRING}]"},
		{"a.txt", "GET /a HTTP/1.1\t5\t200\nGET /b HTTP/1.1\t7\t200\nPOST /c HTTP/1.1\t9\t404\n", "", "[{c1 STRING} {c2 BIGINT} {c3 BIGINT}]"},
		{"a.txt", "[ui] a typo,2024-01-05\n[db] slow,2024-01-06\n", "", "[{c1 STRING} {c2 DATE}]"},
		{"a.txt", "host-1 | 5\nhost-2 | 7\nhost-3 | 9\n", "", "[{c1 STRING} {c2 BIGINT}]"},
		{"a.txt", "1\tthe film was good\n0\tthe film was bad\n", "", "[{c1 BIGINT} {c2 STRING}]"},
		{"a.txt", "the film was good\t1\nthe film was bad\t0\n", "", "[{c1 STRING} {c2 BIGINT}]"},
		{"app.log.1", "up\ndown\n", "", log + `["up" "down"]`},
		{"app.log", "{\"message\":\"up\"}\npanic: oh\n", "", log + `["{\"message\":\"up\"}" "panic: oh"]`},
		{"app.log", "{\"a\":1}\n{\"a\":2}\n", "", "[{a BIGINT}]"},
		{"app.log", "id,name\n1,Ann\n", "", "[{id BIGINT} {name STRING}]"},
		{"app.log", "up\tand\nrunning\n", "line STRING", `["up\tand" "running"] 0 filtered`},
		{"app.log", "up\ndown\n", "ts DATETIME,host STRING,message STRING", "-H 'columns: `message`, `ts` = now()'"},
		{"", "2024-03-09 10:00:00,5,up and running\n2024-03-09 10:00:01,6,down for now\n", "", "[{c1 DATETIME(6)} {c2 BIGINT} {c3 STRING}]"},
		{"", "question,answer\nwhat is it,a long text\nwhy is that,no one knows\n", "", "[{question STRING} {answer STRING}]"},
		{"", "remark\nall is well\nnot so well\n", "", "[{remark STRING}]"},

		{"", "-- dump\nCREATE TABLE t (id INT, n TEXT);\nINSERT INTO t VALUES (1,'a'),(2,'b');\n", "", "this is an SQL script"},
		{"", "/*M!999999\\- enable the sandbox mode */\nDROP TABLE IF EXISTS `t`;\n", "id INT,n INT", "this is an SQL script"},
		{"", "<?xml version=\"1.0\"?>\n<a>\n</a>\n", "", "this is an XML document"},
		{"", "<!DOCTYPE html>\n<p>a</p>\n", "", "this is an HTML page"},
		{"", "<a>1</a>\n<a>2</a>\n", "doc STRING", `["<a>1</a>" "<a>2</a>"]`},
		{"", "---\n- id: 1\n  name: a, b\n", "", "this is a YAML document"},
		{"", "[server]\nport = 80\n", "", "this is an INI or TOML file"},
		{"", "SELECT a,\n  b\nFROM t\nWHERE a = 1;\n", "", "this is an SQL script"},
		{"", "WITH a AS (\n  SELECT 1\n)\nSELECT * FROM a\n", "", "this is an SQL script"},
		{"", "select one,id\nfrom here,1\nto there,2\n", "", "[{select one STRING} {id BIGINT}]"},
		{"big.csv", "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 12345\n", "", "this is a pointer of Git LFS"},
		{"", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", "", "this is a certificate"},
		{"", "diff --git a/x b/x\n--- a/x\n+++ b/x\n@@ -1 +1 @@\n-a\n+b\n", "", "this is a patch"},
		{"", "From: a@example.org\nSubject: hi, there\n\nHello\n", "", "this is an email"},
		{"", "# TYPE up gauge\nup{a=\"b\",c=\"d\"} 1\nup{a=\"c\",c=\"d\"} 0\n", "", "this is a page of Prometheus metrics"},
		{"", "cpu,host=a usage=1.5 1709978400000000000\ncpu,host=b usage=2 1709978400000000000\n", "", "this is InfluxDB's line protocol"},
		{"", "# settings\ndb.host=a\nexport PORT=5\n", "", "this is a file of settings"},
		{"", "INSERT INTO t VALUES (1,2)\nINSERT INTO t VALUES (3,4)\n", "", "this is an SQL script"},
		{"calls.sql", "CALL a(1);\nCALL b(2);\n", "", "this is an SQL script"},
		{"notes.md", "# Title\n\nSome text.\n", "", "this is a document"},
		{"a.py", "import os\n\nprint(1, 2)\n", "", "this is source code"},
		{"", "#!/bin/sh\necho a\n", "", "this is a script"},
		{"", "p.csv" + strings.Repeat("\x00", 252) + "ustar\x0000id,name\n", "", "this is a tar archive"},
		{"", "ORC\n\x06\x12\x04\x08\x02P\x00", "", "this is an ORC file"},
		{"", "ORC\n1\n", "", "[{ORC BIGINT}]"},
		{"", "\x16\x00\x00\x00\x02a\x00\x06\x00\x00\x00world\x00\x00", "", "this is a binary file"},
		{"", "\xff\xff\xff\xff\xb8\x00\x00\x00\x10\x00", "", "a table cannot be made from format arrow"},
	} {
		var columns []streamload.Column
		if tt.table != "" {
			columns = table(tt.table)
		}
		if got := store(t, cmp.Or(tt.name, "-"), tt.text, Options{}, columns).String() + "."; !strings.Contains(got, tt.want) {
			t.Errorf("%.200q:\n%.400s, want\n%s", tt.text, got, tt.want)
		}
	}
}

// TestOmissionsBeyondTheSample: a stream's are told when it has been read.
func TestOmissionsBeyondTheSample(t *testing.T) {
	t.Parallel()
	csv, lines := "id,name,born,price\n"+strings.Repeat("1,a,,\n", 1000), strings.Repeat(`{"id":1}`+"\n", 1000)
	for text, want := range map[string]string{
		csv + ",,,\nid,name,born,price\n,,,\n":  "line 1002 is an empty row, of separators alone: such lines are left out (2 in all)\nline 1003 is the header again",
		lines + `{"id":2,"late":1}`:             "the table has no column late: left out (1 value, from line 1001)",
		lines + `{"id":2,"name":"a","NAME":""}`: `line 1001 has the keys "name" and "NAME"`,
	} {
		if got := store(t, "-", text, Options{StreamBytes: 1}, people); !strings.Contains(got.told, want) {
			t.Errorf("%s, want %s", got.told, want)
		}
	}
}

func TestNamesOfSeveralFiles(t *testing.T) {
	t.Parallel()
	for want, texts := range map[string][]string{
		"[{id BIGINT} {Name STRING}] [name of - goes to column Name": {"id,Name\n1,a\n", "id,name\n2,b\n"},
		"[{e BIGINT} {E_2 STRING} {id BIGINT}] []":                   {"e,E,id\n1,a,1\n", "E,e,id\nb,2,2\n"},
		"[{e BIGINT} {E_3 STRING} {E_2 BOOLEAN}] [some keys":         {`{"e":1}`, `{"E":"a"}`, `{"E_2":true}`},
		"[{id BIGINT} {v STRING}] [column v is made a STRING":        {"id,v\n1,1.1\n", "id,v\n2,1.10\n"},
	} {
		var files []*File
		for _, text := range texts {
			f, err := Open(t.Context(), &bulkload.Source{Name: "-", Stream: strings.NewReader(text)}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		columns, err := draftColumns(t.Context(), files)
		if got := fmt.Sprint(typed(columns), files[0].warnings); !strings.HasPrefix(got, want) {
			t.Errorf("%s, %v, want %s", got, err, want)
		}
	}
}
