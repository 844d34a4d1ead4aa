package client

import (
	"context"
	"crypto/tls"
	"database/sql"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"

	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
)

// Address is a frontend's MySQL endpoint and who logs in.
type Address struct {
	Host           string
	Port           int
	User, Password string
	DB             string
	// TLS, if set, demands encryption. Otherwise a connection is encrypted if the frontend offers that.
	TLS *tls.Config
	// Params are session variables that the driver sets at connect.
	Params map[string]string
	// AllowExpired logs in with an expired password too. Such a session can only set a new one.
	AllowExpired bool
	// WantsOutage asks a frontend that serves no clients for a whole Refusal.
	WantsOutage bool
}

// Open returns a pool of connections to the address.
func Open(a Address) (*sql.DB, error) {
	c := mysql.NewConfig()
	c.Net, c.Addr = "tcp", net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
	c.User, c.Passwd, c.DBName, c.Params = a.User, a.Password, a.DB, a.Params
	c.TLS = a.TLS
	if a.TLS == nil && !tcp.IsLoopback(a.Host) {
		c.TLS, c.AllowFallbackToPlaintext = trust.Unverified(), true
	}
	var attributes []string
	if a.AllowExpired {
		attributes = append(attributes, "handles_expired_password:1")
	}
	if a.WantsOutage {
		attributes = append(attributes, "wants_outage:1")
	}
	c.ConnectionAttributes = strings.Join(attributes, ",")
	c.Logger = &mysql.NopLogger{} // callers get the errors
	c.AllowNativePasswords, c.InterpolateParams = true, true
	conn, err := mysql.NewConnector(c)
	if err != nil {
		return nil, fmt.Errorf("cannot use the address %s: %w", c.Addr, err)
	}
	return sql.OpenDB(conn), nil
}

// Result is the rows that a statement gave.
type Result struct {
	Columns []string
	Rows    [][]*string
}

// Run executes one statement and reads all of its rows.
func Run(ctx context.Context, db *sql.Conn, stmt string) (*Result, error) {
	rows, err := db.QueryContext(ctx, stmt)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	cols, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: cols}
	for rows.Next() {
		row := make([]*string, len(cols))
		dest := make([]any, len(cols))
		for i := range row {
			dest[i] = &row[i]
		}
		if err := rows.Scan(dest...); err != nil {
			return nil, err
		}
		r.Rows = append(r.Rows, row)
	}
	return r, rows.Err()
}
