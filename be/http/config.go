package behttp

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"dorisgo/conf"
)

// Settings are the configuration keys of this node for the HTTP interface.
type Settings interface {
	// Entries are all keys in the order of the reference page.
	Entries() []conf.Entry
	// Update changes a mutable key, and its file too if persist is set.
	Update(key, value string, persist bool) error
}

// showConfig answers GET /api/show_config[?conf_item=key]: an array of
// [name, type, value, mutable].
func (s *Server) showConfig(w http.ResponseWriter, r *http.Request) {
	if !s.admit(w, r) {
		return
	}
	item := r.URL.Query().Get("conf_item")
	var keys [][]string
	for _, k := range s.o.Settings.Entries() {
		if item == "" || item == k.Key {
			keys = append(keys, []string{k.Key, k.Type, k.Value, strconv.FormatBool(k.Mutable)})
		}
	}
	out, _ := json.Marshal(keys, jsontext.AllowInvalidUTF8(true)) // any strings have their JSON
	writeJSON(w, http.StatusOK, out)
}

// updateConfig answers POST /api/update_config?key=value[&persist=true] with
// one result for each key.
func (s *Server) updateConfig(w http.ResponseWriter, r *http.Request) {
	if !s.admit(w, r) {
		return
	}
	query := r.URL.Query()
	persist := query.Get("persist") == "true"
	query.Del("persist")
	type result struct {
		Name   string `json:"config_name"`
		Status string `json:"status"`
		Msg    string `json:"msg"`
	}
	var results []result
	for _, k := range slices.Sorted(maps.Keys(query)) {
		if err := s.o.Settings.Update(k, query.Get(k), persist); err != nil {
			results = append(results, result{k, "BAD", err.Error()})
		} else {
			results = append(results, result{k, "OK", ""})
		}
	}
	out, _ := json.Marshal(results, jsontext.AllowInvalidUTF8(true), jsontext.WithIndent("    ")) // any strings have their JSON
	writeJSON(w, http.StatusOK, append(out, '\n'))
}
