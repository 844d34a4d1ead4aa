package randtest

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/duckdb/duckdb-go/v2"
	_ "github.com/go-sql-driver/mysql"
)

// oracle is another system that has the world's rows in plain tables.
type oracle struct {
	name    string
	db      *sql.DB
	dialect dialect
	// avoids are parts of statements that it often gets wrong.
	avoids []string
}

// judges reports whether a server of the MySQL family can be asked.
func (o *oracle) judges(st *statement) bool {
	return st.portable() && !slices.ContainsFunc(o.avoids, func(part string) bool { return strings.Contains(st.print(mySQL), part) })
}

// newDuckDB opens a stock engine. Its optimizers are off, and nested loops take the place of its merge and inequality joins,
// or it would repeat the mistakes that it makes in the backends.
func newDuckDB(t *testing.T) *oracle {
	c, err := duckdb.NewConnector("?threads=1&memory_limit=1GB", nil)
	must(t, err)
	o := &oracle{name: "DuckDB", db: sql.OpenDB(c), dialect: duckDB}
	t.Cleanup(func() { o.db.Close() })
	o.db.SetMaxOpenConns(1)
	o.exec(t, "SET temp_directory = ''", "PRAGMA disable_optimizer", "SET nested_loop_join_threshold = 1e18")
	return o
}

// newMariaDB starts a private server that compares texts by their bytes, as Doris does.
func newMariaDB(t *testing.T, binary string) *oracle {
	// Its rewrites have wrong answers of their own.
	off := []string{"semijoin", "exists_to_in", "materialization", "subquery_cache", "derived_merge", "derived_with_keys", "split_materialized",
		"table_elimination", "condition_pushdown_for_derived", "condition_pushdown_for_subquery", "condition_pushdown_from_having"}
	return newServer(t, "MariaDB", binary, t.TempDir(), "utf8mb4_nopad_bin",
		"--skip-innodb", "--max-statement-time=2", "--optimizer-switch="+strings.Join(off, "=off,")+"=off")
}

// newMySQL is newMariaDB for MySQL 8 or later.
func newMySQL(t *testing.T, binary string) *oracle {
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), binary, "--no-defaults", "--user=root", "--datadir="+dir, "--initialize-insecure").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: install MySQL, or set RANDTEST_MYSQL to nothing\n%s", err, out)
	}
	o := newServer(t, "MySQL", binary, dir, "utf8mb4_0900_bin", "--mysqlx=OFF", "--skip-log-bin", "--max-execution-time=2000", "--sql-mode=STRICT_ALL_TABLES")
	// With these, MySQL 9.6 finds rows that DuckDB and MariaDB do not.
	o.avoids = []string{" INTERSECT ", " IN (("}
	return o
}

func newServer(t *testing.T, name, binary, dir, collation string, flags ...string) *oracle {
	socket, log := filepath.Join(dir, "socket"), filepath.Join(dir, "log.err")
	cmd := exec.CommandContext(t.Context(), binary, append([]string{
		"--no-defaults", "--user=root", "--datadir=" + dir, "--tmpdir=" + dir, "--socket=" + socket, "--log-error=" + log,
		"--skip-networking", "--skip-grant-tables", "--default-storage-engine=MEMORY",
		"--character-set-server=utf8mb4", "--collation-server=" + collation, "--div-precision-increment=20",
	}, flags...)...)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: install %s, or set RANDTEST_%s to nothing", err, name, strings.ToUpper(name))
	}
	t.Cleanup(func() { cmd.Wait() })
	open := func(database string) *sql.DB {
		db, err := sql.Open("mysql", "root@unix("+socket+")/"+database+"?collation_connection="+collation)
		must(t, err)
		t.Cleanup(func() { db.Close() })
		return db
	}
	o := &oracle{name: name, db: open(""), dialect: mySQL}
	for start := time.Now(); o.db.Ping() != nil; time.Sleep(50 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			out, _ := os.ReadFile(log)
			t.Fatalf("%s does not answer: %v\n%s", name, o.db.Ping(), out)
		}
	}
	o.exec(t, "CREATE DATABASE "+database)
	o.db = open(database)
	return o
}

func (o *oracle) exec(t *testing.T, statements ...string) {
	for _, s := range statements {
		if _, err := o.db.Exec(s); err != nil {
			t.Fatalf("%s: %s: %v", o.name, s, err)
		}
	}
}

func (o *oracle) load(t *testing.T, w *world) {
	for _, tb := range w.tables {
		o.exec(t, "DROP TABLE IF EXISTS "+tb.name)
		script := tb.script(func(c int) string { return [...]string{mySQL: tb.types[c].maria, duckDB: tb.types[c].duck}[o.dialect] })
		if o.dialect == duckDB && len(tb.rows) > 0 {
			script[1] = copyStatement(t, tb)
		}
		o.exec(t, script...)
	}
}

// copyStatement loads a table into DuckDB from a file, since its parser is slow on a long INSERT.
func copyStatement(t *testing.T, tb *table) string {
	var text bytes.Buffer
	must(t, csv.NewWriter(&text).WriteAll(tb.rows))
	path := filepath.Join(t.TempDir(), "rows.csv")
	must(t, os.WriteFile(path, text.Bytes(), 0o600))
	return fmt.Sprintf("COPY %s FROM %s (AUTO_DETECT false, HEADER false, NULLSTR '%s')", tb.name, quoted(path), null)
}

func (o *oracle) query(ctx context.Context, st *statement) (out []row, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait/10)
	defer cancel()
	rows, err := o.db.QueryContext(ctx, st.print(o.dialect))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil {
		return nil, err
	}
	values, pointers := make([]any, len(types)), make([]any, len(types))
	for i := range values {
		pointers[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(pointers...); err != nil {
			return nil, err
		}
		r := make(row, len(values))
		for i, v := range values {
			r[i] = driverCell(v, types[i])
		}
		out = append(out, r)
	}
	return out, rows.Err()
}

func driverCell(v any, typ *sql.ColumnType) cell {
	switch v := v.(type) {
	case nil:
		return exactCell(null)
	case bool:
		return exactCell(map[bool]string{false: "0", true: "1"}[v])
	case float32, float64:
		return floatCell(fmt.Sprint(v))
	case duckdb.Decimal:
		return exactCell(v.String())
	case time.Time:
		return exactCell(v.Format("2006-01-02 15:04:05.000000"))
	case string:
		return textCell(v)
	case []byte:
		if name := typ.DatabaseTypeName(); name == "DECIMAL" || strings.HasPrefix(name, "DATE") {
			return exactCell(string(v))
		}
		return textCell(string(v))
	}
	return exactCell(fmt.Sprint(v))
}
