package streamload

import (
	"net/textproto"
	"sync/atomic"

	"dorisgo/be/ingest"
	"dorisgo/load"
	"dorisgo/load/json"
)

// keptHeaderBytes bounds the headers whose meaning a connection keeps.
const keptHeaderBytes = 16 << 10

// setup is what a connection keeps of its last load, since the next load mostly differs only in its rows.
// The login, the privilege and the table's name are still looked up for every load.
type setup struct {
	// settings were parsed from given under limits. given is nil if nothing is kept.
	settings Settings
	given    map[string]string
	limits   ingest.Limits
	mapping  ingest.KeptMapping
	// json is nil, or a decoder for the mapping jsonFor.
	json    *json.Decoder
	jsonFor *load.Mapping
}

// Cache keeps the setup of a connection's loads from one to the next. Its zero value is empty.
// A load takes the setup out while it runs, since HTTP/2 runs several loads at a time.
type Cache struct{ idle atomic.Pointer[setup] }

// take returns a new setup if c is nil or empty.
func (c *Cache) take() (s *setup) {
	if c != nil {
		s = c.idle.Swap(nil)
	}
	if s == nil {
		s = &setup{}
	}
	return s
}

// put takes back the setup of a load that has ended.
func (c *Cache) put(s *setup) {
	if c == nil {
		return
	}
	if s.json != nil {
		s.json.Reset(nil) // an idle connection must not pin the last request
	}
	c.idle.Store(s)
}

// parse fills h from the headers of a Stream Load, or from the kept settings if the headers are the same.
func (s *setup) parse(h *Settings, header textproto.MIMEHeader, l ingest.Limits) error {
	warnings := misnamed(header)
	if s.given != nil && s.limits == l && warnings == nil {
		reused := s.reuse(h, header)
		if reused {
			return nil
		}
	}
	*s, *h = setup{}, Settings{Options: ingest.Options{Warnings: warnings}}
	given, size := settingsOf(header), 0
	for _, v := range given {
		size += len(v)
	}
	err := h.Parse(given, l)
	if err == nil && len(h.Warnings) == 0 && size <= keptHeaderBytes {
		s.settings, s.given, s.limits = *h, given, l
	}
	return err
}

// reuse fills h with the kept settings and the headers that name this load. It reports false if other headers differ.
func (s *setup) reuse(h *Settings, header textproto.MIMEHeader) bool {
	*h = s.settings
	known := 0
	for key, values := range header {
		r := rulesByKey[key]
		if r == nil || len(values) == 0 {
			continue
		}
		known++
		v := values[0]
		if kept, ok := s.given[r.name]; ok && v == kept {
			continue
		} else if r.use&perLoad == 0 || v == "" || kept == "" {
			return false
		}
		if err := r.check(h, r.name, v); err != nil {
			return false
		}
	}
	return known == len(s.given)
}

// jsonDecoder returns the kept decoder if that is for the mapping m, and otherwise keeps a new one.
func (s *setup) jsonDecoder(in *load.Input, m *load.Mapping, o json.Options) *json.Decoder {
	if s.jsonFor == m {
		s.json.Reset(in)
	} else {
		s.json, s.jsonFor = json.NewDecoder(in, m, o), m
	}
	return s.json
}
