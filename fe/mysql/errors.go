package mysql

import (
	"context"
	"errors"

	"dorisgo/doriserr"
	"dorisgo/fe/result"
)

// prefix is what Doris puts before the text of an error that the user caused
// and that has no MySQL code of its own.
const prefix = "errCode = 2, detailMessage = "

// prefixed is the set of kinds whose text gets the prefix.
var prefixed = map[doriserr.Kind]bool{
	doriserr.Parse:         true,
	doriserr.Analysis:      true,
	doriserr.DataQuality:   true,
	doriserr.BadProperty:   true,
	doriserr.LabelExists:   true,
	doriserr.LabelFormat:   true,
	doriserr.TxnNotFound:   true,
	doriserr.TxnState:      true,
	doriserr.SchemaChanged: true,
	doriserr.Blocked:       true,
	doriserr.ExceededLimit: true,
	doriserr.NoBackend:     true,
	doriserr.FewReplicas:   true,
	doriserr.Conflict:      true,
	doriserr.RiskyDrop:     true,
	doriserr.SafeDrop:      true,
}

// coder is an error that knows its own code and SQLSTATE.
type coder interface {
	error
	MySQLError() (code uint16, state string)
}

// ErrorText is the code, SQLSTATE and text of an ERR packet for err.
func ErrorText(err error) (code uint16, state, text string) {
	if e, ok := errors.AsType[coder](err); ok {
		code, state = e.MySQLError()
		return code, state, err.Error()
	}
	kind := doriserr.KindOf(err)
	code, state = kind.MySQL()
	if kind == doriserr.Canceled && errors.Is(err, context.Canceled) {
		return code, state, "Query execution was interrupted"
	}
	text = err.Error()
	if prefixed[kind] {
		text = prefix + text
	}
	return code, state, text
}

// The error codes for too many connections: on the frontend, and beyond the user's max_user_connections.
const (
	CodeConnections     = 1040
	CodeUserConnections = 1203
)

var (
	errTooManyConnections = result.Errorf(CodeConnections, "08004", "Too many connections: close some, or have an administrator raise qe_max_connection")
	errHandshake          = result.Errorf(1043, "08S01", "Bad handshake")
	errNoCursor           = result.Errorf(1421, "HY000", "The statement has no open cursor")
	errEmptyQuery         = result.Errorf(1065, "42000", "Query was empty")
	errOldClient          = result.Errorf(1251, "08004", "Client does not support authentication protocol requested by server; consider upgrading MySQL client")
	errNoTLS              = result.Errorf(1043, "08S01", "TLS is not enabled on this server")
	errOnlyTLS            = result.Errorf(3159, "HY000", "Connections using insecure transport are prohibited while require_secure_transport=ON.")
)
