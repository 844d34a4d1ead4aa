package shell

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"

	"dorisgo/client"
	"dorisgo/sql/ddl"
	"dorisgo/sql/token"
	"dorisgo/value"
)

const (
	// sideQueryTime bounds what the shell asks for itself: names to complete, other frontends.
	sideQueryTime = 5 * time.Second
	// killTime is how long a cancelled statement may take to end before its connection is
	// given up.
	killTime = 5 * time.Second
)

// Session is one connection to one of several frontends. A connection that broke is
// replaced when the next statement runs; its variables are at their defaults then.
type Session struct {
	frontends []client.Address
	// db is the database of the last USE.
	db   string
	conn *client.Conn
	// id is the connection's, for KILL.
	id string
	// denied is the error of a login with a wrong password.
	denied error
}

// NewSession connects when it is first needed.
func NewSession(frontends []client.Address, db string) *Session {
	return &Session{frontends: slices.Clone(frontends), db: db}
}

// where names the frontend.
func (s *Session) where() string {
	return net.JoinHostPort(s.conn.Address.Host, strconv.Itoa(s.conn.Address.Port))
}

// Close closes the connection.
func (s *Session) Close() error {
	if s.conn == nil {
		return nil
	}
	err := s.conn.Close()
	s.conn = nil
	return err
}

// Connect sees to a connection that works; fresh reports whether it is a new one.
func (s *Session) Connect(ctx context.Context) (fresh bool, err error) {
	if s.conn != nil {
		asking, cancel := context.WithTimeout(ctx, sideQueryTime)
		defer cancel()
		if s.conn.PingContext(asking) == nil {
			return false, nil
		}
		_ = s.Close() // it is lost
	}
	for i := range s.frontends {
		s.frontends[i].DB, s.frontends[i].AllowExpired = s.db, true
	}
	if s.conn, err = s.logIn(ctx, s.frontends); err != nil {
		s.conn = nil
		return false, err
	}
	s.id = ""
	if r, err := s.conn.Run(ctx, "SELECT CONNECTION_ID()"); err == nil {
		s.id = *r.Rows[0][0] // without it a statement is cancelled by the connection's end
	}
	return true, nil
}

// logIn tries a wrong password only once. Otherwise each completion after a change of the password would count towards a block.
func (s *Session) logIn(ctx context.Context, frontends []client.Address) (*client.Conn, error) {
	if s.denied != nil {
		return nil, s.denied
	}
	conn, err := client.Connect(ctx, frontends)
	if client.WrongLogin(err) {
		s.denied = err
	}
	return conn, err
}

// Learn adds the cluster's other frontends, as far as they have started, to those that a lost
// connection is replaced from. A user who may not list them keeps the given ones.
func (s *Session) Learn(ctx context.Context) {
	r, err := s.sideQuery(ctx, "SHOW FRONTENDS")
	if err != nil {
		return // it is a convenience
	}
	host, port := slices.Index(r.Columns, "Host"), slices.Index(r.Columns, "QueryPort")
	for _, row := range r.Rows {
		a := s.frontends[0]
		a.Host = *row[host]
		if a.Port, err = strconv.Atoi(*row[port]); err == nil && a.Port > 0 && !slices.ContainsFunc(s.frontends, func(b client.Address) bool { return a.Host == b.Host && a.Port == b.Port }) {
			s.frontends = append(s.frontends, a)
		}
	}
}

// sideQuery asks the session's frontend on a connection of its own: a session that waits too
// long for an answer is lost.
func (s *Session) sideQuery(ctx context.Context, stmt string) (*client.Result, error) {
	if s.conn == nil {
		return nil, errors.New("there is no connection")
	}
	ctx, cancel := context.WithTimeout(ctx, sideQueryTime)
	defer cancel()
	conn, err := s.logIn(ctx, []client.Address{s.conn.Address})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Run(ctx, stmt)
}

// Done is how a statement ended.
type Done struct {
	// HasRows says that it returned a table, of Rows rows.
	HasRows bool
	Rows    int64
	// Affected is the count of a statement that changes rows.
	Affected int64
	// Took is the time until the last row.
	Took time.Duration
}

// Run runs a statement on the present connection, and show prints its rows. When ctx ends,
// the frontend is told to stop it.
func (s *Session) Run(ctx context.Context, stmt string, show func(*Rows) error) (Done, error) {
	running, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	ended, killed := make(chan struct{}), make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(killed)
		s.kill(running, ended)
		giveUp()
	})
	begin := time.Now()
	d, err := s.run(running, ctx, []byte(stmt), show)
	d.Took = time.Since(begin)
	close(ended)
	if !stop() {
		<-killed // it must not meet the next statement
	}
	if err == nil {
		s.follow([]byte(stmt))
	}
	return d, err
}

// kill stops the present statement, and returns when that has ended or does not.
func (s *Session) kill(ctx context.Context, ended <-chan struct{}) {
	if s.id == "" {
		return
	}
	if _, err := s.sideQuery(ctx, "KILL QUERY "+s.id); err != nil {
		return
	}
	select {
	case <-ended:
	case <-time.After(killTime):
	}
}

func (s *Session) run(running, wanted context.Context, stmt []byte, show func(*Rows) error) (d Done, err error) {
	class := token.Classify(stmt)
	if file, ok := localFile(stmt); ok {
		// The server may ask for this file only, and only now.
		mysql.RegisterLocalFile(file)
		defer mysql.DeregisterLocalFile(file)
		class = token.Insert
	}
	switch class {
	case token.Insert, token.Update, token.Delete:
		r, err := s.conn.ExecContext(running, string(stmt))
		if err == nil {
			d.Affected, err = r.RowsAffected()
		}
		return d, err
	}
	rows, err := s.conn.QueryContext(running, string(stmt))
	if err != nil {
		return d, err
	}
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil || len(types) == 0 {
		return d, errors.Join(err, rows.Err())
	}
	r := &Rows{Columns: make([]string, len(types)), Numeric: make([]bool, len(types))}
	cells, dest, out := make([]cell, len(types)), make([]any, len(types)), make([]*string, len(types))
	for i, t := range types {
		r.Columns[i] = t.Name()
		r.Numeric[i] = numeric[t.DatabaseTypeName()]
		dest[i] = &cells[i]
	}
	d.HasRows = true
	var failed error
	r.All = func(yield func([]*string) bool) {
		for wanted.Err() == nil && rows.Next() {
			if failed = rows.Scan(dest...); failed != nil {
				return
			}
			for i := range cells {
				out[i] = cells[i].text
			}
			d.Rows++
			if !yield(out) {
				return
			}
		}
	}
	err = show(r)
	return d, errors.Join(err, failed, rows.Err(), wanted.Err())
}

// localFile returns the file that a LOAD DATA LOCAL INFILE names.
func localFile(stmt []byte) (string, bool) {
	if token.Classify(stmt) == token.Command {
		parsed, _ := ddl.Parse(string(stmt)) // the frontend reports errors
		if load, ok := parsed.(*ddl.LoadData); ok {
			return load.File, true
		}
	}
	return "", false
}

// numeric are the driver's names of the types of numbers.
var numeric = map[string]bool{
	"TINYINT": true, "SMALLINT": true, "MEDIUMINT": true, "INT": true, "BIGINT": true, "FLOAT": true, "DOUBLE": true, "DECIMAL": true,
	"UNSIGNED TINYINT": true, "UNSIGNED SMALLINT": true, "UNSIGNED INT": true, "UNSIGNED BIGINT": true,
}

// cell scans a value as the text that the frontend sent: the driver makes numbers of it.
type cell struct{ text *string }

func (c *cell) Scan(src any) error {
	var text string
	switch v := src.(type) {
	case nil:
		c.text = nil
		return nil
	case []byte:
		text = string(v)
	case float32:
		text = string(value.AppendFloat(nil, float64(v), value.Float))
	case float64:
		text = string(value.AppendFloat(nil, v, value.Double))
	default:
		text = fmt.Sprint(v)
	}
	c.text = &text
	return nil
}

// follow notes the database of a USE.
func (s *Session) follow(stmt []byte) {
	l := token.Lexer{Src: stmt}
	if l.Next().IsWord(stmt, "USE") {
		if t := l.Next(); t.Kind == token.Word || t.Kind == token.Quoted {
			s.db = token.Name(stmt[t.Pos:t.End])
		}
	}
}

// Warnings are the texts of the last statement's.
func (s *Session) Warnings(ctx context.Context) (texts []string) {
	ctx, cancel := context.WithTimeout(ctx, sideQueryTime)
	defer cancel()
	r, err := s.conn.Run(ctx, "SHOW WARNINGS")
	if err != nil {
		return nil // a connection that is lost shows with the next statement
	}
	for _, row := range r.Rows {
		texts = append(texts, fmt.Sprintf("%s (Code %s): %s", *row[0], *row[1], *row[2]))
	}
	return texts
}

// lost reports whether a statement failed because the connection broke.
func lost(err error) bool {
	return errors.Is(err, mysql.ErrInvalidConn) || errors.Is(err, driver.ErrBadConn)
}
