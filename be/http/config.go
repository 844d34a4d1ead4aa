package behttp

import (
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
	if s.o.Settings == nil {
		s.notFound(w, r)
		return
	}
	if !s.admit(w, r) {
		return
	}
	item := r.URL.Query().Get("conf_item")
	out := []byte{'['}
	for _, k := range s.o.Settings.Entries() {
		if item != "" && item != k.Key {
			continue
		}
		if len(out) > 1 {
			out = append(out, ',')
		}
		for i, v := range []string{k.Key, k.Type, k.Value, strconv.FormatBool(k.Mutable)} {
			out = append(out, "[,,,"[i])
			out = appendJSONText(out, v)
		}
		out = append(out, ']')
	}
	writeJSON(w, http.StatusOK, append(out, ']'))
}

// updateConfig answers POST /api/update_config?key=value[&persist=true] with
// one result for each key.
func (s *Server) updateConfig(w http.ResponseWriter, r *http.Request) {
	if s.o.Settings == nil {
		s.notFound(w, r)
		return
	}
	if !s.admit(w, r) {
		return
	}
	query := r.URL.Query()
	persist := query.Get("persist") == "true"
	query.Del("persist")
	out := []byte("[")
	for i, k := range slices.Sorted(maps.Keys(query)) {
		status, msg := "OK", ""
		if err := s.o.Settings.Update(k, query.Get(k), persist); err != nil {
			status, msg = "BAD", err.Error()
		}
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, "\n    {\n        \"config_name\": "...)
		out = appendJSONText(out, k)
		out = append(out, ",\n        \"status\": "...)
		out = appendJSONText(out, status)
		out = append(out, ",\n        \"msg\": "...)
		out = appendJSONText(out, msg)
		out = append(out, "\n    }"...)
	}
	writeJSON(w, http.StatusOK, append(out, "\n]\n"...))
}
