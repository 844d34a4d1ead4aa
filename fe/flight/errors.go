package flight

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/rpc/outside"
)

// protocolCodes are for the errors of the protocol and of SET, which have a number and no kind.
var protocolCodes = map[uint16]codes.Code{
	1040: codes.ResourceExhausted, // too many connections
	1041: codes.ResourceExhausted, // out of memory for statements
	1065: codes.InvalidArgument,   // an empty query
	1115: codes.InvalidArgument,   // an unknown character set
	1148: codes.Unimplemented,     // LOAD DATA LOCAL
	1203: codes.ResourceExhausted, // too many connections of the user
	1228: codes.InvalidArgument,   // SET GLOBAL of a session's variable
	1229: codes.InvalidArgument,   // SET of a global variable
	1232: codes.InvalidArgument,   // a value of the wrong type
	1238: codes.InvalidArgument,   // a read-only variable
	1298: codes.InvalidArgument,   // an unknown time zone
	3159: codes.Unauthenticated,   // require_secure_transport
}

func codeOf(err error) codes.Code {
	number, _, _ := mysql.ErrorText(err)
	if code, ok := protocolCodes[number]; ok {
		return code
	}
	return outside.Code(err)
}

// isClientError reports whether the same request would fail again.
func isClientError(err error) bool {
	return slices.Contains([]codes.Code{codes.InvalidArgument, codes.NotFound, codes.PermissionDenied, codes.Unimplemented}, codeOf(err))
}

// toStatus is the status that a call ends with: the text of the MySQL port, and a code for its kind.
func toStatus(err error) error {
	_, ours := errors.AsType[*doriserr.Error](err)
	if _, isStatus := status.FromError(err); isStatus && !ours {
		return err // nil, or an error of gRPC or of Arrow's library
	}
	_, _, text := mysql.ErrorText(err)
	return outside.Status(codeOf(err), text)
}

func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
