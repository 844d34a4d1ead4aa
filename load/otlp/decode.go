// Package otlp decodes OpenTelemetry's export requests, in protobuf or JSON, into the tables that the
// Collector's exporter for Doris makes. A log record, a span or a data point is a row.
//
// All three requests have the same frame: resources, their scopes, and the scopes' items. The frame is
// taken apart here, and the library unmarshals one item at a time. So a broken item is only a bad
// row, and a large request does not take ten times its size as a tree.
package otlp

import (
	"bytes"

	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/doriserr"
	"dorisgo/load/record"
)

// Signal is logs, traces or metrics.
type Signal struct {
	// Rejected is the key, in JSON, of the number of bad rows in an answer.
	Rejected string

	// request and item make the messages of a whole body, and of what a scope has.
	request, item func() proto.Message
	// add adds the rows of an item. The items that cannot be read are bad rows of broken.
	add    func(*writer, proto.Message) error
	broken *table
}

// Signals are all of them, by the last word of their paths.
var Signals = map[string]*Signal{"logs": logs, "traces": traces, "metrics": metrics}

const (
	// maxDepth is how deep messages may nest. A level of an attribute takes two or three.
	maxDepth = 200
	// An unmarshaled message takes about messageBytes for itself and for each within it, and
	// up to byteBytes for each byte that it had.
	messageBytes = 192
	byteBytes    = 8
	// smallMessage is the size up to which the memory of a message is not worth counting.
	smallMessage = 1024
)

var unmarshal = proto.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: maxDepth}.Unmarshal

// Decode reads the body of a batch. now, in nanoseconds, is the time of the log records that have none.
func (s *Signal) Decode(b *record.Batch, isJSON bool, now uint64) (err error) {
	w, body := &writer{b: b, isJSON: isJSON, now: now}, b.Body()
	if isJSON {
		if body, err = s.fromJSON(b); err != nil {
			return err
		}
	}
	item := s.item()
	return each(body, 1, func(resource []byte) error {
		var r resourcepb.Resource
		if err := w.readHead(resource, &r); err != nil {
			return err
		}
		w.setResource(&r)
		return each(resource, 2, func(scope []byte) error {
			w.scope = &commonpb.InstrumentationScope{}
			if err := w.readHead(scope, w.scope); err != nil {
				return err
			}
			return each(scope, 2, func(wire []byte) error { return s.addItem(w, wire, item) })
		})
	})
}

func (s *Signal) addItem(w *writer, wire []byte, item proto.Message) error {
	if err := w.reserve(wire, item); err != nil {
		return err
	}
	if err := unmarshal(wire, item); err != nil {
		w.b.Begin(s.broken.name, s.broken.Layout)
		w.b.Reject("cannot read the %s: %s", item.ProtoReflect().Descriptor().Name(), err)
		return w.b.End(w.b.Copy(wire))
	}
	return s.add(w, item)
}

// fromJSON gives the body as protobuf.
func (s *Signal) fromJSON(b *record.Batch) ([]byte, error) {
	text, request := b.Body(), s.request()
	if err := b.Reserve(2*len(text) + messageBytes*bytes.Count(text, []byte("{")) + byteBytes*bytes.Count(text, []byte(","))); err != nil {
		return nil, err
	}
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: maxDepth}).Unmarshal(text, request); err != nil {
		return nil, malformed(err)
	}
	return proto.Marshal(request)
}

// readHead unmarshals the resource or the scope that a part of the frame begins with.
func (w *writer) readHead(part []byte, head proto.Message) error {
	return each(part, 1, func(wire []byte) error {
		if err := w.reserve(wire, head); err != nil {
			return err
		}
		if err := unmarshal(wire, head); err != nil {
			return malformed(err)
		}
		return nil
	})
}

// reserve asks for the memory of a message before it is unmarshaled. It takes the place of the last one.
func (w *writer) reserve(wire []byte, m proto.Message) error {
	if len(wire) <= smallMessage {
		return nil
	}
	need := byteBytes*len(wire) + messageBytes*countMessages(wire, m.ProtoReflect().Descriptor(), maxDepth)
	more := max(need-w.largest, 0)
	w.largest += more
	return w.b.Reserve(more)
}

// countMessages counts a message and those within it, as far as they can be read.
func countMessages(wire []byte, d protoreflect.MessageDescriptor, depth int) int {
	n := 1
	_ = eachField(wire, func(number protowire.Number, content []byte) error {
		if f := d.Fields().ByNumber(number); f != nil && f.Message() != nil && depth > 0 {
			n += countMessages(content, f.Message(), depth-1)
		}
		return nil
	})
	return n
}

// each calls do with every occurrence of one field of a message.
func each(wire []byte, field protowire.Number, do func(content []byte) error) error {
	return eachField(wire, func(number protowire.Number, content []byte) error {
		if number != field {
			return nil
		}
		return do(content)
	})
}

// eachField calls do with the fields of a message that have a length.
func eachField(wire []byte, do func(number protowire.Number, content []byte) error) error {
	for len(wire) > 0 {
		number, kind, n := protowire.ConsumeField(wire)
		if n < 0 {
			return malformed(protowire.ParseError(n))
		}
		if kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(wire)
			content, _ := protowire.ConsumeBytes(wire[tag:])
			if err := do(number, content); err != nil {
				return err
			}
		}
		wire = wire[n:]
	}
	return nil
}

func malformed(err error) error {
	return doriserr.New(doriserr.DataQuality, "the body is not an OTLP request of its Content-Type: %.200s", err)
}
