package prometheus

import "google.golang.org/protobuf/encoding/protowire"

// The tags of the fields that are read. Exemplars, metadata and start times are skipped.
const (
	delimited = uint64(protowire.BytesType)

	// Of a request.
	seriesV1Tag = 1<<3 | delimited
	symbolTag   = 4<<3 | delimited
	seriesV2Tag = 5<<3 | delimited
	// Of a series. In version 2.0, the labels are references to symbols, packed or one by one.
	labelsTag      = 1<<3 | delimited
	referenceTag   = 1<<3 | uint64(protowire.VarintType)
	sampleTag      = 2<<3 | delimited
	histogramV1Tag = 4<<3 | delimited
	histogramV2Tag = 3<<3 | delimited
	// Of a label.
	labelNameTag  = 1<<3 | delimited
	labelValueTag = 2<<3 | delimited
	// Of a sample.
	valueTag = 1<<3 | uint64(protowire.Fixed64Type)
	timeTag  = 2<<3 | uint64(protowire.VarintType)
)

// fields reads a protobuf message in place.
type fields struct {
	rest []byte
	// tag and data are those of the current field. The data of a number are its encoding.
	tag  uint64
	data []byte
}

// next moves to the next field. It reports false at the end, and at a damaged field, which stays in rest.
func (f *fields) next() bool {
	b := f.rest
	if len(b) < 2 {
		return false
	}
	if end := 2 + int(b[1]); b[0]|b[1] < 0x80 && uint64(b[0]&7) == delimited && end <= len(b) { // a short text, as most fields are
		f.tag = uint64(b[0])
		f.data, f.rest = b[2:end], b[end:]
		return true
	}
	number, typ, start := protowire.ConsumeTag(b)
	if start < 0 {
		return false
	}
	size := protowire.ConsumeFieldValue(number, typ, b[start:])
	if size < 0 {
		return false
	}
	f.tag = protowire.EncodeTag(number, typ)
	f.data, f.rest = b[start:start+size], b[start+size:]
	if typ == protowire.BytesType {
		f.data, _ = protowire.ConsumeBytes(f.data)
	}
	return true
}

// err is the error that has ended next, if any.
func (f *fields) err() error {
	if len(f.rest) > 0 {
		return damaged("a field is cut off or malformed")
	}
	return nil
}
