package otlp

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// tableOf has the table for the bad row of a message that cannot be read, or of its data points.
var tableOf = map[protoreflect.Name]*table{
	"LogRecord": logsTable, "Span": tracesTable, "Metric": gaugeTable, "NumberDataPoint": gaugeTable,
	"HistogramDataPoint": histogramTable, "ExponentialHistogramDataPoint": exponentialTable, "SummaryDataPoint": summaryTable,
}

// read unmarshals a message, or what can be saved of it. fault is why nothing can, and err ends the request.
func (w *writer) read(wire []byte, m proto.Message) (fault, err error) {
	if err := w.reserve(wire, m); err != nil {
		return nil, err
	}
	if unmarshal(wire, m) == nil {
		return nil, nil
	}
	repaired, err := w.appendRepaired(nil, wire, m.ProtoReflect(), maxDepth)
	return unmarshal(repaired, m), err
}

// appendRepaired copies a message of the same type as m. It puts U+FFFD for what is not UTF-8 in its
// strings, and takes out the data points that still cannot be read, as bad rows.
func (w *writer) appendRepaired(dst, wire []byte, m protoreflect.Message, depth int) (_ []byte, err error) {
	for len(wire) > 0 && depth > 0 && err == nil {
		number, content, n := nextField(wire)
		if n < 0 {
			break
		}
		switch f := m.Descriptor().Fields().ByNumber(number); {
		case f != nil && content != nil && f.Kind() == protoreflect.StringKind:
			dst = protowire.AppendBytes(protowire.AppendTag(dst, number, protowire.BytesType), bytes.ToValidUTF8(content, []byte("\uFFFD")))
		case f != nil && content != nil && f.Message() != nil:
			dst, err = w.appendRepairedField(dst, content, m, f, depth-1)
		default:
			dst = append(dst, wire[:n]...)
		}
		wire = wire[n:]
	}
	return append(dst, wire...), err
}

func (w *writer) appendRepairedField(dst, content []byte, parent protoreflect.Message, f protoreflect.FieldDescriptor, depth int) ([]byte, error) {
	v := parent.NewField(f)
	if f.IsList() {
		v = v.List().NewElement()
	}
	opened := openMessage(dst, f.Number())
	with, err := w.appendRepaired(opened, content, v.Message(), depth)
	if t := tableOf[f.Message().Name()]; t != nil && err == nil {
		if parent.Descriptor().Name() == "Sum" {
			t = sumTable
		}
		point := v.Message().Interface()
		if fault := (proto.UnmarshalOptions{RecursionLimit: depth}).Unmarshal(with[len(opened):], point); fault != nil {
			return with[:len(dst)], w.reject(t, content, point, fault)
		}
	}
	closeMessage(with, len(opened))
	return with, err
}

// reject adds a bad row for a message that cannot be read.
func (w *writer) reject(t *table, wire []byte, m proto.Message, fault error) error {
	reason, sent := w.explain(wire, m, fault)
	w.b.Begin(t.name, t.Layout)
	w.b.Reject("%s", reason)
	return w.b.End(w.b.Copy(sent))
}

// explain words why a message cannot be read, and gives it as it was sent.
func (w *writer) explain(wire []byte, m proto.Message, fault error) (reason string, sent []byte) {
	why := []byte(fault.Error())
	if rest, ok := bytes.CutPrefix(wire, []byte(unreadable)); ok && w.isJSON {
		why, wire, _ = bytes.Cut(rest, []byte(unreadable))
	}
	return fmt.Sprintf("cannot read the %s: %s", m.ProtoReflect().Descriptor().Name(), why), wire
}

// lengthBytes is the width of the lengths that closeMessage writes. Padding them spares moving the message.
const lengthBytes = 5

// openMessage begins a field whose length is not known yet.
func openMessage(dst []byte, number protowire.Number) []byte {
	return append(protowire.AppendTag(dst, number, protowire.BytesType), make([]byte, lengthBytes)...)
}

// closeMessage ends the field whose content is wire[start:].
func closeMessage(wire []byte, start int) {
	for i := range lengthBytes {
		wire[start-lengthBytes+i] = byte((len(wire)-start)>>(7*i)) | 0x80
	}
	wire[start-1] &^= 0x80
}
