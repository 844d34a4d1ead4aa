package otlp

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/value"
)

// table is one of the exporter's.
type table struct {
	name []byte
	*record.Layout
}

const (
	timestampColumn = "timestamp DATETIME(6) NOT NULL"
	serviceColumn   = "service_name VARCHAR(65533)"
	instanceColumn  = "service_instance_id VARCHAR(65533)"
)

// newTable takes each column as its name and type. The first two sort the rows.
func newTable(name, searched string, columns ...string) *table {
	l := &record.Layout{Key: 2, Time: "timestamp", Searched: searched, Fixed: true, Identified: searched == ""} // all but logs
	for _, c := range columns {
		name, typ, _ := strings.Cut(c, " ")
		l.Columns = append(l.Columns, record.Column{Name: name, Type: typ})
		if name == "trace_id" {
			l.Indexed = name
		}
	}
	return &table{[]byte(name), l}
}

// writer adds rows to a batch.
type writer struct {
	b      *record.Batch
	isJSON bool
	now    uint64
	// largest is the memory that is reserved for an unmarshaled message.
	largest int

	// These are the same in all rows of a scope. scoped is resource with the scope's attributes.
	service, instance, resource, scoped, scopeName, scopeVersion record.Text
	// badResource and badScope are set while the rows are bad because of these.
	badResource, badScope string
	// repeated counts the bytes of the texts that rows share, once for each row.
	repeated int64
}

// maxRepeated keeps a small request from making a huge load.
const maxRepeated = 1 << 30

func (w *writer) setResource(r *resourcepb.Resource) error {
	w.service, w.instance = w.keep(""), w.keep("")
	w.resource = w.b.Make(func(dst []byte) []byte { return appendAttributes(dst, r.Attributes) })
	for _, a := range r.Attributes {
		text := func(dst []byte) []byte { return appendText(dst, a.Value) }
		switch a.Key {
		case "service.name":
			w.service = w.b.Make(text)
		case "service.instance.id":
			w.instance = w.b.Make(text)
		}
	}
	return w.b.Reserve(0)
}

func (w *writer) setScope(s *commonpb.InstrumentationScope) error {
	w.scoped, w.scopeName, w.scopeVersion = w.resource, w.keep(s.Name), w.keep(s.Version)
	if len(s.Attributes) > 0 {
		w.scoped = w.b.Make(func(dst []byte) []byte {
			dst = reopen(append(dst, w.b.Bytes(w.resource)...), "otel.scope.attributes")
			return append(appendAttributes(dst, s.Attributes), '}')
		})
	}
	return w.b.Reserve(0)
}

// begin opens a row.
func (w *writer) begin(t *table) {
	w.b.Begin(t.name, t.Layout)
	w.shared("service_name", record.String, w.service)
	w.shared("service_instance_id", record.String, w.instance)
	w.shared("resource_attributes", record.Document, w.scoped)
	w.shared("scope_name", record.String, w.scopeName)
	w.shared("scope_version", record.String, w.scopeVersion)
}

// end closes a row. What may reject it comes last, so that a bad row is kept with all its values.
func (w *writer) end(nanos uint64) error {
	if w.repeated > maxRepeated {
		return doriserr.New(doriserr.PacketTooLarge, "the rows would have more than %d bytes, since each repeats its resource: send smaller batches", maxRepeated)
	}
	if nanos == 0 {
		w.b.Reject("column_name[timestamp], the time is missing")
	}
	w.b.PutTime(int64(nanos / 1000))
	w.b.Open().Nanos = uint16(nanos % 1000)
	if reason := cmp.Or(w.badResource, w.badScope); reason != "" {
		w.b.Reject("%s", reason)
	}
	return w.b.End(record.Text{})
}

func (w *writer) keep(s string) record.Text {
	return w.b.Make(func(dst []byte) []byte { return append(dst, s...) })
}

// shared puts a text of which the batch has one copy for many rows.
func (w *writer) shared(column string, k record.Kind, text record.Text) {
	w.repeated += int64(len(w.b.Bytes(text)))
	w.b.Put([]byte(column), k, text)
}

func (w *writer) put(column string, k record.Kind, appendTo func(dst []byte) []byte) {
	w.b.Put([]byte(column), k, w.b.Make(appendTo))
}

func (w *writer) text(column, s string) {
	w.b.Put([]byte(column), record.String, w.keep(s))
}

func (w *writer) integer(column string, n int64) {
	w.put(column, record.Integer, func(dst []byte) []byte { return strconv.AppendInt(dst, n, 10) })
}

func (w *writer) count(column string, n uint64) {
	w.put(column, record.Unsigned, func(dst []byte) []byte { return appendCount(dst, n) })
}

// float leaves the column NULL if f is nil.
func (w *writer) float(column string, f *float64) {
	if f != nil {
		w.put(column, record.Float, func(dst []byte) []byte { return value.AppendFloat(dst, *f, value.Double) })
	}
}

func (w *writer) time(column string, nanos uint64) {
	w.put(column, record.String, func(dst []byte) []byte { return record.AppendTime(dst, int64(nanos/1000)) })
}

func (w *writer) id(column string, id []byte) {
	w.put(column, record.String, func(dst []byte) []byte { return appendID(dst, id) })
}

func (w *writer) attributes(column string, attributes []*commonpb.KeyValue) {
	w.put(column, record.Document, func(dst []byte) []byte { return appendAttributes(dst, attributes) })
}

// attributesWith adds a field to the attributes, unless it is empty. A column of its own would turn the rows of a
// sender without ALTER_PRIV into bad rows.
func (w *writer) attributesWith(column string, attributes []*commonpb.KeyValue, key, text string) {
	w.put(column, record.Document, func(dst []byte) []byte {
		if dst = appendAttributes(dst, attributes); text == "" {
			return dst
		}
		return append(appendString(reopen(dst, key), text), '}')
	})
}

func putArray[T any](w *writer, column string, elements []T, appendOne func([]byte, T) []byte) {
	w.put(column, record.Document, func(dst []byte) []byte { return appendList(dst, "[]", elements, appendOne) })
}

// reopen begins one more member of the JSON object that dst ends with.
func reopen(dst []byte, key string) []byte {
	if dst = dst[:len(dst)-1]; dst[len(dst)-1] != '{' {
		dst = append(dst, ',')
	}
	return append(appendString(dst, key), ':')
}

// appendID spells the id of a trace or span in hex, and one of zeros as nothing.
func appendID(dst, id []byte) []byte {
	if !slices.ContainsFunc(id, func(c byte) bool { return c != 0 }) {
		return dst
	}
	return hex.AppendEncode(dst, id)
}

// appendIDs appends two members of a JSON object.
func appendIDs(dst, trace, span []byte) []byte {
	dst = appendID(append(dst, `"trace_id":"`...), trace)
	return append(appendID(append(dst, `","span_id":"`...), span), '"')
}

// appendTimestamp appends a member of a JSON object.
func appendTimestamp(dst []byte, nanos uint64) []byte {
	return append(record.AppendTime(append(dst, `"timestamp":"`...), int64(nanos/1000)), '"')
}

func appendList[T any](dst []byte, ends string, elements []T, appendOne func([]byte, T) []byte) []byte {
	dst = append(dst, ends[0])
	for i, e := range elements {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendOne(dst, e)
	}
	return append(dst, ends[1])
}

func appendAttributes(dst []byte, attributes []*commonpb.KeyValue) []byte {
	return appendList(dst, "{}", attributes, func(dst []byte, a *commonpb.KeyValue) []byte {
		return appendJSON(append(appendString(dst, a.Key), ':'), a.Value)
	})
}

func appendJSON(dst []byte, v *commonpb.AnyValue) []byte {
	switch v := v.GetValue().(type) {
	case *commonpb.AnyValue_StringValue:
		return appendString(dst, v.StringValue)
	case *commonpb.AnyValue_BoolValue:
		return strconv.AppendBool(dst, v.BoolValue)
	case *commonpb.AnyValue_IntValue:
		return strconv.AppendInt(dst, v.IntValue, 10)
	case *commonpb.AnyValue_DoubleValue:
		return appendFloat(dst, v.DoubleValue)
	case *commonpb.AnyValue_ArrayValue:
		return appendList(dst, "[]", v.ArrayValue.GetValues(), appendJSON)
	case *commonpb.AnyValue_KvlistValue:
		return appendAttributes(dst, v.KvlistValue.GetValues())
	case *commonpb.AnyValue_BytesValue:
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.BytesValue), '"')
	}
	return append(dst, "null"...)
}

// appendText is appendJSON without the quotes of a string, and with nothing for no value.
func appendText(dst []byte, v *commonpb.AnyValue) []byte {
	switch held := v.GetValue().(type) {
	case nil:
		return dst
	case *commonpb.AnyValue_StringValue:
		return append(dst, held.StringValue...)
	case *commonpb.AnyValue_BytesValue:
		return base64.StdEncoding.AppendEncode(dst, held.BytesValue)
	}
	return appendJSON(dst, v)
}

func appendString(dst []byte, s string) []byte { return value.AppendQuoted(dst, []byte(s)) }

func appendCount(dst []byte, n uint64) []byte { return strconv.AppendUint(dst, n, 10) }

// appendFloat makes strings of NaN and the infinities, which JSON lacks.
func appendFloat(dst []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(value.AppendFloat(append(dst, '"'), f, value.Double), '"')
	}
	return value.AppendFloat(dst, f, value.Double)
}
