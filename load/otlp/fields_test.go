package otlp

import (
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"dorisgo/load/record/recordtest"
)

type path = []protoreflect.FieldDescriptor

// leaves are the ways from a message to each field that is not a message.
func leaves(d protoreflect.MessageDescriptor, from path) (all []path) {
	for i := range d.Fields().Len() {
		switch f := d.Fields().Get(i); {
		case f.Message() == nil:
			all = append(all, slices.Concat(from, path{f}))
		case !slices.Contains(from, f):
			all = append(all, leaves(f.Message(), slices.Concat(from, path{f}))...)
		}
	}
	return all
}

// child is the message of a field, or its first one.
func child(m protoreflect.Message, f protoreflect.FieldDescriptor) protoreflect.Message {
	if !f.IsList() {
		return m.Mutable(f).Message()
	}
	if !m.Has(f) {
		m.Mutable(f).List().AppendMutable()
	}
	return m.Mutable(f).List().Get(0).Message()
}

// complete adds what a request needs to have a good row.
func complete(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch name := string(f.Name()); {
		case strings.HasSuffix(name, "time_unix_nano") && !m.Has(f):
			m.Set(f, protoreflect.ValueOfUint64(now))
		case name == "as_double" && m.WhichOneof(f.ContainingOneof()) == nil:
			m.Set(f, protoreflect.ValueOfFloat64(1))
		case f.Message() == nil:
		case m.Has(f), strings.HasPrefix(name, "scope_"), tableOf[f.Message().Name()] != nil, name == "gauge" && m.WhichOneof(f.ContainingOneof()) == nil:
			complete(child(m, f))
		}
	}
}

// sample is a request in which a field has the first or the second of two values.
func sample(s *Signal, p path, n int) proto.Message {
	request, f := dynamicpb.NewMessage(s.request), p[len(p)-1]
	m := request.ProtoReflect()
	for _, step := range p[:len(p)-1] {
		m = child(m, step)
	}
	v := protoreflect.ValueOf(map[string]any{
		"bool": n == 1, "enum": protoreflect.EnumNumber(n), "string": "ab"[:n], "bytes": []byte{byte(n)}, "double": float64(n) / 4,
		"int32": int32(-n), "sint32": int32(-n), "uint32": uint32(n), "fixed32": uint32(n),
		"int64": int64(-n), "sfixed64": int64(-n), "uint64": uint64(n), "fixed64": uint64(n) * 1e9,
	}[f.Kind().String()])
	if f.IsList() {
		m.Mutable(f).List().Append(v)
	} else {
		m.Set(f, v)
	}
	complete(request)
	return request
}

// TestEachFieldIsStoredOrListed also holds the reader of JSON against the library's writer.
func TestEachFieldIsStoredOrListed(t *testing.T) {
	page, err := os.ReadFile("../../docs/direct-writes.md")
	if err != nil {
		t.Fatal(err)
	}
	_, dropped, _ := strings.Cut(string(page), "These fields are dropped:")
	dropped, _, _ = strings.Cut(dropped, "\n\n")
	isListed := func(f protoreflect.FieldDescriptor) bool {
		return strings.Contains(dropped, "`"+string(f.Name())+"`") || strings.Contains(dropped, "`"+string(f.Parent().Name()+"."+f.Name())+"`")
	}
	for _, s := range Signals {
		for _, p := range leaves(s.request, nil) {
			var stored [2]string
			for i := range stored {
				request := sample(s, p, i+1)
				wire, _ := proto.Marshal(request)
				text, _ := protojson.MarshalOptions{UseProtoNames: i == 0, UseEnumNumbers: i == 0}.Marshal(request)
				stored[i] = decoded(t, s, string(wire), false)
				if got := decoded(t, s, string(text), true); got != stored[i] || !strings.Contains(got, " timestamp=") {
					t.Fatalf("%s\n in JSON %s\nprotobuf %s", text, got, stored[i])
				}
			}
			if listed := slices.ContainsFunc(p, isListed); listed != (stored[0] == stored[1]) {
				t.Errorf("%s in %v: dropped is %t, but the manual says %t", p[len(p)-1].FullName(), sample(s, p, 1), !listed, listed)
			}
		}
	}
}

func decoded(t *testing.T, s *Signal, body string, isJSON bool) string {
	t.Helper()
	b := recordtest.New(body)
	if err := s.Decode(b, isJSON, now); err != nil {
		t.Fatalf("%.200q: %v", body, err)
	}
	return rows(t, b)
}
