package insert

import "dorisgo/doriserr"

// The parameter types of the MySQL protocol that are not strings.
const (
	typeDecimal   = 0x00
	typeTiny      = 0x01
	typeShort     = 0x02
	typeLong      = 0x03
	typeFloat     = 0x04
	typeDouble    = 0x05
	typeNull      = 0x06
	typeTimestamp = 0x07
	typeLongLong  = 0x08
	typeInt24     = 0x09
	typeDate      = 0x0a
	typeTime      = 0x0b
	typeDateTime  = 0x0c
	typeYear      = 0x0d
	typeNewDate   = 0x0e
	typeVarChar   = 0x0f
	typeBit       = 0x10
	// typeBool is the C library's, of one byte.
	typeBool = 0xf4
	// typeJSON is the first of the types that are all sent as strings:
	// JSON, NEWDECIMAL, ENUM, SET, the BLOBs, VAR_STRING, STRING, GEOMETRY.
	typeJSON       = 0xf5
	typeNewDecimal = 0xf6
)

// ParamType is how the client sends a parameter.
type ParamType struct {
	// Type is the protocol's type code (MYSQL_TYPE_...).
	Type     byte
	Unsigned bool
}

// Params reads the parameters of one execution of a prepared statement, one after the other.
// It belongs to one goroutine.
type Params struct {
	types  []ParamType
	nulls  []byte
	values []byte
	long   [][]byte
	// at is the next parameter, off where its bytes start in values.
	at, off int
	text    []byte
}

// Bind takes the parts of an execute packet: nulls is the NULL bitmap, values the bytes back to
// back, long the long data of each parameter or nil. They are aliased until the next Bind. The
// values are checked as they are read.
func (p *Params) Bind(types []ParamType, nulls, values []byte, long [][]byte) {
	p.types, p.nulls, p.values, p.long = types, nulls, values, long
	p.rewind()
}

// CheckRest checks the parameters that were not read, and the one at which reading failed.
func (p *Params) CheckRest() error {
	for p.at < len(p.types) {
		if _, _, ok := p.Next(); !ok {
			return p.flaw()
		}
	}
	return nil
}

// flaw says why the next parameter is unsound.
func (p *Params) flaw() error {
	t, rest := p.types[p.at].Type, p.values[p.off:]
	switch size := wireTypes[t].size; {
	case size == 0:
		return malformed("parameter type %d is unknown", t)
	case size == temporalSize && len(rest) > 0 && int(rest[0]) < len(rest):
		return malformed("a date or time has a wrong length")
	}
	return malformed("parameter values are cut short")
}

func malformed(format string, args ...any) error {
	return doriserr.New(doriserr.MalformedPacket, "Malformed communication packet: "+format, args...)
}

// Sizes of the types whose values begin with their length.
const (
	temporalSize = -1
	stringSize   = -2
)

// wireTypes has the size of each known type's values, and the type as which they are read.
var wireTypes = func() (types [256]struct {
	size int8
	as   byte
}) {
	for size, some := range map[int8][]byte{
		1: {typeTiny, typeBool}, 2: {typeShort, typeYear}, 4: {typeLong, typeInt24, typeFloat}, 8: {typeLongLong, typeDouble},
		temporalSize: {typeDate, typeNewDate, typeDateTime, typeTimestamp, typeTime},
	} {
		for _, t := range some {
			types[t].size = size
		}
	}
	for t := range types {
		if types[t].as = byte(t); isStringType(byte(t)) {
			types[t].size = stringSize
		}
	}
	types[typeBool].as, types[typeNewDate].as = typeTiny, typeDate
	return types
}()

func temporalLength(t byte, n int) bool {
	if t == typeTime {
		return n == 0 || n == 8 || n == 12
	}
	return n == 0 || n == 4 || n == 7 || n == 11
}

func isStringType(t byte) bool {
	return t >= typeJSON || t == typeVarChar || t == typeDecimal || t == typeBit
}

// longLength reads a length of more than one byte, at most that of b.
func longLength(b []byte) (head, n int, ok bool) {
	var v uint64
	switch b[0] {
	case 0xfc:
		head = 3
	case 0xfd:
		head = 4
	case 0xfe:
		head = 9
	default:
		return 0, 0, false
	}
	if len(b) < head {
		return 0, 0, false
	}
	for i := head - 1; i > 0; i-- {
		v = v<<8 | uint64(b[i])
	}
	if v > uint64(len(b)) {
		return 0, 0, false
	}
	return head, int(v), true
}

// rewind starts over with the first parameter.
func (p *Params) rewind() { p.at, p.off = 0, 0 }

// Next is the next parameter: its type and bytes. A NULL has type typeNull,
// long data that of a string. ok is false after the last one, and from one on that is unsound.
func (p *Params) Next() (t ParamType, b []byte, ok bool) {
	i := p.at
	switch {
	case i >= len(p.types):
		return ParamType{}, nil, false
	case i < len(p.long) && p.long[i] != nil:
		p.at++
		return ParamType{Type: typeVarChar}, p.long[i], true
	case p.nulls[i>>3]&(1<<(i&7)) != 0 || p.types[i].Type == typeNull:
		p.at++
		return ParamType{Type: typeNull}, nil, true
	}
	wire, rest := &wireTypes[p.types[i].Type], p.values[p.off:]
	head, n := 0, int(wire.size)
	switch {
	case n == 0 || len(rest) == 0:
	case n > 0:
		ok = true
	case n == temporalSize:
		head, n, ok = 1, int(rest[0]), temporalLength(wire.as, int(rest[0]))
	case rest[0] < 0xfb:
		head, n, ok = 1, int(rest[0]), true
	default:
		head, n, ok = longLength(rest)
	}
	if !ok || head+n > len(rest) {
		return ParamType{}, nil, false
	}
	p.at, p.off = i+1, p.off+head+n
	return ParamType{wire.as, p.types[i].Unsigned}, rest[head : head+n], true
}
