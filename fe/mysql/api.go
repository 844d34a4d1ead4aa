package mysql

import (
	"context"
	"net"
	"time"

	"dorisgo/fe/result"
	"dorisgo/sql/insert"
)

// Handler makes the sessions of a Server. Its methods are called from many
// goroutines at once.
type Handler interface {
	// Credential is what the user must prove. found is false for a user
	// that does not exist: the client is then led through the same steps and
	// refused as for a wrong password, after Decide. An error ends the login.
	Credential(ctx context.Context, user string, remote net.Addr) (c Credential, found bool, err error)
	// Connect makes the session of a client that has proved who it is;
	// Session.SetUser follows. info may be kept.
	Connect(ctx context.Context, info *ConnInfo) (Session, error)
}

// Credential is what the catalog keeps of a user's password. A user whose
// both hashes are empty logs in with an empty password only.
type Credential struct {
	// Native is SHA1(SHA1(password)), 20 bytes: what `*HEX` in SHOW GRANTS
	// or SET PASSWORD spells.
	Native []byte
	// SHA2 is SHA256(SHA256(password)), 32 bytes, if it is known. It serves
	// caching_sha2_password without asking for the password itself.
	SHA2 []byte
	// Unchecked lets the client in with any password, and leaves a line in the audit log.
	Unchecked bool
	// Decide, unless it is nil, is told whether the password was right, and whether the client offers to replace
	// an expired one. Its error ends the login.
	Decide func(ctx context.Context, right, handlesExpired bool) error
}

// Closed is the error of Handler.Credential while nobody may log in.
type Closed struct {
	Why error
	// ForOutage is what a client with the attribute wants_outage must prove. Its Decide always fails the login.
	ForOutage func() Credential
}

func (c *Closed) Error() string { return c.Why.Error() }
func (c *Closed) Unwrap() error { return c.Why }

// ConnInfo is what is known of a client when it has logged in.
type ConnInfo struct {
	// ID is the connection id that KILL and SHOW PROCESSLIST use.
	ID         uint32
	RemoteAddr net.Addr
	// Attrs are the client's connection attributes (program_name, ...).
	Attrs map[string]string
	// FoundRows says that the client counts the rows that an UPDATE matches as affected, and not those that it changes.
	FoundRows bool
	// Charset is the collation id that the client sent in its handshake.
	Charset uint8
	// Budget is what the session takes its transactions' memory from.
	Budget *Budget
}

// Session executes the commands of one connection. Its methods are called by one
// goroutine at a time. Status, DB, MaxAllowedPacket, WaitTimeout and Close
// never wait. The ctx of a command ends with KILL, with the connection and with a Stop that may
// not wait longer.
//
// Errors go to the client through doriserr; after an error the connection
// stays usable.
type Session interface {
	// SetUser is called after login and after COM_CHANGE_USER (which calls
	// Reset before). An error (no such database) ends the connection.
	SetUser(ctx context.Context, user, db string) error
	// Query executes one statement. sql is valid until the return only. w is a
	// *ResultWriter, unless the session is a Local one.
	Query(ctx context.Context, sql []byte, w result.Writer) error
	// Prepare prepares one statement. sql is valid until the return only.
	Prepare(ctx context.Context, sql []byte) (Statement, error)
	// FieldList gives the columns of a table for COM_FIELD_LIST, which the mysql
	// shell sends to complete names.
	FieldList(ctx context.Context, table string) ([]result.Column, error)
	// UseDB makes db the current database.
	UseDB(ctx context.Context, db string) error
	// Reset brings the session back to what it was after login: variables,
	// user variables, an open transaction. Prepared statements are closed by
	// the server before.
	Reset(ctx context.Context) error
	// Status is what the next OK or EOF packet tells of the session.
	Status() Status
	// DB is the current database, for the process list.
	DB() string
	// MaxAllowedPacket is the present limit of a command, in bytes.
	MaxAllowedPacket() int
	// WaitTimeout is how long the connection may idle. 0 means for ever.
	WaitTimeout() time.Duration
	// Close is called once, at the end of the connection.
	Close()
	// Refused logs a statement that the server has refused without passing it to the session.
	Refused(sql []byte, err error)
}

// Status is the part of a session's state that every OK and EOF packet shows.
type Status struct {
	Autocommit, InTransaction bool
	// NoBackslashEscapes is the SQL mode of that name. It also decides where
	// strings end when a packet is split into statements.
	NoBackslashEscapes bool
	// ForeignCharset is the client's character set, unless that is UTF-8. Only ASCII is taken in it.
	ForeignCharset string
}

// Statement is a prepared statement. It is used like its Session.
type Statement interface {
	// Params is the number of parameters.
	Params() int
	// Columns are the result's columns, nil for statements without a result
	// or whose result is known at execution only. Execute may give other types.
	Columns() []result.Column
	// Execute runs the statement. args is valid until the return only.
	Execute(ctx context.Context, args *ExecuteArgs, w *ResultWriter) error
}

// CheckingStatement is a Statement whose ExecuteArgs come unchecked, since it walks over all
// values anyway. If one is cut short or of an unknown type, it must fail without any effect.
type CheckingStatement interface {
	Statement
	ChecksValues()
}

// ExecuteArgs are the parameters of one execution, checked: the types are
// known ones, the NULL bitmap is as long as it must be, and Values has a whole
// value for each parameter that is neither NULL nor long data.
type ExecuteArgs struct {
	// Types has an entry for each parameter: those of this packet, or the
	// last ones if it brought none. The slice never changes.
	Types []insert.ParamType
	// NullBitmap has bit i set if parameter i is NULL.
	NullBitmap []byte
	// Values is the values back to back in the binary protocol's form.
	Values []byte
	// LongData has the parameters that came by COM_STMT_SEND_LONG_DATA, nil
	// if there are none. No entry is nil, and Values has none for these.
	LongData map[int][]byte
}
