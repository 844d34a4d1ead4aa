package bench

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// kind is how a column's value is sent.
type kind uint8

const (
	kindInt     kind = iota // INT
	kindDecimal             // DECIMAL with two digits after the point; num is unscaled
	kindDate                // DATE; num is days since 1970-01-01
	kindText                // CHAR, VARCHAR
)

type column struct {
	name string
	// sql is the type in CREATE TABLE, the same for both kinds of server.
	sql  string
	kind kind
}

// Table is a workload's table.
type Table struct {
	// Name tells the tables apart in reports.
	Name    string
	keys    int // leading key columns
	columns []column
	fill    func(*Generator, Row)
}

// Tables are the tables that can be measured.
var Tables = []*Table{
	{"int, varchar, int", 1, []column{
		{"id", "INT NOT NULL", kindInt}, {"name", "VARCHAR(50) NULL", kindText}, {"score", "INT NULL", kindInt},
	}, (*Generator).small},
	{"lineitem", 4, []column{
		{"l_orderkey", "INT NOT NULL", kindInt}, {"l_partkey", "INT NOT NULL", kindInt},
		{"l_suppkey", "INT NOT NULL", kindInt}, {"l_linenumber", "INT NOT NULL", kindInt},
		{"l_quantity", "DECIMAL(15,2) NOT NULL", kindDecimal}, {"l_extendedprice", "DECIMAL(15,2) NOT NULL", kindDecimal},
		{"l_discount", "DECIMAL(15,2) NOT NULL", kindDecimal}, {"l_tax", "DECIMAL(15,2) NOT NULL", kindDecimal},
		{"l_returnflag", "CHAR(1) NOT NULL", kindText}, {"l_linestatus", "CHAR(1) NOT NULL", kindText},
		{"l_shipdate", "DATE NOT NULL", kindDate}, {"l_commitdate", "DATE NOT NULL", kindDate}, {"l_receiptdate", "DATE NOT NULL", kindDate},
		{"l_shipinstruct", "CHAR(25) NOT NULL", kindText}, {"l_shipmode", "CHAR(10) NOT NULL", kindText},
		{"l_comment", "VARCHAR(44) NOT NULL", kindText},
	}, (*Generator).lineitem},
	{"web log", 1, []column{
		{"ts", "INT NOT NULL", kindInt}, {"clientip", "VARCHAR(20) NULL", kindText}, {"request", "VARCHAR(500) NULL", kindText},
		{"status", "INT NULL", kindInt}, {"size", "INT NULL", kindInt},
	}, (*Generator).weblog},
}

// TableByColumns returns the table with n columns.
func TableByColumns(n int) (*Table, error) {
	var have []string
	for _, t := range Tables {
		if len(t.columns) == n {
			return t, nil
		}
		have = append(have, strconv.Itoa(len(t.columns)))
	}
	return nil, fmt.Errorf("there is no table with %d columns, choose %s", n, strings.Join(have, " or "))
}

// Columns is the number of columns.
func (t *Table) Columns() int { return len(t.columns) }

// model is how a server keeps a table.
type model struct {
	unique, rowStore bool
	// hiddenKey gives a table without a key an invisible AUTO_INCREMENT one.
	hiddenKey bool
	// interval is group_commit_interval_ms; 0 leaves the default.
	interval time.Duration
	// walReplicas is group_commit_wal_replicas; 0 leaves the default.
	walReplicas int
}

func (t *Table) createDoris(path string, m model, buckets, replicas int) string {
	key, props := "DUPLICATE", fmt.Sprintf(`"replication_num" = "%d"`, replicas)
	if m.unique {
		key = "UNIQUE"
	}
	if m.rowStore {
		props += `, "store_row_column" = "true"`
	}
	if m.walReplicas > 0 {
		props += fmt.Sprintf(`, "group_commit_wal_replicas" = "%d"`, m.walReplicas)
	}
	if m.interval == AutoInterval {
		props += `, "group_commit_interval_ms" = "auto"`
	} else if m.interval > 0 {
		props += fmt.Sprintf(`, "group_commit_interval_ms" = "%d"`, m.interval.Milliseconds())
	}
	return fmt.Sprintf("CREATE TABLE %s (%s) ENGINE=OLAP %s KEY(%s) DISTRIBUTED BY HASH(%s) BUCKETS %d PROPERTIES (%s)",
		path, t.Definitions(), key, t.names(t.keys), t.names(1), buckets, props)
}

// createStandard makes no index that the model does not need, since each makes writes dearer.
func (t *Table) createStandard(path string, m model) string {
	key := ""
	if m.unique {
		key = ", PRIMARY KEY (" + t.names(t.keys) + ")"
	} else if m.hiddenKey {
		key = ", row_id BIGINT AUTO_INCREMENT INVISIBLE PRIMARY KEY"
	}
	return fmt.Sprintf("CREATE TABLE %s (%s%s)", path, t.Definitions(), key)
}

// Definitions are the columns as CREATE TABLE lists them, separated by a comma and a
// blank.
func (t *Table) Definitions() string {
	var defs []string
	for _, c := range t.columns {
		defs = append(defs, c.name+" "+c.sql)
	}
	return strings.Join(defs, ", ")
}

func (t *Table) names(n int) string {
	var names []string
	for _, c := range t.columns[:n] {
		names = append(names, c.name)
	}
	return strings.Join(names, ", ")
}
