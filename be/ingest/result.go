package ingest

import (
	"errors"
	"strings"
	"time"

	"dorisgo/doriserr"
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

// Result is everything that a client is told of its load.
type Result struct {
	DB, Table string
	// User is empty for the cluster token.
	User, ClientAddr string

	// TxnID and Label are the load's, or its group's. TxnID is 0 if no transaction was begun.
	TxnID                 int64
	Label, Comment        string
	GroupCommit, TwoPhase bool
	// Quiet says that the load is worth a record only if it has an error log.
	Quiet bool
	// Duplicate says that the load repeats the one of TxnID and Label.
	Duplicate bool

	Status, Message string
	// ExistingStatus is that of the load which has the label, with StatusLabelExists.
	ExistingStatus string
	// Err is what Message was made of, nil for a success.
	Err error

	Counts load.Counts
	// Bytes are those of the body that arrived.
	Bytes                int64
	ErrorURL, FirstError string
	Warnings             []string

	Start                                                          time.Time
	LoadTime, BeginTime, PlanTime, ReadTime, WriteTime, CommitTime time.Duration
}

// Stored reports whether the client is told that its rows are stored.
func (r *Result) Stored() bool { return r.Status == StatusSuccess || r.Status == StatusPublishTimeout }

// publishTimedOut marks a load that is committed and not yet visible.
func (r *Result) publishTimedOut() {
	r.Status, r.Message = StatusPublishTimeout, "[PUBLISH_TIMEOUT]TStatus: transaction commit successfully, BUT data will be visible later"
}

// fail fills in an error. No row counts as loaded then.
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

// CodedError is an error whose code, which a Message shows in brackets, is not the code of a doriserr.Kind.
type CodedError struct{ Code, Text string }

func (e *CodedError) Error() string { return e.Text }

// DetailPrefix starts the text of an error of Doris' frontend.
const DetailPrefix = "TStatus: errCode = 2, detailMessage = "

// message words an error as the Message of a Result.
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
