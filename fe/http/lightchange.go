package fehttp

import (
	"io"
	"net/http"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// changeBytes bounds a question about a schema change, which names one column.
const changeBytes = 64 << 10

// lightChange tells a connector whether to pass a change of its source's schema on.
func (s *Server) lightChange(w http.ResponseWriter, r *http.Request) {
	respond(w, nil, s.checkLightChange(w, r))
}

func (s *Server) checkLightChange(w http.ResponseWriter, r *http.Request) error {
	var change struct {
		Drop   truth  `json:"isDropColumn"`
		Column string `json:"columnName"`
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, changeBytes))
	if err != nil {
		return doriserr.New(doriserr.Parse, "Cannot read the request body, which may have %d KB: %v", changeBytes>>10, err)
	}
	if len(body) > 0 {
		if err := parseBody(body, &change); err != nil {
			return err
		}
	}
	t, err := s.o.Frontend.Schema(r.Context(), r.PathValue("db"), r.PathValue("table"))
	isKey := func(c meta.Column) bool { return c.Key && strings.EqualFold(c.Name, change.Column) }
	switch {
	case err != nil:
		return err
	case !t.Props.LightSchemaChange:
		return doriserr.New(doriserr.Analysis, "table %s disable light schema change", r.PathValue("table"))
	case bool(change.Drop) && slices.ContainsFunc(t.Visible(), isKey):
		return doriserr.New(doriserr.Analysis, "Column %s is a key column, which no light schema change can drop", change.Column)
	}
	return nil
}
