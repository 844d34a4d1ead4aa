package fehttp

import (
	"net"
	"net/http"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/origin"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/value"
)

func (s *Server) notFound(w http.ResponseWriter, _ *http.Request) {
	answer(w, http.StatusNotFound, codeNotFound, "Not Found")
}

// optional answers with a handler that the node may lack.
func (s *Server) optional(h http.Handler, w http.ResponseWriter, r *http.Request) {
	if h == nil {
		s.notFound(w, r)
		return
	}
	h.ServeHTTP(w, r)
}

func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	user, err := s.login(r)
	if err == nil && user != "" {
		err = s.o.Frontend.Authorize(r.Context(), priv.Who{User: user}, priv.For("SHOW PROC"), meta.Scope{})
	}
	if err == nil || origin.From(r.Context()).Trusted() {
		s.optional(s.o.Metrics, w, r)
	} else {
		s.optional(s.o.NamelessMetrics, w, r)
	}
}

func (s *Server) authority(w http.ResponseWriter, r *http.Request) {
	if s.o.Authority == nil {
		s.notFound(w, r)
		return
	}
	text, err := s.o.Authority()
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/x-pem-file")
	_, _ = w.Write(text) // the client may have gone
}

func (s *Server) profiles(w http.ResponseWriter, r *http.Request) { s.optional(s.o.Profiles, w, r) }

func (s *Server) loadState(w http.ResponseWriter, r *http.Request) {
	label := r.URL.Query().Get("label")
	if label == "" {
		answer(w, http.StatusOK, codeBadRequest, "Missing label")
		return
	}
	state, err := s.o.Frontend.LoadState(r.Context(), r.PathValue("db"), label)
	respond(w, state, err)
}

func (s *Server) health(w http.ResponseWriter, r *http.Request) {
	h, err := s.o.Frontend.Health(r.Context())
	if err != nil {
		answer(w, http.StatusServiceUnavailable, codeUnavailable, err.Error())
		return
	}
	ok(w, h)
}

// bootstrap tells who this FE is to those who know the cluster's id and token.
func (s *Server) bootstrap(w http.ResponseWriter, r *http.Request) {
	b := s.o.Frontend.Bootstrap()
	if !b.Ready {
		writeJSON(w, http.StatusOK, common{Msg: "not ready", Code: codeError})
		return
	}
	data := struct {
		ReplayedJournalID  uint64 `json:"replayedJournalId"`
		QueryPort          int    `json:"queryPort"`
		RPCPort            int    `json:"rpcPort"`
		ArrowFlightSQLPort int    `json:"arrowFlightSqlPort"`
		Version            string `json:"version"`
	}{}
	q := r.URL.Query()
	id, token := q.Get("cluster_id"), q.Get("token")
	if id != "" && token != "" {
		switch {
		case id != b.ClusterID:
			writeJSON(w, http.StatusOK, common{Msg: "invalid cluster id: " + id, Code: codeError})
			return
		case !b.Accepts(token):
			s.o.Audit.Login("http", r.RemoteAddr, "", priv.ErrBadToken)
			writeJSON(w, http.StatusOK, common{Msg: "invalid token", Code: codeError})
			return
		}
		data.ReplayedJournalID, data.QueryPort, data.RPCPort, data.Version = b.ReplayedJournalID, b.QueryPort, b.RPCPort, b.Version
		data.ArrowFlightSQLPort = b.FlightPort
	} else if _, err := s.login(r); err == nil {
		data.QueryPort, data.ArrowFlightSQLPort = b.QueryPort, b.FlightPort
	}
	ok(w, data)
}

func (s *Server) backends(w http.ResponseWriter, r *http.Request) {
	alive := r.URL.Query().Get("is_alive") == "true"
	list := []BackendInfo{}
	for _, b := range s.o.Frontend.Backends() {
		if b.Alive || !alive {
			list = append(list, b)
		}
	}
	ok(w, map[string]any{"backends": list})
}

// walSize answers /api/get_wal_size[?host_ports=h:p,h2:p2] with the numbers of
// WAL files; ports are heartbeat ports.
func (s *Server) walSize(w http.ResponseWriter, r *http.Request) {
	want, err := hostPorts(r)
	if err != nil {
		answer(w, http.StatusOK, codeBadRequest, err.Error())
		return
	}
	sizes, err := s.o.Frontend.WalSizes(r.Context(), want)
	if err != nil {
		answer(w, http.StatusOK, codeError, err.Error())
		return
	}
	list := make([]string, len(sizes))
	for i, z := range sizes {
		list[i] = z.String() + ":" + strconv.Itoa(z.Files)
	}
	ok(w, list)
}

// checkDecommission answers /api/check_decommission?host_ports=h:p,h2:p2 with the
// backends if they can be decommissioned together.
func (s *Server) checkDecommission(w http.ResponseWriter, r *http.Request) {
	want, err := hostPorts(r)
	if err == nil && len(want) == 0 {
		err = doriserr.New(doriserr.Analysis, "No host:port specified")
	}
	if err != nil {
		answer(w, http.StatusOK, codeBadRequest, err.Error())
		return
	}
	if err := s.o.Frontend.CheckDecommission(r.Context(), want); err != nil {
		answer(w, http.StatusOK, codeError, err.Error())
		return
	}
	list := make([]string, len(want))
	for i, hp := range want {
		list[i] = hp.String()
	}
	ok(w, list)
}

// hostPorts are the backends that a request names in host_ports.
func hostPorts(r *http.Request) (list []Endpoint, err error) {
	text := r.URL.Query().Get("host_ports")
	if text == "" {
		return nil, nil
	}
	for hp := range strings.SplitSeq(text, ",") {
		host, port, err := net.SplitHostPort(strings.TrimSpace(hp))
		n, bad := strconv.Atoi(port)
		if err != nil || bad != nil || host == "" || n < 1 || n > 65535 {
			return nil, doriserr.New(doriserr.Analysis, "host_ports must be host:port, separated by commas, found: %s", hp)
		}
		list = append(list, Endpoint{host, n})
	}
	return list, nil
}

// setConfig answers /api/_set_config?key=value[&persist=true].
func (s *Server) setConfig(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	persist := q.Get("persist") == "true"
	q.Del("persist")
	type refused struct {
		Name  string `json:"configName"`
		Value string `json:"configValue"`
		Err   string `json:"errInfo"`
	}
	set, errs := map[string]string{}, []refused{}
	for k := range q {
		if err := s.o.Frontend.SetConfig(r.Context(), k, q.Get(k), persist); err != nil {
			errs = append(errs, refused{k, q.Get(k), err.Error()})
		} else {
			set[k] = q.Get(k)
		}
	}
	ok(w, map[string]any{"set": set, "err": errs, "persist": ""}) // nothing is ever persisted
}

func (s *Server) showProc(w http.ResponseWriter, r *http.Request) {
	fail(w, doriserr.New(doriserr.Unsupported, "show_proc is not supported yet, path: %s", r.URL.Query().Get("path")))
}

const schemaInCatalog = "GET /api/internal/{db}/{table}/_schema"

func (s *Server) schema(w http.ResponseWriter, r *http.Request) {
	t, err := s.o.Frontend.Schema(r.Context(), r.PathValue("db"), r.PathValue("table"))
	if err != nil {
		fail(w, err)
		return
	}
	columns := make([]schemaColumn, len(t.Visible()))
	for i, c := range t.Visible() {
		columns[i] = describeColumn(c)
		// Without the catalog is_key stays a boolean, as docs/http.md shows it.
		if r.Pattern == schemaInCatalog {
			columns[i].Key = yesNo[c.Key]
		}
	}
	keysTypes := map[meta.KeysType]string{meta.DuplicateKeys: "DUP_KEYS", meta.UniqueKeys: "UNIQUE_KEYS", meta.AggregateKeys: "AGG_KEYS"}
	ok(w, struct {
		KeysType   string         `json:"keysType"`
		Properties []schemaColumn `json:"properties"`
		Status     int            `json:"status"`
	}{keysTypes[t.Keys], columns, http.StatusOK})
}

// schemaColumn is a column in the reply of _schema.
type schemaColumn struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	Comment     string `json:"comment"`
	Aggregation string `json:"aggregation_type"`
	Key         any    `json:"is_key"`
	Nullable    string `json:"is_nullable"`
	Precision   string `json:"precision,omitempty"`
	Scale       string `json:"scale,omitempty"`
}

var yesNo = map[bool]string{true: "Yes", false: "No"}

// describeColumn gives a column the name that its type has inside Doris. Connectors refuse any other.
func describeColumn(c meta.Column) schemaColumn {
	out := schemaColumn{Name: c.Name, Type: typeName(c.Type), Comment: c.Comment, Aggregation: c.Aggregation.String(), Key: c.Key, Nullable: yesNo[c.Nullable]}
	switch c.Type.Kind {
	case value.Date, value.DateTime, value.Time:
		if !c.Type.ShowsOffset() {
			out.Type += "V2"
		}
	case value.String:
		out.Type = "STRING"
	case value.Decimal:
		switch p := c.Type.Precision; {
		case p <= 9:
			out.Type = "DECIMAL32"
		case p <= 18:
			out.Type = "DECIMAL64"
		default:
			out.Type = "DECIMAL128"
		}
		out.Precision, out.Scale = strconv.Itoa(int(c.Type.Precision)), strconv.Itoa(int(c.Type.Scale))
	}
	return out
}

// typeName is the name of a type without its parameters.
func typeName(t value.Type) string {
	name, _, _ := strings.Cut(strings.ReplaceAll(t.String(), "<", "("), "(")
	return strings.ToUpper(name)
}

func (s *Server) count(w http.ResponseWriter, r *http.Request) {
	n, err := s.o.Frontend.RowCount(r.Context(), r.PathValue("db"), r.PathValue("table"))
	respond(w, map[string]int64{"size": n, "status": http.StatusOK}, err)
}
