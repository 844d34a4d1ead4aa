package admin

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/docker/go-units"
	"github.com/go-sql-driver/mysql"

	"dorisgo/client"
)

// Runner runs statements: a client.Conn, or a frontend for its web page.
type Runner interface {
	Run(ctx context.Context, stmt string) (*client.Result, error)
}

// row is a row of a statement's result by column. What SHOW does not know is empty.
type row map[string]string

func ask(ctx context.Context, c Runner, stmt string, args ...any) ([]row, error) {
	r, err := c.Run(ctx, fmt.Sprintf(stmt, args...))
	if err != nil {
		return nil, explain(err)
	}
	var out []row
	for _, cells := range r.Rows {
		one := row{}
		for i, name := range r.Columns {
			if v := cells[i]; v != nil && *v != `\N` {
				one[name] = *v
			}
		}
		out = append(out, one)
	}
	return out, nil
}

// list makes an item of each row of a statement.
func list[T any](ctx context.Context, c Runner, stmt string, item func(row) T) (items []T, _ error) {
	rows, err := ask(ctx, c, "%s", stmt)
	for _, r := range rows {
		items = append(items, item(r))
	}
	return items, err
}

// explainedError replaces a text of Go or of the driver.
type explainedError struct {
	text  string
	cause error
}

func (e explainedError) Error() string { return e.text }
func (e explainedError) Unwrap() error { return e.cause }

// explain leaves a frontend's own errors as they are.
func explain(err error) error {
	switch {
	case errors.Is(err, mysql.ErrInvalidConn), errors.Is(err, driver.ErrBadConn), errors.Is(err, sql.ErrConnDone):
		return explainedError{"the connection to the frontend was lost", err}
	case errors.Is(err, context.DeadlineExceeded):
		return explainedError{"the frontend has not answered in time", err}
	}
	return err
}

func (r row) is(column string) bool { return r[column] == "true" }

// number is a whole number, 0 if it is not known.
func (r row) number(column string) int64 {
	n, _ := strconv.ParseInt(r[column], 10, 64) //nolint:errcheck // that is what 0 says
	return n
}

// known is a whole number, nil if it is not known.
func (r row) known(column string) *int64 {
	n, err := strconv.ParseInt(r[column], 10, 64)
	if err != nil || n < 0 {
		return nil
	}
	return &n
}

// address is host:port.
func (r row) address(port string) string {
	if r[port] == "" {
		return r["Host"]
	}
	return net.JoinHostPort(r["Host"], r[port])
}

// Port is a TCP port, 0 if it is not known.
type Port int64

// String implements fmt.Stringer.
func (p Port) String() string {
	if p == 0 {
		return ""
	}
	return strconv.FormatInt(int64(p), 10)
}

// MarshalJSON implements json.Marshaler.
func (p Port) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(p.String(), "null")), nil }

// Bytes is a size. People read it with a unit.
type Bytes int64

// String implements fmt.Stringer.
func (b Bytes) String() string {
	if b < 1024 {
		return fmt.Sprintf("%d B", b)
	}
	return units.CustomSize("%.1f %s", float64(b), 1024, []string{"B", "KB", "MB", "GB", "TB"})
}

// size reads a size as SHOW prints it: 1.500 KB.
func (r row) size(column string) *Bytes {
	n, err := units.RAMInBytes(r[column])
	if err != nil {
		return nil
	}
	return new(Bytes(n))
}

// quote is a text in a statement.
func quote(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(s) + "'"
}

// name is the name of a database or table in a statement.
func name(s string) string { return "`" + strings.ReplaceAll(s, "`", "``") + "`" }

// TableName is a table with its database.
type TableName struct{ DB, Table string }

// ParseTable reads db.table.
func ParseTable(s string) (TableName, error) {
	db, table, _ := strings.Cut(s, ".")
	if db == "" || table == "" {
		return TableName{}, fmt.Errorf("%q is not the name of a table: give db.table", s)
	}
	return TableName{db, table}, nil
}

func (t TableName) sql() string { return name(t.DB) + "." + name(t.Table) }
