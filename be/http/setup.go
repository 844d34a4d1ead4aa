package behttp

import (
	"context"
	"net"
	"net/http"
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
	// head was parsed from values under limits; it is nil if there is none.
	head   *head
	values []string
	limits Limits

	// mapping was made of head and of what mappedBy holds; json is its decoder. Either may be nil.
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

// setupSlot holds a connection's setup between its loads. A load takes it out, since HTTP/2 runs
// several at a time.
type setupSlot struct{ atomic.Pointer[setup] }

type slotKey struct{}

// ConnContext is for the field of that name of an http.Server that serves a Server. It lets each
// connection keep the setup of its loads.
func ConnContext(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, slotKey{}, &setupSlot{})
}

// slotOf is the slot of a request's connection, or one that nobody else uses.
func slotOf(r *http.Request) *setupSlot {
	if slot, ok := r.Context().Value(slotKey{}).(*setupSlot); ok {
		return slot
	}
	return &setupSlot{}
}

func (slot *setupSlot) take() *setup {
	if s := slot.Swap(nil); s != nil {
		return s
	}
	return &setup{}
}

// put takes the setup of a load that has ended.
func (slot *setupSlot) put(s *setup) {
	if s.json != nil {
		s.json.Reset(nil) // an idle connection must not pin the last request
	}
	slot.Store(s)
}

// ownRules marks the headerRules that name one load. Their values change
// nothing but their own fields of a head.
var ownRules = func() (own []bool) {
	for _, r := range headerRules {
		own = append(own, slices.Contains([]string{"label", "comment", tokenHeader, "group_commit_token_number"}, r.name))
	}
	return own
}()

// parseHead is the function of that name, which is spared if the headers are those of the last load.
func (s *setup) parseHead(header http.Header, l Limits) (*head, error) {
	if h := s.sameHead(header, l); h != nil {
		return h, nil
	}
	*s = setup{values: s.values[:0], limits: l}
	h, err := parseHead(header, l)
	size := 0
	for _, key := range headerKeys {
		v := first(header[key])
		s.values, size = append(s.values, v), size+len(v)
	}
	if err != nil || len(h.warnings) > 0 || size > keptHeaderBytes {
		s.values = nil
		return h, err
	}
	kept := *h // a load changes its head
	s.head = &kept
	return h, nil
}

// sameHead returns the kept head with the names of another load, or nil if anything else differs.
func (s *setup) sameHead(header http.Header, l Limits) *head {
	if s.head == nil || s.limits != l || len(misnamed(header)) > 0 {
		return nil
	}
	h := *s.head
	for i, key := range headerKeys {
		values := header[key]
		switch v, r := first(values), &headerRules[i]; {
		case ownRules[i] && v != "" && s.values[i] != "":
			if r.check(&h, r.name, v, l) != nil {
				return nil
			}
		case v != s.values[i], ownRules[i] && len(values) > 0: // an empty name may be refused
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
