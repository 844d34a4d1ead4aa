package flight

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	vars "dorisgo/fe/session"
)

// maxErrorBytes keeps an error, which travels percent-encoded in a header, within the 8 KiB
// that clients in Java and C++ take.
const maxErrorBytes = 2000

// kindsByCode leaves out what is codes.Internal.
var kindsByCode = map[codes.Code][]doriserr.Kind{
	codes.InvalidArgument: {
		doriserr.Parse, doriserr.Analysis, doriserr.UnknownColumn, doriserr.NoDatabase, doriserr.UnknownVariable, doriserr.WrongVariableValue,
		doriserr.ColumnCount, doriserr.DataQuality, doriserr.OutOfRange, doriserr.NullViolation, doriserr.MalformedPacket, doriserr.TooManyParameters,
		doriserr.BadProperty, doriserr.LabelFormat, doriserr.GroupCommitInsert, doriserr.WrongObject, doriserr.InvalidView, doriserr.UnsafeUpdate,
	},
	codes.NotFound:           {doriserr.UnknownDatabase, doriserr.UnknownTable, doriserr.UnknownStatement, doriserr.TxnNotFound, doriserr.NoDatabaseToDrop},
	codes.AlreadyExists:      {doriserr.DatabaseExists, doriserr.TableExists, doriserr.LabelExists, doriserr.UserExists, doriserr.DuplicateEntry, doriserr.TokenUsed},
	codes.Unauthenticated:    {doriserr.AccessDenied},
	codes.PermissionDenied:   {doriserr.NoPrivilege, doriserr.NoDatabasePrivilege, doriserr.NoGlobalPrivilege},
	codes.ResourceExhausted:  {doriserr.PacketTooLarge, doriserr.TooManyStatements, doriserr.ExceededLimit, doriserr.TooManyVersions},
	codes.Unimplemented:      {doriserr.Unsupported, doriserr.UnknownCommand},
	codes.FailedPrecondition: {doriserr.TxnState, doriserr.Blocked, doriserr.ReadOnlyTxn},
	codes.Aborted:            {doriserr.SchemaChanged, doriserr.Conflict, doriserr.Deadlock, doriserr.VersionGone},
	codes.Unavailable: {
		doriserr.NoBackend, doriserr.NotLeader, doriserr.Stopping, doriserr.NotAdmitted, doriserr.NotPublished, doriserr.FewReplicas, doriserr.NotCurrent,
	},
	codes.DeadlineExceeded: {doriserr.Timeout},
	codes.Canceled:         {doriserr.Canceled},
	codes.DataLoss:         {doriserr.Corrupt},
	codes.Unknown:          {doriserr.Unknown},
}

// protocolCodes are for the errors of package mysql, which have a number and no kind.
var protocolCodes = map[uint16]codes.Code{
	1040: codes.ResourceExhausted, // too many connections
	1041: codes.ResourceExhausted, // out of memory for statements
	1065: codes.InvalidArgument,   // an empty query
	1148: codes.Unimplemented,     // LOAD DATA LOCAL
	3159: codes.Unauthenticated,   // require_secure_transport
}

func codeOf(err error) codes.Code {
	if _, ofSet := errors.AsType[*vars.Error](err); ofSet {
		return codes.InvalidArgument
	}
	number, _, _ := mysql.ErrorText(err)
	if code, ok := protocolCodes[number]; ok {
		return code
	}
	kind := doriserr.KindOf(err)
	for code, kinds := range kindsByCode {
		if slices.Contains(kinds, kind) {
			return code
		}
	}
	return codes.Internal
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
	return status.Error(codeOf(err), validText(text[:min(len(text), maxErrorBytes)]))
}

func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
