package client

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/go-sql-driver/mysql"

	"dorisgo/doriserr"
)

// answerTimeout is how long a frontend may take to let somebody in, before the next one is
// asked.
const answerTimeout = 5 * time.Second

// Conn is a session of one frontend.
type Conn struct {
	*sql.Conn
	// Address is that of the frontend.
	Address Address
	pool    *sql.DB
	all     []Address
	// denied is set once the server has refused the password, and Again then returns it.
	denied error
}

// Close ends the session.
func (c *Conn) Close() error { return errors.Join(c.Conn.Close(), c.pool.Close()) }

// Again replaces a session that broke, by one of any frontend. It tries a wrong password only once, lest retries block the user.
func (c *Conn) Again(ctx context.Context) error {
	if c.denied != nil {
		return c.denied
	}
	next, err := Connect(ctx, c.all)
	if WrongLogin(err) {
		c.denied = err
	}
	if err != nil {
		return err
	}
	_ = c.Close() // it is broken
	*c = *next
	return nil
}

// Run executes one statement and reads all of its rows.
func (c *Conn) Run(ctx context.Context, stmt string) (*Result, error) { return Run(ctx, c.Conn, stmt) }

// UnreachableError says why each frontend let nobody in.
type UnreachableError struct {
	// Full says that a frontend runs, but has no connection left.
	Full bool
	// Refused says that a frontend runs, and has said why it lets nobody in.
	Refused bool
	// Unready are the frontends that run but serve no clients, as without a leader.
	Unready []Refusal
	reasons []string
}

func (e UnreachableError) Error() string {
	if e.Full {
		return "no frontend has a connection left: " + strings.Join(e.reasons, "; ")
	}
	return "no frontend answers: " + strings.Join(e.reasons, "; ")
}

// The error numbers of a frontend that has no connection left for a user, and of an account that is locked or whose
// password has expired.
var fullCodes, accountCodes = []uint16{1040, 1203}, []uint16{1862, 3118, 3955}

// Connect opens a session of the first frontend that lets somebody in. A wrong password or
// database is as wrong on the others.
func Connect(ctx context.Context, frontends []Address) (*Conn, error) {
	var none UnreachableError
	for _, a := range frontends {
		c, err := connect(ctx, a)
		if err == nil {
			c.all = frontends
			return c, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		refused, ok := errors.AsType[*mysql.MySQLError](err)
		full := ok && slices.Contains(fullCodes, refused.Number)
		wrong := ok && slices.Contains([]string{"28", "42"}, string(refused.SQLState[:2])) // the classes of wrong logins and names
		if wrong && !full || ok && slices.Contains(accountCodes, refused.Number) {
			return nil, err
		}
		none.Full = none.Full || full
		none.Refused = none.Refused || ok
		frontend := net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
		if Is(err, doriserr.Stopping) || Is(err, doriserr.Outage) {
			r := refusalOf(frontend, refused)
			none.Unready = append(none.Unready, r)
			refused.Message = r.Message
		}
		none.reasons = append(none.reasons, frontend+": "+whyNoSession(err))
	}
	return nil, none
}

// whyNoSession leaves out Go's names of operations, and the address that it repeats.
func whyNoSession(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("no answer within %s: the frontend hangs or cannot be reached, or this is not its MySQL port", answerTimeout)
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return op.Err.Error()
	}
	return err.Error()
}

func connect(ctx context.Context, a Address) (*Conn, error) {
	pool, err := Open(a)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	c, err := pool.Conn(ctx)
	if err != nil {
		return nil, errors.Join(err, pool.Close())
	}
	return &Conn{Conn: c, Address: a, pool: pool}, nil
}

// Is reports whether a frontend has answered with the code of a kind. Many kinds share the code 1105, and cannot be told apart.
func Is(err error, kind doriserr.Kind) bool {
	code, _ := kind.MySQL()
	refused, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && refused.Number == code
}

// WrongLogin reports whether an error is about the user or its password.
func WrongLogin(err error) bool { return Is(err, doriserr.AccessDenied) }
