package otlp

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/load/record"
	"dorisgo/value"
	"dorisgo/value/jsonscan"
)

// maxJSONDepth bounds the stack. It is far above maxDepth, so that a deep value costs no request.
const maxJSONDepth = 10_000

// unreadable begins what stands in for a message whose JSON makes no sense. No protobuf begins so.
// The reason follows, then this byte again, then the JSON.
const unreadable = "\x00"

// transcoder turns OTLP's JSON into protobuf. The library's reader would refuse a whole request
// for one value, and take the hexadecimal ids for base64.
//
// Its methods take the offset of a value in text, and return the offset behind it.
type transcoder struct {
	b          *record.Batch
	text, wire []byte
	// reserved is the memory that was granted for wire, and full the error if it was not.
	reserved int
	full     error
}

// fromJSON gives the body as protobuf.
func (s *Signal) fromJSON(b *record.Batch) ([]byte, error) {
	t := transcoder{b: b, text: bytes.TrimSpace(b.Body())}
	if t.skip(0) != len(t.text) {
		return nil, malformed(fmt.Errorf("it is not JSON of at most %d levels", maxJSONDepth))
	}
	if _, err := t.message(0, s.request, maxDepth); err != nil && t.full == nil {
		return nil, malformed(err)
	}
	return t.wire, t.full
}

func (t *transcoder) skip(at int) int {
	end, _ := jsonscan.Value(t.text, at, maxJSONDepth)
	return end
}

func (t *transcoder) message(at int, d protoreflect.MessageDescriptor, depth int) (end int, err error) {
	switch {
	case t.text[at] == 'n':
		return t.skip(at), nil
	case t.text[at] != '{':
		return 0, fmt.Errorf("a %s must be an object", d.Name())
	case depth == 0:
		return 0, errors.New("it nests too deep")
	}
	for at = jsonscan.SkipSpace(t.text, at+1); t.text[at] != '}'; at = jsonscan.Next(t.text, end) {
		keyEnd, start, _ := jsonscan.Key(t.text, at)
		switch f := fieldNamed(d, value.Unquote(t.text[at:keyEnd])); {
		case f == nil || t.text[start] == 'n':
			end = t.skip(start)
		case f.IsList():
			end, err = t.list(start, f, depth)
		default:
			end, err = t.field(start, f, depth)
		}
		if err != nil {
			return 0, err
		}
	}
	return at + 1, nil
}

func fieldNamed(d protoreflect.MessageDescriptor, key []byte) protoreflect.FieldDescriptor {
	fields := d.Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); f.JSONName() == string(key) || string(f.Name()) == string(key) {
			return f
		}
	}
	return nil
}

func (t *transcoder) list(at int, f protoreflect.FieldDescriptor, depth int) (end int, err error) {
	if t.text[at] != '[' {
		return 0, fmt.Errorf("%s must be an array", f.JSONName())
	}
	for at = jsonscan.SkipSpace(t.text, at+1); t.text[at] != ']'; at = jsonscan.Next(t.text, end) {
		if end, err = t.field(at, f, depth); err != nil {
			return 0, err
		}
	}
	return at + 1, nil
}

// field appends one value of a field.
func (t *transcoder) field(at int, f protoreflect.FieldDescriptor, depth int) (end int, err error) {
	before := len(t.wire)
	if f.Message() != nil {
		end, err = t.nested(at, f, depth)
	} else if end = t.skip(at); !t.scalar(f, t.text[at:end]) && !t.asDouble(f, t.text[at:end]) {
		err = fmt.Errorf("%s cannot be %.40s", f.JSONName(), t.text[at:end])
	}
	if err != nil && t.full == nil && f.ContainingMessage().Name() == "AnyValue" {
		// An attribute or a body may have any type, so it is kept as the text that was sent.
		end, err, t.wire = t.skip(at), nil, t.wire[:before]
		t.bytes(1, textOf(t.text[at:end]))
	}
	if more := cap(t.wire) - t.reserved; more > 0 && t.full == nil {
		t.reserved, t.full = cap(t.wire), t.b.Reserve(more)
	}
	if t.full != nil {
		return 0, t.full
	}
	return end, err
}

func (t *transcoder) nested(at int, f protoreflect.FieldDescriptor, depth int) (end int, err error) {
	t.wire = openMessage(t.wire, f.Number())
	start := len(t.wire)
	if end, err = t.message(at, f.Message(), depth-1); err != nil {
		if t.full != nil || !failsAlone(f.Message().Name()) {
			return 0, err
		}
		end = t.skip(at)
		t.wire = append(append(t.wire[:start], unreadable+err.Error()+unreadable...), t.text[at:end]...)
	}
	closeMessage(t.wire, start)
	return end, nil
}

// failsAlone reports whether a message that cannot be read costs only its own rows.
func failsAlone(name protoreflect.Name) bool {
	return tableOf[name] != nil || name == "Resource" || name == "InstrumentationScope"
}

func textOf(token []byte) []byte { return value.Unquote(jsonscan.ReplaceHalfSurrogates(token)) }

// scalar appends a value that is not a message, or nothing if the field cannot have it.
func (t *transcoder) scalar(f protoreflect.FieldDescriptor, token []byte) (ok bool) {
	text := textOf(token)
	switch f.Kind() {
	case protoreflect.StringKind:
		t.bytes(f.Number(), text)
		return true
	case protoreflect.BytesKind:
		if text, ok = decodeBytes(text, f.Name() != "bytes_value"); ok {
			t.bytes(f.Number(), text)
		}
		return ok
	}
	bits, ok := numberBits(f, text)
	if !ok {
		return f.Enum() != nil && token[0] == '"' // a name from a later version of OTLP
	}
	switch f.Kind() {
	case protoreflect.DoubleKind, protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind:
		t.wire = protowire.AppendFixed64(protowire.AppendTag(t.wire, f.Number(), protowire.Fixed64Type), bits)
	case protoreflect.Fixed32Kind:
		t.wire = protowire.AppendFixed32(protowire.AppendTag(t.wire, f.Number(), protowire.Fixed32Type), uint32(bits))
	default:
		t.wire = protowire.AppendVarint(protowire.AppendTag(t.wire, f.Number(), protowire.VarintType), bits)
	}
	return true
}

// asDouble takes an integer beyond 64 bits. JavaScript calls every double without a fraction an integer.
// It leaves one with more digits than a double has.
func (t *transcoder) asDouble(f protoreflect.FieldDescriptor, token []byte) bool {
	if text := textOf(token); !bytes.ContainsAny(text, ".eE") {
		x, _ := strconv.ParseFloat(string(text), 64) // after an error x is 0, which fails the comparison below
		if string(text) != strconv.FormatFloat(x, 'f', -1, 64) && string(text) != strconv.FormatFloat(x, 'f', 0, 64) {
			return false
		}
	}
	others := f.ContainingMessage().Fields()
	return f.Name() == "as_int" && t.scalar(others.ByName("as_double"), token) ||
		f.Name() == "int_value" && token[0] != '"' && t.scalar(others.ByName("double_value"), token)
}

func (t *transcoder) bytes(number protowire.Number, content []byte) {
	t.wire = protowire.AppendBytes(protowire.AppendTag(t.wire, number, protowire.BytesType), content)
}

// decodeBytes reads either kind of base64. An id is hexadecimal, unless a plain protobuf library has written it.
func decodeBytes(text []byte, isID bool) ([]byte, bool) {
	if isID {
		if id, err := hex.AppendDecode(nil, text); err == nil {
			return id, true
		}
	}
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	decoded, err := encoding.AppendDecode(nil, bytes.TrimRight(text, "="))
	return decoded, err == nil
}

// numberBits is a number, a boolean or an enum as protobuf has it.
func numberBits(f protoreflect.FieldDescriptor, text []byte) (bits uint64, ok bool) {
	switch f.Kind() {
	case protoreflect.BoolKind:
		return protowire.EncodeBool(string(text) == "true"), string(text) == "true" || string(text) == "false"
	case protoreflect.DoubleKind:
		x, err := strconv.ParseFloat(string(text), 64)
		return math.Float64bits(x), err == nil
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		n, err := strconv.ParseUint(string(plainDigits(text)), 10, 64)
		return n, err == nil
	case protoreflect.EnumKind:
		if v := f.Enum().Values().ByName(protoreflect.Name(text)); v != nil {
			return uint64(v.Number()), true
		}
	}
	n, err := strconv.ParseInt(string(plainDigits(text)), 10, 64)
	switch f.Kind() {
	case protoreflect.Int64Kind, protoreflect.Sfixed64Kind:
		return uint64(n), err == nil
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return uint64(n), err == nil && n == int64(uint32(n))
	case protoreflect.Sint32Kind:
		return protowire.EncodeZigZag(n), err == nil && n == int64(int32(n))
	}
	return uint64(n), err == nil && n == int64(int32(n))
}

// plainDigits spells out an integer such as 1.7e18 or 2.0, exactly. Any other text stays.
func plainDigits(text []byte) []byte {
	const longest = 64
	if len(text) <= longest && bytes.ContainsAny(text, ".eE") {
		if x, _, err := big.ParseFloat(string(text), 10, 4*longest, big.ToNearestEven); err == nil && x.IsInt() && x.MantExp(nil) <= 64 {
			return x.Append(nil, 'f', 0)
		}
	}
	return text
}
