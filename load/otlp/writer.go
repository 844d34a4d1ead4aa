package otlp

import (
	"encoding/base64"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"

	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"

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
	serviceColumn   = "service_name VARCHAR(200)"
	instanceColumn  = "service_instance_id VARCHAR(200)"
)

// newTable takes each column as its name and type. The first two sort the rows.
func newTable(name, searched string, columns ...string) *table {
	l := &record.Layout{Key: 2, Time: "timestamp", Searched: searched}
	for _, c := range columns {
		name, typ, _ := strings.Cut(c, " ")
		l.Columns = append(l.Columns, record.Column{Name: name, Type: typ})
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

	// These are the same in all rows of a scope.
	service, instance, resource []byte
	scope                       *commonpb.InstrumentationScope
}

func (w *writer) setResource(r *resourcepb.Resource) {
	w.service, w.instance, w.resource = nil, nil, appendAttributes(w.resource[:0], r.Attributes)
	for _, a := range r.Attributes {
		switch a.Key {
		case "service.name":
			w.service = appendText(nil, a.Value)
		case "service.instance.id":
			w.instance = appendText(nil, a.Value)
		}
	}
}

// begin opens a row. The resource is copied for each, so that the limit on memory also bounds the load.
func (w *writer) begin(t *table) {
	w.b.Begin(t.name, t.Layout)
	w.b.Put([]byte("service_name"), record.String, w.b.Copy(w.service))
	w.b.Put([]byte("service_instance_id"), record.String, w.b.Copy(w.instance))
	w.b.Put([]byte("resource_attributes"), record.Document, w.b.Copy(w.resource))
	w.text("scope_name", w.scope.Name)
	w.text("scope_version", w.scope.Version)
}

// end closes a row. Its time comes last, so that a row with a bad one is kept with all its values.
func (w *writer) end(nanos uint64) error {
	if nanos == 0 {
		w.b.Reject("column_name[timestamp], the time is missing")
	}
	w.b.PutTime(int64(nanos / 1000))
	return w.b.End(record.Text{})
}

func (w *writer) put(column string, k record.Kind, appendTo func(dst []byte) []byte) {
	w.b.Put([]byte(column), k, w.b.Make(appendTo))
}

func (w *writer) text(column, s string) {
	w.put(column, record.String, func(dst []byte) []byte { return append(dst, s...) })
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
	w.put(column, record.String, func(dst []byte) []byte { return w.appendID(dst, id) })
}

func (w *writer) attributes(column string, attributes []*commonpb.KeyValue) {
	w.put(column, record.Document, func(dst []byte) []byte { return appendAttributes(dst, attributes) })
}

func putArray[T any](w *writer, column string, elements []T, appendOne func([]byte, T) []byte) {
	w.put(column, record.Document, func(dst []byte) []byte { return appendList(dst, "[]", elements, appendOne) })
}

// appendID spells the id of a trace or span in hex, and one of zeros as nothing. OTLP's JSON has ids in
// hex too, which the library has taken for base64: 16 or 32 digits have become 12 or 24 bytes.
func (w *writer) appendID(dst, id []byte) []byte {
	if w.isJSON && (len(id) == 12 || len(id) == 24) {
		if decoded, err := hex.DecodeString(base64.StdEncoding.EncodeToString(id)); err == nil {
			id = decoded
		}
	}
	if !slices.ContainsFunc(id, func(c byte) bool { return c != 0 }) {
		return dst
	}
	return hex.AppendEncode(dst, id)
}

// appendIDs appends two members of a JSON object.
func (w *writer) appendIDs(dst, trace, span []byte) []byte {
	dst = w.appendID(append(dst, `"trace_id":"`...), trace)
	return append(w.appendID(append(dst, `","span_id":"`...), span), '"')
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
