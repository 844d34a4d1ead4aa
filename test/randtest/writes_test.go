package randtest

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	behttp "dorisgo/be/http"
	"dorisgo/internal/origin"
	"dorisgo/test/effort"
	"dorisgo/test/testcluster"
)

// wayIn writes a value into column v of a new row of table t.
type wayIn struct {
	name  string
	write func(w *writer, id int, v sentValue) bool
	// sends is the value as the way can express it; nil for as it is.
	sends  func(sentValue) sentValue
	isLoad bool
}

// bySQL runs statements in which $id and $v stand for the row and the value.
func bySQL(statements ...string) wayIn {
	return wayIn{name: statements[len(statements)-1], write: func(w *writer, id int, v sentValue) bool {
		fill := strings.NewReplacer("$id", strconv.Itoa(id), "$v", v.literal())
		return !slices.ContainsFunc(statements, func(s string) bool { return !w.takes(w.db, fill.Replace(s)) })
	}}
}

// byLoad sends a Stream Load with headers, which are names and values in turns.
func byLoad(format string, headers ...string) wayIn {
	way := wayIn{name: fmt.Sprint("Stream Load of ", format, headers), isLoad: true, write: func(w *writer, id int, v sentValue) bool {
		body := fmt.Sprintf("%d\t%s\n", id, v.text)
		if token, _ := json.Marshal(v.text); format == "json" {
			body = fmt.Sprintf(`{"id": %d, "v": %s}`, id, map[bool]string{true: v.text, false: string(token)}[v.number])
		}
		return w.loads(body, append([]string{"format", format}, headers...))
	}}
	if format == "csv" {
		way.sends = asText
	}
	return way
}

func asText(v sentValue) sentValue { return sentValue{text: v.text} }

// parameter is what a Go program would pass, which has no exact type for a fraction or a long number.
func parameter(v sentValue) any {
	if n, err := strconv.ParseInt(v.text, 10, 64); err == nil && v.number && v.text != "-0" {
		return n
	}
	if f, err := strconv.ParseFloat(v.text, 64); err == nil && v.isFloat() {
		return f
	}
	return v.text
}

func asParameter(v sentValue) sentValue {
	_, isText := parameter(v).(string)
	return sentValue{text: v.text, number: !isText}
}

const blankRow = "INSERT INTO t (id) VALUES ($id)"

var waysIn = []wayIn{
	bySQL("INSERT INTO t VALUES ($id, $v)"),
	bySQL("INSERT INTO t VALUES ($id, if(true, $v, NULL))"),
	bySQL("INSERT INTO t SELECT $id, $v"),
	bySQL("INSERT INTO t SELECT $id, max(x) FROM (SELECT $v AS x FROM one) d"),
	bySQL(blankRow, "UPDATE t SET v = $v WHERE id = $id"),
	bySQL(blankRow, "UPDATE t SET v = (SELECT $v FROM one) WHERE id + 0 = $id"),
	bySQL(blankRow, "INSERT INTO t (id) VALUES ($id) ON DUPLICATE KEY UPDATE v = $v"),
	{name: "a prepared INSERT", sends: asParameter, write: func(w *writer, id int, v sentValue) bool {
		return w.takes(w.db, "INSERT INTO t VALUES (?, ?)", id, parameter(v))
	}},
	{name: "a prepared INSERT with group commit", sends: asParameter, write: func(w *writer, id int, v sentValue) bool {
		return w.takes(w.grouped, "INSERT INTO t VALUES (?, ?)", id, parameter(v))
	}},
	{name: "a prepared UPDATE", sends: asParameter, write: func(w *writer, id int, v sentValue) bool {
		return w.takes(w.db, "INSERT INTO t (id) VALUES (?)", id) && w.takes(w.db, "UPDATE t SET v = ? WHERE id = ?", parameter(v), id)
	}},
	{name: "LOAD DATA", sends: asText, isLoad: true, write: func(w *writer, id int, v sentValue) bool {
		mysql.RegisterReaderHandler("values", func() io.Reader { return strings.NewReader(fmt.Sprintf("%d\t%s\n", id, v.text)) })
		return w.takes(w.db, "LOAD DATA LOCAL INFILE 'Reader::values' INTO TABLE t")
	}},
	byLoad("csv"),
	byLoad("csv", "group_commit", "sync_mode"),
	byLoad("csv", "columns", "id, x, v = concat(x, '')"),
	byLoad("json"),
	byLoad("json", "group_commit", "sync_mode"),
}

// writer has a cluster, and the reference that stores each value by a plain INSERT.
type writer struct {
	*testing.T
	db, grouped, reference *sql.DB
	backend                http.Handler
	// isMariaDB is false if the reference is another database of the cluster.
	isMariaDB bool
	seen      tally
}

// TestRandomValues sends values of each type through each way in. Each is stored as MariaDB stores it in its default
// mode, or refused, or is one of dorisDifferences. Without MariaDB, the ways are compared with the cluster's own INSERT.
func TestRandomValues(t *testing.T) {
	t.Parallel()
	c, err := testcluster.Start(t.Context(), testcluster.Options{Dir: t.TempDir(), Frontends: 1, Backends: 1})
	must(t, err)
	t.Cleanup(func() { must(t, c.Stop(context.WithoutCancel(t.Context()))) })
	open := func(path string) *sql.DB {
		db, err := sql.Open("mysql", "root@tcp("+c.FEs[0].MySQL+")/"+path)
		must(t, err)
		t.Cleanup(func() { db.Close() })
		return db
	}
	w := &writer{T: t, db: open("d"), grouped: open("d?group_commit=sync_mode"), reference: open("reference"), backend: c.BEs[0].Node.Handler(behttp.Options{}), seen: tally{}}
	w.exec(open(""), "CREATE DATABASE d", "CREATE DATABASE reference", "CREATE TABLE d.one (n INT)"+fmt.Sprintf(oneBucket, "n"), "INSERT INTO d.one VALUES (1)")
	if binary := os.Getenv("RANDTEST_MARIADB"); binary != "" {
		w.reference, w.isMariaDB = newMariaDB(t, binary).db, true
	}
	eachSeed(t, func(t *testing.T, seed uint64) {
		w.T = t
		for i, typ := range storedTypes {
			w.checkType(typ, newDice(seed, uint64(i)))
		}
	})
	for _, name := range slices.Sorted(maps.Keys(w.seen)) {
		t.Logf("%7d %s", w.seen[name], name)
	}
	for _, way := range waysIn {
		if stored, wanted := w.seen["stored by "+way.name], w.seen["stored by the reference"]/len(waysIn); stored < wanted/2 {
			t.Errorf("%s stored only %d of about %d values", way.name, stored, wanted)
		}
	}
}

const oneBucket = ` DISTRIBUTED BY HASH(%s) BUCKETS 1 PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "1")`

func (w *writer) checkType(typ storedType, d dice) {
	create := "CREATE TABLE t (id INT, v " + typ.name + ") UNIQUE KEY(id)" + fmt.Sprintf(oneBucket, "id")
	w.exec(w.db, "DROP TABLE IF EXISTS t FORCE", create)
	if w.isMariaDB {
		w.exec(w.reference, "CREATE OR REPLACE TABLE t (id INT, v "+cmp.Or(typ.maria, typ.name)+")")
	} else {
		w.exec(w.reference, "DROP TABLE IF EXISTS t FORCE", create)
	}
	var values []sentValue
	var taken []bool
	for range effort.Pick(1, 2, 4) {
		drawn := typ.draw(d)
		for _, way := range waysIn {
			id, v := len(values), drawn
			if way.sends != nil {
				v = way.sends(v)
			}
			v.loaded = way.isLoad
			values, taken = append(values, v), append(taken, way.write(w, id, v))
			w.takes(w.reference, fmt.Sprintf("INSERT INTO t VALUES (%d, %s)", id, v.literal()))
			if w.isMariaDB {
				w.takes(w.reference, fmt.Sprintf("SET STATEMENT sql_mode = 'STRICT_ALL_TABLES,TIME_ROUND_FRACTIONAL' FOR INSERT INTO t VALUES (%d, %s)", ^id, v.literal()))
			}
		}
	}
	ours, theirs := w.stored(w.db, typ), w.stored(w.reference, typ)
	for id, v := range values {
		way, got, want := waysIn[id%len(waysIn)], cmp.Or(ours[id], refused), cmp.Or(theirs[id], refused)
		w.seen.add("stored by "+way.name, taken[id])
		w.seen.add("stored by the reference", want != refused)
		listed := slices.IndexFunc(dorisDifferences, func(d dorisDifference) bool { return d.applies(typ, v, strings.TrimPrefix(got, "=")) })
		switch {
		case !taken[id] && (got == refused || got == null), taken[id] && got == want && got != refused:
		case taken[id] && got == theirs[^id] && typ.is("DATETIME", "TIME"):
			w.seen.add("fractions of a second are rounded, as in MySQL and PostgreSQL", true)
		case taken[id] && got == null && v.loaded && strings.TrimSpace(v.text) == "" && !typ.is("CHAR", "VARCHAR", "ENUM"):
			w.seen.add("a blank field of a load is NULL", true)
		case taken[id] && listed >= 0:
			w.seen.add(dorisDifferences[listed].name, true)
		default:
			w.Errorf("%s, %s by %s: taken %t, stored %q, want %q", typ.name, v.literal(), way.name, taken[id], got, want)
		}
	}
}

// stored has NULL, or = and the value, for each id.
func (w *writer) stored(db *sql.DB, typ storedType) map[int]string {
	column := "v"
	if typ.is("FLOAT", "DOUBLE") {
		column = "CAST(v AS DOUBLE)" // MariaDB shows six digits of a FLOAT
	}
	rows, err := db.QueryContext(w.Context(), "SELECT id, "+column+" FROM t")
	must(w.T, err)
	defer rows.Close()
	out := map[int]string{}
	for rows.Next() {
		var id int
		var v sql.NullString
		must(w.T, rows.Scan(&id, &v))
		if f, err := strconv.ParseFloat(v.String, 64); err == nil && column != "v" {
			v.String = fmt.Sprint(f + 0) // MariaDB has no -0
		}
		out[id] = map[bool]string{true: "=" + v.String, false: null}[v.Valid]
	}
	must(w.T, rows.Err())
	return out
}

func (w *writer) exec(db *sql.DB, statements ...string) {
	for _, s := range statements {
		if _, err := db.ExecContext(w.Context(), s); err != nil {
			w.Fatalf("%s: %v", s, err)
		}
	}
}

// takes reports false if the server refuses a statement. Any other error fails the test.
func (w *writer) takes(db *sql.DB, statement string, args ...any) bool {
	_, err := db.ExecContext(w.Context(), statement, args...)
	if refusal, ok := errors.AsType[*mysql.MySQLError](err); err != nil && (!ok || refusal.Number == syntaxError) {
		w.Fatalf("%s: %v", statement, err)
	}
	return err == nil
}

const syntaxError = 1064

func (w *writer) loads(body string, headers []string) bool {
	r, reply := httptest.NewRequestWithContext(origin.With(w.Context(), origin.Relayed("")), http.MethodPut, "/api/d/t/_stream_load", strings.NewReader(body)), httptest.NewRecorder()
	r.SetBasicAuth("root", "")
	for ; len(headers) > 0; headers = headers[2:] {
		r.Header.Set(headers[0], headers[1])
	}
	w.backend.ServeHTTP(reply, r)
	return strings.Contains(reply.Body.String(), `"Success"`)
}
