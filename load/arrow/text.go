package arrow

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/value"
)

// printer makes the text of a row. Nested values become JSON. After an error it only returns.
type printer struct {
	text []byte
	// limit bounds text. Each value adds to it, so this bounds the work too.
	limit int
	zone  *time.Location
	clock value.Clock
	err   error
	// scratch has a scalar that is about to be quoted.
	scratch []byte
}

func bit(bits []byte, i int64) bool { return bits[i>>3]>>(i&7)&1 != 0 }

func (f *field) isNull(i int64) bool { return f.kind == null || f.valid != nil && !bit(f.valid, i) }

func (f *field) raw(i int64) []byte { return f.values[i*f.width : (i+1)*f.width] }

// span is where value i lies in the field's data or among its child's values, which end at size.
func (p *printer) span(f *field, i, size int64) (start, end int64) {
	if start, end = i*f.width, (i+1)*f.width; f.kind != fixedList {
		start, end = signed(f.raw(i)), signed(f.raw(i+1))
	}
	if start < 0 || start > end || end > size {
		p.err = damaged("a value of field %q lies outside its buffer", f.name)
		return 0, 0
	}
	return start, end
}

// fits reports whether n more bytes may be printed.
func (p *printer) fits(n int) bool {
	if p.err == nil && len(p.text)+n > p.limit {
		p.err = doriserr.New(doriserr.ExceededLimit, "a row exceeds the limit of %d bytes (%s)", p.limit, load.RowLimit)
	}
	return p.err == nil
}

// column prints a value that is not null.
func (p *printer) column(f *field, i int64) {
	if f.kind >= list {
		p.member(f, i)
	} else if text := p.scalar(f, i); p.fits(len(text)) {
		p.text = append(p.text, text...)
	}
}

// flightTime prints a float of microseconds as a TIME.
func (p *printer) flightTime(f *field, i int64) {
	if micros := math.Float64frombits(unsigned(f.raw(i))); math.Abs(micros) <= float64(value.MaxTime) {
		p.text = value.AppendTime(p.text, int64(micros), value.MaxDateTimeScale)
	} else {
		p.text = fmt.Appendf(p.text, "out of range: %g", micros)
	}
}

// member prints a value as JSON.
func (p *printer) member(f *field, i int64) {
	switch {
	case !p.fits(0):
	case f.isNull(i):
		p.text = append(p.text, "null"...)
	case f.kind == record:
		p.record(f, i)
	case f.kind >= list:
		p.entries(f, i)
	default:
		text := p.scalar(f, i)
		if f.kind <= decimal && (f.kind != float || text[len(text)-1] <= '9') { // NaN and Infinity are no JSON
			p.text = append(p.text, text...)
		} else if p.fits(len(text)) {
			p.text = value.AppendQuoted(p.text, text)
		}
	}
}

func (p *printer) record(f *field, i int64) {
	p.text = append(p.text, '{')
	for n, child := range f.children {
		if n > 0 {
			p.text = append(p.text, ',')
		}
		p.text = append(value.AppendQuoted(p.text, []byte(child.name)), ':')
		if p.member(child, i); p.err != nil {
			return
		}
	}
	p.text = append(p.text, '}')
}

// entries prints a list or a map.
func (p *printer) entries(f *field, i int64) {
	brackets, child := "[]", f.children[0]
	if f.kind == pairs {
		brackets = "{}"
	}
	p.text = append(p.text, brackets[0])
	start, end := p.span(f, i, child.length)
	for at := start; at < end && p.err == nil; at++ {
		if at > start {
			p.text = append(p.text, ',')
		}
		if f.kind == pairs {
			p.key(child.children[0], at)
			p.member(child.children[1], at)
		} else {
			p.member(child, at)
		}
	}
	p.text = append(p.text, brackets[1])
}

func (p *printer) key(f *field, i int64) {
	if f.kind >= list || f.isNull(i) {
		p.member(f, i)
	} else if text := p.scalar(f, i); p.fits(len(text)) {
		p.text = value.AppendQuoted(p.text, text)
	}
	p.text = append(p.text, ':')
}

// scalar is the text of a value that is neither null nor nested. It is valid until the next call.
func (p *printer) scalar(f *field, i int64) []byte {
	b := p.scratch[:0]
	switch f.kind {
	case fixedBytes:
		return f.raw(i)
	case varBytes:
		start, end := p.span(f, i, int64(len(f.data[0])))
		return f.data[0][start:end]
	case viewBytes:
		return p.view(f, f.raw(i))
	case boolean:
		b = strconv.AppendBool(b, bit(f.values, i))
	case integer:
		b = strconv.AppendInt(b, signed(f.raw(i)), 10)
	case unsignedInteger:
		b = strconv.AppendUint(b, unsigned(f.raw(i)), 10)
	case float:
		if bits := unsigned(f.raw(i)); f.width == 4 {
			b = value.AppendFloat(b, float64(math.Float32frombits(uint32(bits))), value.Float)
		} else {
			b = value.AppendFloat(b, math.Float64frombits(bits), value.Double)
		}
	case decimal:
		b = decimalText(b, f.raw(i), f.scale)
	default:
		b = p.timeText(b, f, signed(f.raw(i)))
	}
	p.scratch = b
	return b
}

// view has the length of a text, and then the text if it is short, or else where it lies.
func (p *printer) view(f *field, view []byte) []byte {
	const inline = 12
	n, buffer, offset := signed(view[:4]), signed(view[8:12]), signed(view[12:])
	if n >= 0 && n <= inline {
		return view[4 : 4+n]
	}
	if buffer >= 0 && buffer < int64(len(f.data)) {
		if text, ok := within(f.data[buffer], offset, n); ok {
			return text
		}
	}
	p.err = damaged("a value of field %q lies outside its buffer", f.name)
	return nil
}

// decimalText prints a little-endian integer with a decimal point into the empty b.
func decimalText(b, raw []byte, scale int) []byte {
	switch len(raw) {
	case 16:
		b = value.AppendInt128(b, value.Int128FromBytes(raw))
	case 32:
		v := big.NewInt(signed(raw[24:]))
		for at := 16; at >= 0; at -= 8 {
			v.Lsh(v, 64).Add(v, new(big.Int).SetUint64(unsigned(raw[at:at+8])))
		}
		b = v.Append(b, 10)
	default:
		b = strconv.AppendInt(b, signed(raw), 10)
	}
	for ; scale < 0 && b[0] != '0'; scale++ {
		b = append(b, '0')
	}
	if scale <= 0 {
		return b
	}
	first := 0
	if b[0] == '-' {
		first = 1
	}
	for len(b)-first <= scale {
		b = slices.Insert(b, first, '0')
	}
	return slices.Insert(b, len(b)-scale, '.')
}

// The seconds since 1970 of the years 0 to 9999, and of a day.
const (
	firstSecond = -62167219200
	lastSecond  = 253402300799
	daySeconds  = 86400
)

// timeText prints n units since 1970 or since midnight. What no column can hold gets a text that
// none converts.
func (p *printer) timeText(b []byte, f *field, n int64) []byte {
	seconds, nanos := n*int64(f.unit/time.Second), int64(0)
	if f.unit < time.Second {
		perSecond := int64(time.Second / f.unit)
		seconds, nanos = n/perSecond, n%perSecond*int64(f.unit)
	}
	if seconds < firstSecond || seconds > lastSecond || f.kind == timeOfDay && (n < 0 || seconds >= daySeconds) {
		return fmt.Appendf(b, "out of range: %d", n)
	}
	t := time.Unix(seconds, nanos).UTC()
	switch {
	case f.kind == date:
		return t.AppendFormat(b, time.DateOnly)
	case f.kind == timeOfDay:
		return t.AppendFormat(b, time.TimeOnly+".999999999")
	case f.zoned:
		t, p.clock.Zone = t.In(p.zone), p.zone
		if _, second := p.clock.Repeats(t.UnixMicro()); second { // without its offset, it would be read as the first
			return t.AppendFormat(b, time.DateTime+".999999999-07:00")
		}
	}
	return t.AppendFormat(b, time.DateTime+".999999999")
}
