package arrow

import (
	"encoding/binary"
	"time"

	"dorisgo/value"
)

// offerValues finds the source fields of the current stream that need not become texts.
func (d *Decoder) offerValues() {
	for i, at := range d.sources {
		d.offered[i] = value.Type{}
		if at >= 0 && d.m.TakesValue(i) {
			d.offered[i] = d.columns[at].typeFor(d.m.FieldType(i))
		}
	}
}

// typeFor is the type of a field's values, if a column may take them as they are.
func (f *field) typeFor(column value.Type) value.Type {
	switch {
	case f.isFlightTime:
	case f.kind == integer, f.kind == float:
		return f.numberType()
	case f.kind == decimal && f.width == 16 && column.Kind == value.Decimal && f.scale == int(column.Scale):
		return column
	case f.kind == date && f.width == 4 && column.Kind == value.Date:
		return column
	case f.kind == timestamp && column.Kind == value.DateTime && f.zoned == column.IsInstant():
		column.Scale = value.MaxDateTimeScale
		return column
	case (f.kind == list || f.kind == fixedList) && column.Kind == value.Array && f.children[0].numberType() == column.Members()[0].Type:
		return column
	}
	return value.Type{}
}

// numberType is the zero Type for all but signed integers and floats.
func (f *field) numberType() value.Type {
	switch f.kind {
	case integer:
		return value.Type{Kind: [...]value.Kind{1: value.TinyInt, 2: value.SmallInt, 4: value.Int, 8: value.BigInt}[f.width]}
	case float:
		return value.Type{Kind: f.numberKind()}
	}
	return value.Type{}
}

// value appends a value of typeFor in the form of a block, and reports whether it has one.
func (p *printer) value(f *field, i int64) bool {
	switch f.kind {
	case timestamp:
		micros, exact := microsOf(signed(f.raw(i)), f.unit)
		if exact {
			p.text = binary.LittleEndian.AppendUint64(p.text, uint64(micros))
		}
		return exact
	case list, fixedList:
		const widestNumber = 26
		child := f.children[0]
		start, end := p.span(f, i, child.length)
		if (end-start)*widestNumber > int64(p.limit-len(p.text)) { // it must be measured while it is printed
			return false
		}
		p.text = value.AppendArray(p.text, child.numberType(), int(end-start), func(n int) []byte {
			if child.isNull(start + int64(n)) {
				return nil
			}
			return child.raw(start + int64(n))
		})
	default:
		p.text = append(p.text, f.raw(i)...)
	}
	return true
}

// microsOf converts a time that lies in the calendar and has no finer digits.
func microsOf(n int64, unit time.Duration) (micros int64, exact bool) {
	if unit == time.Nanosecond {
		return n / 1000, n%1000 == 0
	}
	factor := int64(unit / time.Microsecond)
	return n * factor, n >= value.MinDateTime/factor && n <= value.MaxDateTime/factor
}
