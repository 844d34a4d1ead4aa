package value

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Shape is a type with its members taken apart, ready to convert texts. It is immutable.
type Shape struct {
	typ     Type
	members []*Shape
	// name is that of a field; fields finds the fields of a STRUCT by theirs.
	name   string
	fields map[string]int
}

// ShapeOf takes a type apart.
func ShapeOf(t Type) *Shape {
	s := &Shape{typ: t}
	if t.Kind == Struct {
		s.fields = map[string]int{}
	}
	for i, m := range t.Members() {
		s.members = append(s.members, ShapeOf(m.Type))
		if s.members[i].name = m.Name; t.Kind == Struct {
			s.fields[m.Name] = i
		}
	}
	return s
}

// NestedOptions is what the conversion of a nested value depends on besides its type.
type NestedOptions struct {
	// Loc is the zone to which texts with a zone of their own are converted; nil is UTC.
	Loc *time.Location
	// Limit is the longest result in bytes, 0 for MaxStringLength.
	Limit int
	// ByPosition matches the fields of a STRUCT by their position if they are as many as the
	// type's but have other names: the rule between two SQL types.
	ByPosition bool
	// Lenient makes NULL of a member that does not convert: the rule of CAST. Without ByPosition it also
	// passes over names that a STRUCT lacks.
	Lenient bool
	// Lossy skips CheckLoss and RoundFor, as CAST does.
	Lossy bool
}

// Append appends the canonical token of the value that a text spells (docs/internals/format/block.md).
// That of a nested type is the stored value. On error, a *ConvError, dst comes back unchanged.
func (s *Shape) Append(dst, text []byte, o NestedOptions) ([]byte, error) {
	out, _, err := s.Convert(dst, text, o)
	return out, err
}

// Convert is Append, and also returns the first member that HasShortYear.
func (s *Shape) Convert(dst, text []byte, o NestedOptions) (out, shortYear []byte, err error) {
	if !utf8.Valid(text) {
		return dst, nil, NewConvError(BadUTF8, s.typ, text)
	}
	c := converter{NestedOptions: o, out: dst, end: len(dst) + cmp.Or(o.Limit, MaxStringLength)}
	err = c.value(s, text)
	if len(c.out) > c.end {
		err = NewConvError(TooLong, s.typ, text)
	}
	if err != nil {
		return dst, nil, err
	}
	return c.out, c.shortYear, nil
}

// converter writes one value. It gives up once out is longer than end.
type converter struct {
	NestedOptions
	out       []byte
	end       int
	shortYear []byte
}

func (c *converter) value(s *Shape, text []byte) (err error) {
	k := s.typ.Kind
	if !s.typ.IsNested() {
		if !c.Lossy {
			err = CheckLoss(text, k)
		}
		if c.shortYear == nil && HasShortYear(text, k) {
			c.shortYear = bytes.Clone(text)
		}
		return cmp.Or(err, c.scalar(s.typ, text))
	}
	e := NewEntries(k, text)
	switch {
	case len(s.members) == 0:
		e.bad = true
	case k == Array:
		err = c.array(s, &e)
	case k == Map:
		err = c.pairs(s, &e)
	default:
		err = c.record(s, &e)
	}
	switch {
	case e.bad:
		return NewConvError(Malformed, s.typ, text)
	case err != nil:
		conv := NewConvError(BadMember, s.typ, text)
		conv.Reason = err.Error()
		return conv
	}
	return nil
}

// member converts a token. The error names the innermost value that is to blame.
func (c *converter) member(s *Shape, token []byte) error {
	start := len(c.out)
	if token != nil && !IsNullToken(token) {
		if !c.Lossy {
			token = RoundFor(token, JSON, s.typ.Kind) // a bare token is a number
		}
		err := c.value(s, Unquote(token))
		if conv, ok := errors.AsType[*ConvError](err); ok && conv.Kind == BadMember {
			err = errors.New(conv.Reason)
		}
		if err == nil || !c.Lenient || len(c.out) > c.end {
			return err
		}
	}
	c.out = append(c.out[:start], "null"...)
	return nil
}

func (c *converter) separate(i int) {
	if i > 0 {
		c.out = append(c.out, ", "...)
	}
}

func (c *converter) array(s *Shape, e *Entries) error {
	c.out = append(c.out, '[')
	for i := 0; len(c.out) <= c.end && e.Next(); i++ {
		c.separate(i)
		if err := c.member(s.members[0], e.Value); err != nil {
			return fmt.Errorf("element %d: %w", i+1, err)
		}
	}
	c.out = append(c.out, ']')
	return nil
}

// pairs writes a MAP. Of entries with equal keys the last one stays.
func (c *converter) pairs(s *Shape, e *Entries) error {
	type entry struct{ start, colon, end int }
	var entries []entry
	c.out = append(c.out, '{')
	first, last := len(c.out), map[string]int{}
	for i := 0; len(c.out) <= c.end && e.Next(); i++ {
		c.separate(i)
		start := len(c.out)
		if err := c.member(s.members[0], e.Key); err != nil {
			return fmt.Errorf("key %d: %w", i+1, err)
		}
		colon := len(c.out)
		c.out = append(c.out, ':')
		if err := c.member(s.members[1], e.Value); err != nil {
			return fmt.Errorf("entry %d: %w", i+1, err)
		}
		entries, last[string(c.out[start:colon])] = append(entries, entry{start, colon, len(c.out)}), i
	}
	if len(last) < len(entries) && len(c.out) <= c.end {
		var kept [][]byte
		for i, at := range entries {
			if last[string(c.out[at.start:at.colon])] == i {
				kept = append(kept, c.out[at.start:at.end])
			}
		}
		c.out = append(c.out[:first], bytes.Join(kept, []byte(", "))...)
	}
	c.out = append(c.out, '}')
	return nil
}

// record writes a STRUCT, all fields in their order.
func (c *converter) record(s *Shape, e *Entries) error {
	tokens, err := c.match(s, e)
	if err != nil {
		return err
	}
	c.out = append(c.out, '{')
	for i, m := range s.members {
		c.separate(i)
		c.out = append(AppendQuoted(c.out, []byte(m.name)), ':')
		if err := c.member(m, tokens[i]); err != nil {
			return fmt.Errorf("field %s: %w", m.name, err)
		}
	}
	c.out = append(c.out, '}')
	return nil
}

// match finds the token of each field, nil for one that is left out. Entries go by their
// names, or by their position if they have none.
func (c *converter) match(s *Shape, e *Entries) ([][]byte, error) {
	byName, inOrder := make([][]byte, len(s.members)), make([][]byte, 0, len(s.members))
	var mismatch error
	named := 0
	for e.Next() {
		if c.Lenient && !c.ByPosition && e.Key != nil && !s.hasField(e.Key) {
			continue
		}
		if inOrder = append(inOrder, e.Value); len(inOrder) > len(s.members) {
			mismatch = cmp.Or(mismatch, fmt.Errorf("it has more than %d fields", len(s.members)))
		}
		if e.Key != nil {
			named++
			name := strings.ToLower(string(Unquote(e.Key)))
			switch i, known := s.fields[name]; {
			case mismatch != nil && len(inOrder) <= len(s.members):
			case !known:
				mismatch = fmt.Errorf("the type has no field %q", TruncateUTF8([]byte(name), maxErrorText))
			case byName[i] != nil:
				mismatch = fmt.Errorf("it has field %s twice", name)
			default:
				byName[i] = e.Value
			}
		}
		if len(inOrder) > len(s.members) {
			return nil, mismatch
		}
	}
	switch all := len(inOrder) == len(s.members); {
	case named == len(inOrder) && mismatch == nil:
		return byName, nil
	case all && (named == 0 || named == len(inOrder) && c.ByPosition):
		return inOrder, nil
	case named == 0:
		return nil, fmt.Errorf("it has %d of %d fields", len(inOrder), len(s.members))
	}
	return nil, cmp.Or(mismatch, errors.New("only some of its fields have names"))
}

func (s *Shape) hasField(key []byte) bool {
	_, known := s.fields[strings.ToLower(string(Unquote(key)))]
	return known
}

// scalar follows the rules of a column of the type. What is not a number is quoted.
func (c *converter) scalar(t Type, text []byte) (err error) {
	if t.Kind >= TinyInt && t.Kind <= Decimal { // as JSON's true and false are loaded
		if i := slices.Index([]string{"false", "true"}, string(text)); i >= 0 {
			text = []byte{byte('0' + i)}
		}
	}
	var n int64
	var wide Int128
	switch t.Kind {
	case Boolean:
		var v bool
		if v, err = ParseBool(text); v {
			n = 1
		}
		c.out = strconv.AppendInt(c.out, n, 10)
	case TinyInt, SmallInt, Int, BigInt:
		n, err = ParseInteger(text, t.Kind)
		c.out = strconv.AppendInt(c.out, n, 10)
	case LargeInt:
		wide, err = ParseInt128(text)
		c.out = AppendInt128(c.out, wide)
	case Decimal:
		wide, err = ParseDecimal(text, t.Precision, t.Scale)
		c.out = AppendDecimal(c.out, wide, t.Scale)
	case Float, Double:
		v, ok := ShortFloat(text, 0, len(text), t.Kind)
		if !ok {
			v, err = ParseFloat(text, t.Kind)
		}
		c.out = AppendFloat(c.out, v, t.Kind)
	case Date:
		var days int32
		days, err = ParseDateIn(text, c.Loc)
		c.out = append(AppendDate(append(c.out, '"'), days), '"')
	case DateTime:
		n, err = ParseDateTime(text, t.Scale, c.Loc)
		c.out = append(AppendDateTime(append(c.out, '"'), n, t.Scale), '"')
	case Time:
		n, err = ParseTime(text, t.Scale)
		c.out = append(AppendTime(append(c.out, '"'), n, t.Scale), '"')
	case Char, VarChar, String:
		switch {
		case !utf8.Valid(text):
			return NewConvError(BadUTF8, t, text)
		case t.Length > 0 && len(text) > int(t.Length):
			return NewConvError(TooLong, t, text)
		}
		c.out = AppendQuoted(c.out, text[:min(len(text), max(c.end-len(c.out), 0))]) // a text that is cut exceeds end
	default:
		return NewConvError(Malformed, t, text)
	}
	return err
}

// AppendArray appends the canonical text of an ARRAY of n numbers. element gives each in the form of a block, or nil for NULL.
func AppendArray(dst []byte, of Type, n int, element func(i int) []byte) []byte {
	dst = append(dst, '[')
	for i := range n {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		if raw := element(i); raw != nil {
			dst = AppendText(dst, of, raw)
		} else {
			dst = append(dst, "null"...)
		}
	}
	return append(dst, ']')
}
