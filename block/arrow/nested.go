package arrow

import (
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// member collects the values of a nested type, or of one of its parts, from canonical texts.
type member struct {
	typ   value.Type
	arrow arrow.DataType

	// A scalar has values and their column.
	values *block.Block
	column *column

	// Others have parts, which NULLs of a STRUCT fill too.
	parts   []*member
	nulls   []bool
	offsets []int32
	valid   []byte
}

var (
	nullToken = []byte("null")
	anyLength = &block.ConvertOptions{StringLimit: math.MaxInt32}
)

func newMember(t value.Type) *member {
	m := &member{typ: t, arrow: typeOf(t)}
	for i, part := range t.Members() {
		if t.Kind == value.Map && i == 0 {
			part.Type = keyType(part.Type)
		}
		m.parts = append(m.parts, newMember(part.Type))
	}
	if m.parts == nil {
		m.column = newColumn(t)
		if t.Width() == 0 {
			t = value.Type{Kind: value.String} // whose length is not checked again
		}
		m.values = block.New([]value.Type{t})
	}
	return m
}

// parse converts the rows [from, to) of src.
func (m *member) parse(src *block.Column, from, to int) (arrow.ArrayData, error) {
	m.reset()
	for i := from; i < to; i++ {
		token := src.Raw(i)
		if src.IsNull(i) {
			token = nullToken
		}
		if err := m.add(token); err != nil {
			return nil, err
		}
	}
	return m.array()
}

func (m *member) reset() {
	if m.values != nil {
		m.values.Reset()
	}
	m.nulls, m.offsets = m.nulls[:0], append(m.offsets[:0], 0)
	for _, p := range m.parts {
		p.reset()
	}
}

// add appends the value of a token.
func (m *member) add(token []byte) error {
	null := value.IsNullToken(token)
	switch {
	case m.values != nil && null:
		m.values.Col(0).AppendNull()
		return nil
	case m.values != nil:
		return m.values.Col(0).AppendText(value.Unquote(token), anyLength)
	}
	m.nulls = append(m.nulls, null)
	var entries value.Entries // a NULL has none
	if !null {
		entries = value.NewEntries(m.typ.Kind, token)
	}
	add := m.addElements
	if m.typ.Kind == value.Struct {
		add = m.addFields
	}
	if err := add(&entries); err != nil {
		return err
	}
	if entries.Malformed() || entries.Next() {
		return fmt.Errorf("BUG: %.100q is not of type %s", token, m.typ)
	}
	return nil
}

// addFields relies on the canonical text, which has all fields in their order.
func (m *member) addFields(entries *value.Entries) error {
	for _, p := range m.parts {
		token := nullToken
		if entries.Next() {
			token = entries.Value
		}
		if err := p.add(token); err != nil {
			return err
		}
	}
	return nil
}

// addElements appends the entries of an ARRAY or a MAP.
func (m *member) addElements(entries *value.Entries) error {
	end := m.offsets[len(m.offsets)-1]
	for ; entries.Next(); end++ {
		if m.typ.Kind == value.Map {
			if value.IsNullToken(entries.Key) {
				return doriserr.New(doriserr.Analysis, "a MAP has the key NULL, which Arrow does not allow: cast it to STRING, or select its map_keys() and map_values()")
			}
			if err := m.parts[0].add(entries.Key); err != nil {
				return err
			}
		}
		if err := m.parts[len(m.parts)-1].add(entries.Value); err != nil {
			return err
		}
	}
	m.offsets = append(m.offsets, end)
	return nil
}

// array returns what was added.
func (m *member) array() (_ arrow.ArrayData, err error) {
	if m.values != nil {
		return m.column.array(m.values.Col(0), 0, m.values.Col(0).Len())
	}
	children := make([]arrow.ArrayData, len(m.parts))
	for i, p := range m.parts {
		if children[i], err = p.array(); err != nil {
			return nil, err
		}
	}
	rows, nulls := len(m.nulls), 0
	m.valid, nulls = bitmap(m.valid, rows, func(i int) bool { return !m.nulls[i] })
	switch t := m.arrow.(type) {
	case *arrow.StructType:
		return newData(t, rows, nulls, children, m.valid), nil
	case *arrow.MapType:
		children = []arrow.ArrayData{newData(t.Elem(), children[0].Len(), 0, children, nil)}
	}
	return newData(m.arrow, rows, nulls, children, m.valid, arrow.GetBytes(m.offsets)), nil
}
