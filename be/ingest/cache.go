package ingest

import (
	"net/textproto"
	"slices"
	"sync/atomic"
	"time"

	"dorisgo/load"
	"dorisgo/load/json"
	"dorisgo/meta"
)

// setup is what a connection keeps of its last load, since the next one mostly differs in
// nothing but its rows. Each part is kept with all that it was made of, and is used only while
// that is the same. The login, the privilege and the table's name are looked up for every load.
type setup struct {
	// spec was parsed from values under limits; it is nil if there is none.
	spec   *spec
	values []string
	limits Limits
	// given is the memory for a request's headers, in the order of their rules.
	given [][]string

	// mapping was made of spec and of what mappedBy holds; json is its decoder. Either may be nil.
	mapping  *load.Mapping
	mappedBy mappingKey
	json     *json.Decoder
}

// mappingKey is what decides a mapping besides the headers and the limits. A table that
// changes in any way is another *meta.Table.
type mappingKey struct {
	table    *meta.Table
	location *time.Location
	keepsBad bool
}

// keptHeaderBytes bounds the headers whose meaning a connection keeps.
const keptHeaderBytes = 16 << 10

// Cache keeps the setup of a connection's loads from one to the next. Its zero value is empty.
// A load takes the setup out while it runs, since HTTP/2 runs several at a time.
type Cache struct{ idle atomic.Pointer[setup] }

// take returns an empty setup if c is nil.
func (c *Cache) take() *setup {
	if c != nil {
		if s := c.idle.Swap(nil); s != nil {
			return s
		}
	}
	return &setup{}
}

// put takes the setup of a load that has ended.
func (c *Cache) put(s *setup) {
	if c == nil {
		return
	}
	if s.json != nil {
		s.json.Reset(nil) // an idle connection must not pin the last request
	}
	c.idle.Store(s)
}

// parse is parseSpec, which it spares if the headers are those of the last load.
func (s *setup) parse(header textproto.MIMEHeader, l Limits) (*spec, error) {
	if h := s.sameSpec(header, l); h != nil {
		return h, nil
	}
	*s = setup{values: s.values[:0], limits: l}
	h, err := parseSpec(header, l)
	size := 0
	for _, key := range headerKeys {
		v := first(header[key])
		s.values, size = append(s.values, v), size+len(v)
	}
	if err != nil || len(h.warnings) > 0 || size > keptHeaderBytes {
		s.values = nil
		return h, err
	}
	s.spec = new(*h) // a load changes its spec
	return h, nil
}

// parseBatch is parse for a setup that gets only batchHeaders, which differ in nothing but the mode.
func (s *setup) parseBatch(header textproto.MIMEHeader, l Limits) (*spec, error) {
	if s.spec != nil && s.limits == l && s.spec.mode == first(header["Group_commit"]) {
		return new(*s.spec), nil
	}
	return s.parse(header, l)
}

// sameSpec returns the kept spec with the names of another load, or nil if anything else differs.
func (s *setup) sameSpec(header textproto.MIMEHeader, l Limits) *spec {
	if s.spec == nil || s.limits != l || len(misnamed(header)) > 0 {
		return nil
	}
	h := *s.spec
	s.given = slices.Grow(s.given[:0], len(headerKeys))[:len(headerKeys)]
	defer clear(s.given)
	for key, values := range header { // far fewer than there are rules
		if i, ours := headerPlaces[key]; ours {
			s.given[i] = values
		}
	}
	for i, values := range s.given {
		r := &headerRules[i]
		switch v, own := first(values), r.use&perLoad != 0; {
		case own && v != "" && s.values[i] != "":
			if r.check(&h, r.name, v, l) != nil {
				return nil
			}
		case v != s.values[i], own && len(values) > 0: // an empty name may be refused
			return nil
		}
	}
	return &h
}

// keptMapping returns the mapping of the last load for one that starts now, or nil.
func (s *setup) keptMapping(key mappingKey, now time.Time) *load.Mapping {
	if s.mapping == nil || s.mappedBy != key || !s.mapping.Renew(now) {
		s.mapping, s.json = nil, nil
	}
	return s.mapping
}

// jsonDecoder returns a decoder for a body that m maps.
func (s *setup) jsonDecoder(in *load.Input, m *load.Mapping, o json.Options) *json.Decoder {
	switch {
	case m != s.mapping:
		return json.NewDecoder(in, m, o)
	case s.json == nil:
		s.json = json.NewDecoder(in, m, o)
	default:
		s.json.Reset(in)
	}
	return s.json
}
