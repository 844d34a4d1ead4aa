package load

import (
	"encoding/binary"
	"slices"
	"time"

	"dorisgo/value"
)

// Formats with types, such as Parquet, hand values over as they are. A value that its column cannot hold exactly
// becomes a text, so the rules of conversion are the same for all formats.

// TakesValue reports whether a source field may come as a value. Expressions, sets and strings need its text.
func (m *Mapping) TakesValue(field int) bool {
	needsText := func(t target) bool {
		typ := m.types[t.col]
		return t.field == field && (typ.IsVar() && typ.Kind != value.Array || value.HasOwnRule(typ, m.table.Columns[t.col].Declared))
	}
	computed := m.steps != nil && slices.Contains(m.steps[0].prog.Sources, field)
	return m.fieldColumns[field] != &noColumn && !computed && !slices.ContainsFunc(m.targets, needsText)
}

// AppendTyped is Append for fields that may be values, as block.Column.AppendExact takes them. types has those of
// the values, and the zero Type for texts. The row's line is made only if it is needed.
func (r *Rows) AppendTyped(fields [][]byte, types []value.Type) {
	r.typed.fields = fields
	r.typed.types = types
	var line []byte
	if r.stage != nil {
		line = r.typed.makeLine()
	}
	r.Append(fields, line)
	r.typed.types = nil
}

// typedRow is the row of AppendTyped. Outside of that call it has no types.
type typedRow struct {
	fields [][]byte
	types  []value.Type
	// line and text are memory to reuse.
	line, text []byte
}

func (t *typedRow) isValue(field int) bool {
	return t.types != nil && t.types[field].Kind != value.Invalid
}

// textOf is the text of a value, until the next call.
func (t *typedRow) textOf(field int) []byte {
	t.text = appendValueText(t.text[:0], t.types[field], t.fields[field])
	return t.text
}

// makeLine joins the fields by tabs, for the error log.
func (t *typedRow) makeLine() []byte {
	t.line = t.line[:0]
	for i, f := range t.fields {
		if i > 0 {
			t.line = append(t.line, '\t')
		}
		switch {
		case f == nil:
			t.line = append(t.line, `\N`...)
		case IsMissing(f):
		case t.isValue(i):
			t.line = appendValueText(t.line, t.types[i], f)
		default:
			t.line = append(t.line, f...)
		}
	}
	return t.line
}

// appendValueText is value.AppendText, which cannot write a time outside of the years 0 to 9999.
func appendValueText(dst []byte, t value.Type, raw []byte) []byte {
	switch t.Kind {
	case value.Date:
		if days := int32(binary.LittleEndian.Uint32(raw)); days < value.MinDate || days > value.MaxDate {
			return time.Unix(int64(days)*24*3600, 0).UTC().AppendFormat(dst, time.DateOnly)
		}
	case value.DateTime:
		if micros := int64(binary.LittleEndian.Uint64(raw)); micros < value.MinDateTime || micros > value.MaxDateTime {
			return time.UnixMicro(micros).UTC().AppendFormat(dst, time.DateTime+".000000")
		}
	}
	return value.AppendText(dst, t, raw)
}
