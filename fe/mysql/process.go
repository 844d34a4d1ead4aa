package mysql

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/rpc/fepb"
	"dorisgo/sql/token"
)

// infoSize is how much of a statement's text the process list keeps.
const infoSize = 1024

// commandNames are how SHOW PROCESSLIST calls commands. All others are "Other".
var commandNames = map[byte]string{
	proto.COM_SLEEP:        "Sleep",
	proto.COM_QUERY:        "Query",
	proto.COM_STMT_PREPARE: "Prepare",
	proto.COM_STMT_EXECUTE: "Execute",
	proto.COM_CONNECT:      "Connect",
	proto.COM_INIT_DB:      "Init DB",
	proto.COM_FIELD_LIST:   "Field List",
	proto.COM_PING:         "Ping",
	proto.COM_CHANGE_USER:  "Change user",
}

// enter notes the begin of a command and returns its context.
func (c *conn) enter(cmd byte) (context.Context, error) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		if c.server.ctx.Err() != nil || c.closing.Load() {
			return nil, errClosing
		}
		c.cancel() // of the old one, which KILL QUERY has ended
		c.ctx, c.cancel = context.WithCancel(c.server.ctx)
	}
	c.running = true
	c.doing, c.since = cmd, now
	return c.ctx, nil
}

// beginning returns as much of a statement as the process list keeps.
func (c *conn) beginning(sql []byte) []byte {
	if len(sql) <= infoSize {
		return sql
	}
	if beginsWithRows(sql[:infoSize]) {
		return sql[:infoSize]
	}
	noBackslash := c.session.Status().NoBackslashEscapes
	sql, _, _ = token.Normalize(sql, noBackslash)
	return token.Shorten(sql, noBackslash, infoSize)
}

// beginsWithRows reports whether the start of an INSERT reaches its columns or rows. Such a statement is cut without lexing its rows.
func beginsWithRows(start []byte) bool {
	s := token.Scanner{Lexer: token.Lexer{Src: start}}
	t := s.Next()
	if !t.IsWord(start, "INSERT") && !t.IsWord(start, "REPLACE") {
		return false
	}
	for t.Kind != token.EOF && !t.Is(start, '(') {
		t = s.Next()
	}
	return t.Kind != token.EOF
}

// note shows text as the one that runs.
func (c *conn) note(text []byte) {
	noBackslash := c.session.Status().NoBackslashEscapes
	c.mu.Lock()
	c.infoLen, c.infoNoBackslash = copy(c.info[:], text), noBackslash
	c.mu.Unlock()
}

// leave notes the end of a command.
func (c *conn) leave() {
	c.active = time.Now()
	db := c.session.DB()
	c.mu.Lock()
	c.running = false
	c.doing, c.since, c.infoLen = proto.COM_SLEEP, c.active, 0
	c.db = db
	c.mu.Unlock()
}

func (c *conn) process() *fepb.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	doing, since, info := c.doing, c.since, string(withoutSecrets(c.info[:c.infoLen], c.infoNoBackslash))
	if !c.running && len(c.beside) > 0 {
		doing, since, info = proto.COM_QUERY, c.beside[0].since, c.beside[0].info
	}
	return &fepb.Process{
		Id: c.id, User: c.user, Host: c.remote, Db: c.db,
		Command: cmp.Or(commandNames[doing], "Other"), SinceMs: since.UnixMilli(), Info: strings.ToValidUTF8(info, "?"),
	}
}

func withoutSecrets(info []byte, noBackslash bool) []byte {
	text, _, _ := token.Normalize(info, noBackslash)
	if len(info) < infoSize && token.Unclosed(text, noBackslash) {
		return token.BeforeSecrets(text, noBackslash)
	}
	return token.WithoutSecrets(text, noBackslash)
}

// ProcessList is the connections that have logged in or are about to, by id.
func (s *Server) ProcessList() []*fepb.Process {
	s.mu.Lock()
	list := make([]*fepb.Process, 0, len(s.conns))
	for _, c := range s.conns {
		list = append(list, c.process())
	}
	s.mu.Unlock()
	slices.SortFunc(list, func(a, b *fepb.Process) int { return cmp.Compare(a.Id, b.Id) })
	return list
}

// Connections is the number of open connections.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}

// User is the user of a connection, for the check of who may kill it.
func (s *Server) User(id uint32) (user string, ok bool) {
	s.mu.Lock()
	c := s.conns[id]
	s.mu.Unlock()
	if c == nil {
		return "", false
	}
	return c.process().User, true
}

// Kill ends a connection, or with queryOnly the command that it runs, if it
// runs one. It reports whether the connection exists.
func (s *Server) Kill(id uint32, queryOnly bool) bool {
	s.mu.Lock()
	c := s.conns[id]
	s.mu.Unlock()
	if c == nil {
		return false
	}
	c.cancelBeside()
	if !queryOnly {
		c.close()
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running {
		c.cancel()
	}
	return true
}
