package behttp

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/internal/retry"
	"dorisgo/meta/priv"
)

// twoPhaseTime bounds a second phase: the wait for a frontend and for VISIBLE.
const twoPhaseTime = 180 * time.Second

// twoPhase answers PUT /api/{db}[/{table}]/_stream_load_2pc: the second phase of
// two-phase commit. The table in the path is not looked at, so that an abort
// does not need it to exist.
func (s *Server) twoPhase(w http.ResponseWriter, r *http.Request) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(r.Context(), twoPhaseTime)
	defer cancel()
	if err := s.awaitAccounts(ctx); err != nil {
		twoPhaseReply(w, http.StatusOK, doriserr.KindOf(err).LoadCode(), err.Error())
		return
	}
	user, err := s.authenticate(r, priv.ToFinish(r.PathValue("db"), r.Header.Get("txn_id"), r.Header.Get("label"), r.Header.Get("txn_operation")))
	if err != nil {
		twoPhaseReply(w, challenge(w, err), doriserr.KindOf(err).LoadCode(), err.Error())
		return
	}
	f, err := parseTwoPhase(r)
	if err != nil {
		twoPhaseReply(w, http.StatusOK, doriserr.KindOf(err).LoadCode(), err.Error())
		return
	}
	if err = s.authorize(r, user, f.DB); err == nil {
		f.Who = who(r, user)
		_, err = s.o.FinishTwoPhase(ctx, *f)
	}
	s.o.Audit.Load(audit.Load{
		Module: audit.StreamLoad, Via: "stream_load_2pc", Client: r.RemoteAddr, User: user.Name, DB: f.DB, Table: r.PathValue("table"),
		Label: f.Label, TxnID: f.TxnID, Status: operation(f), Elapsed: time.Since(start), Err: err,
	})
	if err != nil {
		status, msg := twoPhaseError(err, f)
		twoPhaseReply(w, http.StatusOK, status, msg)
		return
	}
	twoPhaseReply(w, http.StatusOK, ingest.StatusSuccess, successText(f))
}

// awaitAccounts repeats Refresh until ctx ends, since a second phase waits longer for a frontend than a load does.
func (s *Server) awaitAccounts(ctx context.Context) error {
	for s.o.Accounts.Refresh(ctx, 0) != nil {
		if !retry.Sleep(ctx, time.Second) {
			return doriserr.New(doriserr.NotAdmitted, "this backend has lost contact with the leader: send the request again, or to another backend")
		}
	}
	return nil
}

// parseTwoPhase reads and checks the headers of a second phase.
func parseTwoPhase(r *http.Request) (*sink.TwoPhase, error) {
	f := &sink.TwoPhase{DB: r.PathValue("db"), Label: r.Header.Get("label")}
	id := strings.TrimSpace(r.Header.Get("txn_id"))
	if id != "" {
		n, err := strconv.ParseInt(id, 10, 64)
		switch {
		case err != nil:
			return nil, invalid("convert txn_id [%s] failed, reason=it is not a number", id)
		case n <= 0:
			return nil, invalid("convert txn_id [%s] failed, reason=ids start at 1", id)
		}
		f.TxnID = n
	} else if f.Label == "" {
		return nil, invalid("No transaction id or label selected.")
	}
	switch strings.ToLower(r.Header.Get("txn_operation")) {
	case "commit":
		f.Commit = true
	case "abort":
	default:
		return nil, invalid("transaction operation should be 'commit' or 'abort'")
	}
	rand.Read(f.RequestID[:])
	return f, nil
}

// successText names the transaction as the client did.
func successText(f *sink.TwoPhase) string {
	text := operation(f) + " successfully."
	if f.TxnID != 0 {
		text = fmt.Sprintf("transaction [%d] %s", f.TxnID, text)
	}
	if f.Label != "" {
		text = fmt.Sprintf("label [%s] %s", f.Label, text)
	}
	return text
}

func operation(f *sink.TwoPhase) string {
	if f.Commit {
		return "commit"
	}
	return "abort"
}

// twoPhaseError words a refusal as Doris' frontend does.
func twoPhaseError(err error, f *sink.TwoPhase) (status, msg string) {
	kind := doriserr.KindOf(err)
	switch {
	case kind == doriserr.Unknown:
		return ingest.StatusUnknown, err.Error() + ": send the same " + operation(f) + " again"
	case kind.LoadCode() == "ANALYSIS_ERROR":
		return kind.LoadCode(), ingest.DetailPrefix + err.Error()
	}
	return kind.LoadCode(), err.Error()
}

func twoPhaseReply(w http.ResponseWriter, httpStatus int, status, msg string) {
	o := object{buf: []byte{'{'}}
	o.text("status", status)
	o.text("msg", msg)
	writeJSON(w, httpStatus, o.end())
}
