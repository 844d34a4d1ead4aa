package ingest

import (
	"errors"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/load"
	"dorisgo/meta/txn"
)

// The values of Result.Status.
const (
	StatusSuccess        = "Success"
	StatusPublishTimeout = "Publish Timeout"
	StatusLabelExists    = "Label Already Exists"
	StatusFail           = "Fail"
	// StatusUnknown marks a load that may have been stored. Doris has no such status, so no client takes it for success.
	// After Fail, a client would load its rows again.
	StatusUnknown = "Unknown"
)

// Result holds all that a client is told about its load.
type Result struct {
	DB, Table string
	// User is empty for the cluster token.
	User, ClientAddr string
	Protocol         Protocol

	// TxnID and Label are the load's, or its group's. TxnID is 0 if no transaction was begun.
	TxnID                 int64
	Label, Comment        string
	GroupCommit, TwoPhase bool
	// OnlyForErrorLog is copied from the Options.
	OnlyForErrorLog bool
	// Duplicate says that the load repeats an earlier load, which TxnID and Label then name.
	Duplicate bool

	Status, Message string
	// ExistingStatus is set with StatusLabelExists, to the status of the load that holds the label.
	ExistingStatus string
	// Err is the error behind Message. It is nil after a success.
	Err error

	Counts load.Counts
	// Bytes counts the bytes of the body that have arrived.
	Bytes                int64
	ErrorURL, FirstError string
	Warnings             []string

	Start                                                          time.Time
	LoadTime, BeginTime, PlanTime, ReadTime, WriteTime, CommitTime time.Duration
}

// Stored reports whether the client is told that its rows are stored.
func (r *Result) Stored() bool { return r.Status == StatusSuccess || r.Status == StatusPublishTimeout }

// Audited describes the load for the audit log.
func (r *Result) Audited() audit.Load {
	status := r.Status
	if r.TwoPhase && r.Stored() {
		status = "Precommitted"
	}
	return audit.Load{
		Module: r.Protocol.Module, Via: r.Protocol.Via, Client: r.ClientAddr, User: r.User, DB: r.DB, Table: r.Table, Label: r.Label, Status: status,
		TxnID: r.TxnID, Rows: r.Counts.Loaded, Filtered: r.Counts.Filtered, Elapsed: r.LoadTime, Err: r.Err,
	}
}

// publishTimedOut marks a load that is committed and not yet visible.
func (r *Result) publishTimedOut() {
	r.Status, r.Message = StatusPublishTimeout, "[PUBLISH_TIMEOUT]TStatus: transaction commit successfully, BUT data will be visible later"
}

// fail records an error. A failed load reports no loaded row.
func (r *Result) fail(err error) {
	r.Err, r.Status, r.Message = err, StatusFail, message(err)
	r.Counts.Loaded, r.Duplicate = 0, false
	if doriserr.Is(err, doriserr.Unknown) {
		r.Status = StatusUnknown
	} else if l, ok := errors.AsType[*txn.LabelUsed](err); ok {
		r.Status = StatusLabelExists
		switch l.State {
		case txn.Prepare:
			r.ExistingStatus = "RUNNING"
		case txn.Precommitted:
			r.ExistingStatus = "PRECOMMITTED"
		default:
			r.ExistingStatus = "FINISHED"
		}
	}
}

// CodedError carries a code that no doriserr.Kind has. Result.Message shows the code in brackets.
type CodedError struct{ Code, Text string }

func (e *CodedError) Error() string { return e.Text }

// DetailPrefix starts the text of an error of Doris' frontend.
const DetailPrefix = "TStatus: errCode = 2, detailMessage = "

// message formats an error for Result.Message.
func message(err error) string {
	if c, ok := errors.AsType[*CodedError](err); ok {
		return "[" + c.Code + "]" + c.Text
	}
	if l, ok := errors.AsType[*txn.LabelUsed](err); ok {
		return "[LABEL_ALREADY_EXISTS]" + DetailPrefix + l.Error()
	}
	kind := doriserr.KindOf(err)
	text := err.Error()
	if kind.LoadCode() == "ANALYSIS_ERROR" && !strings.HasPrefix(text, "TStatus") {
		text = DetailPrefix + text
	}
	return "[" + kind.LoadCode() + "]" + text
}
