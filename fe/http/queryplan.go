package fehttp

import (
	"fmt"
	"io"
	"net"
	"net/http"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// maxPlanRequest bounds the body of _query_plan, in bytes.
const maxPlanRequest = 4 << 20

// TabletRoute is where a tablet can be read.
type TabletRoute struct {
	// Routings are backends, as host:be_port.
	Routings []string `json:"routings"`
	Version  int64    `json:"version"`
	// SchemaHash is 0, as in Doris.
	SchemaHash int `json:"schemaHash"`
}

// opaquePlan stands where Doris has a plan for its Thrift scanner. Connectors insist on a text,
// and log it.
const opaquePlan = "VXNlIEZsaWdodA==" // "Use Flight"

// queryPlan lists the tablets of a plain scan, which connectors then read one by one.
func (s *Server) queryPlan(w http.ResponseWriter, r *http.Request) {
	table := meta.Scope{DB: r.PathValue("db"), Table: r.PathValue("table")}
	sql, err := readPlanRequest(w, r)
	if err != nil {
		fail(w, err)
		return
	}
	if _, err := s.o.Frontend.Schema(r.Context(), table.DB, table.Table); err != nil {
		answer(w, http.StatusOK, codeError, err.Error())
		return
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	tablets, err := s.o.Frontend.Tablets(r.Context(), priv.Who{User: userOf(r), Host: host}, table, sql)
	if err != nil {
		ok(w, map[string]any{"status": planStatus(err), "exception": err.Error()})
		return
	}
	ok(w, map[string]any{"status": http.StatusOK, "partitions": tablets, "opaqued_query_plan": opaquePlan})
}

func planStatus(err error) int {
	switch doriserr.KindOf(err) {
	case doriserr.NoBackend, doriserr.NotCurrent, doriserr.Internal:
		return http.StatusInternalServerError
	}
	return http.StatusBadRequest
}

func readPlanRequest(w http.ResponseWriter, r *http.Request) (sql string, err error) {
	if userOf(r) == "" {
		return "", doriserr.New(doriserr.AccessDenied, "This request needs a user: the cluster token cannot run statements")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxPlanRequest))
	if err != nil {
		return "", doriserr.New(doriserr.Parse, "Cannot read the request body, which may have %d MB: %v", maxPlanRequest>>20, err)
	}
	var q struct {
		SQL string `json:"sql"`
	}
	if len(body) > 0 {
		if err := parseBody(escapeControls(body), &q); err != nil {
			return "", doriserr.New(doriserr.Parse, "malformed json: %v", err)
		}
	}
	if q.SQL == "" {
		return "", doriserr.New(doriserr.Parse, "POST body must contains [sql] root object")
	}
	return q.SQL, nil
}

// escapeControls escapes the line breaks and tabs in the strings of a JSON text. Flink's connector
// puts a filter there as the user wrote it, and Doris accepts that.
func escapeControls(body []byte) (out []byte) {
	quoted, escaped := false, false
	for _, c := range body {
		if quoted && c < ' ' {
			out = fmt.Appendf(out, `\u%04x`, c)
		} else {
			out = append(out, c)
		}
		quoted, escaped = quoted != (c == '"' && !escaped), c == '\\' && !escaped
	}
	return out
}
