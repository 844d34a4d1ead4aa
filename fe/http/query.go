package fehttp

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/internal/tcp"
)

const (
	// defaultRowLimit is Doris'.
	defaultRowLimit = 1000
	// answerTime is how long a client may take to read a result, for which its session stays open.
	answerTime = time.Minute
)

// queryRequest is the body of POST /api/query.
type queryRequest struct {
	Stmt  string `json:"stmt"`
	Limit int64  `json:"limit"`
	Sync  truth  `json:"is_sync"`
}

// truth is a boolean that may be written as 1 or 0, as Doris' manual does.
type truth bool

// UnmarshalJSON implements json.Unmarshaler.
func (t *truth) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	v, err := strconv.ParseBool(strings.Trim(string(text), `"`))
	if err != nil {
		return fmt.Errorf("%.40s is neither true nor false", text)
	}
	*t = truth(v)
	return nil
}

// parseBody reads a request's JSON. Package json would replace what is not UTF-8 without a word.
func parseBody(body []byte, v any) error {
	if !utf8.Valid(body) {
		return doriserr.New(doriserr.Parse, "The request body is not UTF-8")
	}
	if err := json.Unmarshal(body, v); err != nil {
		return doriserr.New(doriserr.Parse, "Cannot read the request body as a JSON object: %v", err)
	}
	return nil
}

// query runs one statement in a session of its own.
func (s *Server) query(w http.ResponseWriter, r *http.Request) {
	if err := s.checkQuery(r); err != nil {
		fail(w, err)
		return
	}
	session, err := s.openSession(r, r.PathValue("db"))
	if err != nil {
		fail(w, err)
		return
	}
	defer session.Close()
	q, err := readQuery(session, r.Body)
	if err != nil {
		fail(w, err)
		return
	}
	start, out := time.Now(), &jsonResult{limit: q.Limit, hold: session.Hold}
	if err := session.RunAlone(q.Stmt, out); err != nil && !errors.Is(err, errRowLimit) {
		code, state, text := mysql.ErrorText(err)
		answer(w, http.StatusOK, codeError, fmt.Sprintf("Failed to execute sql: ERROR %d (%s): %s", code, state, text))
		return
	}
	if out.status.Warnings > 0 || out.truncated { // which ends a statement before it has counted them
		out.warnings = warningsOf(session)
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTime)) // fails without a connection
	out.send(w, time.Since(start))
}

// warningsOf are the texts of a session's last statement, whose client cannot ask for them.
func warningsOf(session *mysql.Local) (texts []string) {
	out := &jsonResult{limit: -1, hold: session.Hold}
	var rows [][]any
	err := session.RunAlone("SHOW WARNINGS", out)
	if err == nil {
		err = json.Unmarshal([]byte("["+string(out.data)+"]"), &rows)
	}
	if err != nil {
		return []string{"cannot read the warnings: " + err.Error()}
	}
	for _, row := range rows {
		texts = append(texts, fmt.Sprint(row[len(row)-1]))
	}
	return texts
}

// checkQuery refuses a request for what it says outside its body.
func (s *Server) checkQuery(r *http.Request) error {
	catalog := r.PathValue("catalog")
	switch {
	case s.o.NoSQL != "":
		return doriserr.New(doriserr.Unsupported, "SQL over HTTP is off: %s", s.o.NoSQL)
	case r.Header.Get("Origin") != "":
		// Any web site could have its visitors' browsers send statements to 127.0.0.1, where
		// root often has no password.
		return doriserr.New(doriserr.NoPrivilege, "Browsers may not send SQL to this path: use the web page, or leave out the header Origin")
	case !strings.EqualFold(catalog, "default_cluster") && !strings.EqualFold(catalog, "internal"):
		return doriserr.New(doriserr.UnknownDatabase, "Unknown catalog '%s': use internal or default_cluster", catalog)
	}
	return s.o.Sessions.CheckTransport(r.TLS != nil)
}

// openSession opens a session for the user of a request that was admitted. It ends if the
// client goes away.
func (s *Server) openSession(r *http.Request, db string) (*mysql.Local, error) {
	if userOf(r) == "" {
		return nil, doriserr.New(doriserr.AccessDenied, "This request needs a user: the cluster token cannot run statements")
	}
	return s.o.Sessions.Open(r.Context(), mysql.Login{User: userOf(r), DB: db, Remote: tcp.Addr(r.RemoteAddr)})
}

func readQuery(session *mysql.Local, from io.Reader) (queryRequest, error) {
	q := queryRequest{Limit: defaultRowLimit, Sync: true}
	body, err := session.ReadPacket(from)
	if err == nil && len(body) > 0 {
		err = parseBody(body, &q)
	}
	switch {
	case err != nil:
		return q, err
	case q.Stmt == "":
		return q, doriserr.New(doriserr.Parse, `Missing statement request body: send {"stmt": "SELECT …"}`)
	case q.Limit < 0:
		return q, doriserr.New(doriserr.Parse, "Invalid limit: %d, must not be negative", q.Limit)
	case !bool(q.Sync):
		return q, doriserr.New(doriserr.Unsupported, "Not support async query execution: leave out is_sync")
	}
	return q, nil
}

// nodes answers with what a SHOW statement says of the frontends or backends.
func nodes(show string) func(*Server, http.ResponseWriter, *http.Request) {
	return func(s *Server, w http.ResponseWriter, r *http.Request) {
		session, err := s.openSession(r, "")
		if err != nil {
			fail(w, err)
			return
		}
		out := &jsonResult{limit: -1, hold: session.Hold}
		err = session.RunAlone(show, out)
		session.Close()
		if err != nil {
			fail(w, err)
			return
		}
		names := make([]string, len(out.meta))
		for i, c := range out.meta {
			names[i] = c.Name
		}
		ok(w, map[string]any{"columnNames": names, "rows": json.RawMessage("[" + string(out.data) + "]")})
	}
}
