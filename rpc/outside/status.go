// Package outside deals with gRPC clients that are not nodes of the cluster: those of Arrow
// Flight. They know only gRPC's own codes for errors, and may stall or send too much.
package outside

import (
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"dorisgo/doriserr"
)

// maxErrorBytes keeps an error, which travels percent-encoded in a header, within the 8 KiB
// that clients in Java and C++ take.
const maxErrorBytes = 2000

// kindsByCode leaves out what is codes.Internal.
var kindsByCode = map[codes.Code][]doriserr.Kind{
	codes.InvalidArgument: {
		doriserr.Parse, doriserr.Analysis, doriserr.UnknownColumn, doriserr.NoDatabase, doriserr.UnknownVariable, doriserr.WrongVariableValue,
		doriserr.ColumnCount, doriserr.DataQuality, doriserr.OutOfRange, doriserr.NullViolation, doriserr.MalformedPacket, doriserr.TooManyParameters,
		doriserr.BadProperty, doriserr.LabelFormat, doriserr.GroupCommitInsert, doriserr.WrongObject, doriserr.InvalidView, doriserr.UnsafeUpdate, doriserr.LockName,
	},
	codes.NotFound:          {doriserr.UnknownDatabase, doriserr.UnknownTable, doriserr.UnknownStatement, doriserr.TxnNotFound, doriserr.NoDatabaseToDrop},
	codes.AlreadyExists:     {doriserr.DatabaseExists, doriserr.TableExists, doriserr.LabelExists, doriserr.UserExists, doriserr.DuplicateEntry, doriserr.TokenUsed},
	codes.Unauthenticated:   {doriserr.AccessDenied},
	codes.PermissionDenied:  {doriserr.NoPrivilege, doriserr.NoDatabasePrivilege, doriserr.NoGlobalPrivilege},
	codes.ResourceExhausted: {doriserr.PacketTooLarge, doriserr.TooManyStatements, doriserr.ExceededLimit, doriserr.TooManyVersions, doriserr.OverQuota},
	codes.Unimplemented:     {doriserr.Unsupported, doriserr.UnknownCommand},
	codes.FailedPrecondition: {
		doriserr.TxnState, doriserr.Blocked, doriserr.ReadOnlyTxn, doriserr.StoredNull,
		doriserr.IncompleteBackup, doriserr.RepositoryBusy, doriserr.RiskyDrop, doriserr.SafeDrop,
	},
	codes.Aborted: {doriserr.SchemaChanged, doriserr.Conflict, doriserr.Deadlock, doriserr.LockDeadlock, doriserr.VersionGone},
	codes.Unavailable: {
		doriserr.NoBackend, doriserr.SourceUnavailable, doriserr.NotLeader, doriserr.Stopping, doriserr.NotAdmitted, doriserr.NotPublished, doriserr.FewReplicas, doriserr.NotCurrent,
	},
	codes.DeadlineExceeded: {doriserr.Timeout},
	codes.Canceled:         {doriserr.Canceled},
	codes.DataLoss:         {doriserr.Corrupt},
	codes.Unknown:          {doriserr.Unknown},
}

// Code is the gRPC code for an error's kind.
func Code(err error) codes.Code {
	kind := doriserr.KindOf(err)
	for code, kinds := range kindsByCode {
		if slices.Contains(kinds, kind) {
			return code
		}
	}
	return codes.Internal
}

// Status is the error with which a call ends. Its text is cut to what clients take.
func Status(code codes.Code, text string) error {
	return status.Error(code, strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], "\uFFFD"))
}
