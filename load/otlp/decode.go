// Package otlp decodes OpenTelemetry's export requests, in protobuf or JSON, into the tables that the
// Collector's exporter for Doris makes. A log record, a span or a data point is a row.
//
// All three requests have the same frame: resources, their scopes, and the scopes' items. The frame is
// taken apart here, and the library unmarshals one item at a time. So a broken item is only a bad
// row, and a large request does not take ten times its size as a tree.
package otlp

import (
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"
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

	// request is the message of a whole body, and item makes that of what a scope has.
	request protoreflect.MessageDescriptor
	item    func() proto.Message
	// add adds the rows of an item.
	add func(*writer, proto.Message) error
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
		if err := w.readHead(resource, &r, &w.badResource); err != nil {
			return err
		}
		if err := w.setResource(&r); err != nil {
			return err
		}
		return each(resource, 2, func(scope []byte) error {
			var library commonpb.InstrumentationScope
			if err := w.readHead(scope, &library, &w.badScope); err != nil {
				return err
			}
			if err := w.setScope(&library); err != nil {
				return err
			}
			return each(scope, 2, func(wire []byte) error { return s.addItem(w, wire, item) })
		})
	})
}

func (s *Signal) addItem(w *writer, wire []byte, item proto.Message) error {
	switch fault, err := w.read(wire, item); {
	case err != nil:
		return err
	case fault != nil:
		return w.reject(tableOf[item.ProtoReflect().Descriptor().Name()], wire, item, fault)
	}
	return s.add(w, item)
}

// readHead unmarshals the resource or the scope that a part of the frame begins with. If it
// cannot, it sets the reason for the rows of that part.
func (w *writer) readHead(part []byte, head proto.Message, reason *string) error {
	*reason = ""
	return each(part, 1, func(wire []byte) error {
		fault, err := w.read(wire, head)
		if fault != nil {
			proto.Reset(head)
			*reason, _ = w.explain(wire, head, fault)
		}
		return err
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
	count := 1
	for len(wire) > 0 && depth > 0 {
		number, content, n := nextField(wire)
		if n < 0 {
			break
		}
		if f := d.Fields().ByNumber(number); content != nil && f != nil && f.Message() != nil {
			count += countMessages(content, f.Message(), depth-1)
		}
		wire = wire[n:]
	}
	return count
}

// each calls do with every occurrence of a field that has a length.
func each(wire []byte, field protowire.Number, do func(content []byte) error) error {
	for len(wire) > 0 {
		number, content, n := nextField(wire)
		if n < 0 {
			return malformed(protowire.ParseError(n))
		}
		if number == field && content != nil {
			if err := do(content); err != nil {
				return err
			}
		}
		wire = wire[n:]
	}
	return nil
}

// nextField measures the first field of a message, as protowire does. content is nil unless the field has a length.
func nextField(wire []byte) (number protowire.Number, content []byte, n int) {
	number, kind, n := protowire.ConsumeField(wire)
	if n >= 0 && kind == protowire.BytesType {
		_, _, tag := protowire.ConsumeTag(wire)
		content, _ = protowire.ConsumeBytes(wire[tag:])
	}
	return number, content, n
}

func malformed(err error) error {
	return doriserr.New(doriserr.DataQuality, "the body is not an OTLP request of its Content-Type: %.200s", err)
}
